/**
 * C2. The conditional transactions of this replica that wait for the log. They lie beside staging, not in it: nothing
 * may build on a transaction that may turn out void, except by a condition that then fails, too.
 */
import { lastDecrementIn } from '../crdt/counter-conditions.ts';
import type { Decrement, Delta, DocumentName, WireOperation } from '../crdt/delta.ts';
import { applyOperations } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Ancestry } from '../crdt/version.ts';
import { DeltaWriter, DraftWriter } from '../crdt/writers.ts';
import type { StagedTransaction } from '../history/staged.ts';
import { DocumentMap } from './prefix/document-map.ts';
import { StagedKeys } from './staged-keys.ts';

/** What one of them does to a document. */
interface Write {
  readonly delta: Delta;
  readonly operations: readonly WireOperation[];
  readonly former: DocumentState | undefined;
}

/** The result of applying the oldest writes to a document over a state of staging. */
interface Replay {
  readonly base: DocumentState | undefined;
  readonly writes: number;
  readonly state: DocumentState | undefined;
}

export class Undecided {
  readonly keys = new StagedKeys();
  /** By number: they have one origin. */
  readonly #all = new Map<number, StagedTransaction>();
  /** Oldest first. */
  readonly #written = new DocumentMap<Write[]>();
  /** Saves each new decrement from applying all earlier ones again. */
  readonly #replays = new DocumentMap<Replay>();
  #emptied: (() => void) | undefined;
  /** Rises with each change. */
  version = 0;

  get isEmpty(): boolean {
    return this.#all.size === 0;
  }

  /** @param emptied is called whenever the last one leaves */
  watch(emptied: () => void): void {
    this.#emptied = emptied;
  }

  has({ origin, number }: Pick<Delta, 'origin' | 'number'>): boolean {
    return this.#all.get(number)?.origin === origin;
  }

  writes(collection: string, id: string): boolean {
    return this.#written.has(collection, id);
  }

  writesIn(collection: string): boolean {
    for (const _ of this.#written.idsOf(collection)) return true;
    return false;
  }

  idsIn(collection: string): Iterable<string> {
    return this.#written.idsOf(collection);
  }

  /** The state of a document that they write, if all of them count. */
  outcome(collection: string, id: string): DocumentState | undefined {
    const last = this.#written.get(collection, id)?.at(-1);
    if (last === undefined) return undefined;
    const { origin, number, time } = last.delta;
    return applyOperations(last.former, last.operations, new DraftWriter(origin, number, time));
  }

  /** Undefined unless the last of them that writes to the document decrements one of its counters. */
  lastDecrement({ collection, id }: DocumentName): Decrement | undefined {
    const last = this.#written.get(collection, id)?.at(-1);
    return last && lastDecrementIn(last.operations);
  }

  /**
   * Like `outcome`, but over the present state of the document. A chain of decrements survives the writes of other
   * replicas, and may never end, so its next transaction must see these writes.
   */
  replayedOver(
    { collection, id }: DocumentName,
    base: DocumentState | undefined,
    ancestry: Ancestry,
  ): DocumentState | undefined {
    const writes = this.#written.get(collection, id) ?? [];
    const known = this.#replays.get(collection, id);
    const from = known && known.base === base ? known : { writes: 0, state: base };
    let { state } = from;
    for (const { delta, operations } of writes.slice(from.writes))
      state = applyOperations(state, operations, new DeltaWriter(delta, ancestry, undefined));
    this.#replays.set(collection, id, { base, writes: writes.length, state });
    return state;
  }

  /** @param formerOf the state of a document over which the transaction was made */
  add(transaction: StagedTransaction, formerOf: (collection: string, id: string) => DocumentState | undefined): void {
    const { number, delta } = transaction;
    this.version += 1;
    this.#all.set(number, transaction);
    this.keys.add(transaction);
    for (const { collection, id, operations } of delta.operations) {
      const writes = this.#written.get(collection, id) ?? [];
      writes.push({ delta, operations, former: formerOf(collection, id) });
      this.#written.set(collection, id, writes);
    }
  }

  /** @returns whether it was undecided */
  delete({ origin, number }: Pick<Delta, 'origin' | 'number'>): boolean {
    const transaction = this.#all.get(number);
    if (transaction?.origin !== origin) return false;
    this.version += 1;
    this.#all.delete(number);
    this.keys.delete(transaction);
    for (const { collection, id } of transaction.delta.operations) {
      const writes = this.#written.get(collection, id) ?? [];
      const at = writes.findIndex(({ delta }) => delta.number === number);
      writes.splice(at, 1);
      this.#replays.delete(collection, id);
      if (writes.length === 0) this.#written.delete(collection, id);
    }
    if (this.isEmpty) this.#emptied?.();
    return true;
  }

  keepOnly(transactions: readonly StagedTransaction[]): void {
    const kept = new Set(transactions.map(({ number }) => number));
    for (const transaction of this.#all.values()) if (!kept.has(transaction.number)) this.delete(transaction);
  }
}
