/** The refused edits of a collection, in RxDB's storage until the app dismisses them. Every tab shows them. */

import type { RxCollection } from 'rxdb';
import { Lock } from '../connection/lock.ts';
import { type Refusal, RefusedWrites, refusedRowsOf, unlessErased } from '../connection/refused-writes.ts';
import type { RequestError } from '../connection/request-error.ts';
import type { Status } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import { type Owner, ownerKeyOf } from './owner.ts';
import { Records } from './records.ts';
import type { PushedRow } from './remote.ts';

export interface RefusalsOptions<Row> {
  readonly collection: RxCollection;
  /** The name of the collection on the server. */
  readonly name: string;
  readonly owner: Owner;
  readonly status: Status<Row>;
  readonly closed: AbortSignal;
  failed(error: unknown): void;
}

/** Whoever takes the collection over is not shown the values of its former user. */
type Stored<Row> = Omit<Refusal<Row>, 'collection'> & { readonly user: User | null };

export class Refusals<Row> {
  readonly #options: RefusalsOptions<Row>;
  readonly #records: Records<Stored<Row>>;
  readonly #prefix: string;
  readonly #stored = new Map<string, Stored<Row>>();
  readonly #shown: RefusedWrites<Row>;
  readonly #refreshes = new Lock();

  constructor(options: RefusalsOptions<Row>) {
    const { collection, status, closed } = options;
    this.#options = options;
    this.#records = new Records(collection.database);
    this.#prefix = `tideline refused ${collection.name} `;
    const forget = (key: string) => this.#records.write(key, () => undefined);
    this.#shown = new RefusedWrites(status, (id) => forget(this.#prefix + id));
    const writes = this.#records.written.subscribe((keys) => {
      if (keys.some((key) => this.#isOwn(key) || key === ownerKeyOf(collection))) this.#refresh(async () => keys);
    });
    closed.addEventListener('abort', () => writes.unsubscribe());
    this.#refresh(() => this.#records.keys());
    collection.onRemove.push(async () => {
      for (const key of await this.#records.keys()) if (this.#isOwn(key)) await forget(key);
    });
  }

  /** @param id is the same if a crash repeats this */
  async add(id: string, row: PushedRow, error: RequestError): Promise<void> {
    const [rows, { errors }] = [refusedRowsOf<Row>([unlessErased(row, error)]), error];
    await this.#records.write(this.#prefix + id, () => ({ id, rows, errors, user: this.#options.owner.author }));
    // It is shown before its document stops waiting.
    this.#refresh(async () => [this.#prefix + id]);
    await this.#refreshes.settled();
  }

  #isOwn(key: string): boolean {
    return key.startsWith(this.#prefix);
  }

  /** Reads records again: the events of several tabs come in any order. */
  #refresh(keys: () => Promise<readonly string[]>): void {
    const { name, owner, closed, failed } = this.#options;
    const refresh = async () => {
      for (const key of await keys()) {
        const stored = this.#isOwn(key) ? await this.#records.read(key) : undefined;
        if (stored === undefined) this.#stored.delete(key);
        else this.#stored.set(key, stored);
      }
      await owner.load();
      const own = [...this.#stored.values()].filter(({ user }) => user === null || user === owner.author);
      this.#shown.replace(own.map((refusal) => ({ ...refusal, collection: name })));
    };
    void this.#refreshes.run(() => (closed.aborted ? undefined : refresh().catch(failed)));
  }
}
