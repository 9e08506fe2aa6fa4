/** A bounded number of states that were read or written lately. */
import { invariant } from '../../../common/invariant.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { sizeOfDocument } from '../../crdt/memory.ts';
import { codeUnitAt } from '../../values/code-units.ts';
import { DocumentMap } from './document-map.ts';

/** A state, or that there is none. */
export interface KnownState {
  readonly state: DocumentState | undefined;
}

interface Kept extends KnownState {
  readonly memoryBytes: number;
}

/** An id of some twenty characters with its places in these maps, measured in Node 20. */
const bytesOfId = 180;

const keptOf = (state: DocumentState | undefined): Kept => ({
  state,
  memoryBytes: bytesOfId + (state ? sizeOfDocument(state).memoryBytes : 0),
});

/** A power of two. */
const shards = 16;

/** Documents in several maps: V8 copies a map when it grows, which blocks for tens of milliseconds with 100,000 ids. */
class Generation {
  readonly #shards = Array.from({ length: shards }, () => new DocumentMap<Kept>());

  get(collection: string, id: string): Kept | undefined {
    return this.#shardOf(id).get(collection, id);
  }

  set(collection: string, id: string, kept: Kept): void {
    this.#shardOf(id).set(collection, id, kept);
  }

  *ofCollection(collection: string): Generator<readonly [id: string, kept: Kept]> {
    for (const shard of this.#shards) yield* shard.ofCollection(collection);
  }

  /** Most ids differ at their end, and some only at their beginning. */
  #shardOf(id: string): DocumentMap<Kept> {
    const shard = this.#shards[(codeUnitAt(id, 0) + codeUnitAt(id, id.length - 1)) & (shards - 1)];
    invariant(shard !== undefined, 'each id has a shard');
    return shard;
  }
}

/** Two generations: at half of the limit, the younger replaces the older, and what only the older had is forgotten. */
export class RecentDocuments {
  readonly #maximumBytes: number;
  #younger = new Generation();
  #older = new Generation();
  #youngerBytes = 0;
  #olderBytes = 0;
  /** How often documents were forgotten. */
  forgotten = 0;

  /** @param maximumBytes about what they may take in memory */
  constructor(maximumBytes: number) {
    this.#maximumBytes = maximumBytes;
  }

  get(collection: string, id: string): KnownState | undefined {
    const young = this.#younger.get(collection, id);
    if (young !== undefined) return young;
    const old = this.#older.get(collection, id);
    if (old !== undefined) this.#keep(collection, id, old);
    return old;
  }

  /** As `get`, but the document does not stay longer for it. */
  peek(collection: string, id: string): KnownState | undefined {
    return this.#younger.get(collection, id) ?? this.#older.get(collection, id);
  }

  set(collection: string, id: string, state: DocumentState | undefined): void {
    this.#keep(collection, id, keptOf(state));
  }

  /**
   * Takes a document that is not here, if there is room: no other one is forgotten for it.
   * @returns whether there was
   */
  fill(collection: string, id: string, state: DocumentState | undefined): boolean {
    const kept = keptOf(state);
    if (this.#youngerBytes + this.#olderBytes + kept.memoryBytes > this.#maximumBytes) return false;
    this.#older.set(collection, id, kept);
    this.#olderBytes += kept.memoryBytes;
    return true;
  }

  /** Documents that are read during the iteration come once all the same. */
  *ofCollection(collection: string): Generator<readonly [id: string, state: KnownState]> {
    const [younger, older] = [this.#younger, this.#older];
    for (const [id, old] of older.ofCollection(collection)) yield [id, younger.get(collection, id) ?? old];
    for (const [id, young] of younger.ofCollection(collection)) if (!older.get(collection, id)) yield [id, young];
  }

  #keep(collection: string, id: string, kept: Kept): void {
    this.#youngerBytes += kept.memoryBytes - (this.#younger.get(collection, id)?.memoryBytes ?? 0);
    this.#younger.set(collection, id, kept);
    if (this.#youngerBytes <= this.#maximumBytes / 2) return;
    this.#older = this.#younger;
    this.#olderBytes = this.#youngerBytes;
    this.#younger = new Generation();
    this.#youngerBytes = 0;
    this.forgotten += 1;
  }
}
