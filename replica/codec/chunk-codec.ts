/** Encodes and decodes many documents: a chunk of a snapshot. See docs/internals/formats.md, "Chunks". */

import type { DocumentState } from '../crdt/document-node.ts';
import { ByteReader, checkFormat } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { readDocument, writeDocument } from './document-codec.ts';
import { StampReader, StampWriter } from './stamp-codec.ts';
import { StringTable } from './strings.ts';

const chunkFormat = 2;
/** Like 2, but cells may have void amounts. Written only if a cell has some. */
const voidedChunkFormat = 3;
/** Like 3, but stamps may be of transactions that were made earlier. Written only if one is. */
const earlierChunkFormat = 4;
/** Like 2, except that a last writer may have no position. */
const chunkFormat1 = 1;

export interface ChunkRecord {
  readonly collection: string;
  readonly id: string;
  readonly state: DocumentState;
}

/** Documents take fewer bytes if they are similar, or were written one after the other. */
export function encodeChunk(records: readonly ChunkRecord[]): Uint8Array {
  const stamps = new StampWriter();
  const writer = new ByteWriter(new StringTable('FIRST_USE'));
  writer.byte(chunkFormat);
  writer.varint(records.length);
  for (const { collection, id, state } of records) {
    writer.string(collection);
    writer.text(id);
    writeDocument(writer, stamps, state);
  }
  const bytes = writer.take();
  if (stamps.hasAuthorship) bytes[0] = earlierChunkFormat;
  else if (stamps.hasVoided) bytes[0] = voidedChunkFormat;
  return bytes;
}

/**
 * Returns the documents in the order in which they were encoded.
 * @throws {MalformedBytesError} @throws {UnknownFormatError}
 */
export function decodeChunk(bytes: Uint8Array): ChunkRecord[] {
  const [format] = bytes;
  const isEarlier = format === earlierChunkFormat;
  const mayBeVoided = isEarlier || format === voidedChunkFormat;
  if (format !== chunkFormat1 && !mayBeVoided) checkFormat(bytes, 'a chunk', chunkFormat);
  const reader = new ByteReader(bytes, 'a chunk', 1, 'FIRST_USE');
  const stamps = new StampReader(format !== chunkFormat1, mayBeVoided, isEarlier);
  const records = reader.list(6, (): ChunkRecord => {
    const collection = reader.string();
    const id = reader.rareText();
    return { collection, id, state: readDocument(reader, stamps) };
  });
  reader.fieldsToEnd();
  return records;
}
