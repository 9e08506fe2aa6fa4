/** Finds the rows whose value at a keypath lies between two bounds, so that each day of a calendar needs no scan. */
import { each, type Steps } from '../../replica/environment/turns.ts';
import { type FieldReader, fieldReader } from '../../replica/query/filters/fields.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { sorted } from '../../replica/values/merge-sort.ts';
import { compareValues, type Value } from '../../replica/values/value.ts';
import { rowsPerStep } from './pace.ts';
import type { Follower, Row } from './row.ts';

interface Entry {
  readonly value: Value;
  readonly row: Row;
}

const compare = (a: Entry, b: Entry): number => compareValues(a.value, b.value) || compareValues(a.row.id, b.row.id);

export class RangeIndex implements Follower {
  #entries: Entry[] = [];
  readonly #read: FieldReader;

  constructor(path: Path) {
    this.#read = fieldReader(path);
  }

  *filled(rows: Iterable<Row>): Steps<this> {
    const entries: Entry[] = [];
    yield* each(rows, (row) => entries.push(...this.#entriesOf(row)), rowsPerStep);
    this.#entries = yield* sorted(entries, compare);
    return this;
  }

  /** Includes both bounds. */
  between(lower: Value, upper: Value): readonly Row[] {
    const start = this.#count(({ value }) => compareValues(value, lower) < 0);
    const end = this.#count(({ value }) => compareValues(value, upper) <= 0);
    return this.#entries.slice(start, end).map(({ row }) => row);
  }

  add(row: Row): void {
    for (const entry of this.#entriesOf(row)) this.#entries.splice(this.#placeOf(entry), 0, entry);
  }

  remove(row: Row): void {
    for (const entry of this.#entriesOf(row)) this.#entries.splice(this.#placeOf(entry), 1);
  }

  /** A row without a value has no entry. */
  #entriesOf(row: Row): readonly Entry[] {
    const value = this.#read(row);
    return value === undefined ? [] : [{ value, row }];
  }

  #placeOf(entry: Entry): number {
    return this.#count((other) => compare(other, entry) < 0);
  }

  #count(isBefore: (entry: Entry) => boolean): number {
    return partitionPoint(0, this.#entries.length, (place) => {
      const entry = this.#entries[place];
      return entry !== undefined && isBefore(entry);
    });
  }
}
