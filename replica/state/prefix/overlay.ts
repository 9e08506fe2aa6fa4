/**
 * Transactions laid over states. The overlay copies the documents that they touch, and applies their operations to the
 * copies on the first read. Pending transactions lie over journaled ones, and those over the prefix.
 */

import type { Delta, DocumentOperations } from '../../crdt/delta.ts';
import { applyOperations, applyVoid, documentExists } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Ancestry, Origin, Writer } from '../../crdt/version.ts';
import { DeltaWriter } from '../../crdt/writers.ts';
import { isLateWrite } from '../../erasure/tombstones.ts';
import type { StagedTransaction } from '../../history/staged.ts';
import type { Selection } from '../../query/filters/selection.ts';
import type { ImpliedValues } from '../../query/implied-values.ts';
import { ifMatch } from '../../query/indexes/scan.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import { DocumentMap } from './document-map.ts';
import { type IdRange, type MatchesInRange, type States, throughLayer } from './states.ts';

/** What one transaction does to one document. */
interface Laid {
  readonly writer: Writer;
  readonly touched: DocumentOperations;
  readonly isVoid: boolean;
}

interface LaidRemoval {
  readonly writer: Writer;
  readonly state: DocumentState | undefined;
}

interface Layer {
  readonly transactions: Laid[];
  /** Computed on the first read; undefined again once the base changed. */
  copy: { readonly state: DocumentState | undefined } | undefined;
  /** The copy shows the right content, but lacks the log positions that some of its dots have now. */
  isStale: boolean;
}

/** The number of deletions after which a small map is renewed, and the most layers of a small map. */
const renewedAfter = 256;

export class Overlay implements States {
  #base: States;
  #ancestry: Ancestry;
  #layers = new DocumentMap<Layer>();
  /** Deletions from `#layers` since the map was last renewed. */
  #deleted = 0;
  readonly #isVoid: (delta: Delta) => boolean;

  /** @param isVoid whether another transaction with the same idempotency key takes effect instead (M26) */
  constructor(base: States, ancestry: Ancestry, isVoid: (delta: Delta) => boolean = () => false) {
    this.#base = base;
    this.#ancestry = ancestry;
    this.#isVoid = isVoid;
  }

  add(transaction: StagedTransaction): void {
    const { delta } = transaction;
    const writer = new DeltaWriter(delta, this.#ancestry, undefined);
    const isVoid = this.#isVoid(delta);
    for (const touched of delta.operations) {
      const laid = { writer, touched, isVoid };
      const layer = this.#layers.get(touched.collection, touched.id);
      if (layer === undefined) {
        this.#layers.set(touched.collection, touched.id, {
          transactions: [laid],
          copy: undefined,
          isStale: false,
        });
        continue;
      }
      layer.transactions.push(laid);
      if (layer.isStale) discard(layer);
      else if (layer.copy) layer.copy = { state: this.#applied(layer.copy.state, laid) };
    }
  }

  /** Updates whether a transaction is void, if it is in this overlay. */
  judge({ delta }: StagedTransaction): void {
    for (const { collection, id } of delta.operations) {
      const layer = this.#layers.get(collection, id);
      layer?.transactions.forEach((laid, index) => {
        if (laid.writer.origin !== delta.origin || laid.writer.number !== delta.number) return;
        layer.transactions[index] = { ...laid, isVoid: this.#isVoid(delta) };
        discard(layer);
      });
    }
  }

  get implied(): ImpliedValues {
    return this.#base.implied;
  }

  get hasErasures(): boolean | undefined {
    return this.#base.hasErasures;
  }

  get isEmpty(): boolean {
    return this.#layers.size === 0;
  }

  /** The ids of a collection's documents that a transaction here touches. */
  touched(collection: string): Iterable<string> {
    return this.#layers.idsOf(collection);
  }

  /** Whether a transaction is the lowest one in each document that it touches. */
  isLowest({ delta }: StagedTransaction): boolean {
    return delta.operations.every(({ collection, id }) => {
      const lowest = this.#layers.get(collection, id)?.transactions[0]?.writer;
      return lowest?.origin === delta.origin && lowest.number === delta.number;
    });
  }

  /** The lowest transaction became part of the base. Copies stay: their content does not change. */
  sink({ delta }: StagedTransaction): void {
    for (const { collection, id } of delta.operations) {
      const layer = this.#layers.get(collection, id);
      layer?.transactions.shift();
      if (layer?.transactions.length === 0) this.#delete(collection, id);
      this.markStale(collection, id);
    }
  }

  /** Some dots in the base have a log position now. */
  markStale(collection: string, id: string): void {
    const layer = this.#layers.get(collection, id);
    if (layer) layer.isStale = true;
  }

  remove(transaction: StagedTransaction): void {
    const { origin, number, operations } = transaction.delta;
    const isIt = ({ writer }: Laid) => writer.origin === origin && writer.number === number;
    for (const { collection, id } of operations) {
      const layer = this.#layers.get(collection, id);
      if (!layer) continue;
      const at = layer.transactions.findIndex(isIt);
      if (at < 0) continue;
      if (layer.transactions.length === 1) this.#delete(collection, id);
      else layer.transactions.splice(at, 1);
      discard(layer);
    }
  }

  /** Replaces the base and all transactions. */
  rebase(base: States, ancestry: Ancestry, transactions: Iterable<StagedTransaction>): void {
    this.#base = base;
    this.#ancestry = ancestry;
    this.#layers.clear();
    for (const transaction of transactions) this.add(transaction);
  }

  /** The documents that its transactions touch. */
  *keys(): Generator<readonly [collection: string, id: string]> {
    for (const [collection, id] of this.#layers) yield [collection, id];
  }

  /** The document has another state in the base now. */
  invalidate(collection: string, id: string): void {
    const layer = this.#layers.get(collection, id);
    if (layer) discard(layer);
  }

  state(collection: string, id: string): DocumentState | undefined {
    const layer = this.#layers.get(collection, id);
    return layer ? this.#copyOf(layer, collection, id) : this.#base.state(collection, id);
  }

  /** A document's state without the transactions after these numbers. */
  stateUpTo(numbers: ReadonlyMap<Origin, number>, collection: string, id: string): DocumentState | undefined {
    const all = this.#layers.get(collection, id)?.transactions ?? [];
    const earlier = all.filter(({ writer }) => writer.number <= (numbers.get(writer.origin) ?? 0));
    if (earlier.length === all.length) return this.state(collection, id);
    return earlier.reduce(this.#applied, this.#base.state(collection, id));
  }

  /** The last transaction that has removed a document, here or in an overlay beneath, and the state that it took. */
  lastRemoval(collection: string, id: string): LaidRemoval | undefined {
    let removal = this.#base instanceof Overlay ? this.#base.lastRemoval(collection, id) : undefined;
    let state = this.#base.state(collection, id);
    for (const laid of this.#layers.get(collection, id)?.transactions ?? []) {
      const after = this.#applied(state, laid);
      if (documentExists(state) && !documentExists(after)) removal = { writer: laid.writer, state };
      state = after;
    }
    return removal;
  }

  select(collection: string, id: string, selection: Selection): StoredDocument | undefined {
    if (!this.#layers.has(collection, id)) return this.#base.select(collection, id, selection);
    return ifMatch(this.implied.document(collection, id, this.state(collection, id)), selection);
  }

  range(range: IdRange, selection: Selection): MatchesInRange {
    const beneath = (part: IdRange) => this.#base.range(part, selection);
    return throughLayer(this.#layers, range, beneath, (id) => this.select(range.collection, id, selection));
  }

  *collections(): Iterable<string> {
    const names = new Set(this.#base.collections());
    yield* names;
    for (const name of this.#layers.collections()) if (!names.has(name)) yield name;
  }

  /**
   * Renews a small map after many deletions, because the old one would keep deleted layers alive: see
   * replica/sync/outbox/pending.ts.
   */
  #delete(collection: string, id: string): void {
    this.#layers.delete(collection, id);
    this.#deleted += 1;
    if (this.#deleted < renewedAfter) return;
    this.#deleted = 0;
    if (this.#layers.size <= renewedAfter) this.#layers = new DocumentMap(this.#layers);
  }

  readonly #applied = (state: DocumentState | undefined, { writer, touched, isVoid }: Laid) => {
    if (this.hasErasures && isLateWrite(this.#base, touched, writer)) return state;
    return (isVoid ? applyVoid : applyOperations)(state, touched.operations, writer);
  };

  #copyOf(layer: Layer, collection: string, id: string): DocumentState | undefined {
    if (!layer.copy) {
      let state = this.#base.state(collection, id);
      for (const laid of layer.transactions) state = this.#applied(state, laid);
      layer.copy = { state };
    }
    return layer.copy.state;
  }
}

function discard(layer: Layer): void {
  layer.copy = undefined;
  layer.isStale = false;
}
