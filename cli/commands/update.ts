/**
 * `tideline update`: updates or removes any number of documents of a running server.
 * docs/guide/import-export.md, section "Update or remove many documents".
 */

import { Command } from 'commander';
import { commandLimits } from '../../common/limits/commands.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import {
  bearerIn,
  interruptedExitCode,
  jsonObject,
  stopOnInterrupt,
  urlOption,
  wholeNumber,
} from '../client/command-line.ts';
import { quoted } from '../client/notation.ts';
import { count, reportProgress, timeAndRate } from '../client/progress.ts';
import type { Document } from '../client/reading.ts';
import { messageOf, RefusedError, Server } from '../client/server.ts';
import { unknownPathIn } from '../client/unknown-paths.ts';
import { countMatches, type ManyWrites, type Progress, writeMany } from '../client/write-many.ts';

interface Options {
  readonly where?: Document;
  readonly all?: true;
  readonly set?: Document;
  readonly remove?: true;
  readonly url: string;
  readonly batch: number;
  readonly after?: string;
}

export const command = new Command('update')
  .description('Updates or removes the documents of a collection of a running server, in batches.')
  .argument('<collection>')
  .option(
    '--where <filter>',
    'selects the documents: a Filter of the API, such as {"path":"done","eq":true}',
    jsonObject,
  )
  .option('--all', 'selects all documents of the collection')
  .option('--set <values>', 'the new values by keypath, such as {"done":true,"size.unit":"m"}', jsonObject)
  .option('--remove', 'removes the documents')
  .addOption(urlOption())
  .option(
    '--batch <documents>',
    'documents per transaction',
    wholeNumber(1, documentLimits.transactionDocuments),
    commandLimits.importDocuments,
  )
  .option('--after <cursor>', 'continues where an earlier run ended')
  .action(update);

async function update(collection: string, options: Options): Promise<void> {
  const { where, all, set, remove, after } = options;
  if ((where === undefined) !== (all === true)) command.error('error: give either --where or --all');
  if ((set === undefined) !== (remove === true)) command.error('error: give either --set or --remove');

  const stopped = stopOnInterrupt();
  const started = performance.now();
  const progress: Progress = { written: 0, after, isFinished: false };
  try {
    await writeAll(collection, options, stopped, progress);
  } catch (error) {
    if (error instanceof RefusedError || !stopped.aborted) console.error(messageOf(error));
  }
  const rate = timeAndRate(progress.written, performance.now() - started);
  console.log(`${count(progress.written)} documents of ${collection} ${remove ? 'removed' : 'updated'} (${rate})`);
  if (progress.isFinished) return;
  process.exitCode = stopped.aborted ? interruptedExitCode : 1;
  console.error(`not finished: continue with\n  ${commandFrom(collection, options, progress.after)}`);
}

async function writeAll(
  collection: string,
  { where, set, url, batch, after }: Options,
  stopped: AbortSignal,
  progress: Progress,
): Promise<void> {
  const server = new Server({ url, bearer: bearerIn(process.env), stopped });
  const work: Omit<ManyWrites, 'onProgress'> = { server, collection, where, set, batchDocuments: batch, stopped };
  const unknown = after === undefined ? await unknownPathIn(work) : undefined;
  if (unknown !== undefined) command.error(`error: ${unknown}`);
  // How many documents come after a cursor is not known.
  using report = reportProgress(after === undefined ? await countMatches(work) : undefined);
  await writeMany({ ...work, onProgress: ({ written }) => report.update(written, written) }, progress);
}

function commandFrom(collection: string, { where, set, url }: Options, cursor: string | undefined): string {
  const typed = (json: Document) => quoted(JSON.stringify(json));
  const selected = where === undefined ? '--all' : `--where ${typed(where)}`;
  const change = set === undefined ? '--remove' : `--set ${typed(set)}`;
  const from = cursor === undefined ? '' : ` --after ${quoted(cursor)}`;
  return `npx tideline update ${quoted(collection)} ${selected} ${change} --url ${quoted(url)}${from}`;
}
