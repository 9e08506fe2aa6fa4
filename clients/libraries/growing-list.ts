/**
 * A single page from which no new row pushes a shown row out, as in a library without live updates. The way to a next
 * page is unknown, so the page is watched with a larger size.
 */
import { libraryLimits } from '../../common/limits/libraries.ts';
import { rowsAt, type Size } from './sizes.ts';

/** A row has left one end of the list. It was removed or pushed out, and only a larger page can tell. */
interface Search {
  /** The size and the rows before the search. */
  readonly count: number;
  readonly rows: readonly unknown[];
  isWide: boolean;
}

export class GrowingList {
  readonly size: Size;
  /** The size to watch. */
  count: number;
  #known: readonly unknown[];
  #search: Search | undefined;

  /** @param shown data with the rows that the list has shown */
  constructor(size: Size, shown: unknown) {
    this.size = size;
    this.count = size.count;
    this.#known = rowsAt(shown, size) ?? [];
  }

  get isSearching(): boolean {
    return this.#search !== undefined;
  }

  /** Takes the answer for `count`. @returns whether `count` has changed */
  take(data: unknown): boolean {
    const former = this.count;
    const rows = rowsAt(data, this.size);
    if (rows === undefined) this.#retreat();
    else if (!this.#widen(rows)) this.#settle(rows);
    return this.count !== former;
  }

  /** The server may refuse a larger size, and the device may lack its rows. */
  #retreat(): void {
    this.count = this.#search?.count ?? this.size.count;
    this.#known = this.#search?.rows ?? [];
    this.#search = undefined;
  }

  #widen(rows: readonly unknown[]): boolean {
    const present = new Set(rows);
    const missing = this.#known.filter((row) => !present.has(row));
    const lacksEnd = missing.includes(this.#known[0]) || missing.includes(this.#known.at(-1));
    const most = this.size.count + libraryLimits.addedRows;
    if (!lacksEnd || rows.length < this.count || this.count >= most || this.#search?.isWide) return false;
    // More new rows may have come than the list had, or further rows during the search.
    const added = this.#search ? this.count : missing.length;
    if (this.#search) this.#search.isWide = true;
    this.#search ??= { count: this.count, rows, isWide: false };
    this.count = Math.min(this.count + added, most);
    return true;
  }

  /** Ends the list at the farthest row that has come back. */
  #settle(rows: readonly unknown[]): void {
    if (this.#search === undefined) {
      this.#known = rows;
      return;
    }
    const stayed = new Set(this.#search.rows);
    const known = new Set(this.#known);
    const hasReturned = (row: unknown) => known.has(row) && !stayed.has(row);
    const first = rows.findIndex(hasReturned);
    if (first < 0) {
      this.#retreat();
      return;
    }
    const isFarEndFirst = first < rows.findIndex((row) => stayed.has(row));
    this.#known = isFarEndFirst ? rows.slice(first) : rows.slice(0, rows.findLastIndex(hasReturned) + 1);
    this.count = Math.max(this.size.count, this.#known.length);
    this.#search = undefined;
  }
}
