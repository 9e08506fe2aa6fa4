/** `tideline undo`: takes back transactions of a running server. docs/guide/undo.md */
import { Command, InvalidArgumentError } from 'commander';
import { printable } from '../../common/printable.ts';
import { adminSecretIn, interruptedExitCode, stopOnInterrupt, urlOption } from '../client/command-line.ts';
import { isConfirmed } from '../client/confirmation.ts';
import { printTable } from '../client/print-table.ts';
import { count } from '../client/progress.ts';
import { messageOf, RefusedError, Server } from '../client/server.ts';
import {
  type Asked,
  type Counts,
  type Report,
  type Search,
  transactionsOf,
  undoInParts,
} from '../client/undo-requests.ts';

interface Options extends Partial<Search> {
  readonly url: string;
  readonly whole?: true;
  readonly dryRun?: true;
  readonly yes?: true;
}

const unitMilliseconds: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const shownCharacters = 60;

export const command = new Command('undo')
  .description(
    'Takes back one transaction, or all since a time, and keeps later writes. Shows what it would do, and asks.',
  )
  .argument('[transaction]', 'its id; --since with --dry-run lists the ids')
  .option('--since <time>', 'all transactions from this time on: 2026-03-01T14:30Z, or 15m, 2h or 1d ago', instant)
  .option('--until <time>', 'with --since: only the transactions up to this time', instant)
  .option('--subject <subject>', 'with --since: only the transactions of this user')
  .option('--collection <name>', 'only the documents of this collection, and their dependents')
  .option('--whole', 'leaves a transaction as it is if any part of it would be skipped')
  .option('--dry-run', 'shows what it would do, and writes nothing')
  .option('--yes', 'does not ask')
  .addOption(urlOption())
  .action(undo);

function instant(text: string): string {
  const [, amount, unit = ''] = /^(\d{1,5})([smhd])$/.exec(text) ?? [];
  const time = /^\d{4}-\d\d-\d\d/.test(text)
    ? Date.parse(text)
    : Date.now() - Number(amount) * (unitMilliseconds[unit] ?? 0);
  if (Number.isNaN(time))
    throw new InvalidArgumentError('It must be a time such as 2026-03-01T14:30Z, or an age such as 15m.');
  return new Date(time).toISOString();
}

async function undo(transaction: string | undefined, options: Options): Promise<void> {
  const { url, since, collection, whole } = options;
  if ((transaction === undefined) === (since === undefined))
    command.error(
      'error: give either a transaction or --since. To find a transaction: npx tideline undo --since 1h --dry-run',
    );
  if (since === undefined && (options.subject ?? options.until) !== undefined)
    command.error('error: --subject and --until need --since');
  if (since && options.until && options.until < since) command.error('error: --until is before --since: swap them');
  if (whole && collection !== undefined)
    command.error('error: --whole takes back all collections: leave out --collection');
  const server = new Server({ url, bearer: adminSecretIn(process.env) });
  const search = since === undefined ? undefined : { ...options, since };
  const listed = search && (await listTransactions(server, search));
  const ids = listed?.map((one) => one.transaction) ?? [String(transaction)];
  const transactions = ids.map((id): Asked => ({ transaction: id, collection, whole }));
  const [only, second] = transactions;
  const previewed = new Set<string>();
  // With several transactions, each outcome depends on the undos before it.
  if (only === undefined || (second === undefined && !(await preview(server, only, previewed))))
    return console.log(whole && previewed.size > 0 ? 'Nothing is undone.' : 'There is nothing to undo.');
  const question = second ? `Undo these ${count(transactions.length)} transactions?` : 'Undo it?';
  if (options.dryRun || !(options.yes || (await isConfirmed(question)))) return;
  const filters = Object.entries({ subject: options.subject, collection })
    .map(([name, value]) => (value === undefined ? '' : ` --${name} ${printable(JSON.stringify(value))}`))
    .concat(whole ? ' --whole' : '')
    .join('');
  if (search)
    console.log(`If this run ends early, repeat it with --since ${since} --until ${newestOf(listed ?? [])}${filters}`);
  await undoAll(server, transactions, previewed);
}

const newestOf = (listed: readonly { readonly time: string }[]): string =>
  listed
    .map(({ time }) => time)
    .sort()
    .at(-1) ?? '';

async function listTransactions(server: Server, search: Search) {
  const { nodes, completeSince, hasRefreshes } = await transactionsOf(server, search);
  const rows = nodes.map(({ transaction, time, subject, isUndone, counts }) => {
    return [
      transaction,
      time,
      subject ?? '-',
      `${inWords(counts, ['created', 'updated', 'removed'])}${isUndone ? ' (has an undo)' : ''}`,
    ];
  });
  if (rows.length > 0) printTable([['transaction', 'time', 'subject', 'documents'], ...rows]);
  const others = new Set(nodes.flatMap(({ counts }) => counts.map(({ collection }) => collection)));
  if (search.collection !== undefined && others.delete(search.collection) && others.size > 0)
    console.log(
      printable(`Their writes to ${[...others].join(', ')} stay with --collection, except those of onRemove.`),
    );
  if (completeSince > search.since)
    console.log(`The history begins at ${completeSince}: earlier writes cannot be undone.`);
  if (hasRefreshes) console.log('Changes that came from the hub are left out: undo these at the hub.');
  return nodes;
}

/** @param previewed takes the skips that it prints @returns whether the undo has anything to write */
async function preview(server: Server, asked: Asked, previewed: Set<string>): Promise<boolean> {
  const { value: report } = await undoInParts(server, asked, true).next();
  if (report === undefined) return false;
  const { restored, counts, samples, cascades, isWhole } = report;
  if (restored > 0)
    console.log(
      `${isWhole ? 'The undo' : 'Its first part'} writes ${inWords(counts, ['to bring back', 'to change', 'to remove'])}`,
    );
  printTable(samples.flatMap(rowsOf));
  if (restored > samples.length) console.log(`  and ${count(restored - samples.length)} more`);
  for (const printed of printSkips(report, previewed)) previewed.add(printed);
  if (failsAsWhole(asked, report)) return false;
  if (cascades.length > 0)
    console.log(`It also undoes what the hub did for onRemove, in ${count(cascades.length)} of its transactions.`);
  return restored + cascades.length > 0;
}

/** Tells the user if `--whole` leaves a transaction as it is. */
function failsAsWhole({ transaction, whole }: Asked, { skippedCount }: Report): boolean {
  if (!whole || skippedCount === 0) return false;
  console.error(`${transaction} cannot be undone as a whole: undo the later writes first, or leave out --whole`);
  process.exitCode = 1;
  return true;
}

function rowsOf({ collection, id, before, after }: Report['samples'][number]): readonly (readonly string[])[] {
  const brief = (value: unknown) => {
    const text = JSON.stringify(value) ?? '(none)';
    return text.length > shownCharacters ? `${text.slice(0, shownCharacters)}…` : text;
  };
  if (!before || !after) return [['', collection, id, `${brief(before ?? undefined)} → ${brief(after ?? undefined)}`]];
  return Object.keys({ ...before, ...after })
    .filter((key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]))
    .map((key) => ['', collection, id, `${key}: ${brief(before[key])} → ${brief(after[key])}`]);
}

function inWords(counts: Counts, words: readonly [string, string, string]): string {
  const ofOne = ({ collection, created, updated, removed }: Counts[number]) =>
    `${collection}: ${[created, updated, removed].flatMap((sum, kind) => (sum > 0 ? `${count(sum)} ${words[kind]}` : [])).join(', ')}`;
  return printable(counts.map(ofOne).join('; '));
}

/** A write after the preview may add skips, so the undo prints those that are new. @returns a key for each line */
function printSkips({ skipped, skippedCount }: Report, previewed: ReadonlySet<string>): readonly string[] {
  const rows = skipped.map(({ collection, id, path, reason }) => [
    'skipped',
    collection,
    id,
    path ?? '(document)',
    reason,
  ]);
  printTable(rows.filter((row) => !previewed.has(JSON.stringify(row))));
  const rest = `and ${count(skippedCount - skipped.length)} more skipped`;
  if (skippedCount > skipped.length && !previewed.has(rest)) console.log(rest);
  return [...rows.map((row) => JSON.stringify(row)), rest];
}

/** A refused transaction stays in effect, so the undos after it skip its fields. */
async function undoAll(server: Server, transactions: readonly Asked[], previewed: ReadonlySet<string>): Promise<void> {
  const stopped = stopOnInterrupt();
  let [restored, skipped] = [0, 0];
  const left = transactions.toReversed();
  for (let asked = left.pop(); asked !== undefined && !stopped.aborted; asked = left.pop()) {
    try {
      for await (const report of undoInParts(server, asked, false)) {
        restored += report.restored;
        if (!report.isWhole) continue;
        skipped += report.skippedCount;
        printSkips(report, previewed);
        if (failsAsWhole(asked, report)) continue;
        left.push(...report.cascades.map((transaction) => ({ transaction })).reverse());
      }
    } catch (error) {
      if (!(error instanceof RefusedError)) throw error;
      console.error(`${asked.transaction} is not undone: ${messageOf(error)}`);
      process.exitCode = 1;
    }
  }
  if (stopped.aborted) process.exitCode = interruptedExitCode;
  console.log(`Documents restored: ${count(restored)}. Skipped: ${count(skipped)}.`);
}
