/**
 * Staging: the state against which this replica makes its transactions. Pending transactions lie over the journaled
 * ones. Its views, indexes and version follow from two calls: `willChange` and `beneathChanged`.
 */
import type { Delta } from '../crdt/delta.ts';
import type { Ancestry } from '../crdt/version.ts';
import type { StagedTransaction } from '../history/staged.ts';
import type { DocumentKey } from '../log/log.ts';
import { OverlaidIndexes } from '../query/indexes/overlaid-indexes.ts';
import { Overlay } from './prefix/overlay.ts';
import type { States } from './prefix/states.ts';
import type { NextState } from './roles.ts';
import { StagedKeys } from './staged-keys.ts';
import { CurrentReader, type Hides, Views } from './views.ts';

export interface StagingOptions {
  readonly journaled: States;
  /** What readers see of `journaled`. */
  readonly durable: CurrentReader;
  readonly ancestry: Ancestry;
  readonly isVoid: (delta: Delta) => boolean;
  readonly hides: Hides;
  readonly now: () => number;
  readonly viewMilliseconds: number;
}

export class Staging {
  readonly reader: CurrentReader;
  readonly views: Views;
  readonly pending: Overlay;
  /** The keys of journaled and pending transactions. */
  readonly keys = new StagedKeys();
  readonly #journaled: States;
  readonly #indexes: OverlaidIndexes;
  #version = 0;

  constructor({ journaled, durable, ancestry, isVoid, hides, now, viewMilliseconds }: StagingOptions) {
    this.#journaled = journaled;
    this.pending = new Overlay(journaled, ancestry, isVoid);
    this.reader = new CurrentReader(this.pending, hides, {
      count: (collection) => this.#indexes.count(collection),
      indexes: (collection) => durable.indexes(collection),
      index: (collection, path) => this.#indexes.index(collection, path),
      lateIndexes: durable.lateIndexes,
      documentsWith: (attachment) => durable.documentsWith(attachment),
      noteQuery: (how, note) => durable.noteQuery(how, note),
    });
    this.#indexes = new OverlaidIndexes(durable, this.reader, (collection) => this.pending.touched(collection));
    this.views = new Views(this.reader, now, viewMilliseconds);
  }

  /** Rises whenever staging changes. */
  get version(): number {
    return this.#version;
  }

  /** Call it before documents get another content in staging, in the same turn. */
  willChange(keys: readonly DocumentKey[]): void {
    this.views.keep(keys);
    this.#indexes.clear();
    this.#version += 1;
  }

  /** Call it after documents got another durable state, even if staging shows the same content. */
  beneathChanged(keys: readonly DocumentKey[]): void {
    for (const { collection, id } of keys) this.pending.invalidate(collection, id);
    this.#indexes.clear();
  }

  /** Like `beneathChanged`, if only the dots of these documents got log positions. */
  beneathSank(keys: readonly DocumentKey[]): void {
    for (const { collection, id } of keys) this.pending.markStale(collection, id);
    this.#indexes.clear();
  }

  add(transaction: StagedTransaction): void {
    this.willChange(transaction.delta.operations);
    this.keys.add(transaction);
    this.pending.add(transaction);
  }

  /** Removes a pending transaction that was refused. */
  remove(transaction: StagedTransaction): void {
    this.willChange(transaction.delta.operations);
    this.keys.delete(transaction);
    this.pending.remove(transaction);
  }

  /** Replaces all transactions. Call it before the journaled ones are laid anew: their keys say which are void. */
  rebase({ prefix, journaled, pending }: NextState): void {
    this.keys.clear();
    for (const transaction of [...journaled, ...pending]) this.keys.add(transaction);
    this.pending.rebase(this.#journaled, prefix.ancestry, pending);
  }
}
