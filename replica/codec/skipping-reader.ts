/**
 * A reader that can pass strings without making them. Later bytes may refer to any earlier string by its place
 * (FIRST_USE), so it notes where each one lies. One reader serves many inputs.
 */
import { ByteReader } from './byte-reader.ts';
import { readRareText } from './text.ts';

const noBytes = new Uint8Array();

export class SkippingReader extends ByteReader {
  /** By the place of a string. Only the first `#count` belong to the present input. */
  readonly #starts: number[] = [];
  readonly #lengths: number[] = [];
  #count = 0;

  /** @param what names the input in errors */
  constructor(what: string) {
    super(noBytes, what, 0, 'FIRST_USE');
  }

  /** @param at the index of the first byte to read */
  begin(bytes: Uint8Array, at: number): void {
    this.restart(bytes, at);
    this.#count = 0;
  }

  /** Nobody keeps what this reader makes for long, so equal strings need not be one. */
  override stringOf(head: number): string {
    const place = this.skipStringOf(head);
    return this.textAt(this.#starts[place] ?? 0, this.#lengths[place] ?? 0, readRareText);
  }

  /** Reads a string, and returns its index among some texts in UTF-8; -1 if it is none of them. */
  oneOf(texts: readonly Uint8Array[]): number {
    const place = this.skipString();
    const { bytes } = this;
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

  /** @param head as for `stringOf` @returns the place of the string */
  skipStringOf(head: number): number {
    const half = Math.floor(head / 2);
    if (head === 2 * half) {
      if (half >= this.#count) throw this.malformed('a string is not in the table');
      return half;
    }
    this.#starts[this.#count] = this.skip(half);
    this.#lengths[this.#count] = half;
    return this.#count++;
  }

  skipVarint(): void {
    while (this.byte() >= 0x80);
  }
}
