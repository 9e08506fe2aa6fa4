/** Encodes and decodes the records of indexes at rest. docs/internals/codec.md, section "Indexes". */

import { limits } from '../../common/limits.ts';
import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import { ByteReader, checkFormat } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { StringTable } from './strings.ts';
import { longestTuple, type Tuple, TupleReader, TupleWriter } from './tuple-codec.ts';
import { readValue, writeValue } from './value-codec.ts';

const indexFormat = 1;
/** Like 1, but a branch has buffers. Written only if a change waits in one. */
const bufferedFormat = 2;
/** A page whose keys are all tuples of one length, as in a compound index. */
const tupleFormat = 3;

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
  /** P94. The changes that each has not got yet, in the order of their entries. */
  readonly buffers: (readonly EntryChange[])[];
}

/** An entry is added or deleted. In the index on `_id`, the key is the id. */
export interface EntryChange {
  readonly key: Value | undefined;
  readonly id: string;
  readonly isAdded: boolean;
}

export type IndexRecord = IndexHeader | IndexPage;

export const isPage = (record: IndexRecord): record is IndexPage => 'ids' in record;

/** The second byte: a header, or what a page has. */
const header = 0;
const hasIds = 1;
const hasKeys = 2;
const hasPages = 4;

const strings = new StringTable('SECOND_USE');
// Ids differ, and equal keys are written once: a search for repeated strings would find few.
strings.clear(true);
const writer = new ByteWriter(strings);

export function encodeIndexRecord(record: IndexRecord): Uint8Array {
  if (isPage(record) && hasTuples(record)) return encodeTuplePage(record);
  const hasChanges = isPage(record) && record.below?.buffers.some((buffer) => buffer.length > 0);
  writer.byte(hasChanges ? bufferedFormat : indexFormat);
  if (isPage(record)) writePage(record);
  else writeHeader(record);
  if (hasChanges) writeBuffers(record);
  return writer.take();
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeIndexRecord(bytes: Uint8Array): IndexRecord {
  if (bytes[0] === tupleFormat) return decodeTuplePage(bytes);
  const hasChanges = bytes[0] === bufferedFormat;
  if (!hasChanges) checkFormat(bytes, 'a record of an index', indexFormat);
  const reader = new ByteReader(bytes, 'a record of an index', 1, 'SECOND_USE');
  const kind = reader.byte();
  const record = kind === header ? readHeader(reader) : readPage(reader, kind);
  if (hasChanges && isPage(record)) readBuffers(reader, record);
  reader.fieldsToEnd();
  return record;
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

function writePage({ ids, keys, below }: IndexPage): void {
  writer.byte(hasIds + (keys ? hasKeys : 0) + (below ? hasPages : 0));
  writer.varint(ids.length);
  for (const id of ids) writer.text(id);
  if (keys) writeKeys(keys);
  if (below) writeBelow(below);
}

function writeBelow({ pages, counts }: PagesBelow): void {
  for (const [at, page] of pages.entries()) {
    writer.varint(page);
    writer.varint(counts[at] ?? 0);
  }
}

function readPage(reader: ByteReader, kind: number): IndexPage {
  if (kind % 2 !== hasIds || kind > hasIds + hasKeys + hasPages) throw reader.malformed(`the unknown kind ${kind}`);
  const ids = reader.list(1, () => reader.rareText());
  const keys = (kind & hasKeys) === 0 ? undefined : readKeys(reader, ids.length);
  return { ids, keys, below: (kind & hasPages) === 0 ? undefined : readBelow(reader, ids.length) };
}

/** Each key once for all entries in a row that have it. */
function writeKeys(keys: readonly (Value | undefined)[]): void {
  for (let at = 0; at < keys.length; ) {
    const key = keys[at];
    const from = at;
    while (at < keys.length && keys[at] === key) at += 1;
    writer.varint(2 * (at - from) + (key === undefined ? 0 : 1));
    if (key !== undefined) writeValue(writer, key);
  }
}

function readKeys(reader: ByteReader, count: number): (Value | undefined)[] {
  const keys: (Value | undefined)[] = [];
  while (keys.length < count) {
    const head = reader.varint();
    const times = Math.floor(head / 2);
    if (times === 0 || times > count - keys.length) throw reader.malformed('there are more or fewer keys than entries');
    const key = head % 2 === 0 ? undefined : readValue(reader, limits.documentDepth);
    for (let left = times; left > 0; left--) keys.push(key);
  }
  return keys;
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

/** What the first byte of a change says. */
const adds = 1;
const hasKey = 2;

function writeBuffers({ keys, below }: IndexPage): void {
  for (const buffer of below?.buffers ?? []) {
    writer.varint(buffer.length);
    for (const { key, id, isAdded } of buffer) {
      const isKeyed = keys !== undefined && key !== undefined;
      writer.byte((isAdded ? adds : 0) + (isKeyed ? hasKey : 0));
      writer.text(id);
      if (isKeyed) writeValue(writer, key);
    }
  }
}

function readBuffers(reader: ByteReader, { keys, below }: IndexPage): void {
  if (below === undefined) throw reader.malformed('a leaf has buffers');
  const readChange = (): EntryChange => {
    const kind = reader.byte();
    if (kind > adds + hasKey) throw reader.malformed(`a change has the unknown kind ${kind}`);
    const id = reader.rareText();
    const key = (kind & hasKey) === 0 ? undefined : readValue(reader, limits.documentDepth);
    return { key: keys === undefined ? id : key, id, isAdded: (kind & adds) !== 0 };
  };
  for (const child of below.pages.keys()) below.buffers[child] = reader.list(2, readChange);
}

interface TuplePage extends IndexPage {
  readonly keys: Tuple[];
  readonly below: TuplesBelow | undefined;
}

interface TuplesBelow extends PagesBelow {
  readonly buffers: (readonly (EntryChange & { readonly key: Tuple })[])[];
}

function hasTuples(page: IndexPage): page is TuplePage {
  const { keys = [], below } = page;
  const [first] = keys;
  if (!Array.isArray(first) || first.length === 0 || first.length > longestTuple) return false;
  const fits = (key: Value | undefined) => Array.isArray(key) && key.length === first.length;
  return keys.every(fits) && (below?.buffers ?? []).every((buffer) => buffer.every(({ key }) => fits(key)));
}

function encodeTuplePage({ ids, keys, below }: TuplePage): Uint8Array {
  const tuples = new TupleWriter(writer);
  writer.byte(tupleFormat);
  writer.byte(hasIds + hasKeys + (below ? hasPages : 0));
  writer.byte(keys[0]?.length ?? 0);
  writer.varint(ids.length);
  for (const id of ids) tuples.id(id);
  for (const key of keys) tuples.key(key);
  if (below === undefined) return writer.take();
  writeBelow(below);
  for (const buffer of below.buffers) {
    writer.varint(buffer.length);
    for (const { key, id, isAdded } of buffer) {
      writer.byte(isAdded ? adds : 0);
      tuples.id(id);
      tuples.key(key);
    }
  }
  return writer.take();
}

function decodeTuplePage(bytes: Uint8Array): IndexPage {
  const reader = new ByteReader(bytes, 'a record of an index', 1, 'SECOND_USE');
  const kind = reader.byte();
  if ((kind & ~hasPages) !== hasIds + hasKeys) throw reader.malformed(`the unknown kind ${kind}`);
  const tuples = new TupleReader(reader, reader.byte());
  const ids = reader.list(3, () => tuples.id());
  const keys = ids.map(() => tuples.key());
  const below = (kind & hasPages) === 0 ? undefined : readBelow(reader, ids.length);
  const readChange = (): EntryChange => {
    const change = reader.byte();
    if (change > adds) throw reader.malformed(`a change has the unknown kind ${change}`);
    const id = tuples.id();
    return { key: tuples.key(), id, isAdded: change === adds };
  };
  if (below) for (const child of below.pages.keys()) below.buffers[child] = reader.list(4, readChange);
  reader.fieldsToEnd();
  return { ids, keys, below };
}
