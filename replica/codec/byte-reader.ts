/**
 * Reads untrusted bytes: varints, floats, and strings, which are written out or as a place in a table. Any input gives
 * a value or a MalformedBytesError. Time and memory are proportional to the input's length, because a count is refused
 * if the bytes left cannot hold so many items. See docs/internals/formats.md.
 */
import { MalformedBytesError, UnknownFormatError } from '../../common/errors.ts';
import type { StringPlaces } from './strings.ts';
import { readRareText, readText } from './text.ts';

/**
 * Checks the format number in the first byte.
 * @throws {UnknownFormatError} this version does not read that format @throws {MalformedBytesError}
 */
export function checkFormat(bytes: Uint8Array, what: string, format: number): void {
  const first = bytes[0];
  if (first === undefined || first === 0) throw new MalformedBytesError(`${what} does not begin with a format number`);
  if (first !== format) throw new UnknownFormatError(what, first);
}

/** The table of a reader that has read none. */
const noStrings: string[] = [];

/** A number of eight bytes is copied here: a view of each input would take longer. */
const eightBytes = new DataView(new ArrayBuffer(8));

/** The strings of an input that another reader has passed. */
export interface PassedStrings {
  /** Undefined if no string has the place. @throws {MalformedBytesError} */
  stringAt(place: number): string | undefined;
}

export class ByteReader {
  #bytes: Uint8Array;
  readonly #what: string;
  /** The table from which strings are looked up by their places. */
  #strings: string[];
  /** Whether each written-out string gets the next place. */
  readonly #remembers: boolean;
  readonly #passed: PassedStrings | undefined;
  /** The memory in bytes that the rest of the input may still take. */
  #room = Number.POSITIVE_INFINITY;
  #at: number;
  #end: number;

  /**
   * @param what names the input in errors
   * @param at the index of the first byte to read
   * @param places FIRST_USE: each string gets a place when it is first read; SECOND_USE: only strings in a table have
   * places; or another reader's strings
   */
  constructor(bytes: Uint8Array, what: string, at: number, places: StringPlaces | PassedStrings) {
    this.#bytes = bytes;
    this.#what = what;
    this.#at = at;
    this.#end = bytes.length;
    this.#remembers = places === 'FIRST_USE';
    this.#passed = typeof places === 'string' ? undefined : places;
    this.#strings = this.#remembers ? [] : noStrings;
  }

  /** Reads other bytes from now on. Only for a reader with another reader's strings, which has none of its own. */
  moveTo(bytes: Uint8Array, at: number): void {
    this.#bytes = bytes;
    this.#at = at;
    this.#end = bytes.length;
    this.#room = Number.POSITIVE_INFINITY;
  }

  byte(): number {
    return this.#bytes[this.#take(1)] ?? 0;
  }

  /** Reads a length, then returns a view of that many bytes. */
  sized(): Uint8Array {
    const length = this.count(1);
    const start = this.#take(length);
    return this.#bytes.subarray(start, start + length);
  }

  /** Reads bytes, and returns them as hex digits. */
  hex(length: number): string {
    const start = this.#take(length);
    let digits = '';
    for (let at = start; at < start + length; at++) digits += (this.#bytes[at] ?? 0).toString(16).padStart(2, '0');
    return digits;
  }

  varint(): number {
    const first = this.#bytes[this.#at];
    if (first !== undefined && first < 0x80 && this.#at < this.#end) {
      this.#at += 1;
      return first;
    }
    let value = 0;
    let scale = 1;
    for (;;) {
      const byte = this.#bytes[this.#take(1)] ?? 0;
      value += (byte & 0x7f) * scale;
      if (value > Number.MAX_SAFE_INTEGER || scale > Number.MAX_SAFE_INTEGER)
        throw this.malformed('an integer is too large');
      if (byte < 0x80) {
        if (byte === 0 && scale > 1) throw this.malformed('an integer is not in its shortest form');
        return value;
      }
      scale *= 0x80;
    }
  }

  float(): number {
    const value = this.#eightBytes().getFloat64(0, true);
    if (!Number.isFinite(value)) throw this.malformed('a number is not finite');
    return value;
  }

  int64(): bigint {
    return this.#eightBytes().getBigInt64(0, true);
  }

  uint64(): bigint {
    return this.#eightBytes().getBigUint64(0, true);
  }

  string(): string {
    return this.stringOf(this.varint());
  }

  /** Reads a string that seldom repeats. */
  rareString(): string {
    return this.stringOf(this.varint(), readRareText);
  }

  /** @param head the number before a string: twice its place, or twice its length plus one */
  stringOf(head: number, read = readText): string {
    const half = Math.floor(head / 2);
    if (head % 2 === 1) {
      const text = this.#text(half, read);
      if (this.#remembers) this.#strings.push(text);
      return text;
    }
    const text = this.#strings[half] ?? this.#passed?.stringAt(half);
    if (text === undefined) throw this.malformed('a string is not in the table');
    return text;
  }

  /** Reads a string that is always written out. */
  text(): string {
    return this.#text(this.varint(), readText);
  }

  /** Reads a string that is always written out and seldom repeats. */
  rareText(): string {
    return this.#text(this.varint(), readRareText);
  }

  /** Reads the table of the strings that have places. */
  table(): void {
    const count = this.count(1);
    if (count === 0) return;
    this.#strings = [];
    for (let left = count; left > 0; left--) this.#strings.push(this.text());
  }

  /** Reads the number of items that follow. @param leastBytes the fewest bytes that an item takes */
  count(leastBytes: number): number {
    const count = this.varint();
    if (count * leastBytes > this.#end - this.#at) throw this.malformed('a count exceeds the bytes left');
    return count;
  }

  /** Limits the memory that everything read from here on may take, as replica/crdt/memory.ts counts it. */
  allow(memoryBytes: number): void {
    this.#room = memoryBytes;
  }

  /** Counts memory against the decoder's limit (B1). Call it before you allocate the memory. */
  spend(memoryBytes: number): void {
    this.#room -= memoryBytes;
    if (this.#room >= 0) return;
    const remedy = 'give Node a larger heap, such as NODE_OPTIONS=--max-old-space-size=8192';
    throw this.malformed(`it would take more memory than this process has for it: ${remedy}`);
  }

  /** @param memoryBytes of the list itself @param memoryBytesEach of each item, unless `readItem` spends it */
  list<Item>(leastBytes: number, readItem: () => Item, memoryBytes = 0, memoryBytesEach = 0): Item[] {
    const count = this.count(leastBytes);
    this.spend(memoryBytes + memoryBytesEach * count);
    // Allocate the exact length: an array that grows to two items has room for seventeen.
    const items = Array<Item>(count);
    for (let index = 0; index < count; index++) items[index] = readItem();
    return items;
  }

  /**
   * Limits reading to so many bytes from here, until `leave`.
   * @returns the argument for `leave`
   */
  enter(length: number): number {
    const outer = this.#end;
    const start = this.#take(length);
    this.#at = start;
    this.#end = start + length;
    return outer;
  }

  /** Reads the optional fields at the end of the section. */
  leave(outer: number): void {
    this.fieldsToEnd();
    this.#end = outer;
  }

  /** The index of the next byte. */
  get at(): number {
    return this.#at;
  }

  get isAtEnd(): boolean {
    return this.#at === this.#end;
  }

  /** Passes the next byte if it is this one. */
  skips(byte: number): boolean {
    if (this.isAtEnd || this.#bytes[this.#at] !== byte) return false;
    this.#at += 1;
    return true;
  }

  /** Passes optional fields up to the end. Their tags must rise. */
  fieldsToEnd(): void {
    let last = -1;
    while (!this.isAtEnd) last = this.#field(last);
  }

  /** Reads optional fields after their count. */
  fields(): void {
    let last = -1;
    for (let left = this.count(2); left > 0; left--) last = this.#field(last);
  }

  malformed(problem: string, options?: ErrorOptions): MalformedBytesError {
    return new MalformedBytesError(`${this.#what} is malformed at byte ${this.#at}: ${problem}`, options);
  }

  #field(last: number): number {
    const tag = this.varint();
    if (tag <= last) throw this.malformed('optional fields are out of order');
    this.#take(this.count(1));
    return tag;
  }

  #text(length: number, read: typeof readText): string {
    const start = this.#take(length);
    try {
      return read(this.#bytes, start, length);
    } catch (cause) {
      throw this.malformed('a string is not valid UTF-8', { cause });
    }
  }

  #eightBytes(): DataView {
    const start = this.#take(8);
    for (let at = 0; at < 8; at++) eightBytes.setUint8(at, this.#bytes[start + at] ?? 0);
    return eightBytes;
  }

  /** @returns the index of the first byte taken */
  #take(length: number): number {
    const start = this.#at;
    if (length > this.#end - start) throw this.malformed('it ends too early');
    this.#at = start + length;
    return start;
  }
}
