/** The rows of a TanStack DB collection, from one or more live queries whose results may overlap. */

import type { SyncAppliedReceipt, SyncConfig } from '@tanstack/db';
import { type Renamed, renamedConflicts, renamedRow } from '../connection/renamed.ts';
import type { RowChange } from '../connection/row-change.ts';
import type { Identified } from './write.ts';

/** What `sync` of a collection is called with. */
export type Sink<Row extends object> = Parameters<SyncConfig<Row, string>['sync']>[0] & {
  /** Is told before a commit which rows it writes or deletes. */
  readonly saw: (batch: Batch) => void;
};

export interface Batch extends Pick<RowChange<unknown>, 'conflicts' | 'token'> {
  readonly ids: Iterable<string>;
  /** The token holds for all rows of this result. */
  readonly result: ReadonlyMap<string, unknown>;
}

/** The rows of one live query, by id. */
export type Result<Row> = Map<string, Row>;

export class LiveRows<Row extends Identified> {
  readonly #sink: Sink<Row>;
  readonly #results = new Set<Result<Row>>();
  readonly #renamed: Renamed | undefined;

  /** @param renamed for the collection alone: results, and so stored copies, suit pages with any names */
  constructor(sink: Sink<Row>, renamed?: Renamed) {
    this.#renamed = renamed;
    this.#sink = sink;
  }

  add(): Result<Row> {
    const result: Result<Row> = new Map();
    this.#results.add(result);
    return result;
  }

  /** Changes a result, and the collection in one step. @returns once the collection shows it */
  apply(result: Result<Row>, { isWhole, rows, conflicts, token }: RowChange<Row>): SyncAppliedReceipt {
    const { begin, write, saw, commit } = this.#sink;
    const ids: string[] = [];
    const leave = (id: string) => {
      result.delete(id);
      if ([...this.#results].some((other) => other.has(id))) return;
      write({ type: 'delete', key: id });
      ids.push(id);
    };
    begin();
    if (isWhole) for (const id of [...result.keys()]) if (!rows.has(id)) leave(id);
    for (const [id, row] of rows) {
      if (row === undefined) leave(id);
      else {
        result.set(id, row);
        // Also inserts: the row replaces what is there, if anything.
        write({ type: 'update', value: renamedRow(row, this.#renamed) });
        ids.push(id);
      }
    }
    const named = new Map([...conflicts].map(([id, ofRow]) => [id, renamedConflicts(ofRow, this.#renamed)]));
    saw({ ids, result, conflicts: named, token });
    return commit();
  }

  /** Removes the rows that no other result has. @param token of the result's last change */
  remove(result: Result<Row>, token: string | undefined): void {
    if (token !== undefined) this.apply(result, { isWhole: true, rows: new Map(), conflicts: new Map(), token });
    this.#results.delete(result);
  }

  /** Empties the collection. The results keep their rows, as a copy may be about to store them. */
  clear(): void {
    const { begin, write, commit } = this.#sink;
    const ids = new Set([...this.#results].flatMap((result) => [...result.keys()]));
    this.#results.clear();
    if (ids.size === 0) return;
    begin();
    for (const key of ids) write({ type: 'delete', key });
    commit();
  }
}
