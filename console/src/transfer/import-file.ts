/** Imports a file that the browser holds, with the readers and the requests of `tideline import`. */
import type { Field } from '../../../cli/client/fields.ts';
import type { Document, DocumentFile } from '../../../cli/client/reading.ts';
import { Server } from '../../../cli/client/server.ts';
import {
  type Batch,
  Batcher,
  type BatcherOptions,
  firstRead,
  outgoingOf,
  type Rejection,
  Repeats,
} from '../../../cli/import/batcher.ts';
import { checkEmptyTexts } from '../../../cli/import/empty-texts.ts';
import { importDocuments, type Progress } from '../../../cli/import/import-documents.ts';
import { ascendingIds } from '../../../cli/import/new-ids.ts';
import { readDocuments } from '../../../cli/import/read-documents.ts';
import { storedValuesOf } from '../../../cli/import/stored-values.ts';
import { commandLimits } from '../../../common/limits/commands.ts';
import { consoleLimits } from '../../../common/limits/console.ts';
import { type Api, fromConsole } from '../api/client.ts';
import { serverUrl } from '../api/served.ts';
import { fieldsOf } from './fields.ts';
import { flagsOf, type Typed } from './flags.ts';
import { sourceOf } from './source.ts';

export interface FileImport {
  readonly api: Api;
  readonly file: File;
  readonly collection: string;
  readonly typed: Typed;
  /** For a preview: the definition that the collection is about to get. */
  readonly proposed?: Field | undefined;
}

/** What is known of an import so far. The functions below change it. */
export interface Report {
  unit: DocumentFile['unit'];
  /** The kinds and marks by which the file is read. */
  choices: readonly string[];
  /** By their topics. */
  readonly warnings: Map<string, string>;
  /** The first ones. */
  readonly rejections: Rejection[];
  readonly progress: Progress;
  bytesRead: number;
  shareGiven?: DocumentFile['shareGiven'];
}

export const newReport = (): Report => ({
  unit: 'line',
  choices: [],
  warnings: new Map(),
  rejections: [],
  progress: { imported: 0, rejected: 0, withNewId: 0, repeated: 0, next: { number: 1, id: undefined } },
  bytesRead: 0,
});

async function open({ api, file, collection, typed, proposed }: FileImport, report: Report, stopped: AbortSignal) {
  const flags = flagsOf(typed);
  const definition = proposed ?? (await fieldsOf(api, collection, stopped));
  const warn = (topic: string, message: string) => report.warnings.set(topic, report.warnings.get(topic) ?? message);
  const source = sourceOf(file, (bytes) => {
    stopped.throwIfAborted();
    report.bytesRead = bytes;
  });
  const from = report.progress.next?.number ?? 1;
  const url = new URL('graphql', serverUrl).href;
  const server = new Server({
    url,
    bearer: api.secret,
    stopped,
    extensions: fromConsole,
    onAway: (problem) => warn('away', problem),
  });
  const stored = storedValuesOf(server, collection);
  const reading = { idField: undefined, ...flags, definition, stored, from: firstRead(from, flags), stopped, warn };
  const documents = await readDocuments(source, reading);
  await checkEmptyTexts(documents, stored);
  report.unit = documents.unit;
  report.shareGiven = documents.shareGiven;
  report.choices = documents.choices ?? [];
  const { match, mergeRepeats } = flags;
  return { ...documents, server, from, match, mergeRepeats, keptCounters: flags.keepCounters ? definition : undefined };
}

const previewDocuments = 5;
/** So many items are read for their warnings and problems. */
const previewItems = 200;

/** The first documents, as they would be sent. @throws {Error} the file cannot be read */
export async function previewOf(work: FileImport, report: Report, stopped: AbortSignal): Promise<readonly Document[]> {
  const file = await open(work, report, stopped);
  const repeats = file.mergeRepeats ? undefined : new Repeats(file);
  const documents: Document[] = [];
  for await (const item of file.items) {
    const read = outgoingOf(item, file.idField, () => '');
    const one = ('json' in read ? repeats?.see(read) : undefined) ?? read;
    if ('json' in one) {
      const { _id, ...fields } = JSON.parse(one.json);
      documents.push(one.hasNewId ? fields : { _id, ...fields });
    } else report.rejections.push(one);
    if (documents.length + report.rejections.length === previewItems) break;
  }
  return documents.slice(0, previewDocuments);
}

/** Begins at `report.progress.next`. @throws {Error} what ends the import early, unless it was stopped */
export async function importFile(
  work: FileImport,
  report: Report,
  stopped: AbortSignal,
  onProgress: () => void,
): Promise<void> {
  const { collection } = work;
  const onRejected = (rejection: Rejection) => {
    if (report.rejections.length < consoleLimits.consoleRejections) report.rejections.push(rejection);
  };
  try {
    const file = await open(work, report, stopped);
    const batches = batchesOf({ ...file, batchDocuments: commandLimits.importDocuments });
    // A browser sends a request from another process.
    const whenSent = async () => {};
    const { server, keptCounters } = file;
    const parts = { server, collection, batches, keptCounters, stopped, whenSent, onRejected, onProgress };
    await importDocuments(parts, report.progress);
  } catch (error) {
    if (!stopped.aborted) throw error;
  }
}

/** In the order of the file: the command's sort needs a temporary file. */
async function* batchesOf(work: DocumentFile & BatcherOptions): AsyncGenerator<Batch, void> {
  const batcher = new Batcher(work);
  const newId = ascendingIds();
  for await (const item of work.items) {
    const one = outgoingOf(item, work.idField, newId);
    if (batcher.isFullBefore(one)) yield batcher.take({ number: one.number, id: undefined }, 1);
    batcher.add(one);
  }
  yield batcher.take(undefined, 1);
}
