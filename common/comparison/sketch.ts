/**
 * An invertible Bloom lookup table of digests. One side adds its set and the other subtracts its own. What is left
 * decodes to the difference of the sets, so the size of a sketch follows that difference, and not the sets.
 */
import { type Digest, drawn, type Words, wordsOf } from './digest.ts';

/** A digest goes into one cell of each part. */
const parts = 4;

/** A cell has the XOR of its digests, the XOR of their 16-bit checksums, and their count modulo 2^16. */
const cellBytes = 12;
const offsets = { high: 0, low: 4, checksum: 8, count: 10 } as const;

/** The size of a sketch is a multiple of this. */
export const sketchUnitBytes = parts * cellBytes;

/** Large sketches decode from 1.3 cells for each difference on. Small sketches need some spare cells. */
export const sketchBytesFor = (differences: number): number =>
  sketchUnitBytes * Math.ceil((1.4 * differences + 20) / parts);

export interface Difference {
  readonly added: readonly Digest[];
  readonly subtracted: readonly Digest[];
}

const checksumOf = (words: Words) => drawn(words, parts) & 0xffff;

export class Sketch {
  readonly bytes: Uint8Array;
  readonly #view: DataView;
  readonly #cellsInPart: number;

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    this.#cellsInPart = bytes.length / sketchUnitBytes;
  }

  add(digest: Digest): void {
    this.#count(wordsOf(digest), 1);
  }

  subtract(digest: Digest): void {
    this.#count(wordsOf(digest), -1);
  }

  /** About how many digests differ, from the variance of the counts. Call it before `decode`. */
  estimate(): number {
    const counts = this.#cells().map((cell) => this.#view.getInt16(cell + offsets.count));
    const mean = counts.reduce((sum, count) => sum + count, 0) / counts.length;
    const squares = counts.reduce((sum, count) => sum + (count - mean) ** 2, 0);
    return Math.ceil(Math.max(squares / parts, Math.abs(mean) * this.#cellsInPart));
  }

  /** Empties the sketch, and yields now and then. @returns undefined if the difference is too large for the sketch */
  *decode(): Generator<undefined, Difference | undefined, undefined> {
    const added: Digest[] = [];
    const subtracted: Digest[] = [];
    const due = this.#cells();
    // Each digest empties a cell for good. A forged sketch could go round in circles.
    let left = due.length;
    for (let cell = due.pop(); cell !== undefined && left > 0; cell = due.pop()) {
      const count = this.#view.getInt16(cell + offsets.count);
      if (Math.abs(count) !== 1) continue;
      const digest = this.#view.getBigUint64(cell);
      const words = wordsOf(digest);
      const cells = Array.from({ length: parts }, (_, part) => this.#cellOf(words, part));
      if (this.#view.getUint16(cell + offsets.checksum) !== checksumOf(words) || !cells.includes(cell)) continue;
      (count > 0 ? added : subtracted).push(digest);
      this.#count(words, -count);
      due.push(...cells);
      left -= 1;
      if (left % 256 === 0) yield;
    }
    return this.bytes.every((byte) => byte === 0) ? { added, subtracted } : undefined;
  }

  /** The offset of each cell. */
  #cells(): number[] {
    return Array.from({ length: parts * this.#cellsInPart }, (_, place) => place * cellBytes);
  }

  #cellOf(words: Words, part: number): number {
    return cellBytes * (part * this.#cellsInPart + (drawn(words, part) % this.#cellsInPart));
  }

  #count(words: Words, change: number): void {
    const view = this.#view;
    const checksum = checksumOf(words);
    for (let part = 0; part < parts; part += 1) {
      const cell = this.#cellOf(words, part);
      view.setInt32(cell + offsets.high, view.getInt32(cell + offsets.high) ^ words.high);
      view.setInt32(cell + offsets.low, view.getInt32(cell + offsets.low) ^ words.low);
      view.setUint16(cell + offsets.checksum, view.getUint16(cell + offsets.checksum) ^ checksum);
      view.setInt16(cell + offsets.count, view.getInt16(cell + offsets.count) + change);
    }
  }
}
