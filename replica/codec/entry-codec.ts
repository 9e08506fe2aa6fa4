/**
 * Encodes and decodes the entries of a page of an index. Neighbours mostly begin alike, so each field is written as
 * what it adds to the same field of the entry before. See docs/internals/formats.md, "Indexes".
 */
import { documentLimits } from '../../common/limits/documents.ts';
import { codeUnitAt } from '../values/code-units.ts';
import { CollatedText, type Value } from '../values/value.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { readValue, writeValue } from './value-codec.ts';

type Field = Value | undefined;

/** The first byte of a field. That of a text also holds how many of its units it shares, added to `text`. */
const tags = { same: 0, missing: 1, value: 2, hex: 3, text: 4, collated: 255 } as const;

/** A longer text is written as a value. */
const longestText = 64;
/** A shorter text of hexadecimal digits gains more by sharing its beginning. */
const shortestHex = 16;
/** Keys with more fields are written as values. */
export const longestTuple = 16;

const hexDigits = Array.from('0123456789abcdef', (digit) => digit.charCodeAt(0));
/** By character code; -1 for all but these digits. */
const hexValues = Int8Array.from({ length: 128 }, (_, unit) => hexDigits.indexOf(unit));
/** The bytes of the last text that `packHex` accepted. */
const packed = new Uint8Array(longestText / 2);
/** One array for each length: changing an array's length would reallocate it each time. */
const unitsByLength = Array.from({ length: longestText + 1 }, (_, length) => Array.from({ length }, () => 0));

export class EntryWriter {
  readonly #writer: ByteWriter;
  readonly #fields: number;
  #id: Field;
  #key: Field;

  /** @param fields of each key, which is a tuple; 0 if keys are any values */
  constructor(writer: ByteWriter, fields: number) {
    this.#writer = writer;
    this.#fields = fields;
  }

  id(id: string): void {
    this.#field(id, this.#id);
    this.#id = id;
  }

  key(key: Field): void {
    const last = this.#key;
    this.#key = key;
    if (this.#fields === 0) this.#field(key, last);
    else for (let place = 0; place < this.#fields; place += 1) this.#field(fieldOf(key, place), fieldOf(last, place));
  }

  #field(value: Field, before: Field): void {
    const writer = this.#writer;
    if (value === before) writer.byte(tags.same);
    else if (value === undefined) writer.byte(tags.missing);
    else if (value instanceof CollatedText) {
      writer.byte(tags.collated);
      this.#field(value.collation, collatedIn(before)?.collation);
      this.#field(value.text, collatedIn(before)?.text);
    } else if (typeof value !== 'string' || value.length > longestText) {
      writer.byte(tags.value);
      writeValue(writer, value);
    } else if (packHex(value)) {
      const bytes = value.length / 2;
      writer.byte(tags.hex);
      writer.byte(bytes);
      for (let at = 0; at < bytes; at += 1) writer.byte(packed[at] ?? 0);
    } else this.#text(value, typeof before === 'string' ? before : '');
  }

  #text(text: string, before: string): void {
    const writer = this.#writer;
    const { length } = text;
    const shorter = Math.min(length, before.length);
    let shared = 0;
    while (shared < shorter && codeUnitAt(text, shared) === codeUnitAt(before, shared)) shared += 1;
    writer.byte(tags.text + shared);
    writer.byte(length - shared);
    for (let at = shared; at < length; at += 1) writer.varint(codeUnitAt(text, at));
  }
}

const collatedIn = (field: Field): CollatedText | undefined => (field instanceof CollatedText ? field : undefined);

const fieldOf = (tuple: Field, place: number): Field => (Array.isArray(tuple) ? tuple[place] : undefined);

/** @returns whether the text is pairs of hexadecimal digits in lower case, as generated ids are */
function packHex(text: string): boolean {
  const { length } = text;
  if (length < shortestHex || length % 2 !== 0) return false;
  for (let at = 0; at < length; at += 2) {
    const high = hexValues[codeUnitAt(text, at)] ?? -1;
    const low = hexValues[codeUnitAt(text, at + 1)] ?? -1;
    if (high < 0 || low < 0) return false;
    packed[at >> 1] = high * 16 + low;
  }
  return true;
}

/** All methods may throw a MalformedBytesError. */
export class EntryReader {
  readonly #reader: ByteReader;
  readonly #fields: number;
  #id: Field;
  #key: Field;

  /** @see EntryWriter */
  constructor(reader: ByteReader, fields: number) {
    if (fields > longestTuple) throw reader.malformed(`keys have ${fields} fields`);
    this.#reader = reader;
    this.#fields = fields;
  }

  id(): string {
    const id = this.#field(this.#id);
    if (typeof id !== 'string') throw this.#reader.malformed('an id is no text');
    this.#id = id;
    return id;
  }

  key(): Field {
    this.#key = this.#fields === 0 ? this.#field(this.#key) : this.#tuple();
    return this.#key;
  }

  /** It has a hole where a document lacks a field. */
  #tuple(): readonly Value[] {
    const tuple = Array<Value>(this.#fields);
    for (let place = 0; place < tuple.length; place += 1) {
      const value = this.#field(fieldOf(this.#key, place));
      if (value !== undefined) tuple[place] = value;
    }
    return tuple;
  }

  #field(before: Field): Field {
    const tag = this.#reader.byte();
    if (tag !== tags.collated) return this.#plain(tag, before);
    const collation = this.#plain(this.#reader.byte(), collatedIn(before)?.collation);
    const text = this.#plain(this.#reader.byte(), collatedIn(before)?.text);
    if (typeof collation !== 'string' || typeof text !== 'string') throw this.#reader.malformed('a key is no text');
    return new CollatedText(collation, text);
  }

  #plain(tag: number, before: Field): Field {
    if (tag === tags.same) return before;
    if (tag === tags.missing) return undefined;
    if (tag === tags.value) return readValue(this.#reader, documentLimits.documentDepth);
    const units =
      tag === tags.hex ? this.#hex() : this.#text(tag - tags.text, typeof before === 'string' ? before : '');
    return String.fromCharCode.apply(undefined, units);
  }

  #hex(): number[] {
    const units = this.#unitsOf(2 * this.#reader.byte());
    for (let at = 0; at < units.length; at += 2) {
      const byte = this.#reader.byte();
      units[at] = hexDigits[byte >> 4] ?? 0;
      units[at + 1] = hexDigits[byte & 15] ?? 0;
    }
    return units;
  }

  #text(shared: number, before: string): number[] {
    if (shared > before.length) throw this.#reader.malformed('a text shares more than the one before has');
    const units = this.#unitsOf(shared + this.#reader.byte());
    for (let at = 0; at < shared; at += 1) units[at] = codeUnitAt(before, at);
    for (let at = shared; at < units.length; at += 1) units[at] = this.#reader.varint();
    return units;
  }

  #unitsOf(length: number): number[] {
    const units = unitsByLength[length];
    if (units === undefined) throw this.#reader.malformed('a text is too long');
    return units;
  }
}
