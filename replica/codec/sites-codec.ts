/** What linked sites add to deltas, as bytes. See docs/internals/formats.md, "Deltas". */
import { documentLimits } from '../../common/limits/documents.ts';
import type { Listed, Numbers, Refresh } from '../crdt/delta.ts';
import type { Origin } from '../crdt/version.ts';
import { isValueObject } from '../values/value.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { readDocument, writeDocument } from './document-codec.ts';
import { StampReader, StampWriter } from './stamp-codec.ts';
import { readOrigin, readValue, writeValue } from './value-codec.ts';

const kinds = ['STATE', 'REMOVED', 'LEFT'] as const;

export function writeNumbers(writer: ByteWriter, numbers: Numbers): void {
  writer.varint(numbers.size);
  for (const [origin, number] of numbers) {
    writer.string(origin);
    writer.varint(number);
  }
}

export const readNumbers = (reader: ByteReader): Numbers =>
  new Map(reader.list(2, (): [Origin, number] => [readOrigin(reader, reader.string()), reader.varint()]));

export function writeListed(writer: ByteWriter, stamps: StampWriter, listed: Listed): void {
  writer.byte(kinds.indexOf(typeof listed === 'string' ? listed : 'STATE'));
  if (typeof listed !== 'string') writeDocument(writer, stamps, listed);
}

/** Reads the stamps of all formats of documents that have positions. */
export const listedStamps = (): StampReader => new StampReader(true, true, true);

export function readListed(reader: ByteReader, stamps: StampReader): Listed {
  const kind = kinds[reader.byte()];
  if (kind === undefined) throw reader.malformed('a document is listed in an unknown way');
  return kind === 'STATE' ? readDocument(reader, stamps) : kind;
}

export function writeRefresh(writer: ByteWriter, refresh: Refresh): void {
  writer.text(refresh.after);
  writer.text(refresh.revision);
  writeValue(writer, refresh.settings);
  for (const numbers of [refresh.confirmed, refresh.checked, refresh.seen]) writeNumbers(writer, numbers);
  const stamps = new StampWriter();
  for (const listed of refresh.listed) writeListed(writer, stamps, listed);
}

/** @param documents how many the delta names */
export function readRefresh(reader: ByteReader, documents: number): Refresh {
  const [after, revision] = [reader.text(), reader.text()];
  const settings = readValue(reader, documentLimits.documentDepth);
  if (!isValueObject(settings)) throw reader.malformed('the settings of a refresh are no object');
  const [confirmed, checked, seen] = [readNumbers(reader), readNumbers(reader), readNumbers(reader)];
  const stamps = listedStamps();
  const listed = Array.from({ length: documents }, () => readListed(reader, stamps));
  return { after, revision, settings, confirmed, checked, seen, listed };
}
