/** The keys of the tables in a data folder: bytes that sort as ranges need, and far shorter than LMDB's limit. */
import { MalformedBytesError } from '../../common/errors.ts';
import { writeText } from '../codec/text.ts';

/** LMDB throws if it is asked for a longer key. */
const maximumKeyBytes = 1_978;
export const numberBytes = 8;

/** Keys sort in the order of the numbers. */
export function numberKey(number: number): Buffer {
  const key = Buffer.allocUnsafe(numberBytes);
  key.writeBigUInt64BE(BigInt(number));
  return key;
}

/** @throws {MalformedBytesError} */
export function numberOfKey(key: Buffer): number {
  const number = key.length === numberBytes ? Number(key.readBigUInt64BE()) : Number.NaN;
  if (!Number.isSafeInteger(number)) throw new MalformedBytesError(`the key ${key.toString('hex')} is not a number`);
  return number;
}

/** All numbers of one name are adjacent and in order: names are ASCII without zero bytes. */
export function nameAndNumberKey(name: string, number: number): Buffer {
  return Buffer.concat([Buffer.from(`${name}\0`), numberKey(number)]);
}

/** @throws {MalformedBytesError} */
export function nameAndNumberOfKey(key: Buffer): { name: string; number: number } {
  const split = key.length - numberBytes - 1;
  if (split < 1 || key[split] !== 0) throw new MalformedBytesError(`the key ${key.toString('hex')} has no name`);
  return { name: key.toString('latin1', 0, split), number: numberOfKey(key.subarray(split + 1)) };
}

/**
 * Documents of one collection are adjacent, sorted by id. The length of the collection's name comes first, so no byte
 * is a separator.
 */
export function documentKey(collection: string, id: string): Buffer {
  const key = Buffer.allocUnsafe(2 + Buffer.byteLength(collection) + Buffer.byteLength(id));
  writeDocumentKey(collection, id, key);
  return key;
}

/** @returns the length of the key */
function writeDocumentKey(collection: string, id: string, into: Buffer): number {
  const nameBytes = writeText(collection, into, 2);
  into.writeUInt16BE(nameBytes);
  return 2 + nameBytes + writeText(id, into, 2 + nameBytes);
}

/** A code unit takes at most three bytes. */
const lookedUp = Buffer.alloc(2 + 3 * maximumKeyBytes);
const lookedUpByLength: (Buffer | undefined)[] = Array(maximumKeyBytes + 1);

/**
 * Like `documentKey`, but valid only until the next call, which spares a read the allocation.
 * @returns undefined if no key is so long: fields of documents refer to others by any text
 */
export function keyToLookUp(collection: string, id: string): Buffer | undefined {
  if (collection.length + id.length > maximumKeyBytes) return undefined;
  const length = writeDocumentKey(collection, id, lookedUp);
  if (length > maximumKeyBytes) return undefined;
  lookedUpByLength[length] ??= lookedUp.subarray(0, length);
  return lookedUpByLength[length];
}

/** @throws {MalformedBytesError} */
export function documentOfKey(key: Buffer): { collection: string; id: string } {
  const id = idOfKey(key, 0, key.length);
  return { collection: key.toString('utf8', 2, 2 + key.readUInt16BE()), id };
}

/** The id in the key of a document, which lies between two indexes. @throws {MalformedBytesError} */
function idOfKey(bytes: Buffer, start: number, end: number): string {
  const idAt = start + 2 + (bytes[start] ?? 0) * 256 + (bytes[start + 1] ?? 0);
  if (idAt >= end) throw new MalformedBytesError(`the key ${bytes.toString('hex', start, end)} names no document`);
  return bytes.toString('utf8', idAt, end);
}

/** Where LMDB has put the key that it read last. */
const noted: { bytes: Buffer; start: number; end: number } = { bytes: Buffer.alloc(0), start: 0, end: 0 };

/** Reads a key by noting its place: to make its id would take as long as to read the record. */
export function noteKey(bytes: Buffer, start: number, end: number): '' {
  noted.bytes = bytes;
  noted.start = start;
  noted.end = end;
  return '';
}

/** The id in the key of the last `noteKey`. Call it before LMDB is used again. @throws {MalformedBytesError} */
export const notedId = (): string => idOfKey(noted.bytes, noted.start, noted.end);

/** Behind the keys of all documents of a collection: no text has this byte. */
export const endOfCollection = (collection: string): Buffer =>
  Buffer.concat([documentKey(collection, ''), Buffer.of(0xff)]);

/** The keys of the documents of a collection that come after an id. */
export const rangeAfter = (collection: string, after: string) => ({
  start: documentKey(collection, after),
  end: endOfCollection(collection),
  exclusiveStart: true,
});
