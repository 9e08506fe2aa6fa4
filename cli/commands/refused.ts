/** `tideline refused`: docs/guide/watching-links.md, section "Refused writes". */
import { Command } from 'commander';
import { isRecord } from '../../common/is-record.ts';
import { linkStatusLimits } from '../../common/limits/linked-sites.ts';
import { printable } from '../../common/printable.ts';
import { suggestion } from '../../definitions/check-conditions.ts';
import { counted } from '../../server/inspection/findings.ts';
import { adminSecretIn, urlOption } from '../client/command-line.ts';
import { printTable } from '../client/print-table.ts';
import { notUnderstood, pageOf, Server } from '../client/server.ts';

export const command = new Command('refused')
  .description(
    'Lists, applies or dismisses the writes of spokes that a running hub has refused. Needs its ADMIN_SECRET.',
  )
  .addOption(urlOption())
  .option('--spoke <name>', 'only the writes of this spoke')
  .configureHelp({ showGlobalOptions: true });

const options = () => command.opts<{ readonly url: string; readonly spoke?: string }>();
const connect = () => new Server({ url: options().url, bearer: adminSecretIn(process.env) });

/** The newest first. */
async function* records(server: Server, fields: string, first: number) {
  const query = `query ($spoke: String, $first: Int!, $after: String) {
    replica {
      documents: refusedWrites(spoke: $spoke, first: $first, after: $after) {
        nodes { ${fields} }
        pageInfo { hasNextPage endCursor }
      }
    }
  }`;
  let after: string | undefined;
  do {
    const { replica } = await server.ask(query, { spoke: options().spoke, first, after });
    const { nodes, hasNextPage, endCursor } = pageOf(isRecord(replica) ? replica : {});
    yield* nodes;
    after = hasNextPage ? endCursor : undefined;
  } while (after !== undefined);
}

/** Each may have megabytes of values. */
const recordsWithValues = 10;

command
  .command('list', { isDefault: true })
  .description('list the refused writes, the newest first')
  .option('--json', 'print a line of JSON for each, with its values')
  // As the default, it also gets the name of a command that does not exist.
  .allowExcessArguments()
  .action(async ({ json }: { readonly json?: boolean }, { args: [unknown] }: Command) => {
    const names = command.commands.map((known) => known.name());
    if (unknown !== undefined) throw new Error(`${unknown} is not a command of refused: ${suggestion(unknown, names)}`);
    const fields = 'id spoke subject writtenAt refusedAt reason';
    if (json) {
      for await (const record of records(connect(), `${fields} writes`, recordsWithValues))
        console.log(JSON.stringify(record));
      return;
    }
    const rows: unknown[][] = [];
    for await (const { id, writtenAt, subject, reason } of records(connect(), fields, linkStatusLimits.refusedPage))
      rows.push([id, writtenAt, subject ?? '', reason]);
    if (rows.length === 0) console.log('There are no refused writes.');
    else printTable([['id', 'written', 'by', 'reason'], ...rows]);
  });

type Choice = Readonly<Record<string, unknown>>;

/** "All" ends with the newest write, so that the command ends even while a spoke sends more. */
async function choiceOf(server: Server, ids: readonly string[], all: boolean): Promise<Choice> {
  const { spoke } = options();
  if (ids.length > 0 ? all : !all && spoke === undefined)
    throw new Error('either name the ids of refused writes, or give --spoke or --all');
  if (ids.length === 0)
    for await (const { refusedAt } of records(server, 'refusedAt', 1)) return { spoke, until: refusedAt };
  return { spoke, ids };
}

const mutation = (field: string, selection = '') => `mutation ($ids: [ID!], $until: DateTime, $spoke: String) {
  outcome: ${field}(ids: $ids, until: $until, spoke: $spoke) ${selection}
}`;

async function apply(server: Server, choice: Choice): Promise<number> {
  for (let count = 0; ;) {
    const { outcome } = await server.ask(
      mutation('applyRefusedWrites', '{ applied remaining failedId problem }'),
      choice,
    );
    if (!isRecord(outcome)) throw notUnderstood();
    const { applied, remaining, failedId, problem } = outcome;
    count += Number(applied);
    if (remaining === 0) return count;
    console.error(`${count} applied, ${remaining} waiting`);
    if (failedId !== null)
      throw new Error(
        printable(`${failedId} cannot be applied: ${problem}. Mend that or dismiss it, and apply the rest`),
      );
  }
}

async function dismiss(server: Server, choice: Choice): Promise<number> {
  for (let count = 0; ;) {
    const { outcome } = await server.ask(mutation('dismissRefusedWrites'), choice);
    if (typeof outcome !== 'number') throw notUnderstood();
    if (outcome === 0) return count;
    count += outcome;
  }
}

for (const [name, description, outcome, act] of [
  ['apply', 'merge refused writes at the hub, in their order and each once', 'Applied', apply],
  ['dismiss', 'delete refused writes; at a spoke, hide them there', 'Dismissed', dismiss],
] as const) {
  command
    .command(`${name} [ids...]`)
    .description(description)
    .option('--all', 'all refused writes')
    .action(async (ids: readonly string[], { all = false }: { readonly all?: boolean }) => {
      const server = connect();
      const count = await act(server, await choiceOf(server, ids, all));
      console.log(`${outcome} ${counted(count, 'refused write')}.`);
      const missing = new Set(ids).size - count;
      if (missing > 0)
        throw new Error(`${counted(missing, 'id')} named no waiting write: see \`tideline refused list\``);
    });
}
