/**
 * A browser drops a transaction that still waits for another when its page is left. So the page parks the writes that
 * it has not seen committed, and the next reader adds them.
 *
 * Why receipts: a parked write may have been committed after all, and be sent and gone by now. So whoever adds a write
 * stores a receipt in the same transaction, and a write with a receipt is not added again.
 */
import { committed, resultOf } from './indexed-db.ts';
import { type Keyed, type Parked, park, parkedWrites, unpark } from './parked-writes.ts';

/** Of one readwrite transaction. `writes` makes its own keys; `state` is given them. */
export interface Stores {
  readonly writes: IDBObjectStore;
  readonly state: IDBObjectStore;
}

interface Receipt extends Keyed {
  readonly time: number;
}

/** Tabs see each other's `localStorage` late, and may be frozen, so a receipt far outlives its parked write. */
const receiptMilliseconds = 30 * 24 * 3_600_000;

const receiptKey = (key: string) => ['receipt', key];
const allReceipts = () => IDBKeyRange.bound(['receipt'], ['receipt', []]);
const putReceipt = (state: IDBObjectStore, key: string) =>
  state.put({ key, time: Date.now() } satisfies Receipt, receiptKey(key));

export class WriteRescue {
  readonly #name: string;
  /** Neither committed nor parked. */
  readonly #exposed = new Set<Parked>();
  /** The keys of writes that were never parked, so that nobody will ask for their receipts. */
  readonly #spent: string[] = [];
  #order = 0;
  #isLeaving = false;
  #hasLooked = false;

  constructor(database: IDBDatabase) {
    this.#name = database.name;
    const deleted = new AbortController();
    const { signal } = deleted;
    database.addEventListener('versionchange', () => deleted.abort());
    const turn = ({ type }: Event) => {
      this.#isLeaving = type === 'pagehide';
      this.#parkIfLeaving();
    };
    for (const type of ['pagehide', 'pageshow']) globalThis.addEventListener?.(type, turn, { signal });
  }

  /** Adds a write, and commits. @returns its key in `writes` */
  async add({ writes, state }: Stores, write: Keyed): Promise<IDBValidKey> {
    const added = resultOf(writes.add(write));
    putReceipt(state, write.key);
    // Many writes fit into a millisecond.
    this.#order = Math.max(Date.now() * 1_000, this.#order + 1);
    const entry = { write, order: this.#order };
    this.#exposed.add(entry);
    // The app may write in a `pagehide` listener that runs after ours.
    this.#parkIfLeaving();
    try {
      const [id] = await Promise.all([added, committed(writes.transaction)]);
      return id;
    } finally {
      if (this.#exposed.delete(entry)) this.#spent.push(write.key);
      // Back from the back/forward cache, the page sends the write itself, stored or not.
      else if (!this.#isLeaving) unpark(this.#name, write.key);
    }
  }

  /** Deletes needless receipts in a transaction that takes place anyway. */
  sweep(state: IDBObjectStore): void {
    for (const key of this.#spent.splice(0)) state.delete(receiptKey(key));
  }

  /** Adds the parked writes. A transaction that is opened after the call sees them. If it fails, they stay parked. */
  async takeOver(open: () => Stores): Promise<void> {
    if (this.#hasLooked && parkedWrites(this.#name).length === 0) return;
    this.#hasLooked = true;
    const { writes, state } = open();
    const receipts = await resultOf<Receipt[]>(state.getAll(allReceipts()));
    const added = new Set(receipts.map(({ key }) => key));
    for (const { key, time } of receipts) if (Date.now() - time > receiptMilliseconds) state.delete(receiptKey(key));
    const parked = parkedWrites(this.#name);
    for (const write of parked) {
      if (!added.has(write.key)) writes.add(write);
      putReceipt(state, write.key);
    }
    await committed(writes.transaction);
    for (const { key } of parked) unpark(this.#name, key);
  }

  #parkIfLeaving(): void {
    if (!this.#isLeaving) return;
    for (const entry of this.#exposed) {
      // Later writes may build on one that does not fit.
      if (!park(this.#name, entry)) return;
      this.#exposed.delete(entry);
    }
  }
}
