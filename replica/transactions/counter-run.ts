/** C50. The conditions on counters that one run of a transaction collects. */
import type { CounterCondition, Decrement, DocumentName, Minimum } from '../crdt/delta.ts';
import { DocumentMap } from '../state/prefix/document-map.ts';
import type { FormerState } from '../state/views.ts';

/** A document with the undecided writes of this replica, of which the last is a decrement. */
export interface DecrementedDocument extends FormerState {
  readonly decrement: Decrement;
}

export class CounterRun {
  readonly #conditions = new DocumentMap<CounterCondition>();
  readonly #decremented = new DocumentMap<DecrementedDocument>();

  get conditions(): readonly CounterCondition[] {
    return this.#conditions.values();
  }

  /** Replaces the minimums that the run has required of the document before. */
  requireMinimums({ collection, id }: DocumentName, minimums: readonly Minimum[]): void {
    const follows = this.#decremented.get(collection, id)?.decrement;
    this.#conditions.set(collection, id, { collection, id, minimums, follows });
  }

  /** The run sees the undecided writes to the document, and so counts only if the last of them does. */
  buildOn(name: DocumentName, document: DecrementedDocument): void {
    this.#decremented.set(name.collection, name.id, document);
    this.requireMinimums(name, []);
  }

  /** Undefined unless the run builds on undecided decrements of the document. */
  formerOf(collection: string, id: string): FormerState | undefined {
    return this.#decremented.get(collection, id);
  }
}
