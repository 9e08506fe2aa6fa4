/** Reads the states that a table holds: walks their records, and decodes them in whole or in part. */
import { MalformedBytesError, UnknownFormatError } from '../../../common/errors.ts';
import { memoized } from '../../../common/memoized.ts';
import { decodeDocument } from '../../codec/document-codec.ts';
import { PartialDecoder } from '../../codec/partial-decoder.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { DocumentTable } from '../../table/table.ts';

/** A range ends at the record that reaches this size: a millisecond or two, if all of its records are decoded. */
const rangeBytes = 48 * 1024;

/**
 * Visits the records of one range.
 * @param visit gets bytes that are valid until it returns, and reads no table
 * @returns the range's last id; undefined if it reaches the end of the collection
 */
export function walkRange(
  table: DocumentTable,
  collection: string,
  after: string,
  visit: (id: string, bytes: Uint8Array) => void,
): string | undefined {
  let left = rangeBytes;
  let last: string | undefined;
  const take = (id: string, bytes: Uint8Array): boolean => {
    visit(id, bytes);
    left -= bytes.length;
    last = id;
    return left > 0;
  };
  if (table.walk) {
    table.walk(collection, after, take);
    return left > 0 ? undefined : last;
  }
  // A table may count more bytes than a state has, so only an empty answer marks the end.
  for (const [id, bytes] of table.states(collection, after, rangeBytes)) take(id, bytes);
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

/** @see PartialDecoder.decode @param fields undefined: all, so there is no partial document */
export function partlyDecoded(
  collection: string,
  id: string,
  bytes: Uint8Array,
  fields: readonly string[] | undefined,
): DocumentState | undefined {
  try {
    return fields && decoderOf(fields).decode(bytes);
  } catch (error) {
    throw undecodable(collection, id, error);
  }
}

function undecodable(collection: string, id: string, cause: unknown): Error {
  const what = `the stored state of document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`;
  if (cause instanceof UnknownFormatError) return new UnknownFormatError(what, cause.format);
  return new MalformedBytesError(`${what} does not decode`, { cause });
}
