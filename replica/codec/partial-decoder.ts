/**
 * Finds some fields in the bytes of a document, and decodes them on demand.
 *
 * The resulting partial document exists, is settled, and has the same values in these fields as the complete one. If
 * the bytes do not show that without the merge rules, there is no partial document, and the caller decodes it all.
 */
import { documentLimits } from '../../common/limits/documents.ts';
import { MapNode } from '../crdt/map-node.ts';
import { makeStamp } from '../crdt/stamp.ts';
import { memberOfKey } from '../values/sets.ts';
import { emptyObject, type Value } from '../values/value.ts';
import { skipCell } from './cell-codec.ts';
import { allParts, checkDocumentFormat, loneRegister, mayBeVoided, parts, partsOfMaps } from './document-codec.ts';
import { documentRoomBytes } from './memory-room.ts';
import { type BytesTest, SkippingReader } from './skipping-reader.ts';
import { skipStamp } from './stamp-codec.ts';
import { readText } from './text.ts';
import { readKey, readValue, skipIfString, skipValue } from './value-codec.ts';

/** The stamp of all entries of a partial document. */
const unknownStamp = makeStamp(undefined, 0, '', 0, 0, false);

const encoder = new TextEncoder();

/** The start of a field that the document lacks. */
const absent = -1;

/** It reads the document of the last `find`, and names a field by its index. */
export class PartialDecoder {
  readonly #reader = new SkippingReader('a document');
  /** The keys of the fields, in UTF-8. */
  readonly #texts: readonly Uint8Array[];
  readonly #keys: readonly string[];
  /** By field: where its node begins, and how many strings come before that. */
  readonly #starts: number[];
  readonly #strings: number[];
  /** The fields that the document has, in its order. Only the first `#count` belong to the present one. */
  readonly #found: number[];
  #count = 0;
  readonly #hasSets: boolean;

  /** @param fields keys at the top level, each once @param hasSets whether a set with a default is among them */
  constructor(fields: readonly string[], hasSets = false) {
    this.#hasSets = hasSets;
    this.#texts = fields.map((key) => encoder.encode(key));
    // Half a surrogate pair is encoded as another character, which is the one that a document has.
    this.#keys = this.#texts.map((text) => readText(text, 0, text.length));
    this.#starts = fields.map(() => absent);
    this.#strings = fields.map(() => 0);
    this.#found = fields.map(() => 0);
  }

  /**
   * It stops at the last of the fields, so only a checksum tells of damage.
   * @returns false for a remnant, and for a document with two creators or with void amounts: none of it can be read
   * @throws {MalformedBytesError} @throws {UnknownFormatError}
   */
  find(bytes: Uint8Array): boolean {
    checkDocumentFormat(bytes);
    if (mayBeVoided(bytes[0])) return false;
    const reader = this.#reader;
    const starts = this.#starts;
    reader.begin(bytes, 1);
    const has = reader.byte();
    if ((has & ~parts.children) !== parts.presence || skipStamps(reader, has & parts.presence) !== 1) return false;
    for (let field = 0; field < starts.length; field++) starts[field] = absent;
    let count = 0;
    for (let left = countOf(reader, has & parts.children); left > 0 && count < starts.length; left--) {
      const field = reader.oneOf(this.#texts);
      if (field >= 0) {
        starts[field] = reader.at;
        this.#strings[field] = reader.strings;
        this.#found[count++] = field;
      }
      if (count < starts.length) skipNode(reader, 1);
    }
    this.#count = count;
    return true;
  }

  has(field: number): boolean {
    return this.#starts[field] !== absent;
  }

  /**
   * The value of a field that the document has; undefined if it has a counter or concurrent values.
   * @throws {MalformedBytesError}
   */
  value(field: number): Value | undefined {
    return readPlainNode(this.#readerAt(field), 1, this.#hasSets);
  }

  /** Tests the bytes of a field that the document has; undefined unless it is one string. @throws as `value` does */
  testString(field: number, test: BytesTest): boolean | undefined {
    const reader = this.#readerAt(field);
    const has = reader.byte();
    if (has <= allParts) return undefined;
    skipStamp(reader, has - loneRegister);
    const place = skipIfString(reader);
    return place < 0 ? undefined : reader.testString(place, test);
  }

  /** The partial document; undefined if one of the fields has no `value`. @throws as `value` does */
  document(): MapNode | undefined {
    const root = MapNode.present(unknownStamp);
    for (let place = 0; place < this.#count; place++) {
      const field = this.#found[place] ?? 0;
      const value = this.value(field);
      if (value === undefined) return undefined;
      root.setRegister(this.#keys[field] ?? '', unknownStamp, value);
    }
    return root;
  }

  #readerAt(field: number): SkippingReader {
    this.#reader.seek(this.#starts[field] ?? absent, this.#strings[field] ?? 0);
    return this.#reader;
  }
}

/** The value of a single register, or of a map of such nodes; undefined for any other node. */
function readPlainNode(reader: SkippingReader, depth: number, hasSets: boolean): Value | undefined {
  const has = partsOfNode(reader, depth);
  if (has > allParts) skipStamp(reader, has - loneRegister);
  else if ((has & ~partsOfMaps) === 0) return readPlainMap(reader, has, depth, hasSets);
  else if (has === parts.registers && reader.varint() === 1) skipStamp(reader, reader.varint());
  else return undefined;
  const value = reader.fork();
  value.allow(documentRoomBytes);
  skipValue(reader, documentLimits.documentDepth - depth);
  return readValue(value, documentLimits.documentDepth - depth);
}

function readPlainMap(reader: SkippingReader, has: number, depth: number, hasSets: boolean): Value | undefined {
  const presences = skipStamps(reader, has & parts.presence);
  // A set without a presence entry also shows the members of its default, even if it stores none.
  if (presences === 0 && hasSets) return undefined;
  const object = emptyObject();
  for (let left = countOf(reader, has & parts.children); left > 0; left--) {
    const key = readKey(reader.fork());
    // Whether a set shows its default's members depends on its presence entries, which a plain value cannot express.
    if (presences !== 1 && memberOfKey(key) !== undefined) return undefined;
    reader.skipString();
    const value = readPlainNode(reader, depth + 1, hasSets);
    if (value === undefined) return undefined;
    object[key] = value;
  }
  return object;
}

function skipNode(reader: SkippingReader, depth: number): void {
  const has = partsOfNode(reader, depth);
  if (has <= allParts) {
    skipParts(reader, has, depth);
    return;
  }
  skipStamp(reader, has - loneRegister);
  skipValue(reader, documentLimits.documentDepth - depth);
}

function skipParts(reader: SkippingReader, has: number, depth: number): void {
  skipEntries(reader, has & parts.registers, depth);
  skipStamps(reader, has & parts.presence);
  for (let left = countOf(reader, has & parts.children); left > 0; left--) {
    reader.skipString();
    skipNode(reader, depth + 1);
  }
  skipStamps(reader, has & parts.counterPresence);
  skipEntries(reader, has & parts.bases, depth);
  for (let left = countOf(reader, has & parts.cells); left > 0; left--) skipCell(reader);
}

function partsOfNode(reader: SkippingReader, depth: number): number {
  if (depth > documentLimits.documentDepth) throw reader.malformed('a node is too deep');
  const has = reader.byte();
  if (has === 0) throw reader.malformed('a node is empty');
  return has;
}

/** @param has 0 if there is no list */
const countOf = (reader: SkippingReader, has: number): number => (has === 0 ? 0 : reader.varint());

/** @param has 0 if there is no list @returns their number */
function skipStamps(reader: SkippingReader, has: number): number {
  const count = countOf(reader, has);
  for (let left = count; left > 0; left--) skipStamp(reader, reader.varint());
  return count;
}

/** @param has 0 if there is no list */
function skipEntries(reader: SkippingReader, has: number, depth: number): void {
  for (let left = countOf(reader, has); left > 0; left--) {
    skipStamp(reader, reader.varint());
    skipValue(reader, documentLimits.documentDepth - depth);
  }
}
