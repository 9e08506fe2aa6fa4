/** Reads the states that a table holds: walks their records, and decodes them in whole or in part. */
import { isUndecodable, MalformedBytesError, UnknownFormatError } from '../../../common/errors.ts';
import { decodeDocument } from '../../codec/document-codec.ts';
import { PartialDecoder } from '../../codec/partial-decoder.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { hasSet, type ImpliedField, partWithImplied } from '../../crdt/implied.ts';
import type { Filter } from '../../query/filters/filter.ts';
import type { ImpliedValues } from '../../query/implied-values.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import type { DocumentTable } from '../../table/table.ts';
import { compileSieve, type Sieve } from './sieve.ts';
import { type IdRange, isUpTo } from './states.ts';

/** A step ends at the record that reaches this size: a millisecond or two, if all of its records are decoded. */
const stepBytes = 64 * 1024;
/** A record costs as much as so many of its bytes, however small it is. */
const recordBytes = 100;

/**
 * Visits the first records of a range.
 * @param visit gets bytes that are valid until it returns, and reads no table
 * @param skips tells of a record that `visit` need not get, which spares the table its id. `visit` may get it all the
 * same. It is asked only in a range without an end: a record's id says whether it lies beyond that.
 * @returns the id up to which it came; undefined for the end of the collection
 */
export function walkRange(
  table: DocumentTable,
  { collection, after, upTo }: IdRange,
  visit: (id: string, bytes: Uint8Array) => void,
  skips?: (bytes: Uint8Array) => boolean,
): string | undefined {
  let left = stepBytes;
  let last = upTo;
  const take = (id: string, bytes: Uint8Array): boolean => {
    const isWithin = isUpTo(id, upTo);
    last = isWithin ? id : upTo;
    if (!isWithin) return false;
    visit(id, bytes);
    left -= recordBytes + bytes.length;
    return left > 0;
  };
  const leavesOut = (bytes: Uint8Array): boolean => {
    const cost = recordBytes + bytes.length;
    // The next step begins at the id of this step's last record.
    if (cost >= left || !skips?.(bytes)) return false;
    left -= cost;
    return true;
  };
  if (table.walk) {
    table.walk(collection, after, take, upTo === undefined ? leavesOut : undefined);
    return left > 0 ? upTo : last;
  }
  // A table may count more bytes than a state has, so only an empty answer marks the end.
  for (const [id, bytes] of table.states(collection, after, stepBytes / 2)) if (!take(id, bytes)) break;
  return last;
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decoded(collection: string, id: string, bytes: Uint8Array): DocumentState {
  try {
    return decodeDocument(bytes);
  } catch (error) {
    throw undecodable(collection, id, error);
  }
}

/** Reads the fields of a selection in the records of one collection, and tests its filter on their bytes. */
export class PartReader {
  readonly collection: string;
  /** A copy of the selection's, which a partial document may outlive. */
  readonly fields: readonly string[];
  readonly #implied: readonly ImpliedField[];
  readonly #decoder: PartialDecoder;
  readonly #sieve: Sieve | undefined;
  /** Whether the decoder stands in the record that `fails` has got last. */
  #isFound = false;

  constructor(collection: string, fields: readonly string[], filter: Filter | undefined, implied: ImpliedValues) {
    const part = implied.partFor(collection, fields);
    this.collection = collection;
    this.fields = [...fields];
    this.#implied = part.implied;
    this.#decoder = new PartialDecoder(part.keys, part.implied.some(hasSet));
    this.#sieve = filter && compileSieve(filter, part);
  }

  /** Whether the bytes show that the document does not match. Bytes that do not decode show nothing. */
  fails(bytes: Uint8Array): boolean {
    try {
      this.#isFound = this.#decoder.find(bytes);
      return this.#isFound && this.#sieve?.(this.#decoder) === false;
    } catch (error) {
      if (!isUndecodable(error)) throw error;
      // The caller decodes the whole record, and names it in the error.
      this.#isFound = false;
      return false;
    }
  }

  /**
   * The partial document of the record that `fails` has just got; undefined if it must be decoded whole.
   * @throws {MalformedBytesError}
   */
  document(id: string): StoredDocument | undefined {
    const { collection } = this;
    try {
      const state = this.#isFound ? this.#decoder.document() : undefined;
      return state && { collection, id, state: partWithImplied(state, this.#implied) };
    } catch (error) {
      throw undecodable(collection, id, error);
    }
  }
}

function undecodable(collection: string, id: string, cause: unknown): Error {
  const what = `the stored state of document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`;
  if (cause instanceof UnknownFormatError) return new UnknownFormatError(what, cause.format);
  return new MalformedBytesError(`${what} does not decode`, { cause });
}
