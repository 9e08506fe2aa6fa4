/**
 * Imports documents into a collection of a running server, in batches. Each batch is one transaction, so a refused
 * document fails its whole batch. The batch is then split until all refused documents are found and the others are
 * imported.
 */
import { statusByCode } from '../../common/errors.ts';
import { type Field, withoutCounters } from '../client/fields.ts';
import { RefusedError, type Server } from '../client/server.ts';
import type { Batch, Outgoing, Place, Rejection } from './batcher.ts';

export interface Progress {
  imported: number;
  rejected: number;
  /** Documents without an `_id` that got a generated one: importing them again adds them again. */
  withNewId: number;
  /** Documents with the `_id` of an earlier one of the file. */
  repeated: number;
  /** The place from which to continue; undefined at the end of the file. */
  next: Place | undefined;
}

export interface Import {
  readonly server: Server;
  readonly batches: AsyncGenerator<Batch, void>;
  /** Ends the import after the current batch. */
  readonly stopped: AbortSignal;
  /** Resolves once a request has left, where reading the next batch would hold it up. */
  readonly whenSent: () => Promise<unknown>;
  /** @param share as in the batch that was written */
  readonly onProgress: (share: number) => void;
  readonly collection: string;
  /** The definition, if documents that exist are to keep its counters. */
  readonly keptCounters: Field | undefined;
  readonly onRejected: (rejection: Rejection) => void;
}

/** Tideline's codes of errors that may be the fault of a document. */
const refusalsOfDocuments = new Set([
  'BAD_REQUEST',
  'BAD_USER_INPUT',
  'TYPE_MISMATCH',
  'ID_IMMUTABLE',
  'PAYLOAD_TOO_LARGE',
  'FORBIDDEN',
  'NOT_UNIQUE',
  'PRECONDITION_FAILED',
  'DOCUMENT_NOT_FOUND',
]);

const upsertMany = /* GraphQL */ `
  mutation Import($collection: String!, $documents: [JSON!]!) {
    upsertMany(collection: $collection, documents: $documents, strategy: UPDATE_DIFFERENT) { __typename }
  }
`;

const upsertKeepingCounters = /* GraphQL */ `
  mutation Import($collection: String!, $documents: [JSON!]!, $others: [JSON!]!) {
    new: upsertMany(collection: $collection, documents: $documents, strategy: INSERT_IF_ABSENT) { __typename }
    upsertMany(collection: $collection, documents: $others, strategy: UPDATE_DIFFERENT) { __typename }
  }
`;

/**
 * Writes only fields that differ from the stored ones, so importing a file a second time costs little.
 * @param progress is updated, also if the import fails
 * @throws {RefusedError} an error that is not a document's fault @throws {UnusableServerError}
 */
export async function importDocuments(work: Import, progress: Progress): Promise<void> {
  const { batches } = work;
  try {
    let read = await batches.next();
    while (!read.done && !work.stopped.aborted) {
      const { documents, unsent, repeated, next, share } = read.value;
      for (const rejection of unsent) reject(work, progress, rejection);
      progress.withNewId += documents.filter(({ hasNewId }) => hasNewId).length;
      progress.repeated += repeated;
      // The next batch is read while the server works on this one.
      const reading = work.whenSent().then(() => batches.next());
      // It is awaited below, unless the import ends before.
      reading.catch(() => {});
      await upsert(work, progress, documents);
      progress.next = next;
      work.onProgress(share);
      if (work.stopped.aborted) return;
      read = await reading;
    }
  } finally {
    // Closes the files of the sort. It is not awaited, as it follows a reading that may wait for a pipe.
    batches.return().catch(() => {});
  }
}

/**
 * A user pays for each document that is sent, so the parts shrink where many are refused, and grow again where none is.
 */
async function upsert(work: Import, progress: Progress, batch: readonly Outgoing[]): Promise<void> {
  for (let start = 0, size = batch.length; start < batch.length;) {
    const part = batch.slice(start, start + size);
    const error = await refusalOf(work, part);
    size = error === undefined ? size * 2 : Math.ceil(part.length / 2);
    if (error === undefined) {
      progress.imported += part.length;
      start += part.length;
      continue;
    }
    const at = part.length === 1 ? 0 : indexIn(error);
    const refused = part[at];
    if (refused === undefined) continue;
    const { number, id } = refused;
    reject(work, progress, { number, id, code: error.code, message: problemOf(error) });
    await upsert(work, progress, part.slice(0, at));
    start += at + 1;
    size = Math.min(size, at + 1);
  }
}

/** Sends documents as one transaction. @returns undefined if they were written */
async function refusalOf(work: Import, part: readonly Outgoing[]): Promise<RefusedError | undefined> {
  const error = await send(work, part);
  if (error !== undefined && !(await isOfDocument(work, error))) throw error;
  return error;
}

/** Any other error ends the import, since all documents would get it. */
async function isOfDocument(work: Import, { code, argument }: RefusedError): Promise<boolean> {
  if (argument?.split('.')[0] === 'collection') return false;
  if (refusalsOfDocuments.has(code)) return true;
  // A `beforeCommit` has codes of its own. So has a plugin, but that refuses a request without documents too.
  return !Object.hasOwn(statusByCode, code) && (await send(work, [])) === undefined;
}

async function send(work: Import, part: readonly Outgoing[]): Promise<RefusedError | undefined> {
  const { server, collection, keptCounters } = work;
  const documents = `[${part.map(({ json }) => json).join()}]`;
  const others = keptCounters && part.map(({ json }) => withoutCounters(keptCounters, JSON.parse(json)));
  const variables = `${JSON.stringify({ collection, others }).slice(0, -1)},"documents":${documents}}`;
  try {
    await server.askWithJson(others ? upsertKeepingCounters : upsertMany, variables);
    return undefined;
  } catch (error) {
    if (error instanceof RefusedError) return error;
    throw error;
  }
}

function reject({ onRejected }: Import, progress: Progress, rejection: Rejection): void {
  progress.rejected += 1;
  onRejected(rejection);
}

/** The place of the refused document, by an argument such as `documents.17.name`; -1 if the server names none. */
const indexIn = ({ argument = '' }: RefusedError): number =>
  Number(/^documents\.(\d+)(?:\.|$)/.exec(argument)?.[1] ?? -1);

/** An upsert fails with `TYPE_MISMATCH` only if it gives a counter another value. */
const movedCounter = 'is a counter with another value: give --keep-counters to write the other fields';

const withRemedy = (code: string, message: string): string =>
  code === 'NOT_UNIQUE' ? `${message}, or name the unique fields with --match to update that document` : message;

/** Without the place in the batch, which means nothing to people: the message is preceded by the line number. */
const problemOf = ({ code, argument, message }: RefusedError): string =>
  withRemedy(code, code === 'TYPE_MISMATCH' ? `${argument}: ${movedCounter}` : message)
    .replace(/\bdocuments\.\d+\./, '')
    .replace(/\bdocuments\.\d+: /, '')
    .replace(/\bdocuments\.\d+\b/, 'the document');
