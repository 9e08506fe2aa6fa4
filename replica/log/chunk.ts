/**
 * A chunk of a snapshot as it is stored: a sealed record. Its fields are the head at which it was written, its
 * snapshot, and its index. Its body has the documents, and then the rest: where its range ends, removed documents, and
 * idempotency keys. See docs/internals/formats.md, "Snapshots".
 */

import { MalformedBytesError } from '../../common/errors.ts';
import { ByteReader, checkFormat } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import { type ChunkRecord, decodeChunk, encodeChunk } from '../codec/chunk-codec.ts';
import type { StoredKeyBlock } from '../codec/idempotency-codec.ts';
import { readField, writeField } from '../codec/optional-fields.ts';
import { StringTable } from '../codec/strings.ts';
import type { Head } from '../crdt/version.ts';
import { isGenerationName, isLogId, isMark } from './ids.ts';
import type { DocumentKey, RemovedDocument } from './log.ts';
import type { MarkBlock } from './mark-block.ts';
import { parseNumber, seal, unseal } from './sealed.ts';
import type { GenerationName } from './snapshots.ts';

const chunkFormat = 1;
/** The format of the part after the documents. */
const restFormat = 3;
/** Like 3, without the end of a range. */
const restFormat2 = 2;
/** Like 2, without idempotency keys. */
const restFormat1 = 1;
const lengthBytes = 4;
const marksTag = 1;

/**
 * The end of a chunk's range: its last key, or 'REST' if it has all keys after the previous chunk. 'NO_RANGE' in a
 * generation whose chunks all have the same label, and in a site of format 1 (chunk-format-1.ts).
 */
export type ChunkEnd = DocumentKey | 'REST' | 'NO_RANGE';

export interface Chunk {
  readonly generation: GenerationName;
  readonly index: number;
  /** The writer's head when it wrote the chunk. All documents in it are as of that head. */
  readonly label: Head;
  readonly end: ChunkEnd;
  readonly records: readonly ChunkRecord[];
  readonly removed: readonly RemovedDocument[];
  /** P88. Its share of the idempotency keys at the beginning of its generation. */
  readonly keys: readonly StoredKeyBlock[];
  /** Its share of the stored chain hashes (P100). */
  readonly marks?: readonly MarkBlock[];
}

export function encodeStoredChunk({ generation, index, label, records, ...rest }: Chunk): Buffer {
  const documents = encodeChunk(records);
  const length = Buffer.alloc(lengthBytes);
  length.writeUInt32BE(documents.length);
  const fields = [label.log, label.position, label.mark, generation, index];
  return seal(chunkFormat, fields, Buffer.concat([length, documents, encodeRest(rest)]));
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeStoredChunk(bytes: Uint8Array): Chunk {
  const { fields, body } = unseal('a chunk of the snapshot', chunkFormat, 5, bytes);
  const [log, positionText, mark, generation, indexText] = fields;
  const position = parseNumber(positionText);
  const index = parseNumber(indexText);
  if (!isLogId(log) || position === undefined || !isMark(mark)) throw malformed('its label');
  if (!isGenerationName(generation) || index === undefined) throw malformed('its generation');
  const documentsEnd = body.length < lengthBytes ? Number.POSITIVE_INFINITY : lengthBytes + body.readUInt32BE();
  if (documentsEnd > body.length) throw malformed('its length');
  return {
    generation,
    index,
    label: { log, position, mark },
    records: decodeChunk(body.subarray(lengthBytes, documentsEnd)),
    ...decodeRest(body.subarray(documentsEnd)),
  };
}

type Rest = Pick<Chunk, 'end' | 'removed' | 'keys' | 'marks'>;

function encodeRest({ end, removed, keys, marks = [] }: Rest): Uint8Array {
  const writer = new ByteWriter(new StringTable('FIRST_USE'));
  const hasRange = end !== 'NO_RANGE';
  const hasKeys = hasRange || keys.length > 0;
  writer.byte(hasRange ? restFormat : hasKeys ? restFormat2 : restFormat1);
  const ends = typeof end === 'string' ? [] : [end];
  if (hasRange) writer.varint(ends.length);
  for (const { collection, id } of ends) {
    writer.string(collection);
    writer.text(id);
  }
  writer.varint(removed.length);
  for (const { collection, id, position, time } of removed) {
    writer.string(collection);
    writer.text(id);
    writer.varint(position);
    writer.varint(time);
  }
  if (hasKeys) writeBlocks(writer, keys);
  if (marks.length > 0) writeField(writer, marksTag, () => writeBlocks(writer, marks));
  return writer.take();
}

function writeBlocks(writer: ByteWriter, blocks: readonly (StoredKeyBlock | MarkBlock)[]): void {
  writer.varint(blocks.length);
  for (const { number, bytes } of blocks) {
    writer.varint(number);
    writer.sized(bytes);
  }
}

function decodeRest(bytes: Uint8Array): Rest {
  const [format] = bytes;
  const hasRange = format !== restFormat1 && format !== restFormat2;
  if (hasRange) checkFormat(bytes, 'the rest of a chunk', restFormat);
  const reader = new ByteReader(bytes, 'the rest of a chunk', 1, 'FIRST_USE');
  const [end = 'REST'] = hasRange
    ? reader.list(2, () => ({ collection: reader.string(), id: reader.text() }))
    : (['NO_RANGE'] as const);
  const removed = reader.list(4, () => ({
    collection: reader.string(),
    id: reader.text(),
    position: reader.varint(),
    time: reader.varint(),
  }));
  const hasKeys = format !== restFormat1;
  const readBlocks = () => reader.list(2, () => ({ number: reader.varint(), bytes: reader.sized() }));
  const keys = hasKeys ? readBlocks() : [];
  const marks = readField(reader, marksTag, readBlocks);
  reader.fieldsToEnd();
  return { end, removed, keys, ...(marks && { marks }) };
}

const malformed = (what: string) => new MalformedBytesError(`a chunk of the snapshot is malformed: ${what}`);
