/** What a collection tells its app: why it waits, and which writes were refused. */
import type { Waiting } from '../connection/endpoint.ts';
import { isServerFault, type RequestError } from '../connection/request-error.ts';
import { type RefusedRow, Status } from '../connection/status.ts';
import { guarded } from '../connection/store.ts';
import type { Identified } from './write.ts';

export interface Listeners<Row> {
  /**
   * Is told why the collection cannot read or send: the token is refused or missing, the path leads elsewhere, or the
   * server has a fault. The writes wait, and the attempts go on. By default, `console.error`.
   */
  onError?(error: RequestError): void;
  /** Is handed each write that was refused for good, also one of an earlier page. By default, `console.error`. */
  onRefused?(rows: readonly RefusedRow<Row>[], error: RequestError): void;
}

export class Reports<Row extends Identified> {
  /** That of the collection. It counts in the connection's while the collection runs. */
  readonly status = new Status<Row>();
  readonly #storageErrors = new Map<object, RequestError>();
  readonly #collection: string;
  readonly #listeners: Listeners<Row>;

  constructor(collection: string, listeners: Listeners<Row>) {
    this.#collection = collection;
    this.#listeners = listeners;
  }

  /** For one request or live query. It reports each cause once, however many attempts fail by it. */
  waiting(): Waiting {
    let last: { readonly message: string; readonly attempt: number } | undefined;
    return (error, attempt) => {
      const isKnown =
        last?.message === error.message &&
        (attempt > last.attempt || attempt === Number.POSITIVE_INFINITY || isServerFault(error));
      last = { message: error.message, attempt };
      if (isKnown) return;
      if (this.#listeners.onError) guarded(() => this.#listeners.onError?.(error));
      else console.error(`the collection ${this.#collection} waits:`, error);
    };
  }

  /** @param error undefined once that storage works again */
  storage(storage: object, error: RequestError | undefined): void {
    if (error !== undefined && this.#storageErrors.size === 0) this.waiting()(error, 0);
    if (error === undefined) this.#storageErrors.delete(storage);
    else this.#storageErrors.set(storage, this.#storageErrors.get(storage) ?? error);
    const [first] = this.#storageErrors.values();
    this.status.set({ error: first });
  }

  refused(rows: readonly RefusedRow<Row>[], error: RequestError): void {
    if (this.#listeners.onRefused) guarded(() => this.#listeners.onRefused?.(rows, error));
    else console.error(`a write to ${this.#collection} was refused:`, error, rows);
  }
}
