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
