/** Reads the states that a table holds: walks their records, and decodes them in whole or in part. */
import { MalformedBytesError, UnknownFormatError } from '../../../common/errors.ts';
import { memoized } from '../../../common/memoized.ts';
import { decodeDocument } from '../../codec/document-codec.ts';
import { PartialDecoder } from '../../codec/partial-decoder.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { partWithImplied } from '../../crdt/implied.ts';
import type { Part } from '../../query/implied-values.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import type { DocumentTable } from '../../table/table.ts';
import { type IdRange, isUpTo } from './states.ts';

/** A step ends at the record that reaches this size: a millisecond or two, if all of its records are decoded. */
const stepBytes = 64 * 1024;
/** A record costs as much as so many of its bytes, however small it is. */
const recordBytes = 100;

/**
 * Visits the first records of a range.
 * @param visit gets bytes that are valid until it returns, and reads no table
 * @returns the id up to which it came; undefined for the end of the collection
 */
export function walkRange(
  table: DocumentTable,
  { collection, after, upTo }: IdRange,
  visit: (id: string, bytes: Uint8Array) => void,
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
  if (table.walk) {
    table.walk(collection, after, take);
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

const decoderOf = memoized((fields: readonly string[]) => new PartialDecoder(fields));

/** @see PartialDecoder.decode @returns undefined also if the part has all keys */
export function partlyDecoded(
  collection: string,
  id: string,
  bytes: Uint8Array,
  { keys, implied }: Part,
): StoredDocument | undefined {
  try {
    const state = keys && decoderOf(keys).decode(bytes);
    return state && { collection, id, state: partWithImplied(state, implied) };
  } catch (error) {
    throw undecodable(collection, id, error);
  }
}

function undecodable(collection: string, id: string, cause: unknown): Error {
  const what = `the stored state of document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`;
  if (cause instanceof UnknownFormatError) return new UnknownFormatError(what, cause.format);
  return new MalformedBytesError(`${what} does not decode`, { cause });
}
