/** W15. The writes that the server has refused for good. The app is shown each until it dismisses it. */
import { type GraphQLAnswerError, RequestError } from './request-error.ts';
import type { RefusedRow, RefusedWrite, Status } from './status.ts';

/** A refused write as plain data. An adapter stores it in the step in which it takes the write out of its outbox. */
export interface Refusal<Row> {
  readonly id: string;
  readonly rows: readonly RefusedRow<Row>[];
  readonly errors: readonly GraphQLAnswerError[];
}

export interface RefusedWritesOptions<Row> {
  /** The name of the collection on the server. */
  readonly collection: string;
  /** Gets them as its `refused`. */
  readonly status: Status<Row>;
  /** Removes one from the storage. */
  forget(id: string): Promise<unknown>;
}

export class RefusedWrites<Row> {
  readonly #options: RefusedWritesOptions<Row>;
  readonly #shown = new Map<string, { readonly write: RefusedWrite<Row>; readonly isStored: boolean }>();

  constructor(options: RefusedWritesOptions<Row>) {
    this.#options = options;
  }

  /** @param isStored if not, it stays whatever the storage has */
  add(refusal: Refusal<Row>, isStored: boolean): void {
    this.#put(refusal, isStored);
    this.#publish();
  }

  /** Shows what the storage has now: other tabs add and dismiss, too. */
  replace(stored: readonly Refusal<Row>[]): void {
    const ids = new Set(stored.map(({ id }) => id));
    for (const [id, { isStored }] of this.#shown) if (isStored && !ids.has(id)) this.#shown.delete(id);
    for (const refusal of stored) this.#put(refusal, true);
    this.#publish();
  }

  #put({ id, rows, errors }: Refusal<Row>, isStored: boolean): void {
    if (this.#shown.has(id)) return;
    const { collection, forget } = this.#options;
    const dismiss = async () => {
      if (isStored) await forget(id);
      this.#shown.delete(id);
      this.#publish();
    };
    this.#shown.set(id, { write: { id, collection, rows, error: new RequestError(errors), dismiss }, isStored });
  }

  #publish(): void {
    this.#options.status.set({ refused: Array.from(this.#shown.values(), ({ write }) => write) });
  }
}
