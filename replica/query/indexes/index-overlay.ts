/**
 * The index entries that differ for one reader, such as an open view or a transaction. Each changed document is entered
 * once, however many queries follow.
 */
import { each, type Steps } from '../../environment/turns.ts';
import type { StoredDocument } from '../stored-document.ts';
import type { EntryChanges, IndexShape } from './index-shape.ts';
import { KeptIndex, LaidOverIndex, type SortedIndex } from './sorted-index.ts';

/** One document as the index has it, and as the reader above the overlay sees it. */
export type SeenOtherwise = readonly [beneath: StoredDocument | undefined, above: StoredDocument | undefined];

export class IndexOverlay {
  /** Entries of the index that the reader does not see, and entries that it lacks. */
  readonly #gone = new KeptIndex();
  readonly #come = new KeptIndex();
  /** Both, by id. */
  readonly #entries = new Map<string, EntryChanges>();
  /** Documents whose entries may be out of date. */
  readonly #stale: Set<string>;
  readonly #shape: IndexShape;
  readonly #seen: (id: string) => SeenOtherwise;

  /** @param ids at least all documents that differ now */
  constructor(shape: IndexShape, seen: (id: string) => SeenOtherwise, ids: Iterable<string> = []) {
    this.#shape = shape;
    this.#seen = seen;
    this.#stale = new Set(ids);
  }

  get isEmpty(): boolean {
    return this.#entries.size + this.#stale.size === 0;
  }

  /** How many more entries the reader sees than the index has; negative for fewer. */
  get surplus(): number {
    this.#refreshNow();
    return this.#come.length - this.#gone.length;
  }

  /** The index as the reader sees it. It may be read until a document changes. */
  over(index: SortedIndex): SortedIndex {
    this.#refreshNow();
    return this.isEmpty ? index : new LaidOverIndex(index, this.#gone, this.#come);
  }

  /** Notes that a document changes, beneath or above. The overlay reads it when it is needed. */
  markStale(id: string): void {
    this.#stale.add(id);
  }

  /** Reads the stale documents before a query has to. */
  refresh(): Steps<void> {
    return each(this.#stale, (id) => this.update(id, this.#seen(id)));
  }

  update(id: string, [beneath, above]: SeenOtherwise): void {
    this.#stale.delete(id);
    const former = this.#entries.get(id);
    if (former !== undefined) {
      for (const entry of former.gone) this.#gone.delete(entry);
      for (const entry of former.come) this.#come.delete(entry);
    }
    const changes = this.#shape.changes(beneath, above);
    if (changes.gone.length + changes.come.length === 0) this.#entries.delete(id);
    else this.#entries.set(id, changes);
    for (const entry of changes.gone) this.#gone.add(entry);
    for (const entry of changes.come) this.#come.add(entry);
  }

  #refreshNow(): void {
    for (const id of this.#stale) this.update(id, this.#seen(id));
  }
}
