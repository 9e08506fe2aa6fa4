/** Turns the items of a file into the documents of requests. */
import { commandLimits } from '../../common/limits/commands.ts';
import { digitsOf } from '../client/exact-json.ts';
import { shown } from '../client/notation.ts';
import type { Document, DocumentFile, Item } from '../client/reading.ts';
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
  /** Items that are no documents, or have no id. */
  readonly unsent: Rejection[];
  /** The number of documents with the `_id` of an earlier one. */
  repeated: number;
  /** Undefined for the last batch. */
  readonly next: Place | undefined;
  /** The progress once it is written. */
  readonly share: number;
}

export interface BatcherOptions extends Pick<DocumentFile, 'unit'> {
  readonly batchDocuments: number;
  readonly warn: (topic: string, message: string) => void;
}

/** Fills one batch after the other, and notices ids that come again. */
export class Batcher {
  readonly #work: BatcherOptions;
  readonly #numbersById = new Map<string, number>();
  #batch: Omit<Batch, 'next' | 'share'> = { documents: [], unsent: [], repeated: 0 };
  #bytes = 0;

  constructor(work: BatcherOptions) {
    this.#work = work;
  }

  isFullBefore(one: Outgoing | Rejection): boolean {
    const { documents, unsent } = this.#batch;
    if (Math.max(documents.length, unsent.length) === this.#work.batchDocuments) return true;
    return documents.length > 0 && 'json' in one && this.#bytes + utf8Length(one.json) > commandLimits.importBytes;
  }

  add(one: Outgoing | Rejection): void {
    if (!('json' in one)) {
      this.#batch.unsent.push(one);
      return;
    }
    this.#batch.documents.push(one);
    this.#bytes += utf8Length(one.json);
    const id = ownIdOf(one);
    if (id === undefined) return;
    const earlier = this.#numbersById.get(id);
    if (earlier !== undefined) {
      const { unit, warn } = this.#work;
      this.#batch.repeated += 1;
      const problem = `${unit} ${one.number} has the _id ${shown(id)} of ${unit} ${earlier}`;
      warn('repeated', `${problem}: they become one document with the fields of both`);
    } else if (this.#numbersById.size < commandLimits.importIdsKept) this.#numbersById.set(id, one.number);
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
