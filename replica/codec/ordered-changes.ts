/**
 * Encodes changes of an index so that their bytes sort as their entries do (L8), and none begins with another. A change
 * is its length in one byte, then its key, its id, and whether it adds. Only the usual keys have such bytes: short
 * texts, numbers, constants, and tuples of them. Equal entries have the same bytes, or none.
 */
import { MalformedBytesError } from '../../common/errors.ts';
import { codeUnitAt } from '../values/code-units.ts';
import { copyBytes, viewOf, wordBytes } from '../values/radix-sort.ts';
import type { Value } from '../values/value.ts';
import type { EntryChange } from './index-codec.ts';

type Field = Value | undefined;

/** With the byte of its length. */
export const longestChange = 256;

/** In the order of values. The end of a text or a tuple comes before all that could follow in it. */
const tags = { end: 0, missing: 1, null: 2, false: 3, true: 4, number: 5, text: 6, tuple: 7 } as const;
/** Two bytes of a code unit follow. A smaller unit is one byte: itself plus one. */
const wideUnit = 0xff;
const numberBytes = 8;
const float = new DataView(new ArrayBuffer(numberBytes));
/** Beyond any buffer. With Infinity, V8 would compute all places as floats. */
const tooFar = 2 ** 28;

/** A document changes several entries in a row, so the bytes of the last id are kept. */
const idBytes = new Uint8Array(longestChange + wordBytes);
const idView = viewOf(idBytes);
let lastId: string | undefined;
let idLength = 0;

/**
 * @param bytes has room for `longestChange` and a word from `from` on @param view of the same bytes
 * @returns the end; undefined if the change has no bytes
 */
export function writeChange(bytes: Uint8Array, view: DataView, from: number, change: EntryChange): number | undefined {
  const { key, id, isAdded } = change;
  const last = from + longestChange - 1;
  let at = from + 1;
  if (Array.isArray(key)) {
    bytes[at++] = tags.tuple;
    for (let place = 0; place < key.length && at < last; place += 1) at = writeField(bytes, at, last, key[place]);
    if (at < last) bytes[at++] = tags.end;
  } else at = writeField(bytes, at, last, key);
  if (id !== lastId) {
    lastId = id;
    idLength = writeText(idBytes, 0, longestChange, id);
  }
  const end = at + idLength;
  if (end > last) return undefined;
  copyBytes(idView, 0, idLength, view, at);
  bytes[end] = isAdded ? 1 : 0;
  bytes[from] = end - from;
  return end + 1;
}

/** @returns the end, which is beyond `last` if the field does not fit */
function writeField(bytes: Uint8Array, at: number, last: number, field: Field): number {
  if (typeof field === 'string') {
    bytes[at] = tags.text;
    return writeText(bytes, at + 1, last, field);
  }
  if (typeof field === 'number') return writeNumber(bytes, at, last, field);
  if (field === undefined) bytes[at] = tags.missing;
  else if (field === null) bytes[at] = tags.null;
  else if (typeof field === 'boolean') bytes[at] = field ? tags.true : tags.false;
  else return tooFar;
  return at + 1;
}

function writeNumber(bytes: Uint8Array, at: number, last: number, number: number): number {
  // A larger one may equal a long number.
  if (Math.abs(number) > Number.MAX_SAFE_INTEGER || at + numberBytes >= last) return tooFar;
  bytes[at] = tags.number;
  float.setFloat64(0, -Math.abs(number));
  const flip = number < 0 ? 0xff : 0;
  for (let place = 0; place < numberBytes; place += 1) bytes[at + 1 + place] = float.getUint8(place) ^ flip;
  return at + 1 + numberBytes;
}

function writeText(bytes: Uint8Array, from: number, last: number, text: string): number {
  let at = from;
  const { length } = text;
  for (let place = 0; place < length; place += 1) {
    if (at + 3 >= last) return tooFar;
    const unit = codeUnitAt(text, place);
    if (unit + 1 < wideUnit) bytes[at++] = unit + 1;
    else {
      // Surrogates come after all other units.
      const rank = unit < 0xd800 ? unit : unit < 0xe000 ? unit + 0x2000 : unit - 0x800;
      bytes[at++] = wideUnit;
      bytes[at++] = rank >> 8;
      bytes[at++] = rank & 0xff;
    }
  }
  if (at >= last) return tooFar;
  bytes[at] = tags.end;
  return at + 1;
}

/** One array for each length: changing an array's length would reallocate it each time. */
const unitsByLength: number[][] = [];
const units = new Uint16Array(longestChange);

/** Reads sorted changes. Neighbours share the fields that they have in common, as those of a decoded page do. */
export class ChangeReader {
  readonly #bytes: Uint8Array;
  #at = 0;
  /** Of the last change: its key, its fields, and after how many of its bytes each of these ends. */
  #key: Field;
  #keyEnd = longestChange;
  readonly #fields: Field[] = [];
  readonly #fieldEnds: number[] = [];
  #fieldCount = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** @param shared the number of its first bytes that are those of the last change @throws {MalformedBytesError} */
  read(from: number, shared: number): EntryChange {
    const bytes = this.#bytes;
    const start = from + 1;
    if (shared < this.#keyEnd) {
      this.#at = start;
      this.#key = bytes[start] === tags.tuple ? this.#tuple(start, shared) : this.#value();
      this.#keyEnd = this.#at - start;
    }
    this.#at = start + this.#keyEnd;
    const id = this.#text();
    if (this.#at - from !== bytes[from]) throw malformed();
    return { key: this.#key, id, isAdded: bytes[this.#at] === 1 };
  }

  #tuple(start: number, shared: number): readonly Value[] {
    const ends = this.#fieldEnds;
    let length = 0;
    while (length < this.#fieldCount && (ends[length] ?? longestChange) <= shared) length += 1;
    this.#at = start + (length === 0 ? 1 : (ends[length - 1] ?? 0));
    for (; this.#bytes[this.#at] !== tags.end; length += 1) {
      this.#fields[length] = this.#value();
      ends[length] = this.#at - start;
    }
    this.#at += 1;
    this.#fieldCount = length;
    const tuple = Array<Value>(length);
    for (let place = 0; place < length; place += 1) {
      const field = this.#fields[place];
      if (field !== undefined) tuple[place] = field;
    }
    return tuple;
  }

  #value(): Field {
    const tag = this.#bytes[this.#at++];
    if (tag === tags.text) return this.#text();
    if (tag === tags.number) return this.#number();
    if (tag === tags.true || tag === tags.false) return tag === tags.true;
    if (tag === tags.null) return null;
    if (tag === tags.missing) return undefined;
    throw malformed();
  }

  #number(): number {
    const isNegative = (this.#bytes[this.#at] ?? 0) < 0x80;
    for (let place = 0; place < numberBytes; place += 1)
      float.setUint8(place, (this.#bytes[this.#at++] ?? 0) ^ (isNegative ? 0xff : 0));
    return isNegative ? float.getFloat64(0) : -float.getFloat64(0);
  }

  #text(): string {
    const bytes = this.#bytes;
    let at = this.#at;
    let length = 0;
    for (let byte = bytes[at++]; byte !== tags.end; byte = bytes[at++]) {
      if (byte === undefined || length === longestChange) throw malformed();
      if (byte === wideUnit) {
        const rank = ((bytes[at++] ?? 0) << 8) + (bytes[at++] ?? 0);
        units[length++] = rank < 0xd800 ? rank : rank < 0xf800 ? rank + 0x800 : rank - 0x2000;
      } else units[length++] = byte - 1;
    }
    this.#at = at;
    const exact = unitsByLength[length] ?? Array.from({ length }, () => 0);
    unitsByLength[length] = exact;
    for (let place = 0; place < length; place += 1) exact[place] = units[place] ?? 0;
    return String.fromCharCode.apply(undefined, exact);
  }
}

const malformed = () => new MalformedBytesError('a sorted run of an index has bytes that are no change');
