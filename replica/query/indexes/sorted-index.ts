/**
 * Sorted indexes: the documents of a collection by the key at one keypath (L8), with ties by `_id`.
 *
 * An index has each document that its readers see exactly once, even if nothing is at the keypath, and no others.
 *
 * Some readers (an open view, a transaction, staging) see other documents. They get an overlay over the index: it hides
 * the entries of these documents, and adds those that the readers see. The index itself is never copied.
 */
import { partitionPoint } from '../../values/binary-search.ts';
import type { Path } from '../../values/keypath.ts';
import { compareStrings, compareValues } from '../../values/value.ts';
import type { Key } from '../filters/key-set.ts';
import { CountedList } from '../structures/counted-list.ts';

export interface SortedIndex {
  readonly length: number;
  /** Undefined if the place is out of range. */
  idAt(place: number): string | undefined;
  keyAt(place: number): Key;
  /** The ids at the places in [from, to). */
  ids(from: number, to: number): Iterable<string>;
  /**
   * The length of the prefix that passes the test. The test must hold for a prefix of the index and for nothing after
   * it.
   */
  countWhile(test: (key: Key, id: string) => boolean): number;
}

/** The keypath of an index, and its collection. */
export interface IndexedPath {
  readonly collection: string;
  readonly path: Path;
}

export interface IndexEntry {
  readonly key: Key;
  readonly id: string;
}

/** Compares without an object for the first entry. */
export const compareToEntry = (key: Key, id: string, entry: IndexEntry): number =>
  compareValues(key, entry.key) || compareStrings(id, entry.id);

export const compareEntries = (a: IndexEntry, b: IndexEntry): number => compareToEntry(a.key, a.id, b);

const standsBefore =
  (entry: IndexEntry) =>
  (key: Key, id: string): boolean =>
    compareToEntry(key, id, entry) < 0;

/** An index in memory. */
export class KeptIndex implements SortedIndex {
  readonly #entries = new CountedList<string, Key>([], []);

  get length(): number {
    return this.#entries.length;
  }

  idAt(place: number): string | undefined {
    return this.#entries.at(place);
  }

  keyAt(place: number): Key {
    return this.#entries.keyAt(place);
  }

  ids(from: number, to: number): Iterable<string> {
    return this.#entries.between(from, to);
  }

  countWhile(test: (key: Key, id: string) => boolean): number {
    return this.#entries.countWhile((id, key) => test(key, id));
  }

  add(entry: IndexEntry): void {
    this.#entries.insertAt(this.countWhile(standsBefore(entry)), entry.id, entry.key);
  }

  /** @param entry must be in the index */
  delete(entry: IndexEntry): void {
    this.#entries.deleteAt(this.countWhile(standsBefore(entry)));
  }
}

/** An index without some of its entries, and with others. It may be read until one of the three changes. */
export class LaidOverIndex implements SortedIndex {
  readonly #beneath: SortedIndex;
  readonly #gone: SortedIndex;
  readonly #come: SortedIndex;
  /** The places of hidden entries in the index below, and of added entries in this one, as far as they were needed. */
  readonly #gonePlaces = new Map<number, number>();
  readonly #comePlaces = new Map<number, number>();

  constructor(beneath: SortedIndex, gone: SortedIndex, come: SortedIndex) {
    this.#beneath = beneath;
    this.#gone = gone;
    this.#come = come;
  }

  get length(): number {
    return this.#beneath.length - this.#gone.length + this.#come.length;
  }

  idAt(place: number): string | undefined {
    const { isCome, come, beneath } = this.#find(place);
    return isCome ? this.#come.idAt(come) : this.#beneath.idAt(beneath);
  }

  keyAt(place: number): Key {
    const { isCome, come, beneath } = this.#find(place);
    return isCome ? this.#come.keyAt(come) : this.#beneath.keyAt(beneath);
  }

  *ids(from: number, to: number): Iterable<string> {
    for (let place = from; place < to;) {
      const { isCome, come, gone, beneath } = this.#find(place);
      if (isCome) {
        yield* this.#come.ids(come, come + 1);
        place += 1;
        continue;
      }
      const untilCome = come < this.#come.length ? this.#comePlace(come) - place : Number.POSITIVE_INFINITY;
      const untilGone = gone < this.#gone.length ? this.#gonePlace(gone) - beneath : Number.POSITIVE_INFINITY;
      const some = Math.min(to - place, untilCome, untilGone);
      yield* this.#beneath.ids(beneath, beneath + some);
      place += some;
    }
  }

  countWhile(test: (key: Key, id: string) => boolean): number {
    return this.#beneath.countWhile(test) - this.#gone.countWhile(test) + this.#come.countWhile(test);
  }

  /**
   * Finds the entry at a place: among the added ones, or in the index below.
   * @returns how many added ones come before it, how many hidden ones before it, and its place in the index below
   */
  #find(place: number) {
    const come = partitionPoint(0, this.#come.length, (index) => this.#comePlace(index) < place);
    const isCome = come < this.#come.length && this.#comePlace(come) === place;
    const kept = place - come;
    const gone = partitionPoint(0, this.#gone.length, (index) => this.#gonePlace(index) - index <= kept);
    return { isCome, come, gone, beneath: kept + gone };
  }

  #gonePlace(index: number): number {
    return placeIn(this.#gonePlaces, this.#gone, index, this.#beneath);
  }

  #comePlace(index: number): number {
    return placeIn(this.#comePlaces, this.#come, index, this);
  }
}

/** The number of entries that come before one of `some`. @param known the places that were found before */
function placeIn(known: Map<number, number>, some: SortedIndex, index: number, all: SortedIndex): number {
  let place = known.get(index);
  if (place === undefined) {
    place = all.countWhile(standsBefore({ key: some.keyAt(index), id: some.idAt(index) ?? '' }));
    known.set(index, place);
  }
  return place;
}
