/**
 * The writes in one storage, which all tabs share, and this tab's copy of them.
 *
 * A change that the storage does not take stays in the copy, is reported, and is stored again later. So a write is
 * sent even if the device is full.
 * A tab may end right after a commit, so it announces new writes within their transaction. What the other tabs
 * read then waits for that transaction.
 */

import { ignore } from '../../common/ignore.ts';
import type { Measurement } from '../connection/moments.ts';
import { newKey } from '../connection/random.ts';
import { Retry } from '../connection/retry.ts';
import { WritableStore } from '../connection/store.ts';
import { type DeviceStorage, type Entries, type StorageError, storageErrorOf } from '../storage/storage.ts';
import type { OutboxWrite } from './outbox-write.ts';
import { writeIn, writePrefix } from './stored-writes.ts';
import { setWithdrawn, withdrawnAmong } from './withdrawn-writes.ts';

/** By key; undefined for a write that is gone. */
export type WriteChanges = ReadonlyMap<string, OutboxWrite | undefined>;

/** @param isCleared whether the app has deleted the writes unsent */
export type WritesListener = (changes: WriteChanges, isCleared: boolean) => void;

/** The server's last answer to a write. Later writes may build on that write, whichever replica gets them. */
export interface LastAnswer extends Pick<OutboxWrite, 'source' | 'address'> {
  readonly token: string;
  readonly at: number;
}

export interface StoreOptions {
  /** Whether to give the change up unless the storage takes it. */
  readonly mustStore?: boolean;
}

interface UpdateOptions extends StoreOptions {
  readonly answer?: LastAnswer | undefined;
}

/** Entries that change along with the writes, in the transactions of `WriteStore.update`. */
interface Companion {
  readonly names: readonly string[];
  /** @param found has the entries of `names` */
  change(found: Entries): Entries;
}

/** A receipt shows that a write was stored, even after it is gone: see `adopt`. */
const receiptPrefix = 'outbox receipt ';
const [clientKey, answerKey] = ['outbox client', 'outbox answer'];
const clockKey = 'outbox clock';

/** For receipts, and for placeholders, whose source the app may have dropped. */
export const keptMilliseconds = 30 * 24 * 3_600_000;
const retryMilliseconds = 2_000;

const entriesOf = (changes: WriteChanges): Map<string, unknown> =>
  new Map(Array.from(changes, ([key, write]) => [writePrefix + key, write]));

export class WriteStore {
  readonly error = new WritableStore<StorageError | undefined>(undefined);
  /** The client name under which this store's writes are sent. Writes under one name never conflict with each other. */
  client = newKey();
  answer: LastAnswer | undefined;
  /** W41. Undefined unless the device's clock was wrong at the last contact. */
  measured: Measurement | undefined;
  /** While the page is left, receipts stay: their writes may be parked. */
  keepsReceipts = false;
  companion: Companion | undefined;
  readonly #storage: DeviceStorage;
  readonly #lack: StorageError | undefined;
  readonly #tellTabs: (keys: readonly string[]) => void;
  readonly #writes = new Map<string, OutboxWrite>();
  readonly #listeners = new Set<WritesListener>();
  /** The keys at which the copy is ahead of the storage, each with the number of its last change. */
  readonly #unsaved = new Map<string, number>();
  /** Those of them that no transaction is storing. */
  readonly #due = new Set<string>();
  readonly #spentReceipts: string[] = [];
  readonly #onceSaved: (() => void)[] = [];
  #changes = 0;
  #saving: Promise<unknown> = Promise.resolve();
  #isLoadDue = false;
  /** A transaction would create a cleared database again, which only a new write may do. */
  #isCleared = false;
  readonly #retry = new Retry(() => this.#recover(), { firstMilliseconds: retryMilliseconds });

  /** @param lack why the storage is only a stand-in */
  constructor(storage: DeviceStorage, tellTabs: (keys: readonly string[]) => void, lack?: StorageError) {
    this.#lack = lack;
    // A program in Node that only reads, as for server-side rendering, risks nothing. Its first write reports the lack.
    if ('document' in globalThis) this.error.set(lack);
    this.#storage = storage;
    this.#tellTabs = tellTabs;
    storage.onEnd((end) => (end === 'lost' ? this.put([...this.#writes.values()]) : this.clear()));
  }

  get writes(): ReadonlyMap<string, OutboxWrite> {
    return this.#writes;
  }

  /** The writes that a reload would lose. */
  get unsaved(): readonly OutboxWrite[] {
    return [...(this.#lack ? this.#writes : this.#unsaved).keys()].flatMap((key) => this.#writes.get(key) ?? []);
  }

  /** Tells the listener of all writes, and then of each change. @returns a function that ends it */
  subscribe(listener: WritesListener): () => void {
    this.#listeners.add(listener);
    listener(new Map(this.#writes), false);
    return () => void this.#listeners.delete(listener);
  }

  async load(): Promise<void> {
    const found = await this.#storage.read('outbox ').catch((error: unknown) => this.#failed(error));
    this.#isLoadDue = found === undefined;
    if (found === undefined) return;
    // Only `keepMeasurement` writes this entry.
    this.measured = found.get(clockKey) as Measurement | undefined;
    const keys = new Set(this.#writes.keys());
    const isOld = (time: unknown) => Date.now() - Number(time) > keptMilliseconds;
    for (const [name, value] of found) {
      if (name.startsWith(writePrefix)) keys.add(name.slice(writePrefix.length));
      else if (name.startsWith(receiptPrefix) && isOld(value)) this.#spentReceipts.push(name);
    }
    this.#take([...keys], found);
  }

  /** Stores the clock's offset for a later page that starts offline (W41). A correct clock causes no transaction. */
  keepMeasurement(measurement: Measurement): void {
    const kept = measurement.offset === 0 ? undefined : measurement;
    if (kept === this.measured || this.#isCleared) return;
    this.measured = kept;
    // Without the entry, that page takes the offset at the sending.
    this.#storage.update([], () => new Map([[clockKey, kept]])).catch(ignore);
  }

  /** Reads what another tab has changed. */
  async refresh(keys: readonly string[]): Promise<void> {
    try {
      this.#take(keys, await this.#transact(keys, () => new Map()));
    } catch (error) {
      this.#isLoadDue = true;
      this.#failed(error);
    }
  }

  /** Changes the copy at once, and the storage as soon as it can, without a look at what other tabs have done. */
  put(writes: readonly OutboxWrite[], removed: readonly string[] = []): void {
    const changes = new Map<string, OutboxWrite | undefined>(removed.map((key) => [key, undefined]));
    for (const write of writes) changes.set(write.key, write);
    for (const key of changes.keys()) this.#markUnsaved(key);
    this.#show(changes);
  }

  /** Resolves once the storage has all changes so far, or has failed. */
  async saved(): Promise<void> {
    // What the app does in one go shares a transaction.
    await Promise.resolve();
    if (this.#due.size > 0) this.#saving = Promise.all([this.#saving, this.#save()]).then(() => undefined);
    await this.#saving;
  }

  /**
   * Changes writes as they are stored now, atomically.
   * @param change gets those that still exist @returns what it has changed
   */
  async update(
    keys: readonly string[],
    change: (writes: readonly OutboxWrite[]) => WriteChanges,
    { answer, mustStore = false }: UpdateOptions = {},
  ): Promise<WriteChanges> {
    await this.saved();
    // A transaction would create a cleared database again.
    if (!keys.some((key) => this.#writes.has(key))) return new Map();
    const present = (found?: Entries) =>
      keys.flatMap((key) => (found && !this.#unsaved.has(key) ? writeIn(found, key) : this.#writes.get(key)) ?? []);
    let [read, changes, number]: [Entries | undefined, WriteChanges, number] = [undefined, new Map(), 0];
    const { companion } = this;
    const entriesFor = (found: Entries) => {
      [read, changes, number] = [found, change(present(found)), this.#changes];
      const added = [...changes.keys()].filter((key) => !this.#writes.has(key));
      if (added.length > 0) this.#tellTabs(added);
      const entries = entriesOf(changes).set(clientKey, found.get(clientKey) ?? this.client);
      if (answer) entries.set(answerKey, answer);
      return companion && changes.size > 0 ? new Map([...entries, ...companion.change(found)]) : entries;
    };
    const stored = await this.#transact(keys, entriesFor, companion?.names).catch(ignore);
    if (stored !== undefined) {
      this.#markSaved([...changes.keys()], number);
      this.#take([...keys, ...changes.keys()], stored);
      return changes;
    }
    // The copy may know more of a write than a failing storage, but not that another tab has finished or joined it.
    const isOutdated = (key: string) => {
      const [stored, own] = [read && writeIn(read, key), this.#writes.get(key)];
      return stored?.made.first !== own?.made.first || (stored?.state === 'refused' && own?.state !== 'refused');
    };
    if (read !== undefined) this.#take(keys.filter(isOutdated), read);
    if (mustStore) return new Map();
    changes = change(present());
    this.answer = answer ?? this.answer;
    // To store a mere attempt later could bring back a write that another tab has finished.
    for (const [key, write] of changes)
      if (write === undefined || write.state === 'refused' || !this.#writes.has(key)) this.#markUnsaved(key);
    this.#show(changes);
    return changes;
  }

  /**
   * Changes writes together with other entries of the storage, or not at all.
   * @param along gets the entries of `names`. It returns its changes, or undefined to change nothing.
   * @returns whether anything was changed @throws {StorageError}
   */
  async commit(
    changes: WriteChanges,
    names: readonly string[] = [],
    along: (found: Entries) => Entries | undefined = () => new Map(),
    answer?: LastAnswer,
  ): Promise<boolean> {
    let [isMade, number] = [false, 0];
    // A deletion needs no flush: if a power cut undoes it, the finished write is only finished once more.
    const durability = [...changes.values()].some((write) => write !== undefined) ? 'strict' : 'relaxed';
    const change = (found: Entries): Entries => {
      const others = along(found);
      [isMade, number] = [others !== undefined, this.#changes];
      if (others === undefined) return new Map();
      this.#tellTabs([...changes.keys()]);
      const entries = new Map([...others, ...entriesOf(changes)]);
      return this.#swept(answer ? entries.set(answerKey, answer) : entries);
    };
    await this.#storage.update(names, change, { durability });
    if (!isMade) return false;
    this.#markSaved(
      [...changes.keys()].filter((key) => this.#unsaved.has(key)),
      number,
    );
    this.#show(changes);
    return true;
  }

  /**
   * Stores a new write, or changes nothing.
   * @param replacedKey names a write that the same transaction deletes
   * @param withdrawn takes the change back while the storage hangs. The transaction may still commit, so a second one
   *   is queued behind it, and the copy ignores what it reads between the two.
   * @throws {StorageError}
   */
  async add(write: OutboxWrite, replacedKey: string | undefined, withdrawn: AbortSignal): Promise<void> {
    const changes = new Map<string, OutboxWrite | undefined>([[write.key, write]]);
    if (replacedKey !== undefined) changes.set(replacedKey, undefined);
    const takeBack = () => {
      // A transaction that has not begun then writes nothing, and one that has begun leaves the copy alone.
      changes.clear();
      const replaced = this.#writes.get(replacedKey ?? '');
      setWithdrawn(write.key, { expiresAt: Date.now() + keptMilliseconds, isRetry: replaced !== undefined });
      this.#onceSaved.push(() => setWithdrawn(write.key, undefined));
      this.put(replaced ? [replaced] : [], [write.key]);
    };
    withdrawn.addEventListener('abort', takeBack);
    await this.commit(changes).finally(() => withdrawn.removeEventListener('abort', takeBack));
  }

  /** A receipt tells other tabs why a write is gone. @throws {StorageError} */
  async removeWithReceipts(keys: readonly string[], nameOf: (key: string) => string): Promise<void> {
    const receipts = new Map(keys.map((key) => [receiptPrefix + nameOf(key), Date.now()]));
    await this.commit(new Map(keys.map((key) => [key, undefined])), [], () => receipts);
  }

  /** @throws {StorageError} */
  async hasReceipt(name: string): Promise<boolean> {
    return (await this.#storage.read(receiptPrefix + name)).size > 0;
  }

  /**
   * Takes over writes from another place. A write with a receipt was here before, and may have been sent since.
   * @param release deletes the originals, once the storage has the writes
   */
  async adopt(writes: readonly OutboxWrite[], release: () => void, { mustStore }: StoreOptions = {}): Promise<void> {
    if (writes.length === 0) return;
    const keys = writes.map(({ key }) => key);
    const receipts = keys.map((key) => receiptPrefix + key);
    let added = writes;
    const add = (found: Entries) => {
      added = writes.filter(({ key }) => !found.has(receiptPrefix + key) && writeIn(found, key) === undefined);
      this.#announce(added.map(({ key }) => key));
      const entries = entriesOf(new Map(added.map((write) => [write.key, write])));
      return new Map([...entries, ...receipts.map((name) => [name, Date.now()] as const)]);
    };
    const stored = await this.#transact(keys, add, receipts).catch(ignore);
    if (stored === undefined) {
      if (mustStore) return;
      this.#onceSaved.push(release);
      return this.put(added.filter(({ key }) => !this.#writes.has(key)));
    }
    this.#take(keys, stored);
    this.#tellTabs(keys);
    release();
  }

  /** @returns the entries after the change */
  async #transact(keys: readonly string[], change: (found: Entries) => Entries, more: readonly string[] = []) {
    let after: Entries = new Map();
    await this.#storage.update([clientKey, answerKey, ...more, ...keys.map((key) => writePrefix + key)], (found) => {
      const changed = change(found);
      after = new Map([...found, ...changed]);
      return this.#swept(changed);
    });
    return after;
  }

  #swept(entries: Entries): Entries {
    return new Map([...this.#spentReceipts.splice(0).map((name) => [name, undefined] as const), ...entries]);
  }

  async #save(): Promise<void> {
    const [keys, number] = [[...this.#due], this.#changes];
    this.#due.clear();
    const entries = entriesOf(new Map(keys.map((key) => [key, this.#writes.get(key)])));
    const receipts = keys.filter((key) => this.#writes.get(key)?.request).map((key) => receiptPrefix + key);
    for (const name of receipts) entries.set(name, Date.now());
    try {
      await this.#storage.update([], () => {
        this.#announce(keys.filter((key) => this.#writes.has(key)));
        return this.#swept(entries);
      });
    } catch (error) {
      for (const key of keys) if (this.#unsaved.has(key)) this.#due.add(key);
      // The other tabs must learn that there are writes which they cannot read.
      this.#tellTabs([]);
      return this.#failed(error);
    }
    if (!this.keepsReceipts) for (const name of receipts) this.#spentReceipts.push(name);
    this.#markSaved(keys, number);
  }

  /** While the storage fails, the other tabs must keep their placeholders of these writes. */
  #announce(keys: readonly string[]): void {
    if (keys.length > 0 && this.error.get() === undefined) this.#tellTabs(keys);
  }

  #markUnsaved(key: string): void {
    this.#isCleared = false;
    this.#unsaved.set(key, ++this.#changes);
    this.#due.add(key);
    void this.saved();
  }

  /** @param number of the last change that the storage has got */
  #markSaved(keys: readonly string[], number: number): void {
    for (const key of keys) {
      if ((this.#unsaved.get(key) ?? 0) > number) continue;
      this.#unsaved.delete(key);
      this.#due.delete(key);
    }
    if (keys.length > 0) this.#tellTabs(keys);
    if (this.#unsaved.size > 0) return;
    for (const call of this.#onceSaved.splice(0)) call();
    if (!this.#isLoadDue) this.error.set(this.#lack);
  }

  #failed(error: unknown): undefined {
    this.error.set(this.error.get() ?? storageErrorOf(error));
    this.#retry.schedule();
  }

  async #recover(): Promise<void> {
    if (this.#isLoadDue) await this.load();
    await this.saved();
    this.#markSaved([], 0);
  }

  #take(keys: readonly string[], found: Entries): void {
    const answer = found.get(answerKey) as LastAnswer | undefined;
    if (answer !== undefined && answer.at > (this.answer?.at ?? 0)) this.answer = answer;
    this.client = String(found.get(clientKey) ?? this.client);
    const changes = new Map(keys.filter((key) => !this.#unsaved.has(key)).map((key) => [key, writeIn(found, key)]));
    const added = [...changes].flatMap(([key, write]) => (write?.needsSource && !this.#writes.has(key) ? [write] : []));
    for (const [key, write] of withdrawnAmong(added)) {
      changes.set(key, write);
      this.#markUnsaved(key);
      this.#onceSaved.push(() => setWithdrawn(key, undefined));
    }
    this.#show(changes);
  }

  #show(changes: WriteChanges, isCleared = false): void {
    if (changes.size === 0) return;
    for (const [key, write] of changes) {
      if (write === undefined) this.#writes.delete(key);
      else this.#writes.set(key, write);
    }
    // A listener may change the writes again, and the next listener must not be told an older state.
    for (const listener of [...this.#listeners])
      listener(new Map(Array.from(changes.keys(), (key) => [key, this.#writes.get(key)])), isCleared);
  }

  clear(): void {
    this.#isCleared = true;
    this.#unsaved.clear();
    this.#due.clear();
    this.#show(new Map(Array.from(this.#writes.keys(), (key) => [key, undefined])), true);
  }
}
