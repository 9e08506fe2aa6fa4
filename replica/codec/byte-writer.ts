/**
 * Writes bytes: varints, floats, and strings, which are written out or as a place in a table. See
 * docs/internals/formats.md.
 */
import type { StringTable } from './strings.ts';
import { mostBytes, writeText } from './text.ts';

/** The size of an output buffer. Small outputs share one, so none of them keeps much more memory alive than its own. */
const pieceBytes = 8192;
/** Shorter sections are copied byte by byte, because making a view takes longer. */
const copiedBytes = 96;

const fourGroups = 2 ** 28;

function varintBytes(value: number): number {
  let bytes = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) bytes += 1;
  return bytes;
}

/** The last four bits of a digit's character code are its value; those of a letter's are its value less 9. */
function valueOfDigit(digits: string, at: number): number {
  const code = digits.charCodeAt(at);
  return (code & 15) + (code >> 6) * 9;
}

/** Can be used again after `clear` or `take`. */
export class ByteWriter {
  readonly #strings: StringTable;
  #bytes = new Uint8Array(pieceBytes);
  #view: DataView | undefined;
  /** The beginning and the present end of the output. */
  #start = 0;
  #end = 0;

  constructor(strings: StringTable) {
    this.#strings = strings;
  }

  clear(): void {
    this.#end = this.#start;
    if (this.#bytes.length > pieceBytes) this.#begin(new Uint8Array(pieceBytes));
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#end++] = value;
  }

  /** Writes the number of bytes, then the bytes. */
  sized(bytes: Uint8Array): void {
    this.varint(bytes.length);
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#end);
    this.#end += bytes.length;
  }

  /** Writes the bytes that hex digits stand for. */
  hex(digits: string): void {
    this.#reserve(digits.length / 2);
    for (let at = 0; at < digits.length; at += 2)
      this.#bytes[this.#end++] = valueOfDigit(digits, at) * 16 + valueOfDigit(digits, at + 1);
  }

  /** Writes seven bits a byte, lowest first. @param value a safe integer of 0 or more */
  varint(value: number): void {
    if (value < 0x80) {
      this.byte(value);
      return;
    }
    this.#reserve(8);
    let rest = value;
    if (value >= fourGroups) {
      // Shifts only work on 32 bits: write the lowest 28 bits first, then the rest.
      rest = Math.floor(value / fourGroups);
      const lowest = value - rest * fourGroups;
      for (let shift = 0; shift < 28; shift += 7) this.#bytes[this.#end++] = ((lowest >>> shift) & 0x7f) | 0x80;
    }
    for (; rest >= 0x80; rest >>>= 7) this.#bytes[this.#end++] = (rest & 0x7f) | 0x80;
    this.#bytes[this.#end++] = rest;
  }

  /** Eight bytes, IEEE 754, lowest first. */
  float(value: number): void {
    this.#reserve(8);
    this.#viewOfBytes().setFloat64(this.#end, value, true);
    this.#end += 8;
  }

  /** Writes eight bytes, lowest first; two's complement if the value is negative. */
  integer64(value: bigint): void {
    this.#reserve(8);
    this.#viewOfBytes().setBigUint64(this.#end, BigInt.asUintN(64, value), true);
    this.#end += 8;
  }

  /**
   * Writes twice the string's place in the table. Without a place, writes twice the number of its bytes plus one, then
   * the bytes.
   */
  string(text: string): void {
    const place = this.#strings.placeOf(text);
    if (place >= 0) this.varint(2 * place);
    else this.#text(text, 2, 1);
  }

  /**
   * Writes a tag and a string. If the number before the string is small, the tag contains it.
   * @param joined the first of the `count` tags that contain the number
   * @param apart the tag that is followed by the number
   */
  stringWithTag(text: string, joined: number, count: number, apart: number): void {
    const place = this.#strings.placeOf(text);
    if (place >= 0) this.#tagged(2 * place, joined, count, apart);
    else if (2 * text.length + 1 >= count || !this.#shortText(text, joined + 1)) {
      this.byte(apart);
      this.#text(text, 2, 1);
    }
  }

  /** Writes the number of the text's bytes, then the bytes. */
  text(text: string): void {
    this.#text(text, 1, 0);
  }

  /** The number of bytes written so far. */
  get length(): number {
    return this.#end - this.#start;
  }

  /**
   * Begins a section that is written after its length in bytes.
   * @returns the argument for `endSized`
   */
  beginSized(): number {
    this.#reserve(1);
    this.#end += 1;
    return this.length;
  }

  /** Ends a section. `beginSized` reserved one byte for its length, so only a long section has to be moved. */
  endSized(begun: number): void {
    const length = this.length - begun;
    const more = varintBytes(length) - 1;
    this.#reserve(more);
    const from = this.#start + begun;
    const end = this.#end + more;
    if (more > 0) this.#bytes.copyWithin(from + more, from, this.#end);
    this.#end = from - 1;
    this.varint(length);
    this.#end = end;
  }

  /** Copies the bytes that another writer has written so far. */
  copyOf(other: ByteWriter): void {
    const length = other.#end - other.#start;
    this.#reserve(length);
    if (length > copiedBytes) this.#bytes.set(other.#bytes.subarray(other.#start, other.#end), this.#end);
    else for (let at = 0; at < length; at++) this.#bytes[this.#end + at] = other.#bytes[other.#start + at] ?? 0;
    this.#end += length;
  }

  /** Returns the bytes written and begins anew; later writes do not change them. */
  take(): Uint8Array {
    const written = new Uint8Array(this.#bytes.buffer, this.#start, this.#end - this.#start);
    this.#start = this.#end;
    if (this.#bytes.length === pieceBytes) return written;
    this.#begin(new Uint8Array(pieceBytes));
    return written.slice();
  }

  #tagged(value: number, joined: number, count: number, apart: number): void {
    if (value < count) this.byte(joined + value);
    else {
      this.byte(apart);
      this.varint(value);
    }
  }

  /** Writes an ASCII text. @returns false, and writes nothing, if the text is not ASCII */
  #shortText(text: string, lengthFrom: number): boolean {
    this.#reserve(mostBytes(text) + 1);
    const written = writeText(text, this.#bytes, this.#end + 1);
    if (written !== text.length) return false;
    this.#bytes[this.#end] = lengthFrom + 2 * written;
    this.#end += 1 + written;
    return true;
  }

  /** Writes the length prefix `bytes * scale + more`, then the bytes. */
  #text(text: string, scale: number, more: number): void {
    this.#reserve(mostBytes(text) + 8);
    const start = this.#end;
    this.varint(text.length * scale + more);
    const written = writeText(text, this.#bytes, this.#end);
    if (written !== text.length) {
      this.#end = start;
      this.varint(written * scale + more);
      writeText(text, this.#bytes, this.#end);
    }
    this.#end += written;
  }

  #viewOfBytes(): DataView {
    this.#view ??= new DataView(this.#bytes.buffer);
    return this.#view;
  }

  #reserve(bytes: number): void {
    const end = this.#end + bytes;
    if (end <= this.#bytes.length) return;
    const written = this.#bytes.subarray(this.#start, this.#end);
    const needed = written.length + bytes;
    const begun = new Uint8Array(needed <= pieceBytes / 2 ? pieceBytes : needed * 2);
    begun.set(written);
    this.#begin(begun);
    this.#end = written.length;
  }

  #begin(bytes: Uint8Array<ArrayBuffer>): void {
    this.#bytes = bytes;
    this.#view = undefined;
    this.#start = 0;
    this.#end = 0;
  }
}
