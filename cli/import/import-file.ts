/**
 * Imports one file into one collection, for `tideline import` and `npm run sample`: prints the outcome and returns an
 * exit code.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { commandLimits } from '../../common/limits/commands.ts';
import { indexLimits } from '../../common/limits/indexes.ts';
import { printable } from '../../common/printable.ts';
import { interruptedExitCode } from '../client/command-line.ts';
import { definitionOf } from '../client/definition.ts';
import { count, reportProgress, timeAndRate } from '../client/progress.ts';
import type { DocumentFile, FileOptions } from '../client/reading.ts';
import { messageOf, RefusedError, Server, UnusableServerError } from '../client/server.ts';
import { awaitIndexes } from './await-indexes.ts';
import { firstRead, type Place, type Rejection } from './batcher.ts';
import { batchesOf } from './batches.ts';
import { openSource } from './document-source.ts';
import { checkEmptyTexts } from './empty-texts.ts';
import { importDocuments, type Progress } from './import-documents.ts';
import { readDocuments } from './read-documents.ts';
import { Rejections } from './rejections.ts';
import { storedValuesOf } from './stored-values.ts';

export interface FileImport extends FileOptions {
  readonly collection: string;
  readonly path: string;
  readonly url: string;
  readonly bearer?: string | undefined;
  readonly idField: string | undefined;
  readonly batchDocuments: number;
  /** The first line, or element of an array, to import. */
  readonly from: number;
  /** Documents with a lesser `_id` are left out. */
  readonly fromId?: string | undefined;
  /** Whether documents must be written in the order of the file, because a rule may need an earlier one. */
  readonly keepOrder?: boolean | undefined;
  /** Whether to print each rejected document, also if many have the same cause. */
  readonly verbose?: boolean | undefined;
  /** Whether documents that exist keep the values of their defined counters. */
  readonly keepCounters?: boolean | undefined;
  readonly stopped: AbortSignal;
  /** The command with which the user continues from an item after an interruption. */
  readonly commandFrom: (next: number, id: string | undefined) => string;
}

type HowRead = Pick<DocumentFile, 'unit' | 'choices'>;

/** @returns 0 if all are imported; 1 if any is not; 130 after an interruption */
export async function importFile(work: FileImport): Promise<number> {
  const { stopped, url, bearer, from, fromId, collection } = work;
  const start: Place = { number: from, id: fromId };
  const progress: Progress = { imported: 0, rejected: 0, withNewId: 0, repeated: 0, next: start };
  const started = performance.now();
  let failure: string | undefined;
  let read: HowRead = { unit: 'line' };
  try {
    await using source = await openSource(work.path);
    using report = reportProgress(source.bytes);
    const topics = new Set<string>();
    const warn = (topic: string, message: string) => {
      if (!topics.has(topic)) report.say(`warning: ${printable(message)}`);
      topics.add(topic);
    };
    const server = new Server({ url, bearer, stopped, onAway: (problem) => report.say(problem) });
    const definition = await definitionOf(server, collection, (message) => warn('fields', message));
    const stored = storedValuesOf(server, collection);
    const reading = { ...work, from: firstRead(from, work), definition, stored, warn, isUnattended: true };
    const file = await readDocuments(source, reading);
    await checkEmptyTexts(file, stored);
    read = file;
    using rejections = new Rejections(file.unit, work.verbose === true, (line) => report.say(line));
    const onRejected = (rejection: Rejection) => rejections.add(rejection);
    const onProgress = (share: number) =>
      report.update(source.bytesRead() * (file.shareGiven?.() ?? 1) * share, progress.imported);
    const keptCounters = work.keepCounters ? definition : undefined;
    if (work.keepCounters && !definition)
      throw new Error(`--keep-counters: ${collection} has no definition of counters`);
    const sortBytes = sortBytesFor(work, source.bytes);
    const batches = batchesOf({ ...work, ...file, sortBytes, server, warn, onProgress });
    const whenSent = () => sleep(1);
    await importDocuments({ ...work, server, batches, keptCounters, whenSent, onRejected, onProgress }, progress);
    if (progress.imported >= indexLimits.burst.least) await awaitIndexes(server, stopped, (line) => report.say(line));
    if (progress.imported + progress.rejected === 0 && !stopped.aborted) warn('empty', 'the file has no documents');
  } catch (error) {
    if (!stopped.aborted) failure = messageOf(error);
    // If the file cannot be read from its beginning, there is nothing to continue.
    const isOfServer = error instanceof UnusableServerError || error instanceof RefusedError;
    if (!stopped.aborted && !isOfServer && progress.next === start) progress.next = undefined;
  }
  return conclude(work, read, progress, performance.now() - started, failure);
}

/** Undefined if the import keeps the order of the file. @param bytes undefined for a pipe, which may have no end */
function sortBytesFor({ keepOrder, match }: FileImport, bytes = 0): number | undefined {
  // The new ids of unmatched rows differ in each run, so an import with `--match` could not resume by `--from-id`.
  if (keepOrder || match !== undefined) return undefined;
  return bytes >= commandLimits.importSortedBytes ? commandLimits.importRunBytes : undefined;
}

function conclude(
  { collection, stopped, commandFrom }: FileImport,
  { unit, choices = [] }: HowRead,
  { imported, rejected, withNewId, repeated, next }: Progress,
  milliseconds: number,
  failure: string | undefined,
): number {
  const rate = timeAndRate(imported, milliseconds);
  console.log(`${count(imported)} documents imported into ${collection} (${rate}), ${count(rejected)} rejected`);
  for (const choice of choices) console.log(`  ${choice}`);
  if (withNewId > 0) {
    console.log(`${count(withNewId)} had no _id and got a generated one: with --id <field> an import can be repeated`);
  }
  if (repeated > 0) console.log(`${count(repeated)} had the _id of an earlier one, and went into the same document`);
  if (failure !== undefined) console.error(failure);
  if (failure !== undefined && next === undefined) return 1;
  if (next !== undefined) {
    console.error(`not finished: continue from ${unit} ${next.number} with\n  ${commandFrom(next.number, next.id)}`);
    return stopped.aborted ? interruptedExitCode : 1;
  }
  return rejected > 0 ? 1 : 0;
}
