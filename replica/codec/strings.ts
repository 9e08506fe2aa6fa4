/**
 * Decides how a string is written: in full, or as its place in a table of earlier strings. See
 * docs/internals/formats.md, "Notation".
 */
import { codeUnitAt } from '../values/code-units.ts';

/** From this number of strings on, an index is faster than a search. */
const indexedStrings = 48;
const inFull = -1;

/**
 * A string gets its place when it is first written, or when it is written again. In the second case, the output has a
 * table of them.
 */
export type StringPlaces = 'FIRST_USE' | 'SECOND_USE';

export class StringTable {
  readonly #places: StringPlaces;
  /**
   * All strings that were written, with a quick hash and the place of each. Only the first `#count` belong to the
   * present output.
   */
  readonly #written: string[] = [];
  readonly #hashes: number[] = [];
  readonly #placeByIndex: number[] = [];
  #count = 0;
  #indexes: Map<string, number> | undefined;
  #placed = 0;
  /** The strings that have places, if a string gets its place at its second use. */
  #table: string[] = [];
  #isOff = false;

  constructor(places: StringPlaces) {
    this.#places = places;
  }

  /** @param isOff whether all strings are written in full from now on */
  clear(isOff = false): void {
    this.#isOff = isOff;
    // The next strings overwrite a few old ones, but many old ones would stay in memory for long.
    if (this.#count > indexedStrings) {
      this.#written.length = 0;
      this.#hashes.length = 0;
      this.#placeByIndex.length = 0;
    }
    this.#count = 0;
    this.#indexes = undefined;
    this.#placed = 0;
    if (this.#table.length > 0) this.#table = [];
  }

  get table(): readonly string[] {
    return this.#table;
  }

  /** The place of a string that is about to be written; -1 if it has to be written in full. */
  placeOf(text: string): number {
    if (this.#isOff) return inFull;
    const hash = quickHash(text);
    const index = this.#indexOf(text, hash);
    if (index >= 0) {
      const place = this.#placeByIndex[index] ?? inFull;
      return place === inFull ? this.#enter(text, index) : place;
    }
    const last = this.#count++;
    this.#written[last] = text;
    this.#hashes[last] = hash;
    this.#placeByIndex[last] = this.#places === 'FIRST_USE' ? this.#placed++ : inFull;
    if (this.#indexes) this.#indexes.set(text, last);
    else if (last >= indexedStrings) {
      this.#indexes = new Map();
      for (const [at, written] of this.#written.slice(0, last + 1).entries()) this.#indexes.set(written, at);
    }
    return inFull;
  }

  #enter(text: string, index: number): number {
    this.#placeByIndex[index] = this.#placed;
    this.#table.push(text);
    return this.#placed++;
  }

  #indexOf(text: string, hash: number): number {
    if (this.#indexes) return this.#indexes.get(text) ?? -1;
    const hashes = this.#hashes;
    for (let index = 0; index < this.#count; index++)
      if (hashes[index] === hash && this.#written[index] === text) return index;
    return -1;
  }
}

/** A quick hash: equal strings have equal ones. */
function quickHash(text: string): number {
  const { length } = text;
  return length === 0 ? 0 : (length << 16) ^ (codeUnitAt(text, 0) << 8) ^ codeUnitAt(text, length - 1);
}
