/**
 * Indexes the documents of a collection by their last write (touch), so that `changes` can continue at any place.
 *
 * The order is by that write's log position, and then by id. A removed document keeps the position of its removal. All
 * replicas at the same position have the same order.
 *
 * The index is stored. The first request for changes begins to build it, in steps and in the order of ids. A write
 * during the build updates the index only if the build has passed its document.
 */
import type { Position } from '../../crdt/version.ts';
import type { Key } from '../../query/filters/key-set.ts';
import { shapeOfPath } from '../../query/indexes/index-shape.ts';
import { compareStrings } from '../../values/value.ts';
import type { IndexDraft } from './index-draft.ts';
import type { IndexStore } from './index-store.ts';
import { atStart, type StoredIndex } from './stored-index.ts';

/** Only its name counts, which no field has: the entries come from touches, not from documents. */
export const touchShape = shapeOfPath([]);

export interface TouchPlace {
  readonly position: Position;
  readonly id: string;
}

/** A place in the order. An undefined id stands for the end of its position. */
export interface Place {
  readonly position: Position;
  readonly id: string | undefined;
}

/** The places of all documents whose ids come after one, up to `last`; up to the end if that is undefined. */
export interface SomeTouches {
  readonly places: readonly TouchPlace[];
  readonly last: string | undefined;
}

/** The documents to order. */
export interface Touched {
  /** @param after '': from the first on */
  touchesAfter(collection: string, after: string): SomeTouches;
}

/** A document moves from one position to another. Undefined: it has no place. */
export interface Touch {
  readonly collection: string;
  readonly id: string;
  /** It may have to read the table. If that fails, the index counts as damaged. */
  readonly from: () => Position | undefined;
  readonly to: Position | undefined;
}

export class TouchIndexes {
  readonly #store: IndexStore;
  readonly #byCollection = new Map<string, StoredIndex>();

  constructor(store: IndexStore) {
    this.#store = store;
  }

  /** Takes an index that the table has. */
  load(index: StoredIndex): void {
    if (this.has(index.collection)) this.#store.drop(index);
    else this.#byCollection.set(index.collection, index);
  }

  /** Whether `change` must learn of the touches in a collection. */
  has(collection: string): boolean {
    return this.#byCollection.has(collection);
  }

  /** Whether `buildSome` has begun the order of a collection, and not finished it. */
  isBegun(collection: string): boolean {
    return this.#byCollection.get(collection)?.progress !== undefined;
  }

  /** @param draft takes the change in place of the index */
  change({ collection, id, from, to }: Touch, draft?: IndexDraft): void {
    const index = this.#byCollection.get(collection);
    if (index === undefined || !index.reaches(id)) return;
    const move = ({ entries }: StoredIndex): void => {
      const former = from();
      if (former !== undefined) entries.delete({ key: former, id });
      if (to !== undefined) entries.add({ key: to, id });
    };
    this.#store.change(index, move, draft);
    if (draft === undefined && (to === undefined || index.isDamaged)) this.#dropIfUseless(index);
  }

  /**
   * At most `limit` places behind a place, in order. Ask within a turn in which `buildSome` returned true.
   * @throws {MalformedBytesError} the index is damaged: the next request builds it again
   */
  after(collection: string, place: Place, limit: number): readonly TouchPlace[] {
    const entries = this.#byCollection.get(collection)?.entries;
    if (entries === undefined) return [];
    const from = this.countUpTo(collection, place);
    return Array.from(entries.ids(from, from + limit), (next, at) => ({
      position: Number(entries.keyAt(from + at)),
      id: next,
    }));
  }

  /** How many documents are at a place, or before it. @throws {MalformedBytesError} like `after` */
  countUpTo(collection: string, { position, id }: Place): number {
    const isUpTo = (key: Key, other: string) =>
      key === position ? id === undefined || compareStrings(other, id) <= 0 : Number(key) < position;
    return this.#byCollection.get(collection)?.entries.countWhile(isUpTo) ?? 0;
  }

  /**
   * Takes the next documents into the order of a collection, if it lacks any.
   * @returns whether the order is whole
   * @throws {MalformedBytesError} @throws {UnknownFormatError} a document does not decode
   */
  buildSome(collection: string, touched: Touched): boolean {
    const known = this.#byCollection.get(collection);
    if (known?.isDamaged) {
      this.#dropIfUseless(known);
      return false;
    }
    const progress = known === undefined ? atStart : known.progress;
    if (progress === undefined) return true;
    const { places, last } = touched.touchesAfter(collection, progress.upTo);
    // Clients can ask for any number of collections that do not exist.
    if (known === undefined && last === undefined && places.length === 0) return true;
    const index = known ?? this.#store.begin({ collection, shape: touchShape, progress });
    this.#byCollection.set(collection, index);
    this.#store.change(index, () => {
      for (const { position, id } of places) index.entries.add({ key: position, id });
      index.advance(last === undefined ? undefined : { upTo: last, documents: progress.documents + places.length });
    });
    return last === undefined && !index.isDamaged;
  }

  #dropIfUseless(index: StoredIndex): void {
    if (!this.#store.isEmpty(index) && !index.isDamaged) return;
    this.#store.drop(index);
    this.#byCollection.delete(index.collection);
  }
}
