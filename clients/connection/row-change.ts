/** What a page of `changes` or an event of a live query does to the rows of a client. */
import type { Conflict } from './status.ts';

export interface Keyed {
  readonly _id: string;
}

export interface RowChange<Row> {
  /** Whether the client must drop all rows but these. */
  readonly isWhole: boolean;
  /** By `_id`; undefined for rows that are gone. */
  readonly rows: ReadonlyMap<string, Row | undefined>;
  /** Of those of these rows that have any. */
  readonly conflicts: ReadonlyMap<string, readonly Conflict[]>;
  /** Names the state that these rows show: an edit of one of them is based on it. */
  readonly token: string;
}

interface Node<Row> {
  readonly value: Row;
  readonly conflicts: readonly Conflict[];
}

export interface Page<Row> {
  readonly initial: boolean;
  readonly documents: readonly Node<Row>[];
  readonly removed: readonly Keyed[];
  readonly token: string;
}

export interface LiveEvent<Row> {
  readonly documents: Omit<Page<Row>, 'documents'> & {
    readonly inserted: readonly { readonly node: Node<Row> }[];
    readonly updated: readonly { readonly node: Node<Row> }[];
  };
}

export function changeOfPage<Row extends Keyed>({ initial, documents, removed, token }: Page<Row>): RowChange<Row> {
  const rows = new Map<string, Row | undefined>(removed.map(({ _id }) => [_id, undefined]));
  const conflicts = new Map<string, readonly Conflict[]>();
  for (const node of documents) {
    rows.set(node.value._id, node.value);
    if (node.conflicts.length > 0) conflicts.set(node.value._id, node.conflicts);
  }
  return { isWhole: initial, rows, conflicts, token };
}

export const changeOfEvent = <Row extends Keyed>({ documents: event }: LiveEvent<Row>): RowChange<Row> =>
  changeOfPage({ ...event, documents: [...event.inserted, ...event.updated].map(({ node }) => node) });

/** Several changes as one. Each must follow the one before it without a gap. */
export class JoinedChanges<Row> {
  #isWhole = false;
  readonly #rows = new Map<string, Row | undefined>();
  readonly #conflicts = new Map<string, readonly Conflict[]>();

  add({ isWhole, rows, conflicts }: RowChange<Row>): void {
    if (isWhole) {
      this.#isWhole = true;
      this.#rows.clear();
      this.#conflicts.clear();
    }
    for (const [id, row] of rows) {
      this.#rows.set(id, row);
      this.#conflicts.delete(id);
    }
    for (const [id, ofRow] of conflicts) this.#conflicts.set(id, ofRow);
  }

  /** Nothing may be added afterwards. @param token of the last change */
  upTo(token: string): RowChange<Row> {
    return { isWhole: this.#isWhole, rows: this.#rows, conflicts: this.#conflicts, token };
  }
}
