/** The storage of a device, as its pages reach it. It is slow, and it fails as IndexedDB does. */
import { serialize } from 'node:v8';
import { memoryStorage } from '../../../clients/storage/memory-storage.ts';
import type { DeviceStorage, Entries } from '../../../clients/storage/storage.ts';
import type { Random } from '../../simulation/random.ts';
import type { Scheduler } from '../../simulation/scheduler.ts';
import type { BrowserPage } from '../platform/browser.ts';

export const storageFaults = ['is full', 'is blocked', 'is lost', 'hangs', 'hangs in a commit'] as const;
export type StorageFault = (typeof storageFaults)[number];

interface Call {
  readonly page: BrowserPage;
  readonly madeAt: number;
  /** Never rejects. */
  perform(): Promise<void>;
}

interface Failure {
  readonly fault: StorageFault;
  /** Undefined if all pages have the fault, also those that open later. */
  readonly page: BrowserPage | undefined;
  /** The pages that have had a call rejected. */
  readonly rejected: Set<BrowserPage>;
  readonly healed: PromiseWithResolve;
}

interface PromiseWithResolve {
  readonly promise: Promise<void>;
  resolve(): void;
}

const errors = {
  'is full': () => new DOMException('The quota has been exceeded.', 'QuotaExceededError'),
  'is blocked': () => new DOMException('Access to the Indexed Database API is denied.', 'SecurityError'),
  'is lost': () => new DOMException('Connection to Indexed Database server lost.', 'UnknownError'),
};

const bytesOf = (entries: Entries): number =>
  [...entries].reduce((sum, [key, value]) => sum + (value === undefined ? 0 : key.length + serialize(value).length), 0);

function promiseWithResolve(): PromiseWithResolve {
  let resolve = () => {};
  const promise = new Promise<void>((resolved) => (resolve = resolved));
  return { promise, resolve };
}

export class Disk {
  /** A test may read or replace it. Faults and delays apply only to the pages. */
  contents: DeviceStorage = memoryStorage();
  /** How many calls the pages have made. */
  callCount = 0;
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  /** Oldest first. A call stays until it has taken effect. */
  readonly #calls: Call[] = [];
  #isWorking = false;
  #failure: Failure | undefined;

  constructor(scheduler: Scheduler, random: Random) {
    this.#scheduler = scheduler;
    this.#random = random;
  }

  get fault(): StorageFault | undefined {
    return this.#failure?.fault;
  }

  /**
   * Replaces the present fault. A call that `hangs` waits before it takes effect, and other pages pass it. One that
   * `hangs in a commit` has run its change function and holds the database, so all pages wait behind it.
   * @param page the only page that has the fault
   */
  fail(fault: StorageFault, page?: BrowserPage): void {
    this.heal();
    this.#failure = { fault, page, rejected: new Set(), healed: promiseWithResolve() };
  }

  /** Hanging calls go on, in their order. */
  heal(): void {
    this.#failure?.healed.resolve();
    this.#failure = undefined;
    void this.#work();
  }

  /** Whether the present fault has rejected a call of the page, or has kept one waiting for so long. */
  hasFailed(page: BrowserPage, waitMilliseconds: number): boolean {
    if (this.#failure?.rejected.has(page)) return true;
    return this.#calls.some((call) => call.page === page && call.madeAt + waitMilliseconds <= this.#scheduler.now);
  }

  /** Calls take their time, keep their order and copy values. A killed page's call may have taken effect. */
  storageOf(page: BrowserPage): DeviceStorage {
    return {
      read: (prefix) => this.#enqueue(page, async () => structuredClone(await this.contents.read(prefix))),
      update: (keys, change) =>
        this.#enqueue(page, () => this.#update(page, keys, (found) => structuredClone(change(structuredClone(found))))),
      onEnd: (listener) => this.contents.onEnd((end) => page.process.deliver(() => listener(end))),
    };
  }

  #failureOf(page: BrowserPage): Failure | undefined {
    const failure = this.#failure;
    return (failure?.page ?? page) === page ? failure : undefined;
  }

  #enqueue<Result>(page: BrowserPage, call: () => Promise<Result>): Promise<Result> {
    this.callCount += 1;
    const attempt = async () => {
      const failure = this.#failureOf(page);
      if (failure?.fault !== 'is blocked' && failure?.fault !== 'is lost') return await call();
      failure.rejected.add(page);
      throw errors[failure.fault]();
    };
    return new Promise((resolve) => {
      const perform = async () => {
        const result = attempt();
        await Promise.allSettled([result]);
        page.process.timers.after(0.1, () => resolve(result));
      };
      this.#calls.push({ page, madeAt: this.#scheduler.now, perform });
      void this.#work();
    });
  }

  async #work(): Promise<void> {
    if (this.#isWorking) return;
    this.#isWorking = true;
    const next = () => this.#calls.find(({ page }) => this.#failureOf(page)?.fault !== 'hangs');
    while (next()) {
      await new Promise<void>((passed) => this.#scheduler.after(this.#random.within([0.2, 3]), passed));
      const call = next();
      if (!call) break;
      if (call.page.process.isAlive) await call.perform();
      this.#calls.splice(this.#calls.indexOf(call), 1);
    }
    this.#isWorking = false;
  }

  async #update(page: BrowserPage, keys: readonly string[], change: (found: Entries) => Entries): Promise<void> {
    const failure = this.#failureOf(page);
    if (!failure) return await this.contents.update(keys, change);
    const changed = change(await this.#get(keys));
    if (failure.fault === 'hangs in a commit') {
      await Promise.race([failure.healed.promise, page.ended]);
      // A browser may commit or abort the transaction of a page that closes.
      if (!page.process.isAlive && this.#random.chance(0.5)) return;
    } else if (bytesOf(changed) > bytesOf(await this.#get([...changed.keys()]))) {
      failure.rejected.add(page);
      throw errors['is full']();
    }
    await this.contents.update([], () => changed);
  }

  async #get(keys: readonly string[]): Promise<Entries> {
    let entries: Entries = new Map();
    await this.contents.update(keys, (found) => {
      entries = found;
      return new Map();
    });
    return entries;
  }
}
