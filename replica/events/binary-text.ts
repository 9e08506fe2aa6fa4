/** Bytes with a format number, as base64: documents hold text, not bytes. */
import { ByteReader, checkFormat } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import { StringTable } from '../codec/strings.ts';

const format = 1;

/** Reused by every call: no two encodings overlap. */
const strings = new StringTable('FIRST_USE');
const writer = new ByteWriter(strings);

export function toText(write: (writer: ByteWriter) => void): string {
  strings.clear();
  writer.clear();
  writer.byte(format);
  write(writer);
  const { buffer, byteOffset, length } = writer.take();
  return Buffer.from(buffer, byteOffset, length).toString('base64');
}

/** @param what names it in errors @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function fromText<Result>(text: string, what: string, read: (reader: ByteReader) => Result): Result {
  const bytes = Buffer.from(text, 'base64');
  checkFormat(bytes, what, format);
  const reader = new ByteReader(bytes, what, 1, 'FIRST_USE');
  const result = read(reader);
  reader.fieldsToEnd();
  return result;
}

export const readFlag = (reader: ByteReader): boolean => reader.byte() === 1;

export function writeOptional(writer: ByteWriter, text: string | undefined): void {
  writer.byte(Number(text !== undefined));
  if (text !== undefined) writer.text(text);
}

export const readOptional = (reader: ByteReader): string | undefined => (readFlag(reader) ? reader.text() : undefined);

/** Reads the place of an item in a list. @throws {MalformedBytesError} */
export function readOneOf<Item>(reader: ByteReader, items: readonly Item[]): Item {
  const item = items[reader.byte()];
  if (item === undefined) throw reader.malformed('a kind is unknown');
  return item;
}
