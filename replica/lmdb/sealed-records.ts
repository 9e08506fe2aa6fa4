/** The records of a table with their checksums. docs/internals/protocol.md, P86. */
import { crc32 } from 'node:zlib';
import { MalformedBytesError } from '../../common/errors.ts';

/** P86. The first byte of a record with a checksum. */
const sealedFormat = 4;
const checksumAt = 1;
const contentAt = 5;

export function sealRecord(content: Uint8Array): Buffer {
  const bytes = Buffer.allocUnsafe(contentAt + content.length);
  bytes[0] = sealedFormat;
  bytes.writeUInt32BE(crc32(content), checksumAt);
  bytes.set(content, contentAt);
  return bytes;
}

/** A buffer that LMDB reuses knows its length only by the property, so a view of it needs both ends. */
export const viewFrom = (bytes: Uint8Array, start: number) =>
  new Uint8Array(bytes.buffer, bytes.byteOffset + start, bytes.length - start);

/** Larger records are few, and their checksum takes far longer than a new view. */
const mostViewedBytes = 4_096;
/** The buffer that LMDB reuses, and a view of the content for each length that a record in it has had. */
let viewed: Uint8Array | undefined;
let viewsByLength: (Uint8Array | undefined)[] = [];

function contentOf(bytes: Uint8Array): Uint8Array {
  const { length } = bytes;
  if (length > mostViewedBytes) return viewFrom(bytes, contentAt);
  if (bytes !== viewed) {
    viewed = bytes;
    viewsByLength = Array(mostViewedBytes + 1);
  }
  viewsByLength[length] ??= viewFrom(bytes, contentAt);
  return viewsByLength[length];
}

/** What stands behind the checksum; undefined if the checksum is wrong. */
function checkedContent(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length <= contentAt) return undefined;
  const content = contentOf(bytes);
  let checksum = 0;
  for (let at = checksumAt; at < contentAt; at += 1) checksum = checksum * 256 + (bytes[at] ?? 0);
  return checksum === crc32(content) ? content : undefined;
}

/** @param nameOf names the record in an error */
export function unsealRecord(bytes: Uint8Array, nameOf: () => string): Uint8Array {
  const content = bytes[0] === sealedFormat ? checkedContent(bytes) : undefined;
  if (content === undefined) throw malformed(nameOf());
  return content;
}

/** The state in the record of a document; undefined if the record is damaged. */
export function stateIn(bytes: Uint8Array): Uint8Array | undefined {
  const format = bytes.length === 0 ? 0 : (bytes[0] ?? 0);
  const content = checkedContent(bytes);
  if (format === sealedFormat) return content;
  // P86. If the checksum is right behind another first byte, that byte is damaged. Otherwise it is a state of document
  // formats 1 to 3, stored as it is, or a later version wrote the record.
  return format > 0 && content === undefined ? viewFrom(bytes, 0) : undefined;
}

export function unsealState(bytes: Uint8Array, collection: string, id: string): Uint8Array {
  const state = stateIn(bytes);
  if (state === undefined) throw damagedState(collection, id);
  return state;
}

export const damagedState = (collection: string, id: string) =>
  malformed(`the state of document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`);

export const malformed = (what: string) =>
  new MalformedBytesError(`the state in DATA_DIR is damaged: ${what} does not decode`);
