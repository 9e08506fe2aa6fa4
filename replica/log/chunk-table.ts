/** The list of the chunks of a snapshot in a bucket, in their order. Earlier snapshots have uploaded most of them. */
import { ByteReader } from '../codec/byte-reader.ts';
import { ByteWriter } from '../codec/byte-writer.ts';
import { StringTable } from '../codec/strings.ts';
import type { Position } from '../crdt/version.ts';
import type { DocumentKey } from './log.ts';
import { seal, unseal } from './sealed.ts';
import type { GenerationName } from './snapshots.ts';

const tableFormat = 1;
const what = 'the table of a snapshot';

/** What the next writer has to know of a chunk to name it again. */
export type ChunkContent =
  | { readonly kind: 'range'; readonly end: DocumentKey | 'REST'; readonly isSmall: boolean }
  /** Equal tags stand for equal blocks of idempotency keys, or of chain hashes (P100). */
  | { readonly kind: 'keys'; readonly tag: string }
  /** The count of its last event, by the birth of each sink. */
  | { readonly kind: 'events'; readonly counts: ReadonlyMap<string, number> }
  /** Each generation writes it anew. */
  | { readonly kind: 'other' };

export interface TableRow {
  /** The generation that wrote the chunk, and its index there. */
  readonly generation: GenerationName;
  readonly index: number;
  readonly bytes: number;
  readonly label: Position;
  readonly content: ChunkContent;
}

export interface ChunkTable {
  readonly generation: GenerationName;
  readonly rows: readonly TableRow[];
  /** N3. The number of objects with the log from the generation's beginning to its end. */
  readonly runs: number;
}

const kinds = ['other', 'range', 'keys', 'events'] as const;

export function encodeChunkTable({ generation, rows, runs }: ChunkTable): Buffer {
  const writer = new ByteWriter(new StringTable('FIRST_USE'));
  writer.varint(runs);
  writer.varint(rows.length);
  for (const row of rows) {
    writer.string(row.generation);
    for (const number of [row.index, row.bytes, row.label]) writer.varint(number);
    writeContent(writer, row.content);
  }
  return seal(tableFormat, [generation], writer.take());
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeChunkTable(bytes: Uint8Array): ChunkTable {
  const { fields, body } = unseal(what, tableFormat, 1, bytes);
  const reader = new ByteReader(body, what, 0, 'FIRST_USE');
  const runs = reader.varint();
  const rows = reader.list(5, () => ({
    generation: reader.string(),
    index: reader.varint(),
    bytes: reader.varint(),
    label: reader.varint(),
    content: readContent(reader),
  }));
  reader.fieldsToEnd();
  return { generation: fields[0] ?? '', rows, runs };
}

function writeContent(writer: ByteWriter, content: ChunkContent): void {
  writer.byte(kinds.indexOf(content.kind));
  if (content.kind === 'range') {
    writer.byte(Number(content.isSmall));
    writer.byte(Number(content.end === 'REST'));
    if (content.end === 'REST') return;
    writer.string(content.end.collection);
    writer.text(content.end.id);
  } else if (content.kind === 'keys') writer.text(content.tag);
  else if (content.kind === 'events') {
    writer.varint(content.counts.size);
    for (const [birth, count] of content.counts) {
      writer.string(birth);
      writer.varint(count);
    }
  }
}

function readContent(reader: ByteReader): ChunkContent {
  const kind = kinds[reader.byte()];
  if (kind === undefined) throw reader.malformed('the kind of a chunk');
  if (kind === 'other') return { kind };
  if (kind === 'keys') return { kind, tag: reader.text() };
  if (kind === 'events')
    return { kind, counts: new Map(reader.list(2, () => [reader.string(), reader.varint()] as const)) };
  const isSmall = reader.byte() === 1;
  return { kind, isSmall, end: reader.byte() === 1 ? 'REST' : { collection: reader.string(), id: reader.text() } };
}
