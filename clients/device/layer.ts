/** Writes over rows that stay as they are. */
import { compileFilter } from '../../replica/query/filters/filter.ts';
import { ByDocument, entryOf } from './keyed.ts';
import type { Slot } from './row.ts';
import type { Rows } from './table.ts';
import { matchesAmong } from './views.ts';

export interface Version {
  rows(collection: string): Rows;
  /** The row as the server has sent it. */
  confirmed(collection: string, id: string): Slot;
  /** The ids of the rows that unconfirmed operations have written or removed. An id may come twice. */
  writtenIds(collection: string): Iterable<string>;
}

export class Layer implements Version {
  readonly writes = new ByDocument<Slot>();
  readonly #base: Version;
  readonly #rows = new Map<string, Rows>();

  constructor(base: Version) {
    this.#base = base;
  }

  rows(collection: string): Rows {
    return entryOf(this.#rows, collection, () => overlaid(this.#base.rows(collection), this.writes.in(collection)));
  }

  confirmed(collection: string, id: string): Slot {
    return this.#base.confirmed(collection, id);
  }

  *writtenIds(collection: string): Iterable<string> {
    yield* this.#base.writtenIds(collection);
    yield* this.writes.in(collection).keys();
  }

  put(writes: ByDocument<Slot>): void {
    writes.each((collection, id, slot) => this.writes.in(collection).set(id, slot));
  }
}

const overlaid = (base: Rows, writes: ReadonlyMap<string, Slot>): Rows => ({
  get: (id) => (writes.has(id) ? writes.get(id) : base.get(id)),

  *candidates(filter) {
    for (const row of base.candidates(filter)) if (!writes.has(row.id)) yield row;
    for (const row of writes.values()) if (row) yield row;
  },

  view(kind, filter, detail) {
    if (writes.size === 0) return base.view(kind, filter, detail);
    const candidates = () => this.candidates(filter);
    return new kind(matchesAmong(candidates, compileFilter(filter)), detail);
  },
});
