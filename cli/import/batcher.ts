/** Turns the items of a file into the documents of requests. */
import { commandLimits } from '../../common/limits/commands.ts';
import { digitsOf } from '../client/exact-json.ts';
import type { Document, DocumentFile, FileOptions, Item } from '../client/reading.ts';
import { utf8Length } from '../formats/bytes.ts';

/** A document as it is sent. */
export interface Outgoing {
  /** Its line, or its place in a list. */
  readonly number: number;
  /** Undefined if its `_id` is no string. */
  readonly id: string | undefined;
  readonly hasNewId: boolean;
  readonly json: string;
}

/** The `_id` that the file gives a document. A generated one is another in each import, so it must decide nothing. */
export const ownIdOf = ({ id, hasNewId }: Outgoing): string | undefined => (hasNewId ? undefined : id);

export interface Rejection {
  readonly number: number;
  readonly id: string | undefined;
  readonly code: string;
  readonly message: string;
  /** The flag that would settle it. */
  readonly flag?: string | undefined;
}

/** Where an import begins: at an item, and without the documents whose `_id` is less than `id`. */
export interface Place {
  readonly number: number;
  readonly id: string | undefined;
}

/** The items of one request. They count in the progress only once it is their turn. */
export interface Batch {
  readonly documents: Outgoing[];
  /** Items that are no documents, or whose id is missing or repeated. */
  readonly unsent: Rejection[];
  /** The number of documents that are merged into an earlier one. */
  repeated: number;
  /** Undefined for the last batch. */
  readonly next: Place | undefined;
  /** The progress once it is written. */
  readonly share: number;
}

type RepeatOptions = Pick<DocumentFile, 'unit'> & Pick<FileOptions, 'match' | 'mergeRepeats'>;

/** Notices ids that come again. The later document would replace values of the earlier one. */
export class Repeats {
  readonly #options: RepeatOptions;
  readonly #numbersById = new Map<string, number>();
  readonly #idsKept: number;
  /** The greatest of the ids for which there was no room. A greater one is new, so a sorted file may have any size. */
  #greatest: { readonly id: string; readonly number: number } | undefined;

  constructor(options: RepeatOptions, idsKept: number = commandLimits.importIdsKept) {
    this.#options = options;
    this.#idsKept = idsKept;
  }

  /** @returns undefined if the id is new @throws {Error} it may be one of those for which there was no room */
  see(one: Outgoing): Rejection | undefined {
    const { number } = one;
    const id = ownIdOf(one);
    if (id === undefined) return undefined;
    const earlier = this.#greatest?.id === id ? this.#greatest.number : this.#numbersById.get(id);
    if (earlier === undefined) return void this.#keep(id, number);
    const { unit, match = ['_id'] } = this.#options;
    const problem = `it has the same ${match.join(' and ')} as ${unit} ${earlier}`;
    const message = `${problem}: correct one, or give --merge-repeats to write both into one document`;
    return { number, id, code: 'NOT_SENT', message };
  }

  #keep(id: string, number: number): void {
    if (this.#numbersById.size < this.#idsKept) this.#numbersById.set(id, number);
    else if (this.#greatest === undefined || id > this.#greatest.id) this.#greatest = { id, number };
    else if (!this.#options.mergeRepeats) {
      const problem = `an import can check only ${this.#idsKept.toLocaleString('en-US')} unsorted ids for repeats`;
      const remedy = 'sort the file by its ids, or give --merge-repeats to write repeats into one document';
      throw new Error(`${this.#options.unit} ${number}: ${problem}: ${remedy}`);
    }
  }
}

/** The item at which to begin reading. A resumed import reads the earlier items for their ids, which may come again. */
export const firstRead = (from: number, { mergeRepeats }: Pick<FileOptions, 'mergeRepeats'>): number =>
  mergeRepeats ? from : 1;

export interface BatcherOptions extends RepeatOptions {
  /** The first item to send. */
  readonly from: number;
  readonly batchDocuments: number;
}

/** Fills one batch after the other. */
export class Batcher {
  readonly #work: BatcherOptions;
  readonly #repeats: Repeats;
  #batch: Omit<Batch, 'next' | 'share'> = { documents: [], unsent: [], repeated: 0 };
  #bytes = 0;

  constructor(work: BatcherOptions) {
    this.#work = work;
    this.#repeats = new Repeats(work);
  }

  isFullBefore(one: Outgoing | Rejection): boolean {
    const { documents, unsent } = this.#batch;
    if (Math.max(documents.length, unsent.length) === this.#work.batchDocuments) return true;
    return documents.length > 0 && 'json' in one && this.#bytes + utf8Length(one.json) > commandLimits.importBytes;
  }

  add(one: Outgoing | Rejection): void {
    if (one.number >= this.#work.from) this.#addDue(one);
    else if ('json' in one) this.#repeats.see(one);
  }

  #addDue(one: Outgoing | Rejection): void {
    if (!('json' in one)) {
      this.#batch.unsent.push(one);
      return;
    }
    const repeat = this.#repeats.see(one);
    if (repeat !== undefined && !this.#work.mergeRepeats) {
      this.#batch.unsent.push(repeat);
      return;
    }
    if (repeat !== undefined) this.#batch.repeated += 1;
    this.#batch.documents.push(one);
    this.#bytes += utf8Length(one.json);
  }

  take(next: Place | undefined, share: number): Batch {
    const batch = { ...this.#batch, next, share };
    this.#batch = { documents: [], unsent: [], repeated: 0 };
    this.#bytes = 0;
    return batch;
  }
}

/** @param newId makes the `_id` of a document that has none */
export function outgoingOf(
  { number, content }: Item,
  idField: string | undefined,
  newId: () => string,
): Outgoing | Rejection {
  if ('problem' in content)
    return { number, id: undefined, code: 'NOT_SENT', message: content.problem, flag: content.flag };
  const { document } = content;
  if (idField === undefined) {
    const own = textOf(document._id);
    if ('_id' in document) return outgoing(number, own === document._id ? document : { ...document, _id: own });
    // Generated here, not by the server, so that a request sent twice adds one document.
    return outgoing(number, { _id: newId(), ...document }, true);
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
