/**
 * Makes the batches of an import from the items of its file. A large file is sorted by `_id` first, so that the server
 * fills one page of its table after the other, and adds to its indexes at few places.
 * Q82. Each batch says where to continue after it. An import from there leaves out nothing that was not written.
 */
import { randomUUID } from 'node:crypto';
import { tmpdir } from 'node:os';
import { limits } from '../../common/limits.ts';
import { digitsOf } from '../client/exact-json.ts';
import { shown } from '../client/notation.ts';
import type { Document, DocumentFile, Item } from '../client/reading.ts';
import { messageOf, type Server } from '../client/server.ts';
import { DocumentSorter, type Outgoing, ownIdOf } from './document-sorter.ts';
import { FormerAttachments } from './former-attachments.ts';
import type { Rejection } from './rejections.ts';

/** Where an import begins: at an item, and without the documents whose `_id` is less than `id`. */
export interface Place {
  readonly number: number;
  readonly id: string | undefined;
}

export interface Batching extends DocumentFile {
  readonly server: Server;
  readonly batchDocuments: number;
  /** The memory of the sort; undefined keeps the order of the file. */
  readonly sortBytes: number | undefined;
  readonly fromId?: string | undefined;
  /** Ends the import after the current batch. */
  readonly stopped: AbortSignal;
  readonly warn: (topic: string, message: string) => void;
  /** @param share how much of the work is done on the part of the file that was read, from 0 to 1 */
  readonly onProgress: (share: number) => void;
}

/** The items of one request. They count in the progress only once it is their turn. */
export interface Batch {
  readonly documents: Outgoing[];
  /** Items that are no documents, or have no id. */
  readonly unsent: Rejection[];
  /** The number of documents with the `_id` of an earlier one. */
  repeated: number;
  /** Undefined for the last batch. */
  readonly next: Place | undefined;
  /** The progress once it is written. */
  readonly share: number;
}

/** About the part of an import's time that reading and sorting take. */
const sortingShare = 0.25;

export async function* batchesOf(work: Batching): AsyncGenerator<Batch, void> {
  const { server, items, idField, sortBytes, fromId, stopped, warn, onProgress } = work;
  const attachments = new FormerAttachments(server, warn);
  const batcher = new Batcher(work);
  await using sorter = new DocumentSorter(sortBytes ?? 0);
  let isSorted = sortBytes !== undefined;
  /** The first item that waits in the sorter. Documents without an `_id` need not wait unless it comes before them. */
  let firstSorted: number | undefined;

  /** @param hasAll whether the sorter has the rest of the file: otherwise an unread document may have any `_id` */
  async function* sortedBatches(from: number, hasAll: boolean): AsyncGenerator<Batch, void> {
    let taken = 0;
    for await (const some of sorter.sorted())
      for (const one of some) {
        if (batcher.isFullBefore(one)) {
          const id = ownIdOf(one);
          const next = { number: id === undefined ? one.number : from, id: hasAll ? (id ?? fromId) : fromId };
          yield batcher.take(next, sortingShare + ((1 - sortingShare) * taken) / sorter.count);
        }
        batcher.add(one);
        taken += 1;
      }
  }

  for await (const item of items) {
    if (stopped.aborted) return;
    let one = outgoingOf(item, idField);
    if ('json' in one) {
      const id = ownIdOf(one);
      if (id !== undefined && fromId !== undefined && id < fromId) continue;
      if (one.json.includes('{"$attachment":')) one = { ...one, json: await attachments.renew(one.json) };
      if (isSorted && id !== undefined) firstSorted ??= one.number;
      if (firstSorted !== undefined) {
        if (sorter.add(one) && !(await madeRoom(sorter, warn))) {
          yield* sortedBatches(firstSorted, false);
          [isSorted, firstSorted] = [false, undefined];
        } else if (sorter.count % limits.importDocuments === 0) onProgress(sortingShare);
        continue;
      }
    }
    if (batcher.isFullBefore(one))
      yield batcher.take({ number: firstSorted ?? one.number, id: fromId }, firstSorted ? sortingShare : 1);
    batcher.add(one);
  }
  if (firstSorted !== undefined) yield* sortedBatches(firstSorted, true);
  yield batcher.take(undefined, 1);
}

/** The sort only saves time, so an import must not fail for lack of a temporary file. */
async function madeRoom(sorter: DocumentSorter, warn: Batching['warn']): Promise<boolean> {
  try {
    await sorter.putAway();
    return true;
  } catch (error) {
    const problem = `the file cannot be sorted in ${tmpdir()} (${messageOf(error)})`;
    warn('unsorted', `${problem}, so the import is slower: set TMPDIR to a folder with room for it`);
    return false;
  }
}

/** Fills one batch after the other, and notices ids that come again. */
class Batcher {
  readonly #work: Batching;
  readonly #numbersById = new Map<string, number>();
  #batch: Omit<Batch, 'next' | 'share'> = { documents: [], unsent: [], repeated: 0 };
  #bytes = 0;

  constructor(work: Batching) {
    this.#work = work;
  }

  isFullBefore(one: Outgoing | Rejection): boolean {
    const { documents, unsent } = this.#batch;
    if (Math.max(documents.length, unsent.length) === this.#work.batchDocuments) return true;
    return documents.length > 0 && 'json' in one && this.#bytes + Buffer.byteLength(one.json) > limits.importBytes;
  }

  add(one: Outgoing | Rejection): void {
    if (!('json' in one)) {
      this.#batch.unsent.push(one);
      return;
    }
    this.#batch.documents.push(one);
    this.#bytes += Buffer.byteLength(one.json);
    const id = ownIdOf(one);
    if (id === undefined) return;
    const earlier = this.#numbersById.get(id);
    if (earlier !== undefined) {
      const { unit, warn } = this.#work;
      this.#batch.repeated += 1;
      const problem = `${unit} ${one.number} has the _id ${shown(id)} of ${unit} ${earlier}`;
      warn('repeated', `${problem}: they become one document with the fields of both`);
    } else if (this.#numbersById.size < limits.importIdsKept) this.#numbersById.set(id, one.number);
  }

  take(next: Place | undefined, share: number): Batch {
    const batch = { ...this.#batch, next, share };
    this.#batch = { documents: [], unsent: [], repeated: 0 };
    this.#bytes = 0;
    return batch;
  }
}

function outgoingOf({ number, content }: Item, idField: string | undefined): Outgoing | Rejection {
  if ('problem' in content)
    return { number, id: undefined, code: 'NOT_SENT', message: content.problem, flag: content.flag };
  const { document } = content;
  if (idField === undefined) {
    const own = textOf(document._id);
    if ('_id' in document) return outgoing(number, own === document._id ? document : { ...document, _id: own });
    // Generated here, not by the server, so that a request sent twice adds one document.
    return outgoing(number, { _id: randomUUID(), ...document }, true);
  }
  const value = Object.hasOwn(document, idField) ? document[idField] : undefined;
  const id = textOf(value);
  if (typeof id === 'string') return outgoing(number, { ...document, _id: id });
  const message = `${idField} is ${value === undefined ? 'missing' : 'neither a string nor a number'}`;
  return { number, id: undefined, code: 'NOT_SENT', message };
}

function outgoing(number: number, document: Document, hasNewId = false): Outgoing {
  const { _id } = document;
  return { number, id: typeof _id === 'string' ? _id : undefined, hasNewId, json: JSON.stringify(document) };
}

/** A number as an id; any other value as it is. */
const textOf = (value: unknown): unknown => (typeof value === 'number' ? String(value) : (digitsOf(value) ?? value));
