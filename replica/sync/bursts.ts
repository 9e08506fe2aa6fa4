/**
 * Notices when new documents arrive so fast that it pays to sort their index changes first.
 *
 * A collection's indexes are deferred once a burst has added a quarter to its documents, and at least
 * `indexLimits.burst.least`, while no query has needed them. The burst ends when it slows down, when a query needs one
 * of them, or at `indexLimits.burst.most` documents.
 */
import { indexLimits } from '../../common/limits/indexes.ts';
import type { PrefixIndexes } from '../state/indexes/prefix-indexes.ts';

export type Deferrable = Pick<PrefixIndexes, 'defer' | 'resume' | 'takeAsked' | 'countOf'>;

interface Burst {
  documents: number;
  /** Its documents at the last tick. */
  before: number;
  /** The documents with which the indexes are deferred, or that is considered again. */
  enough: number;
}

/** Sorting and writing an index anew costs about a quarter of keeping it up. */
const share = 0.25;

export class Bursts {
  readonly #indexes: Deferrable;
  readonly #byCollection = new Map<string, Burst>();

  constructor(indexes: Deferrable) {
    this.#indexes = indexes;
  }

  /** A collection has a new document. */
  add(collection: string): void {
    const burst = this.#byCollection.get(collection) ?? this.#begin(collection);
    burst.documents += 1;
    if (burst.documents !== burst.enough || this.#endIfAsked(collection)) return;
    burst.enough = Math.ceil(share * (this.#indexes.countOf(collection) - burst.documents));
    if (burst.documents >= burst.enough) this.#indexes.defer(collection);
  }

  /** Call it about once a second. */
  tick(): void {
    for (const [collection, burst] of this.#byCollection) {
      const { documents, before } = burst;
      burst.before = documents;
      if (documents - before < indexLimits.burst.perTick || documents >= indexLimits.burst.most) this.#end(collection);
      else this.#endIfAsked(collection);
    }
  }

  endAll(): void {
    for (const collection of this.#byCollection.keys()) this.#end(collection);
  }

  #begin(collection: string): Burst {
    const burst = { documents: 0, before: 0, enough: indexLimits.burst.least };
    this.#byCollection.set(collection, burst);
    this.#indexes.takeAsked(collection);
    return burst;
  }

  #endIfAsked(collection: string): boolean {
    const isAsked = this.#indexes.takeAsked(collection);
    if (isAsked) this.#end(collection);
    return isAsked;
  }

  #end(collection: string): void {
    this.#byCollection.delete(collection);
    this.#indexes.resume(collection);
  }
}
