/** Optional fields, which a reader skips unless it knows their tags. See docs/internals/formats.md. */
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';

export function writeField(writer: ByteWriter, tag: number, write: () => void): void {
  writer.varint(tag);
  const begun = writer.beginSized();
  write();
  writer.endSized(begun);
}

export function readField<Field>(reader: ByteReader, tag: number, read: () => Field): Field | undefined {
  if (!reader.skips(tag)) return undefined;
  const outer = reader.enter(reader.count(1));
  const field = read();
  reader.leave(outer);
  return field;
}
