/**
 * `tideline migrate`: runs the `migrate` of collections over the documents of a running server.
 * docs/guide/schema-changes.md, section "Migrate stored documents".
 */

import { Command } from 'commander';
import * as z from 'zod';
import { documentLimits } from '../../common/limits/documents.ts';
import { migrationLimits } from '../../common/limits/migrations.ts';
import { printable } from '../../common/printable.ts';
import { adminSecretIn, interruptedExitCode, stopOnInterrupt, urlOption, wholeNumber } from '../client/command-line.ts';
import { checkDefaults, migrateAll } from '../client/migrate-documents.ts';
import { quoted } from '../client/notation.ts';
import { count, reportProgress, timeAndRate } from '../client/progress.ts';
import { messageOf, RefusedError, Server } from '../client/server.ts';
import { countMatches, type Progress } from '../client/write-many.ts';

interface Options {
  readonly url: string;
  readonly dryRun?: true;
  readonly defaults?: true;
  readonly batch: number;
  readonly after?: string | undefined;
}

export const command = new Command('migrate')
  .description('Runs the migrate of collections over the documents of a running server, in batches.')
  .argument('[collections...]', 'by default, all that have migrate')
  .option('--defaults', 'instead, stores the defaults that older documents of the named collections read')
  .option('--dry-run', 'says what would change and what would fail, and writes nothing')
  .addOption(urlOption())
  .option(
    '--batch <documents>',
    'documents per transaction',
    wholeNumber(1, documentLimits.transactionDocuments),
    migrationLimits.migratedDocuments,
  )
  .option('--after <cursor>', 'continues the first collection where an earlier run ended')
  .action(migrate);

async function migrate(named: readonly string[], options: Options): Promise<void> {
  const { url, dryRun, defaults, after } = options;
  if (defaults && named.length === 0) command.error('error: --defaults needs the name of a collection');
  if (after !== undefined && named.length === 0) command.error('error: --after needs the name of its collection');
  const stopped = stopOnInterrupt();
  const server = new Server({ url, bearer: adminSecretIn(process.env), stopped });
  // The same command would fail again, so this refusal must not end with the advice to continue.
  for (const collection of defaults ? named : [])
    await checkDefaults(server, collection).catch((error: unknown) => command.error(`error: ${messageOf(error)}`));
  const deployed = defaults ? named : await collectionsWithMigrate(server);
  const unknown = named.find((name) => !deployed.includes(name));
  if (unknown !== undefined) command.error(`error: ${unknown} has no migrate at ${url}: deploy its definition first`);
  const collections = named.length > 0 ? named : deployed;
  if (collections.length === 0)
    console.log(`no collection has migrate at ${url}: there is nothing to do, unless a deploy is still due`);
  for (const [index, collection] of collections.entries()) {
    const progress: Progress = { written: 0, after: index === 0 ? after : undefined, isFinished: false };
    if ((await migrateCollection(server, collection, options, stopped, progress)) > 0) process.exitCode = 1;
    if (progress.isFinished) continue;
    process.exitCode = stopped.aborted ? interruptedExitCode : 1;
    const words = [...collections.slice(index), '--url', url, ...(progress.after ? ['--after', progress.after] : [])];
    const rest = `${words.map(quoted).join(' ')}${defaults ? ' --defaults' : ''}${dryRun ? ' --dry-run' : ''}`;
    console.error(`not finished: continue with\n  npx tideline migrate ${rest}`);
    return;
  }
}

const definitionsType = z.object({
  collections: z.array(
    z.object({ name: z.string(), definition: z.object({ migrate: z.boolean().optional() }).nullable() }),
  ),
});

async function collectionsWithMigrate(server: Server): Promise<readonly string[]> {
  const data = await server.ask('{ collections(includeEmpty: true) { name definition } }', {});
  return definitionsType.parse(data).collections.flatMap(({ name, definition }) => (definition?.migrate ? name : []));
}

/**
 * A moved value does not record which field it came from, so the server cannot always follow a later removal of that
 * field.
 */
const clearingWarning = (field: string): string =>
  `migrate clears ${field}, which clients can still write. If an old app removes its value, above all at a server ` +
  'without migrate, the moved value may stay. To avoid that, let migrate keep the field until no client uses it';

/** @returns the number of documents for which it failed */
async function migrateCollection(
  server: Server,
  collection: string,
  { batch, dryRun, defaults: storesDefaults }: Options,
  stopped: AbortSignal,
  progress: Progress,
): Promise<number> {
  const started = performance.now();
  let [read, failed] = [0, 0];
  try {
    // How many documents come after a cursor is not known.
    const total =
      progress.after === undefined ? await countMatches({ server, collection, where: undefined }) : undefined;
    using report = reportProgress(total);
    const onProblem = (id: string, problem: string) => {
      failed += 1;
      report.say(printable(`${collection} ${JSON.stringify(id)}: ${problem}`));
    };
    const onWarning = (id: string, warning: string) =>
      report.say(printable(`warning: ${collection} ${JSON.stringify(id)}: ${warning}`));
    const cleared = new Set<string>();
    const onCleared = (field: string) => {
      if (!cleared.has(field)) report.say(printable(`warning: ${collection}: ${clearingWarning(field)}`));
      cleared.add(field);
    };
    const onBatch = (documents: number) => {
      read += documents;
      report.update(read, read);
    };
    const isDryRun = dryRun === true;
    await migrateAll(
      {
        server,
        collection,
        batchDocuments: batch,
        isDryRun,
        storesDefaults,
        stopped,
        onProblem,
        onWarning,
        onCleared,
        onBatch,
      },
      progress,
    );
  } catch (error) {
    if (error instanceof RefusedError || !stopped.aborted) console.error(messageOf(error));
  }
  const changed = `${count(progress.written)} of ${count(read)} documents of ${collection}`;
  const failures = failed === 0 ? '' : `, ${count(failed)} ${dryRun ? 'would fail' : 'failed'}`;
  const rate = timeAndRate(read, performance.now() - started);
  console.log(`${changed} ${dryRun ? 'would be migrated' : 'migrated'}${failures} (${rate})`);
  return failed;
}
