/**
 * A page parks its unsaved writes in `localStorage`, which takes them at once and has a quota of its own. It does so
 * when it is left, as the browser drops waiting transactions, and while its storage fails, as it may be killed.
 */
import { newKey } from '../connection/random.ts';
import {
  flashLocalItem,
  isPage,
  localItems,
  readableItems,
  type SealedItem,
  setLocalItem,
  setSealedItem,
} from '../storage/local-items.ts';
import type { Encryption } from '../storage/storage.ts';
import { exclusively, hasLocks, onLeaving } from '../storage/tabs.ts';
import type { OutboxWrite } from './outbox-write.ts';
import type { StoreOptions, WriteStore } from './write-store.ts';

interface Parked {
  readonly store: string;
  readonly write: OutboxWrite;
  /** Is held while the page lives. Two pages that cannot store could not agree on what becomes of a write. */
  readonly lock?: string | undefined;
}

/** Each write has an item of its own, as tabs cannot lock an item. */
const prefix = 'tideline parked ';

/** A lock that is not granted by then belongs to a living page. */
const grantMilliseconds = 200;

const parkedIn = (store: string, encryption?: Encryption): readonly Parked[] =>
  [...readableItems<Parked>(prefix, encryption).values()].filter((parked) => parked.store === store);

const unpark = ({ write }: Parked) => void setLocalItem(prefix + write.key, undefined);

const clearedEvent = (store: string) => `tideline cleared ${store}`;

/** Also empties the stores of that name in all tabs: without a database, they would park their writes again. */
export function clearParked(store: string): void {
  globalThis.dispatchEvent?.(new Event(clearedEvent(store)));
  parkedIn(store).forEach(unpark);
  for (const [name, { label }] of localItems<SealedItem>(prefix)) if (label === store) setLocalItem(name, undefined);
  // Only the other tabs hear of this item, so this tab's next writes are safe.
  flashLocalItem(clearedEvent(store), {});
}

export class ParkedWrites {
  readonly #name: string;
  readonly #store: WriteStore;
  readonly #encryption: Encryption | undefined;
  readonly #own = new Map<string, Parked>();
  #isLeaving = false;
  #takeover: ReturnType<typeof setTimeout> | undefined;
  /** Has `release` once it is granted. */
  #lock: { readonly name: string; release?: () => void } | undefined;

  constructor(name: string, store: WriteStore, encryption?: Encryption) {
    this.#encryption = encryption;
    this.#name = name;
    this.#store = store;
    onLeaving((isLeaving) => {
      this.#isLeaving = store.keepsReceipts = isLeaving;
      this.update();
    });
    const clear = () => store.error.get() && store.clear();
    globalThis.addEventListener?.(clearedEvent(name), clear);
    globalThis.addEventListener?.('storage', ({ key, newValue }) => {
      if (newValue && key === clearedEvent(name)) clear();
      if (newValue && key?.startsWith(prefix)) this.#takeSoon();
    });
    // The app may write in a `pagehide` listener that runs after ours.
    store.subscribe(() => this.update());
    store.error.subscribe(() => this.update());
  }

  /** Takes over the writes of the pages that have ended, and those of the others when they end. */
  async adopt(): Promise<void> {
    // Node has no later page.
    if (!isPage()) return;
    const locks = new Set(parkedIn(this.#name, this.#encryption).flatMap(({ lock }) => lock ?? []));
    await this.#take(undefined);
    if (locks.size === 0) return;
    const taken = Promise.allSettled(Array.from(locks, (lock) => exclusively(lock, () => this.#take(lock))));
    await Promise.race([taken, new Promise((passed) => setTimeout(passed, grantMilliseconds))]);
  }

  update(): void {
    const isAtRisk = this.#isLeaving || (isPage() && hasLocks() && this.#store.error.get() !== undefined);
    const writes = isAtRisk ? this.#store.unsaved.filter(({ request }) => request) : [];
    const needsLock = writes.length > 0 && !this.#isLeaving;
    if (needsLock && this.#lock?.release === undefined) this.#requestLock();
    else this.#park(writes, needsLock ? this.#lock?.name : undefined);
    if (needsLock || this.#lock?.release === undefined) return;
    this.#lock.release();
    this.#lock = undefined;
  }

  #take(freedLock: string | undefined, options?: StoreOptions): Promise<void> {
    const left = parkedIn(this.#name, this.#encryption).filter(({ lock }) => lock === undefined || lock === freedLock);
    const release = () => left.filter(({ write }) => !this.#own.has(write.key)).forEach(unpark);
    const writes = left.map(({ write }) => write);
    return this.#store.adopt(writes, release, options);
  }

  /** All open tabs hear of a page that is left, so only a working storage can give its writes to them. */
  #takeSoon(): void {
    this.#takeover ??= setTimeout(() => {
      this.#takeover = undefined;
      if (this.#store.error.get() === undefined) void this.#take(undefined, { mustStore: true });
    });
  }

  #requestLock(): void {
    if (this.#lock !== undefined) return;
    const name = prefix + newKey();
    this.#lock = { name };
    const hold = (release: () => void) => {
      this.#lock = { name, release };
      this.update();
    };
    // A browser that refuses storage may refuse locks, too.
    exclusively(name, () => new Promise<void>(hold)).catch(() => undefined);
  }

  #park(writes: readonly OutboxWrite[], lock: string | undefined): void {
    const keys = new Set(writes.map(({ key }) => key));
    for (const [key, parked] of this.#own) if (!keys.has(key) && this.#own.delete(key)) unpark(parked);
    for (const write of writes) {
      const [former, parked] = [this.#own.get(write.key), { store: this.#name, write, lock }];
      if (former?.write === write && former.lock === lock) continue;
      const name = prefix + write.key;
      const isParked = this.#encryption
        ? setSealedItem(name, parked, this.#encryption, this.#name)
        : setLocalItem(name, parked);
      // Later writes may build on a write that does not fit.
      if (!isParked) return;
      this.#own.set(write.key, parked);
    }
  }
}
