/** The changes since a version that is still being read: one per document, from its state then to its present one. */
import type { Steps } from '../../environment/turns.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import type { Hold } from '../stored-document.ts';
import type { DocumentChange } from './result-change.ts';

/** What a live query reads first. */
export interface FirstVersion {
  /** If it is read in several turns: a view. */
  readonly reader: DocumentReader;
  /** Gets what changes meanwhile. */
  readonly missed: MissedChanges;
  /** How many documents may be in memory. */
  readonly most: number;
  /** Counts what they take there. Without it, they may take any room. */
  readonly hold?: Hold;
  /** Whether it is read again for its readers. Then no limit refuses it: they learn its size as after a change. */
  readonly hasReaders?: boolean;
}

/** Missed changes that are applied in one step: a millisecond. */
const changesAtOnce = 500;

export class MissedChanges {
  readonly #byId = new Map<string, DocumentChange>();

  /** @param changes of one collection, in order */
  add(changes: readonly DocumentChange[]): void {
    for (const change of changes) {
      const earlier = this.#byId.get(change.id);
      this.#byId.set(change.id, earlier === undefined ? change : { ...change, before: earlier.before });
    }
  }

  /**
   * Removes all changes, in steps, also those that are added meanwhile.
   * @param apply takes changes in the order in which they were first missed
   * @returns the last of them, for the turn in which the steps end
   */
  *take(apply: (changes: readonly DocumentChange[]) => void): Steps<readonly DocumentChange[]> {
    while (this.#byId.size > changesAtOnce) {
      apply(this.#some());
      yield;
    }
    return this.#some();
  }

  #some(): readonly DocumentChange[] {
    const taken: DocumentChange[] = [];
    for (const [id, change] of this.#byId) {
      if (taken.length >= changesAtOnce) break;
      taken.push(change);
      this.#byId.delete(id);
    }
    return taken;
  }
}
