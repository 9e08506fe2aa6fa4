/** A bounded number of states that were read or written lately. */
import { invariant } from '../../../common/invariant.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { sizeOfDocument } from '../../crdt/memory.ts';
import { codeUnitAt } from '../../values/code-units.ts';
import { DocumentMap } from './document-map.ts';

type Fields = readonly string[];

/** A state, or that there is none. */
interface KnownState {
  readonly state: DocumentState | undefined;
  /** The fields of a partial document; undefined for a whole one. */
  readonly part: Fields | undefined;
}

interface Kept extends KnownState {
  readonly memoryBytes: number;
}

/** An id of some twenty characters with its places in these maps, measured in Node 20. */
const bytesOfId = 180;
const smallDocumentBytes = 1_024;

const keptOf = (state: DocumentState | undefined, part?: Fields): Kept => ({
  state,
  part,
  memoryBytes: bytesOfId + (state ? sizeOfDocument(state).memoryBytes : 0),
});

function ifServes(kept: Kept | undefined, wanted: Fields | undefined): Kept | undefined {
  const part = kept?.part;
  if (part === undefined) return kept;
  return part.length === wanted?.length && part.every((key, place) => key === wanted[place]) ? kept : undefined;
}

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

  delete(collection: string, id: string): void {
    this.#shardOf(id).delete(collection, id);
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

  /** @param maximumBytes about what they may take in memory */
  constructor(maximumBytes: number) {
    this.#maximumBytes = maximumBytes;
  }

  /** @param part a partial document with these fields serves as well as the whole one */
  get(collection: string, id: string, part?: Fields): KnownState | undefined {
    const young = ifServes(this.#younger.get(collection, id), part);
    if (young !== undefined) return young;
    const old = ifServes(this.#older.get(collection, id), part);
    if (old !== undefined) this.#keep(collection, id, old);
    return old;
  }

  /** As `get`, but the document does not stay longer for it. */
  peek(collection: string, id: string): KnownState | undefined {
    return (
      ifServes(this.#younger.get(collection, id), undefined) ?? ifServes(this.#older.get(collection, id), undefined)
    );
  }

  set(collection: string, id: string, state: DocumentState | undefined): void {
    this.#keep(collection, id, keptOf(state));
  }

  /** As `set`, but only if there is a former state here: so a bulk of new documents drives out no others. */
  update(collection: string, id: string, state: DocumentState | undefined): void {
    const known = this.#younger.get(collection, id) ?? this.#older.get(collection, id);
    if (known === undefined) return;
    if (known.state !== undefined) {
      this.set(collection, id, state);
      return;
    }
    this.#youngerBytes -= this.#younger.get(collection, id)?.memoryBytes ?? 0;
    this.#younger.delete(collection, id);
    this.#older.delete(collection, id);
  }

  /** Whether `fill` would take a small document. */
  get hasRoom(): boolean {
    return this.#youngerBytes + this.#olderBytes + smallDocumentBytes <= this.#maximumBytes;
  }

  /** Takes a document if it is not here whole, and there is room: no other one is forgotten for it. */
  fill(collection: string, id: string, state: DocumentState, part?: Fields): void {
    if (this.peek(collection, id) !== undefined) return;
    const kept = keptOf(state, part);
    const moreBytes = kept.memoryBytes - (this.#older.get(collection, id)?.memoryBytes ?? 0);
    if (this.#youngerBytes + this.#olderBytes + moreBytes > this.#maximumBytes) return;
    this.#older.set(collection, id, kept);
    this.#olderBytes += moreBytes;
  }

  #keep(collection: string, id: string, kept: Kept): void {
    this.#youngerBytes += kept.memoryBytes - (this.#younger.get(collection, id)?.memoryBytes ?? 0);
    this.#younger.set(collection, id, kept);
    if (this.#youngerBytes <= this.#maximumBytes / 2) return;
    this.#older = this.#younger;
    this.#olderBytes = this.#youngerBytes;
    this.#younger = new Generation();
    this.#youngerBytes = 0;
  }
}
