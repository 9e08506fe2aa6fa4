/** Finds the rows that have a value, or a member, at a keypath. */
import { each, type Steps } from '../../replica/environment/turns.ts';
import { type FieldReader, fieldReader } from '../../replica/query/filters/fields.ts';
import { isMembersPath } from '../../replica/query/members.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { Value } from '../../replica/values/value.ts';
import { rowsPerStep } from './pace.ts';
import type { Follower, Row } from './row.ts';

/** Equal for equal values, and for a few others. */
const hashOf = (value: Value): unknown =>
  typeof value === 'object' ? null : typeof value === 'bigint' ? Number(value) : value;

export class HashIndex implements Follower {
  readonly #rows = new Map<unknown, Row[]>();
  readonly #read: FieldReader;
  readonly #isOfMembers: boolean;

  constructor(path: Path) {
    this.#read = fieldReader(path);
    this.#isOfMembers = isMembersPath(path);
  }

  *filled(rows: Iterable<Row>): Steps<this> {
    yield* each(rows, (row) => this.add(row), rowsPerStep);
    return this;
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
