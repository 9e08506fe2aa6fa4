/**
 * Imports documents into a collection of a running server, in batches. Each batch is one transaction, so a refused
 * document fails its whole batch. The batch is then split until all refused documents are found and the others are
 * imported.
 */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { limits } from '../../common/limits.ts';
import { digitsOf } from '../client/exact-json.ts';
import { type Field, withoutCounters } from '../client/fields.ts';
import { shown } from '../client/notation.ts';
import type { Document, DocumentFile, Item } from '../client/reading.ts';
import { RefusedError, type Server } from '../client/server.ts';
import { FormerAttachments } from './former-attachments.ts';
import type { Rejection } from './rejections.ts';

export interface Progress {
  imported: number;
  rejected: number;
  /** Documents without an `_id` that got a generated one: importing them again adds them again. */
  withNewId: number;
  /** Documents with the `_id` of an earlier one of the file. */
  repeated: number;
  /** The item from which to continue; undefined at the end of the file. */
  next: number | undefined;
}

export interface Import extends DocumentFile {
  readonly server: Server;
  readonly collection: string;
  readonly batchDocuments: number;
  /** The definition, if documents that exist are to keep its counters. */
  readonly keptCounters: Field | undefined;
  /** Ends the import after the current batch. */
  readonly stopped: AbortSignal;
  readonly warn: (topic: string, message: string) => void;
  readonly onRejected: (rejection: Rejection) => void;
  readonly onProgress: (progress: Readonly<Progress>) => void;
}

interface Numbered {
  readonly number: number;
  readonly document: Document;
  readonly hasNewId?: boolean;
}

/** The items of one request. They count in the progress only once it is their turn. */
interface Batch extends Pick<Progress, 'withNewId' | 'repeated' | 'next'> {
  readonly numbered: Numbered[];
  /** Items that are no documents, or have no id. */
  readonly unsent: Rejection[];
}

/**
 * Codes of errors that may be the fault of a document; any other error ends the import. So does one of these if it is
 * about the collection's name, which all documents share.
 */
const refusalsOfDocuments = new Set([
  'BAD_REQUEST',
  'BAD_USER_INPUT',
  'TYPE_MISMATCH',
  'ID_IMMUTABLE',
  'PAYLOAD_TOO_LARGE',
  'FORBIDDEN',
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
  const batches = batchesOf(work);
  let read = await batches.next();
  while (!read.done && !work.stopped.aborted) {
    const { numbered, unsent, withNewId, repeated, next } = read.value;
    for (const rejection of unsent) reject(work, progress, rejection);
    progress.withNewId += withNewId;
    progress.repeated += repeated;
    // The next batch is read while the server works on this one. The pause lets the request leave first.
    const reading = sleep(1).then(() => batches.next());
    // It is awaited below, unless the import ends before.
    reading.catch(() => {});
    await upsert(work, progress, numbered);
    progress.next = next;
    work.onProgress(progress);
    if (work.stopped.aborted) return;
    read = await reading;
  }
}

async function* batchesOf(work: Import): AsyncGenerator<Batch, void> {
  const { server, items, unit, idField, batchDocuments, stopped, warn } = work;
  const begin = (): Batch => ({ numbered: [], unsent: [], withNewId: 0, repeated: 0, next: undefined });
  let batch = begin();
  let bytes = 0;
  const attachments = new FormerAttachments(server, warn);
  const numbersById = new Map<string, number>();
  for await (const item of items) {
    if (stopped.aborted) return;
    let one = withId(item, idField);
    const json = 'document' in one ? JSON.stringify(one.document) : '';
    if (json.includes('{"$attachment":')) one = { ...one, document: JSON.parse(await attachments.renew(json)) };
    const size = Buffer.byteLength(json);
    const { numbered, unsent } = batch;
    const isFull = Math.max(numbered.length, unsent.length) === batchDocuments;
    if (isFull || (numbered.length > 0 && bytes + size > limits.importBytes)) {
      yield { ...batch, next: item.number };
      batch = begin();
      bytes = 0;
    }
    if ('document' in one) {
      batch.numbered.push(one);
      const id = one.hasNewId ? undefined : idOf(one.document);
      const earlier = id === undefined ? undefined : numbersById.get(id);
      if (one.hasNewId) batch.withNewId += 1;
      else if (id !== undefined && earlier !== undefined) {
        batch.repeated += 1;
        warn(
          'repeated',
          `${unit} ${one.number} has the _id ${shown(id)} of ${unit} ${earlier}: they become one document with the fields of both`,
        );
      } else if (id !== undefined && numbersById.size < limits.importIdsKept) numbersById.set(id, one.number);
    } else batch.unsent.push(one);
    bytes += size;
  }
  yield batch;
}

/**
 * A user pays for each document that is sent, so the parts shrink where many are refused, and grow again where none is.
 */
async function upsert(work: Import, progress: Progress, batch: readonly Numbered[]): Promise<void> {
  for (let start = 0, size = batch.length; start < batch.length; ) {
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
    const { number, document } = refused;
    reject(work, progress, { number, id: idOf(document), code: error.code, message: problemOf(error) });
    await upsert(work, progress, part.slice(0, at));
    start += at + 1;
    size = Math.min(size, at + 1);
  }
}

/** Sends documents as one transaction. @returns undefined if they were written */
async function refusalOf(work: Import, part: readonly Numbered[]): Promise<RefusedError | undefined> {
  const { server, collection, keptCounters } = work;
  const documents = part.map(({ document }) => document);
  const others = keptCounters && documents.map((document) => withoutCounters(keptCounters, document));
  try {
    await server.ask(others ? upsertKeepingCounters : upsertMany, { collection, documents, others });
    return undefined;
  } catch (error) {
    if (!(error instanceof RefusedError) || !refusalsOfDocuments.has(error.code)) throw error;
    if (error.argument?.split('.')[0] === 'collection') throw error;
    return error;
  }
}

function withId({ number, content }: Item, idField: string | undefined): Numbered | Rejection {
  if ('problem' in content)
    return { number, id: undefined, code: 'NOT_SENT', message: content.problem, flag: content.flag };
  const { document } = content;
  if (idField === undefined) {
    const own = textOf(document._id);
    if ('_id' in document) return { number, document: own === document._id ? document : { ...document, _id: own } };
    // Generated here, not by the server, so that a request sent twice adds one document.
    return { number, document: { _id: randomUUID(), ...document }, hasNewId: true };
  }
  const value = Object.hasOwn(document, idField) ? document[idField] : undefined;
  const id = textOf(value);
  if (typeof id === 'string') return { number, document: { ...document, _id: id } };
  const message = `${idField} is ${value === undefined ? 'missing' : 'neither a string nor a number'}`;
  return { number, id: undefined, code: 'NOT_SENT', message };
}

function reject({ onRejected }: Import, progress: Progress, rejection: Rejection): void {
  progress.rejected += 1;
  onRejected(rejection);
}

/** The place of the refused document, by an argument such as `documents.17.name`; -1 if the server names none. */
const indexIn = ({ argument = '' }: RefusedError): number =>
  Number(/^documents\.(\d+)(?:\.|$)/.exec(argument)?.[1] ?? -1);

/** An upsert has only this kind of type mismatch (M20). */
const movedCounter = 'is a counter with another value: give --keep-counters to write the other fields';

/** Without the place in the batch, which means nothing to people: the message is preceded by the line number. */
const problemOf = ({ code, argument, message }: RefusedError): string =>
  (code === 'TYPE_MISMATCH' ? `${argument}: ${movedCounter}` : message)
    .replace(/\bdocuments\.\d+\./, '')
    .replace(/\bdocuments\.\d+: /, '')
    .replace(/\bdocuments\.\d+\b/, 'the document');

const idOf = ({ _id }: Document): string | undefined => (typeof _id === 'string' ? _id : undefined);

/** A number as an id; any other value as it is. */
const textOf = (value: unknown): unknown => (typeof value === 'number' ? String(value) : (digitsOf(value) ?? value));
