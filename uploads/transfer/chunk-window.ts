/**
 * Flow control of one download: decides which chunks to request, and buffers those that arrived out of order. Pure.
 *
 * Only chunks that begin within some chunks of the next byte to be written are requested or buffered: the window bounds
 * the memory, however large the content.
 */
import type { Chunk } from './messages.ts';

export interface Wanted {
  readonly offset: number;
  readonly length: number;
}

export class ChunkWindow {
  readonly #size: number;
  readonly #chunkBytes: number;
  readonly #wantedByOffset = new Map<number, Wanted>();
  /** The offsets of the chunks that have arrived, and were not taken. */
  readonly #arrived = new Set<number>();
  /** A ring buffer: it makes no garbage, and chunks that follow each other can be written at once. */
  readonly #ring: Uint8Array;
  readonly #start: number;
  /** The offset of the next chunk that has not been requested. */
  #end: number;

  /** @param start the offset of the first missing byte @param mostChunks the largest size of the window */
  constructor(start: number, size: number, chunkBytes: number, mostChunks: number) {
    this.#start = start;
    this.#end = start;
    this.#size = size;
    this.#chunkBytes = chunkBytes;
    this.#ring = new Uint8Array(Math.max(0, Math.min(size - start, mostChunks * chunkBytes)));
  }

  /** The chunks that were requested and have not arrived. */
  get wanted(): readonly Wanted[] {
    return [...this.#wantedByOffset.values()];
  }

  /**
   * Moves the window after everything up to `written` was written; returns the chunks to request now.
   * @param chunks the size of the window
   */
  advance(written: number, chunks: number): readonly Wanted[] {
    const added: Wanted[] = [];
    while (this.#end < this.#size && this.#end < written + chunks * this.#chunkBytes) {
      const wanted = { offset: this.#end, length: Math.min(this.#chunkBytes, this.#size - this.#end) };
      this.#wantedByOffset.set(wanted.offset, wanted);
      this.#end += wanted.length;
      added.push(wanted);
    }
    return added;
  }

  /** Buffers a copy of a chunk. False, without effect, if it is unrequested, a duplicate or of the wrong length. */
  accept({ offset, bytes }: Chunk): boolean {
    if (this.#wantedByOffset.get(offset)?.length !== bytes.length) return false;
    this.#wantedByOffset.delete(offset);
    this.#ring.set(bytes, this.#placeOf(offset));
    this.#arrived.add(offset);
    return true;
  }

  /**
   * Removes and returns chunks that have arrived, from this offset on. Their bytes are valid until the window moves
   * past them. They fill about half of the window at most, so that others are under way while these are written.
   */
  take(offset: number): Uint8Array | undefined {
    const from = this.#placeOf(offset);
    const most = Math.min(this.#ring.length - from, this.#ring.length / 2);
    let length = 0;
    while (length < most && this.#arrived.delete(offset + length)) length += this.#chunkBytes;
    return length === 0 ? undefined : this.#ring.subarray(from, from + Math.min(length, this.#size - offset));
  }

  #placeOf(offset: number): number {
    return (offset - this.#start) % this.#ring.length;
  }
}
