/** Document states as bytes. See docs/internals/formats.md, "Documents". */
import { documentLimits } from '../../common/limits/documents.ts';
import { type Counter, emptyCounter } from '../crdt/counter.ts';
import type { DocumentNode, DocumentState } from '../crdt/document-node.ts';
import { MapNode } from '../crdt/map-node.ts';
import { livenessOf, nodeOf } from '../crdt/node.ts';
import { compareStamps, type Entry, makeStamp, type Stamp } from '../crdt/stamp.ts';
import { RegisterNode } from '../crdt/tree.ts';
import { memoryOf } from '../values/memory-costs.ts';
import type { Value } from '../values/value.ts';
import { ByteReader, checkFormat } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { readCells, writeCells } from './cell-codec.ts';
import { documentRoomBytes } from './memory-room.ts';
import { StampReader, StampWriter } from './stamp-codec.ts';
import { StringTable } from './strings.ts';
import { readKey, readNumber, readValue, writeNumber, writeValue } from './value-codec.ts';

const documentFormat = 3;
/** Like 3, but cells may have void amounts. Written only if a cell has some. */
const voidedDocumentFormat = 4;
/** Like 3 and 4, but stamps may be of transactions that were made earlier. Written only if one is. */
const earlierDocumentFormat = 5;
const earlierVoidedDocumentFormat = 6;
/** Like 3, except that a last writer may have no position. */
const documentFormat2 = 2;
/** The newest one that this version writes and reads. */
export const newestDocumentFormat = earlierVoidedDocumentFormat;

/** Whether the cells of a document in this format may have void amounts. */
export const mayBeVoided = (format: number | undefined): boolean =>
  format === voidedDocumentFormat || format === earlierVoidedDocumentFormat;

/** The parts of a node that follow. Each is a list that is not empty. */
export const parts = { registers: 1, presence: 2, children: 4, counterPresence: 8, bases: 16, cells: 32 } as const;
export const allParts = 63;
export const partsOfMaps = parts.presence + parts.children;
/**
 * If the byte of parts is this or higher, the node is a single register, and the byte also holds the reference to its
 * stamp.
 */
export const loneRegister = 64;
const loneRegisters = 192;

/** The stamp of maps in documents that have no entries, only cells. */
const noStamp = makeStamp(undefined, 0, '', 0, 0, true);

/** Reused by every call: no two encodings overlap. */
const strings = new StringTable('FIRST_USE');
const whole = new ByteWriter(strings);
const stamps = new StampWriter();

/** Encodes a single document. */
export function encodeDocument(state: DocumentState): Uint8Array {
  strings.clear();
  stamps.clear();
  whole.clear();
  whole.byte(documentFormat);
  writeDocument(whole, stamps, state);
  const bytes = whole.take();
  if (stamps.hasAuthorship) bytes[0] = stamps.hasVoided ? earlierVoidedDocumentFormat : earlierDocumentFormat;
  else if (stamps.hasVoided) bytes[0] = voidedDocumentFormat;
  return bytes;
}

/**
 * Checks that this version reads the format of a document.
 * @throws {MalformedBytesError} @throws {UnknownFormatError}
 */
export function checkDocumentFormat(bytes: Uint8Array): void {
  const format = bytes[0] ?? 0;
  if (format < documentFormat2 || format > newestDocumentFormat) checkFormat(bytes, 'a document', documentFormat);
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeDocument(bytes: Uint8Array): DocumentState {
  checkDocumentFormat(bytes);
  const format = bytes[0] ?? 0;
  const reader = new ByteReader(bytes, 'a document', 1, 'FIRST_USE');
  const stamps = new StampReader(format !== documentFormat2, mayBeVoided(format), format >= earlierDocumentFormat);
  const state = readDocument(reader, stamps);
  reader.fieldsToEnd();
  return state;
}

export function writeDocument(writer: ByteWriter, stamps: StampWriter, { lastStamp, root }: DocumentState): void {
  writeNode(writer, stamps, root);
  stamps.writeLastWriter(writer, lastStamp);
}

export function readDocument(reader: ByteReader, stamps: StampReader): DocumentState {
  reader.allow(documentRoomBytes);
  const has = reader.byte();
  if (has === 0) throw reader.malformed('a node is empty');
  if ((has & ~partsOfMaps) !== 0) throw reader.malformed('a root is not a map');
  const root = readMap(reader, stamps, has, 0);
  const lastWriter = stamps.readLastWriter(reader);
  root.setLastWriter(root.entryOf(lastWriter) ?? lastWriter);
  return root;
}

function writeNode(writer: ByteWriter, stamps: StampWriter, node: DocumentNode): void {
  if (node instanceof RegisterNode) writeRegister(writer, stamps, node.value, node.stamp);
  else if (node instanceof MapNode) writeMap(writer, stamps, node, 0);
  else writeMixed(writer, stamps, node);
}

function writeRegister(writer: ByteWriter, stamps: StampWriter, value: Value, stamp: Stamp): void {
  const reference = stamps.referenceTo(stamp);
  if (reference < loneRegisters) writer.byte(loneRegister + reference);
  else {
    writer.byte(parts.registers);
    writer.byte(1);
    writer.varint(reference);
  }
  if (reference === 0) stamps.writeNew(writer, stamp);
  writeValue(writer, value);
}

function writeMixed(writer: ByteWriter, stamps: StampWriter, { registers, map, counter }: DocumentNode): void {
  const { presence, bases, cells } = counter ?? emptyCounter;
  const others =
    (registers.length > 0 ? parts.registers : 0) +
    (presence.length > 0 ? parts.counterPresence : 0) +
    (bases.length > 0 ? parts.bases : 0) +
    (cells.length > 0 ? parts.cells : 0);
  const writeValues = () => writeEntries(writer, stamps, registers, (value) => writeValue(writer, value));
  if (map) writeMap(writer, stamps, map, others, writeValues);
  else {
    writer.byte(others);
    writeValues();
  }
  writeStamps(writer, stamps, presence);
  writeEntries(writer, stamps, bases, (base) => writeNumber(writer, base));
  writeCells(writer, stamps, cells);
}

/**
 * @param others the node's other parts
 * @param between writes the data between the byte of parts and the map
 */
function writeMap(writer: ByteWriter, stamps: StampWriter, map: MapNode, others: number, between?: () => void): void {
  const { size } = map;
  writer.byte(others + (map.hasPresence ? parts.presence : 0) + (size > 0 ? parts.children : 0));
  between?.();
  writeStamps(writer, stamps, map.presence);
  if (size > 0) writer.varint(size);
  map.forEach(
    (key, child) => {
      writer.string(key);
      writeNode(writer, stamps, child);
    },
    (key, value, stamp) => {
      writer.string(key);
      writeRegister(writer, stamps, value, stamp);
    },
  );
}

function writeStamps(writer: ByteWriter, stamps: StampWriter, list: readonly Stamp[]): void {
  if (list.length > 0) writer.varint(list.length);
  for (const stamp of list) stamps.write(writer, stamp);
}

function writeEntries<Content>(
  writer: ByteWriter,
  stamps: StampWriter,
  entries: readonly Entry<Content>[],
  writeContent: (value: Content) => void,
): void {
  if (entries.length > 0) writer.varint(entries.length);
  for (const { stamp, value } of entries) {
    stamps.write(writer, stamp);
    writeContent(value);
  }
}

/** @param has the parts of the node */
function readNode(reader: ByteReader, stamps: StampReader, has: number, depth: number): DocumentNode {
  if (has !== 0 && (has & ~partsOfMaps) === 0) return readMap(reader, stamps, has, depth);
  const values = readEntries(reader, stamps, has & parts.registers, () =>
    readValue(reader, documentLimits.documentDepth - depth),
  );
  const registers = values.map(({ stamp, value }) => new RegisterNode(stamp, value));
  const [only] = registers;
  if (has === parts.registers && registers.length === 1 && only) return only;
  const map = has & partsOfMaps ? readMap(reader, stamps, has, depth) : undefined;
  const counter: Counter = {
    presence: readStamps(reader, stamps, has & parts.counterPresence),
    bases: readEntries(reader, stamps, has & parts.bases, () => readNumber(reader)),
    cells: has & parts.cells ? readCells(reader, stamps, countOfSome(reader, 6)) : [],
  };
  const node = nodeOf(registers, map, counter);
  if (node === undefined) throw reader.malformed('a node is empty');
  return node;
}

function readMap(reader: ByteReader, stamps: StampReader, has: number, depth: number): MapNode {
  const presence = readStamps(reader, stamps, has & parts.presence);
  const map = MapNode.empty(presence[0] ?? stamps.last ?? noStamp, presence);
  if (has & parts.children && depth === documentLimits.documentDepth) throw reader.malformed('a node is too deep');
  const children = has & parts.children ? countOfSome(reader, 3) : 0;
  reader.spend(memoryOf.object + (memoryOf.key + memoryOf.scalar) * children);
  for (let left = children; left > 0; left--) {
    const key = readKey(reader);
    if (depth === 0 && key === '_id') throw reader.malformed('_id is a field');
    const { size } = map;
    const has = reader.byte();
    if (has > allParts) {
      const stamp = stamps.of(reader, has - loneRegister);
      map.setRegister(key, stamp, readValue(reader, documentLimits.documentDepth - depth - 1));
    } else {
      const child = readNode(reader, stamps, has, depth + 1);
      map.setChild(key, child, 0, livenessOf(child));
    }
    if (map.size === size) throw reader.malformed('a map has a key twice');
  }
  map.compact();
  return map;
}

function countOfSome(reader: ByteReader, leastBytes: number): number {
  const count = reader.count(leastBytes);
  if (count === 0) throw reader.malformed('a part is empty');
  return count;
}

/** @param has 0 if there is no list */
function readStamps(reader: ByteReader, stamps: StampReader, has: number): readonly Stamp[] {
  const list: Stamp[] = [];
  for (let left = has === 0 ? 0 : countOfSome(reader, 1); left > 0; left--) {
    list.push(readStampAfter(reader, stamps, list.at(-1)));
  }
  return list;
}

/** @param last the previous stamp in the list */
function readStampAfter(reader: ByteReader, stamps: StampReader, last: Stamp | undefined): Stamp {
  const stamp = stamps.read(reader);
  if (last && compareStamps(last, stamp) >= 0) throw reader.malformed('entries are out of order');
  return stamp;
}

/** @param has 0 if there is no list */
function readEntries<Content>(
  reader: ByteReader,
  stamps: StampReader,
  has: number,
  readContent: () => Content,
): readonly Entry<Content>[] {
  const entries: Entry<Content>[] = [];
  for (let left = has === 0 ? 0 : countOfSome(reader, 1); left > 0; left--) {
    const stamp = readStampAfter(reader, stamps, entries.at(-1)?.stamp);
    entries.push({ stamp, value: readContent() });
  }
  return entries;
}
