/**
 * Passes the parts of an input without making them. Later bytes may refer to any earlier string by its place
 * (FIRST_USE), so it notes where each one lies. One reader serves many inputs. It checks only what keeps its work
 * proportional to the input: whatever is used is read again by a ByteReader.
 */
import { MalformedBytesError } from '../../common/errors.ts';
import { ByteReader, type PassedStrings } from './byte-reader.ts';
import { readRareText } from './text.ts';

/** Tests the UTF-8 between two indexes; undefined if it cannot tell. */
export type BytesTest = (bytes: Uint8Array, start: number, end: number) => boolean | undefined;

export class SkippingReader implements PassedStrings {
  readonly #what: string;
  #bytes: Uint8Array = new Uint8Array();
  #at = 0;
  /** By the place of a string. Only the first `#count` belong to the present input. */
  readonly #starts: number[] = [];
  readonly #lengths: number[] = [];
  #count = 0;
  readonly #fork: ByteReader;

  /** @param what names the input in errors */
  constructor(what: string) {
    this.#what = what;
    this.#fork = new ByteReader(this.#bytes, what, 0, this);
  }

  /** @param at the index of the first byte to read */
  begin(bytes: Uint8Array, at: number): void {
    this.#bytes = bytes;
    this.#at = at;
    this.#count = 0;
  }

  get at(): number {
    return this.#at;
  }

  /** The number of strings that it has passed. */
  get strings(): number {
    return this.#count;
  }

  /** Goes to a place of the present input at which it has been, with the `at` and `strings` that it had there. */
  seek(at: number, strings: number): void {
    this.#at = at;
    this.#count = strings;
  }

  /** A reader from here on, until the next call. It knows the strings that this one has passed by the time it reads. */
  fork(): ByteReader {
    this.#fork.moveTo(this.#bytes, this.#at);
    return this.#fork;
  }

  stringAt(place: number): string | undefined {
    if (place >= this.#count) return undefined;
    try {
      return readRareText(this.#bytes, this.#starts[place] ?? 0, this.#lengths[place] ?? 0);
    } catch {
      throw this.malformed('a string is not valid UTF-8');
    }
  }

  /** Tests a string that it has passed, without making it. */
  testString(place: number, test: BytesTest): boolean | undefined {
    const start = this.#starts[place] ?? 0;
    return test(this.#bytes, start, start + (this.#lengths[place] ?? 0));
  }

  byte(): number {
    const byte = this.#bytes[this.#at++];
    if (byte === undefined) throw this.malformed('it ends too early');
    return byte;
  }

  varint(): number {
    const first = this.byte();
    return first < 0x80 ? first : this.#longVarint(first);
  }

  #longVarint(first: number): number {
    let byte = first;
    let value = byte & 0x7f;
    for (let scale = 0x80; byte >= 0x80; scale *= 0x80) {
      if (scale > Number.MAX_SAFE_INTEGER) throw this.malformed('an integer is too large');
      byte = this.byte();
      value += (byte & 0x7f) * scale;
    }
    return value;
  }

  skipVarint(): void {
    const bytes = this.#bytes;
    let at = this.#at;
    while ((bytes[at++] ?? 0) >= 0x80);
    this.#at = at;
  }

  skip(length: number): void {
    if (length > this.#bytes.length - this.#at) throw this.malformed('it ends too early');
    this.#at += length;
  }

  /** Passes a string, and returns its index among some texts in UTF-8; -1 if it is none of them. */
  oneOf(texts: readonly Uint8Array[]): number {
    const place = this.skipString();
    const bytes = this.#bytes;
    const start = this.#starts[place] ?? 0;
    const length = this.#lengths[place];
    for (let index = 0; index < texts.length; index++) {
      const text = texts[index];
      if (text === undefined || text.length !== length) continue;
      let at = 0;
      while (at < length && text[at] === bytes[start + at]) at += 1;
      if (at === length) return index;
    }
    return -1;
  }

  /** @returns the place of the string */
  skipString(): number {
    return this.skipStringOf(this.varint());
  }

  /** @param head as for ByteReader.stringOf @returns the place of the string */
  skipStringOf(head: number): number {
    if (head >= 2 ** 32) throw this.malformed('a string is too long');
    const half = head >>> 1;
    if ((head & 1) === 0) {
      if (half >= this.#count) throw this.malformed('a string is not in the table');
      return half;
    }
    this.#starts[this.#count] = this.#at;
    this.#lengths[this.#count] = half;
    this.skip(half);
    return this.#count++;
  }

  malformed(problem: string): MalformedBytesError {
    return new MalformedBytesError(`${this.#what} is malformed at byte ${this.#at}: ${problem}`);
  }
}
