/** The records of a table with their checksums. */
import { crc32 } from 'node:zlib';
import { MalformedBytesError } from '../../common/errors.ts';

/** The first byte of a record with a checksum. */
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

const checksumOf = (bytes: Uint8Array): number =>
  ((bytes[checksumAt] ?? 0) << 24) |
  ((bytes[checksumAt + 1] ?? 0) << 16) |
  ((bytes[checksumAt + 2] ?? 0) << 8) |
  (bytes[checksumAt + 3] ?? 0);

/** What stands behind the checksum; undefined if the checksum is wrong. */
function checkedContent(bytes: Uint8Array): Uint8Array | undefined {
  if (bytes.length <= contentAt) return undefined;
  const content = contentOf(bytes);
  return checksumOf(bytes) === (crc32(content) | 0) ? content : undefined;
}

/** The content of a small record with a checksum, not yet checked; undefined for any other record. */
export const uncheckedContent = (bytes: Uint8Array): Uint8Array | undefined =>
  bytes[0] === sealedFormat && bytes.length > contentAt && bytes.length <= mostViewedBytes
    ? contentOf(bytes)
    : undefined;

/** The first byte of a record's content, not yet checked. */
export const uncheckedFirstByte = (bytes: Uint8Array): number | undefined => bytes[contentAt];

/** The CRC-32 of any bytes that are followed by their own, lowest byte first. */
const residue = 0x2144df1c;
const checksumBytes = contentAt - checksumAt;

/**
 * Verifies the checksums of many small records in one call of `crc32`, whose overhead exceeds the work for one record.
 * It joins their contents, each followed by its checksum. An intact record leaves the CRC's constant residue, which the
 * first bytes of the next one cancel. So each starts as it would alone, and damage stays in the result to the end.
 */
export class JointCheck {
  readonly #bytes = new Uint8Array(16 * mostViewedBytes);
  readonly #view = new DataView(this.#bytes.buffer);
  #end = 0;
  #isSound = true;

  /** @param content the `uncheckedContent` of the record */
  add(record: Uint8Array, content: Uint8Array): void {
    if (this.#end + content.length + checksumBytes > this.#bytes.length) this.#check();
    const start = this.#end;
    const view = this.#view;
    this.#bytes.set(content, start);
    view.setInt32(start + content.length, checksumOf(record), true);
    view.setInt32(start, view.getInt32(start, true) ^ residue, true);
    this.#end = start + content.length + checksumBytes;
  }

  /** Whether all records since the last call have the right checksum. */
  end(): boolean {
    this.#check();
    const isSound = this.#isSound;
    this.#isSound = true;
    return isSound;
  }

  #check(): void {
    if (this.#end > 0 && crc32(this.#bytes.subarray(0, this.#end), residue) !== residue) this.#isSound = false;
    this.#end = 0;
  }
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
  // If the checksum is right behind another first byte, that byte is damaged. Otherwise it is a state of document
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
