/** Shows an adapter's writes in its status: how many are waiting, why, and which were refused. */
import { RefusedWrites, refusedRowsOf } from '../connection/refused-writes.ts';
import { RequestError } from '../connection/request-error.ts';
import type { Status } from '../connection/status.ts';
import type { OutboxWrite } from './outbox-write.ts';
import type { WriteChanges } from './write-store.ts';

export class WriteStatus<Row> {
  readonly #status: Status<Row>;
  readonly #refusals: RefusedWrites<Row>;
  readonly #waiting = new Set<string>();
  readonly #errors = new Map<string, RequestError>();
  readonly #refused = new Map<string, OutboxWrite>();

  constructor(status: Status<Row>, dismiss: (key: string) => Promise<unknown>) {
    this.#status = status;
    this.#refusals = new RefusedWrites(status, dismiss);
  }

  update(changes: WriteChanges, counts: (write: OutboxWrite) => boolean): void {
    let hasRefusals = false;
    for (const [key, changed] of changes) {
      const write = changed && counts(changed) ? changed : undefined;
      hasRefusals ||= this.#refused.has(key) || write?.state === 'refused';
      for (const part of [this.#waiting, this.#errors, this.#refused]) part.delete(key);
      if (write?.state === 'refused') this.#refused.set(key, write);
      else if (write !== undefined) {
        this.#waiting.add(key);
        if (write.errors) this.#errors.set(key, new RequestError(write.errors));
      }
    }
    // A refusal is shown before its write stops waiting.
    if (hasRefusals) this.#listRefusals();
    const [error] = this.#errors.values();
    this.#status.set({ waiting: this.#waiting.size, error });
  }

  #listRefusals(): void {
    const refused = [...this.#refused.values()].sort((one, other) => one.made.last - other.made.last);
    this.#refusals.replace(
      refused.map(({ key, collection, request, errors = [] }) => ({
        ...{ id: key, collection, errors },
        rows: refusedRowsOf<Row>(Object(request?.body).rows ?? []),
      })),
    );
  }
}
