/** `tideline sinks`: shows and steers the sinks of a running site. docs/guide/after-the-commit.md */

import { Command, InvalidArgumentError } from 'commander';
import { isRecord } from '../../common/is-record.ts';
import { printable } from '../../common/printable.ts';
import { suggestion } from '../../definitions/check-conditions.ts';
import { adminSecretIn, urlOption } from '../client/command-line.ts';
import { printTable } from '../client/print-table.ts';
import { firstRefusal, notUnderstood, Server } from '../client/server.ts';

type Members = Record<string, unknown>;

export const command = new Command('sinks')
  .description('Shows and steers the sinks of a running site, through any of its replicas. Needs its ADMIN_SECRET.')
  .addOption(urlOption())
  .configureHelp({ showGlobalOptions: true });

async function ask(method: 'GET' | 'POST', path: readonly string[], query: string[][] = []): Promise<Members> {
  const server = new Server({ url: command.opts<{ url: string }>().url, bearer: adminSecretIn(process.env) });
  const place = `${['sinks', ...path.map(encodeURIComponent)].join('/')}?${new URLSearchParams(query)}`;
  const response = await server.request(place, method);
  const body: unknown = await response.json().catch(() => undefined);
  if (!isRecord(body)) throw notUnderstood();
  const refused = firstRefusal(body.errors);
  if (refused?.code === 'UNAUTHENTICATED') {
    throw new Error('set ADMIN_SECRET to the one of the server. If the server has none, restart it with one');
  }
  if (refused !== undefined) throw refused;
  return body;
}

const rowsOf = (list: unknown): readonly Members[] => (Array.isArray(list) ? list.filter(isRecord) : []);
const named = (ids: readonly string[]) => ids.map((id) => ['id', id]);

command
  .command('status', { isDefault: true })
  .description('show how far each sink is behind, and why; exit code 1 if one is not ok')
  .option('--json', 'print JSON')
  // As the default, it also gets the name of a command that does not exist.
  .allowExcessArguments()
  .action(async ({ json }: { readonly json?: boolean }, { args: [unknown] }: Command) => {
    if (unknown !== undefined) {
      const names = command.commands.map((known) => known.name());
      throw new Error(`${unknown} is not a command of sinks: ${suggestion(unknown, names)}`);
    }
    const sinks = rowsOf((await ask('GET', [])).sinks);
    if (sinks.some(({ state }) => state !== 'ok')) process.exitCode = 1;
    if (json) return console.log(JSON.stringify(sinks, undefined, 2));
    if (sinks.length === 0) return console.log('The definitions of this server have no sinks.');
    const rows = sinks.map(({ name, kind, state, waiting, lagSeconds, deadLetters }) => {
      return [name, kind, state, waiting, `${Math.round(Number(lagSeconds))} s`, deadLetters];
    });
    printTable([['sink', 'kind', 'state', 'waiting', 'lag', 'dead letters'], ...rows]);
    for (const { name, problem, failingEvent, attempts } of sinks) {
      const place = failingEvent === undefined ? '' : ` (event ${failingEvent}, attempt ${attempts})`;
      if (problem !== undefined) console.log(`\n${printable(`${name}: ${problem}${place}`)}`);
    }
  });

for (const [name, description, outcome] of [
  ['pause', 'stop the delivery; events wait', 'is paused'],
  ['resume', 'continue a paused sink, or try a failing one again at once', 'continues'],
  ['skip', 'make the failing event a dead letter, so that the sink goes on', 'skips its failing event'],
] as const) {
  command
    .command(`${name} <sink>`)
    .description(description)
    .action(async (sink: string) => {
      await ask('POST', [sink, name]);
      console.log(`${sink} ${outcome}.`);
    });
}

const millisecondsByUnit: Readonly<Record<string, number>> = { s: 1_000, m: 60_000, h: 3_600_000, d: 86_400_000 };

function instantIn(text: string): string {
  const [, amount, unit = ''] = /^(\d{1,6})([smhd])$/.exec(text) ?? [];
  if (amount !== undefined)
    return new Date(Date.now() - Number(amount) * (millisecondsByUnit[unit] ?? 0)).toISOString();
  if (/^\d{4}-/.test(text)) return text;
  throw new InvalidArgumentError('It must be an instant, such as 2026-02-28T12:00:00Z, or an age, such as 90m.');
}

command
  .command('replay <sink>')
  .description('deliver the stored events again')
  .option('--since <time>', 'only those from an instant on, or up to an age: 90m, 2h', instantIn)
  .action(async (sink: string, { since }: { readonly since?: string }) => {
    await ask('POST', [sink, 'replay'], since === undefined ? [] : [['since', since]]);
    console.log(`${sink} gets its stored events again${since === undefined ? '' : `, from ${since} on`}.`);
  });

command
  .command('dead-letters <sink> [ids...]')
  .description('list the dead letters; with ids, print these with their events as JSON')
  .action(async (sink: string, ids: readonly string[]) => {
    const letters = rowsOf((await ask('GET', [sink, 'dead-letters'], named(ids))).deadLetters);
    if (ids.length > 0) for (const letter of letters) console.log(JSON.stringify(letter));
    else if (letters.length === 0) console.log(`${sink} has no dead letters.`);
    else printTable([['id', 'time', 'problem'], ...letters.map(({ id, time, problem }) => [id, time, problem])]);
  });

for (const [name, description, outcome] of [
  ['resend', 'send dead letters again; those that fail again stay', 'to be sent again'],
  ['drop', 'delete dead letters', 'deleted'],
] as const) {
  command
    .command(`${name} <sink> [ids...]`)
    .description(description)
    .option('--all', 'all dead letters of the sink')
    .action(async (sink: string, ids: readonly string[], { all = false }: { readonly all?: boolean }) => {
      if (all === ids.length > 0) throw new Error('name the ids of dead letters, or give --all');
      console.log(`Dead letters ${outcome}: ${(await ask('POST', [sink, name], named(ids))).count}`);
    });
}
