/**
 * P29. The position in the log up to which each document of a generation has all transactions: the label of its
 * chunk.
 */
import type { Head, Position } from '../../crdt/version.ts';
import type { Chunk, ChunkEnd } from '../../log/chunk.ts';
import { chunkInFormat1 } from '../../log/chunk-format-1.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import { compareStrings } from '../../values/value.ts';

export class ChunkLabels {
  /** By index of the chunk. */
  readonly #positions: Position[] = [];
  readonly #ends: ChunkEnd[] = [];
  /** The position at which the newest chunk was written. */
  newest: Position;
  /** Like `newest`, among the chunks with documents. The rulings follow these chunks (C5). */
  #newestOfDocuments: Position = 0;

  /** @param begin where the generation began */
  constructor(begin: Head) {
    this.newest = begin.position;
  }

  /** Must be called with the chunks in the order of their indexes. */
  add({ label, end }: Pick<Chunk, 'label' | 'end'>): void {
    if (this.#ends.at(-1) !== 'REST') this.#newestOfDocuments = Math.max(this.#newestOfDocuments, label.position);
    this.#positions.push(label.position);
    this.#ends.push(end);
    this.newest = Math.max(this.newest, label.position);
  }

  covers(collection: string, id: string, position: Position): boolean {
    return position <= (this.#positions[this.#chunkOf(collection, id)] ?? 0);
  }

  coversAny(position: Position): boolean {
    return position <= this.#newestOfDocuments;
  }

  #chunkOf(collection: string, id: string): number {
    const count = this.#ends.length;
    if (this.#ends[0] === 'NO_RANGE') return chunkInFormat1(collection, id, count);
    return partitionPoint(0, count - 1, (index) => {
      const end = this.#ends[index];
      if (typeof end !== 'object') return false;
      return (compareStrings(end.collection, collection) || compareStrings(end.id, id)) < 0;
    });
  }
}
