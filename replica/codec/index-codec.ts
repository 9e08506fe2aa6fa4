/** Encodes and decodes the records of indexes at rest. See docs/internals/formats.md, "Indexes". */

import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import { ByteReader, checkFormat } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { EntryReader, EntryWriter, longestTuple } from './entry-codec.ts';
import { StringTable } from './strings.ts';

/** Each entry of a page is written as what it adds to the one before. */
const indexFormat = 3;

/** What an index is of, and how far it is. */
export interface IndexHeader {
  readonly collection: string;
  readonly path: Path;
  /** The number of the next page. */
  readonly nextPage: number;
  /** Undefined if the index is whole. */
  readonly progress: IndexProgress | undefined;
}

/** How far an index is that is being built. */
export interface IndexProgress {
  /** It has the documents up to this `_id`; '' at first. */
  readonly upTo: string;
  /** The number of documents that were taken. */
  readonly documents: number;
}

/** A node of an index: entries in order. Those of a branch are the least that may be in each of the pages below it. */
export interface IndexPage {
  readonly ids: string[];
  /** Parallel to the ids; undefined in the index on `_id`. */
  readonly keys: (Value | undefined)[] | undefined;
  /** Parallel to the ids: the pages below a branch; undefined for a leaf. */
  readonly below: PagesBelow | undefined;
}

export interface PagesBelow {
  readonly pages: number[];
  /** The number of entries of each, after the changes that wait for it here and below. */
  readonly counts: number[];
  /** For each child, the changes that have not reached it yet, in the order of their entries. */
  readonly buffers: (readonly EntryChange[])[];
}

/** An entry is added or deleted. In the index on `_id`, the key is the id. */
export interface EntryChange {
  readonly key: Value | undefined;
  readonly id: string;
  readonly isAdded: boolean;
}

/** A part of a sorted run of changes. Only the process that wrote it reads it. */
export interface RunBlock {
  readonly block: Uint8Array;
}

export type IndexRecord = IndexHeader | IndexPage | RunBlock;

export const isPage = (record: IndexRecord): record is IndexPage => 'ids' in record;
export const isBlock = (record: IndexRecord): record is RunBlock => 'block' in record;

/** The second byte: a header, a block, or what a page has. */
const header = 0;
const block = 8;
const hasIds = 1;
const hasKeys = 2;
const hasPages = 4;
/** What the first byte of a change says. */
const adds = 1;

const strings = new StringTable('SECOND_USE');
// Neighbours share what they have in common: a search for repeated strings would find few.
strings.clear(true);
const writer = new ByteWriter(strings);

/** @param record may be encoded already */
export function encodeIndexRecord(record: IndexRecord | Uint8Array): Uint8Array {
  if (record instanceof Uint8Array) return record;
  writer.byte(indexFormat);
  if (isPage(record)) writePage(record);
  else if (isBlock(record)) writeBlock(record);
  else writeHeader(record);
  return writer.take();
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeIndexRecord(bytes: Uint8Array): IndexRecord {
  checkFormat(bytes, 'a record of an index', indexFormat);
  const reader = new ByteReader(bytes, 'a record of an index', 1, 'SECOND_USE');
  const record = readRecord(reader);
  reader.fieldsToEnd();
  return record;
}

function readRecord(reader: ByteReader): IndexRecord {
  const kind = reader.byte();
  if (kind === header) return readHeader(reader);
  if (kind === block) return { block: new Uint8Array(reader.sized()) };
  if (kind % 2 !== hasIds || kind > hasIds + hasKeys + hasPages) throw reader.malformed(`the unknown kind ${kind}`);
  return readPage(reader, kind);
}

function writeBlock(record: RunBlock): void {
  writer.byte(block);
  writer.sized(record.block);
}

function writeHeader({ collection, path, nextPage, progress }: IndexHeader): void {
  writer.byte(header);
  writer.text(collection);
  writer.varint(path.length);
  for (const key of path) writer.text(key);
  writer.varint(nextPage);
  writer.byte(progress === undefined ? 0 : 1);
  if (progress === undefined) return;
  writer.text(progress.upTo);
  writer.varint(progress.documents);
}

function readHeader(reader: ByteReader): IndexHeader {
  const collection = reader.text();
  const path = reader.list(1, () => reader.text());
  const nextPage = reader.varint();
  const isWhole = reader.byte() === 0;
  const progress = isWhole ? undefined : { upTo: reader.text(), documents: reader.varint() };
  return { collection, path, nextPage, progress };
}

function writePage(page: IndexPage): void {
  const { ids, keys, below } = page;
  const fields = fieldsOfKeys(page);
  const entries = new EntryWriter(writer, fields);
  writer.byte(hasIds + (keys ? hasKeys : 0) + (below ? hasPages : 0));
  writer.byte(fields);
  writer.varint(ids.length);
  for (const id of ids) entries.id(id);
  for (const key of keys ?? []) entries.key(key);
  for (const [at, number] of below?.pages.entries() ?? []) {
    writer.varint(number);
    writer.varint(below?.counts[at] ?? 0);
  }
  for (const buffer of below?.buffers ?? []) {
    writer.varint(buffer.length);
    for (const { key, id, isAdded } of buffer) {
      writer.byte(isAdded ? adds : 0);
      entries.id(id);
      if (keys) entries.key(key);
    }
  }
}

/** The length of all keys, if they are tuples of one length as in a compound index; otherwise 0. */
function fieldsOfKeys({ keys = [], below }: IndexPage): number {
  const [first] = keys;
  if (!Array.isArray(first) || first.length > longestTuple) return 0;
  const fits = (key: Value | undefined) => Array.isArray(key) && key.length === first.length;
  const allFit = keys.every(fits) && (below?.buffers ?? []).every((buffer) => buffer.every(({ key }) => fits(key)));
  return allFit ? first.length : 0;
}

function readPage(reader: ByteReader, kind: number): IndexPage {
  const entries = new EntryReader(reader, reader.byte());
  const ids = reader.list(1, () => entries.id());
  const keys = (kind & hasKeys) === 0 ? undefined : ids.map(() => entries.key());
  const below = (kind & hasPages) === 0 ? undefined : readBelow(reader, ids.length);
  const readChange = (): EntryChange => {
    const change = reader.byte();
    if (change > adds) throw reader.malformed(`a change has the unknown kind ${change}`);
    const id = entries.id();
    return { key: keys === undefined ? id : entries.key(), id, isAdded: change === adds };
  };
  if (below) for (const child of below.pages.keys()) below.buffers[child] = reader.list(2, readChange);
  return { ids, keys, below };
}

function readBelow(reader: ByteReader, count: number): PagesBelow {
  const pages: number[] = [];
  const counts: number[] = [];
  for (let left = count; left > 0; left--) {
    pages.push(reader.varint());
    counts.push(reader.varint());
  }
  return { pages, counts, buffers: pages.map(() => []) };
}
