/** The stores that a page knows: one in memory, and one for each name under which the browser has stored writes. */
import { databaseNames, hasIndexedDb, noIndexedDb } from '../storage/database.ts';
import type { ClientEncryption } from '../storage/encryption-port.ts';
import { indexedDbStorage } from '../storage/indexed-db-storage.ts';
import { memoryStorage } from '../storage/memory-storage.ts';
import type { EncryptableStorage } from '../storage/storage.ts';
import { joinTabs, type TellTabs } from '../storage/tabs.ts';
import type { OutboxWrite } from './outbox-write.ts';
import { ParkedWrites } from './parked-writes.ts';
import { WriteStore } from './write-store.ts';

/** No collection of an app can have this name. */
const databasePrefix = '__outbox ';

interface TabMessage {
  readonly name: string;
  readonly keys: readonly string[];
  /** Placeholders for the writes that the tab has failed to store. It repeats them at each attempt. */
  readonly unsaved?: readonly OutboxWrite[];
}

/** A tab that has not told of its unsaved writes for so long is taken to be closed. */
const silenceMilliseconds = 30_000;

const unsavedKeyOf = (key: string) => `unsaved ${key}`;

const placeholdersOf = (writes: readonly OutboxWrite[]): readonly OutboxWrite[] =>
  writes
    .filter(({ request, state }) => request && state !== 'refused')
    .map(({ key, collection, user, made }) => ({
      ...{ key: unsavedKeyOf(key), source: 'another tab', collection, ids: [], user, made },
      ...{ needsSource: true, state: 'queued' },
    }));

export interface OpenedStore {
  readonly store: WriteStore;
  /** Resolves once the stored writes are read, or cannot be. */
  readonly loaded: Promise<void>;
  readonly parked?: ParkedWrites;
  /** Only beside an encrypted client. */
  readonly found?: EncryptableStorage | undefined;
}

export class WriteStores {
  readonly memory = new WriteStore(memoryStorage(), () => undefined);
  /** Those over the app's own storage, whose sources tell the other tabs. */
  readonly given = new Set<WriteStore>();
  readonly #byName = new Map<string, OpenedStore>();
  readonly #opened: (opened: OpenedStore) => void;
  readonly #encryption: () => ClientEncryption | undefined;
  /** By the key of a placeholder for another tab's write. */
  readonly #expiries = new Map<string, ReturnType<typeof setTimeout>>();
  #tell: TellTabs<TabMessage> = () => {};

  constructor(opened: (opened: OpenedStore) => void, encryption: () => ClientEncryption | undefined) {
    this.#opened = opened;
    this.#encryption = encryption;
  }

  get all(): readonly WriteStore[] {
    return [this.memory, ...this.given, ...Array.from(this.#byName.values(), ({ store }) => store)];
  }

  /** Reads all stores of the browser, and follows the other tabs until the signal ends. */
  async follow(signal: AbortSignal): Promise<void> {
    if (!hasIndexedDb()) return;
    this.#tell = joinTabs('tideline outbox', (message: TabMessage) => void this.#hear(message), signal);
    const reloads = Array.from(this.#byName.values(), ({ store }) => store.load());
    for (const name of await databaseNames().catch(() => []))
      if (name.startsWith(databasePrefix)) this.#find(name.slice(databasePrefix.length));
    await Promise.all(reloads);
  }

  /** @param name undefined for writes that need not outlive the page */
  open(name: string | undefined): OpenedStore {
    if (name === undefined) return { store: this.memory, loaded: Promise.resolve() };
    const opened = this.#find(name);
    if (!opened.found?.encrypt()) return opened;
    const encrypted = { ...opened, loaded: opened.loaded.then(() => opened.store.load()) };
    this.#byName.set(name, encrypted);
    return encrypted;
  }

  #find(name: string): OpenedStore {
    const known = this.#byName.get(name);
    if (known !== undefined) return known;
    const storage = hasIndexedDb() ? indexedDbStorage(databasePrefix + name) : memoryStorage();
    const encryption = this.#encryption();
    const found = encryption?.wrapFound(storage, encryption.unlocked);
    const tell = (keys: readonly string[]) => {
      parked.update();
      if (keys.length > 0) this.#tell({ name, keys }, { mustArrive: true });
      else this.#tell({ name, keys, unsaved: placeholdersOf(store.unsaved) });
    };
    const store: WriteStore = new WriteStore(found ?? storage, tell, hasIndexedDb() ? undefined : noIndexedDb());
    const parked = new ParkedWrites(name, store, encryption);
    const opened = { store, parked, found, loaded: store.load().then(() => parked.adopt()) };
    this.#byName.set(name, opened);
    this.#opened(opened);
    return opened;
  }

  async #hear({ name, keys, unsaved = [] }: TabMessage): Promise<void> {
    const { store, parked } = this.#find(name);
    const forget = (key: string) => {
      clearTimeout(this.#expiries.get(key));
      if (this.#expiries.delete(key)) this.memory.put([], [key]);
    };
    const expire = async (key: string) => {
      await parked?.adopt();
      forget(key);
    };
    for (const write of unsaved) {
      if (store.writes.has(write.key.slice(unsavedKeyOf('').length))) continue;
      if (!this.#expiries.has(write.key)) this.memory.put([write]);
      clearTimeout(this.#expiries.get(write.key));
      const timer = setTimeout(() => void expire(write.key), silenceMilliseconds);
      // Node may end meanwhile.
      timer.unref?.();
      this.#expiries.set(write.key, timer);
    }
    // A placeholder that comes during the refresh stays: the announced transaction has failed.
    const replaced = keys.map(unsavedKeyOf).filter((key) => this.#expiries.has(key));
    if (keys.length > 0) await store.refresh(keys);
    replaced.forEach(forget);
  }
}
