/** The shown rows of a collection. Its indexes and views are made when a query first needs them. */
import { memoized } from '../common/memoized.ts';
import { type FieldReader, fieldReader, isIdPath } from '../replica/query/filters/fields.ts';
import { compileFilter, type Filter } from '../replica/query/filters/filter.ts';
import { spellFilter } from '../replica/query/filters/spelling.ts';
import { isMembersPath } from '../replica/query/members.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { Value } from '../replica/values/value.ts';
import { entryOf } from './keyed.ts';
import type { Row, Slot } from './row.ts';
import type { View, ViewClass } from './views.ts';

/** The rows of a collection at one point of the outbox. */
export interface Rows {
  get(id: string): Slot;
  /** At least the matches, each once. */
  candidates(filter: Filter | undefined): Iterable<Row>;
  view<Kind extends View, Detail>(kind: ViewClass<Kind, Detail>, filter: Filter | undefined, detail: Detail): Kind;
}

/** A view of so few candidates is made again sooner than it is kept up to date. */
const fewRows = 32;

const nameOfFilter = memoized((filter: Filter) => JSON.stringify(spellFilter(filter)));
const nameOfPath = memoized((path: Path) => JSON.stringify(path));

export class Table implements Rows {
  readonly views = new Map<string, View>();
  readonly #rows = new Map<string, Row>();
  readonly #removed = new Set<string>();
  readonly #indexes = new Map<string, HashIndex>();
  #changesInUpdate = 0;

  get(id: string): Slot {
    return this.#rows.get(id) ?? (this.#removed.has(id) ? null : undefined);
  }

  beginUpdate(): void {
    this.#changesInUpdate = 0;
  }

  set(id: string, slot: Slot): void {
    if (this.views.size + this.#indexes.size > 0) this.#follow(this.#rows.get(id), slot);
    if (slot) this.#rows.set(id, slot);
    else this.#rows.delete(id);
    if (slot === null) this.#removed.add(id);
    else this.#removed.delete(id);
  }

  candidates(filter: Filter | undefined): Iterable<Row> {
    const lists = this.#lookUp(filter);
    if (lists === undefined) return this.#rows.values();
    return lists.length > 1 ? new Set(lists.flat()) : (lists[0] ?? []);
  }

  view<Kind extends View, Detail>(kind: ViewClass<Kind, Detail>, filter: Filter | undefined, detail: Detail): Kind {
    const make = () => new kind({ isMatch: compileFilter(filter), candidates: () => this.candidates(filter) }, detail);
    if (lengthOf(this.#lookUp(filter)) <= fewRows) return make();
    const view = entryOf(this.views, `${filter && nameOfFilter(filter)} ${JSON.stringify(detail)}`, make);
    return view instanceof kind ? view : make();
  }

  #follow(before: Slot, after: Slot): void {
    this.#changesInUpdate += 1;
    // A flood of changes would cost more one by one than new scans do.
    if (this.#changesInUpdate > fewRows + this.#rows.size / 16) {
      this.views.clear();
      this.#indexes.clear();
    }
    for (const index of this.#indexes.values()) {
      if (before) index.remove(before);
      if (after) index.add(after);
    }
    for (const view of this.views.values()) {
      if (before && view.matches.isMatch(before)) view.remove(before);
      if (after && view.matches.isMatch(after)) view.add(after);
    }
  }

  /** Lists that have all matches between them; undefined if no index serves the filter. */
  #lookUp(filter: Filter | undefined): Lists | undefined {
    switch (filter?.kind) {
      case 'and': {
        let best: Lists | undefined;
        for (const part of filter.filters) {
          const lists = lengthOf(best) > fewRows ? this.#lookUp(part) : undefined;
          if (lengthOf(lists) < lengthOf(best)) best = lists;
        }
        return best;
      }
      case 'or': {
        const parts = filter.filters.map((part) => this.#lookUp(part));
        return parts.every((part) => part !== undefined) ? parts.flat() : undefined;
      }
      case 'in':
        return this.#having(filter.path, filter.values);
      case 'eq':
      case 'contains':
        return isMembersPath(filter.path) === (filter.kind === 'contains')
          ? this.#having(filter.path, [filter.value])
          : undefined;
      default:
        return undefined;
    }
  }

  #having(path: Path, values: readonly Value[]): Lists {
    if (isIdPath(path)) return [[...new Set(values)].flatMap((id) => (typeof id === 'string' && this.get(id)) || [])];
    const index = entryOf(this.#indexes, nameOfPath(path), () => new HashIndex(path, this.#rows.values()));
    return values.map((value) => index.get(value));
  }
}

type Lists = readonly (readonly Row[])[];

const lengthOf = (lists: Lists | undefined): number =>
  lists?.reduce((sum, { length }) => sum + length, 0) ?? Number.POSITIVE_INFINITY;

/** Equal for equal values, and for a few others. */
const hashOf = (value: Value): unknown =>
  typeof value === 'object' ? null : typeof value === 'bigint' ? Number(value) : value;

class HashIndex {
  readonly #rows = new Map<unknown, Row[]>();
  readonly #read: FieldReader;
  readonly #isOfMembers: boolean;

  constructor(path: Path, rows: Iterable<Row>) {
    this.#read = fieldReader(path);
    this.#isOfMembers = isMembersPath(path);
    for (const row of rows) this.add(row);
  }

  get(value: Value): readonly Row[] {
    return this.#rows.get(hashOf(value)) ?? [];
  }

  add(row: Row): void {
    for (const hash of this.#hashesOf(row)) if (!this.#rows.get(hash)?.push(row)) this.#rows.set(hash, [row]);
  }

  remove(row: Row): void {
    for (const hash of this.#hashesOf(row)) {
      const rows = this.#rows.get(hash) ?? [];
      const last = rows.pop();
      if (last && last !== row) rows[rows.indexOf(row)] = last;
      if (rows.length === 0) this.#rows.delete(hash);
    }
  }

  #hashesOf(row: Row): readonly unknown[] {
    const value = this.#read(row);
    if (value === undefined) return [];
    return this.#isOfMembers && Array.isArray(value) ? [...new Set(value.map(hashOf))] : [hashOf(value)];
  }
}
