/** What a result was made from, and whether changes touch that. */
import type { Filter, Predicate } from '../../replica/query/filters/filter.ts';
import { entryOf } from './keyed.ts';
import type { Change, Row, Slot } from './row.ts';

/** To test more changes against all reads would take longer than to run the reads of their collections again. */
const mostChanges = 500;

export class Changes {
  /** By collection. */
  readonly #rows = new Map<string, Change[]>();
  /** Of all collections: an id that two of them have only causes a needless run. */
  readonly #ids = new Set<string>();
  /** The collections in which any read may be touched. */
  readonly #collections = new Set<string>();
  #size = 0;
  #touchesAll = false;

  /** The number of changes that are listed one by one. */
  get size(): number {
    return this.#size;
  }

  get isEmpty(): boolean {
    return this.#size + this.#collections.size === 0 && !this.#touchesAll;
  }

  /** Whether a further change touches its whole collection. */
  get isFull(): boolean {
    return this.#size >= mostChanges;
  }

  get touchesAll(): boolean {
    return this.#touchesAll;
  }

  touchAll(): void {
    this.#touchesAll = true;
  }

  touchCollection(collection: string): void {
    this.#collections.add(collection);
  }

  add(collection: string, id: string, before?: Slot, after?: Slot): void {
    if (this.isFull) this.touchCollection(collection);
    else this.#list(collection, id, before, after);
  }

  addAll(others: Changes): void {
    this.#touchesAll ||= others.#touchesAll;
    if (this.#touchesAll || others.isEmpty) return;
    for (const collection of others.#collections) this.touchCollection(collection);
    if (this.#size + others.#size > mostChanges) {
      for (const collection of others.#rows.keys()) this.touchCollection(collection);
      return;
    }
    this.#size += others.#size;
    for (const id of others.#ids) this.#ids.add(id);
    for (const [collection, rows] of others.#rows) entryOf(this.#rows, collection, () => []).push(...rows);
  }

  touches(scans: readonly Scan[], ids: readonly IdRead[] = []): boolean {
    return this.#reaches(scans, ids, concerns);
  }

  /** Whether the changes may add, remove or reorder the documents of a result, and not only alter their fields. */
  rearranges({ scans, ids, hasAppCode }: Reads): boolean {
    return this.#reaches(scans, ids, hasAppCode ? concerns : moves);
  }

  /** Whether a listed change is of a document with this id. */
  names(id: string): boolean {
    return this.#ids.has(id);
  }

  #reaches(scans: readonly Scan[], ids: readonly IdRead[], test: typeof concerns): boolean {
    if (this.#touchesAll) return scans.length + ids.length > 0;
    for (const { collection, id } of ids) if (this.#ids.has(id) || this.#collections.has(collection)) return true;
    for (const scan of scans) {
      if (this.#collections.has(scan.collection)) return true;
      if (this.#rows.get(scan.collection)?.some((change) => test(change, scan))) return true;
    }
    return false;
  }

  #list(collection: string, id: string, before: Slot, after: Slot): void {
    this.#size += 1;
    this.#ids.add(id);
    entryOf(this.#rows, collection, () => []).push({ before, after });
  }
}

const concerns = ({ before, after }: Change, { isMatch }: Scan): boolean =>
  Boolean((before && isMatch(before)) || (after && isMatch(after)));

/** Whether a row enters the matches, leaves them, or may take another place among them. */
function moves(change: Change, scan: Scan): boolean {
  const { before, after } = change;
  if (!before || !after || !scan.haveSameKeys?.(before, after)) return concerns(change, scan);
  return scan.isMatch(before) !== scan.isMatch(after);
}

export interface IdRead {
  readonly collection: string;
  readonly id: string;
}

export interface Scan {
  readonly collection: string;
  readonly filter?: Filter | undefined;
  readonly isMatch: Predicate;
  /** Set for a page, which depends only on which rows match, and on their keys in its order. */
  readonly haveSameKeys?: (before: Row, after: Row) => boolean;
}

export class Reads {
  readonly ids: IdRead[] = [];
  readonly scans: Scan[] = [];
  /** Those of the documents within the result. */
  readonly parts: Reads[] = [];
  /** The last round of changes after which the result was known to hold. */
  round: number;
  /** Whether a resolver of the app has run, which may look at any field of the rows of a page. */
  hasAppCode = false;

  constructor(round = 0) {
    this.round = round;
  }

  get isEmpty(): boolean {
    return this.ids.length + this.scans.length + this.parts.length === 0;
  }

  /** Takes all untouched parts into the next round. @returns whether the whole is untouched */
  survives(changes: Changes, round: number): boolean {
    if (this.round === round) return true;
    let holds = !changes.touches(this.scans, this.ids);
    for (const part of this.parts) if (!part.survives(changes, round)) holds = false;
    if (holds) this.round = round;
    return holds;
  }

  withoutParts(round: number): Reads {
    return Object.assign(new Reads(round), { ids: this.ids, scans: this.scans, hasAppCode: this.hasAppCode });
  }

  addScansTo(predicates: Set<Predicate>): void {
    for (const { isMatch } of this.scans) predicates.add(isMatch);
    for (const part of this.parts) part.addScansTo(predicates);
  }
}
