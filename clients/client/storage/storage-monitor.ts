/**
 * Runs the storage's state machine, and notices a storage that hangs.
 *
 * A call that hangs is never rejected: a slow disk looks the same, and an update may still commit later. Callers that
 * can do without the storage stop waiting instead.
 */
import { ignore } from '../../../common/ignore.ts';
import { storageLimits } from '../../../common/limits/devices.ts';
import { sleep } from '../../connection/retry-after.ts';
import { type Store, WritableStore } from '../../connection/store.ts';
import { StorageError } from '../../storage/storage.ts';
import type { Log } from '../api/types.ts';
import { Machine } from '../machines/machine.ts';
import {
  errorOf,
  type StorageEffect,
  type StorageEvent,
  type StorageState,
  transition,
  unlocking,
} from './transitions.ts';

const tickMilliseconds = 1_000;
const ticksOfHang = storageLimits.hangMilliseconds / tickMilliseconds;

const hangs = () =>
  new StorageError(
    `its storage has not answered for ${storageLimits.hangMilliseconds / 1_000} s: close the other tabs of this app`,
    'Until it answers, changes need a connection',
  );

export interface StorageMonitorOptions {
  readonly log: Log | undefined;
  /** True while calls wait for the app's encryption key, which a user may take any time to type. */
  isAwaitingKey(): boolean;
  /** Resolves once the device's rows have caught up with the server, or the signal has ended. */
  catchUp(signal: AbortSignal): Promise<void>;
}

export class StorageMonitor {
  readonly #state = new WritableStore(unlocking);
  readonly state: Store<StorageState> = this.#state;
  readonly #options: StorageMonitorOptions;
  readonly #machine: Machine<StorageState, StorageEvent, StorageEffect>;
  /** The calls without an answer, oldest first. Each counts the ticks during which it was the oldest. */
  readonly #calls = new Set<{ ticks: number }>();
  #ticker: ReturnType<typeof setTimeout> | undefined;
  #catchingUp: AbortController | undefined;

  constructor(options: StorageMonitorOptions) {
    this.#options = options;
    this.#machine = new Machine({
      name: 'storage',
      initial: unlocking,
      log: options.log,
      transition,
      perform: () => void this.#catchUp(),
      details: (event) => ('error' in event ? { cause: causeOf(event.error) } : undefined),
    });
  }

  report(event: StorageEvent): void {
    this.#machine.send(event);
    const { state } = this.#machine;
    if (state.kind !== 'resuming') this.#catchingUp?.abort();
    this.#state.set(state);
  }

  /** Watches a call of the storage until it has an answer. */
  timed<Result>(answer: Promise<Result>): Promise<Result> {
    const call = { ticks: 0 };
    const answered = () => {
      this.#calls.delete(call);
      if (this.#calls.size === 0) this.#stopTicking();
      else this.#tickLater();
      if (call.ticks >= ticksOfHang) this.report({ kind: 'answered' });
    };
    this.#calls.add(call);
    this.#tickLater();
    answer.then(answered, answered);
    return answer;
  }

  /** @returns undefined if the storage hangs before the work has ended */
  unlessHanging<Result>(work: Promise<Result>): Promise<Result | undefined> {
    return this.#race(work, ({ kind }) => kind === 'hanging', ignore);
  }

  /** @throws {StorageError} the storage is unavailable before the work has ended */
  requireAvailable<Result>(work: Promise<Result>): Promise<Result> {
    const fail = (state: StorageState) => Promise.reject(errorOf(state));
    return this.#race(work, (state) => errorOf(state) !== undefined, fail);
  }

  /** For work that only the storage can do, so a slow disk gets more time. @throws {StorageError} it still hangs */
  async requireAnswer<Result>(work: Promise<Result>): Promise<Result> {
    const ended = new AbortController();
    const end = () => ended.abort();
    const done = work.then(end, end);
    while (!ended.signal.aborted) {
      await this.unlessHanging(done);
      const before = errorOf(this.state.get());
      await sleep(performance.now() + storageLimits.longHangMilliseconds, ended.signal);
      const state = this.state.get();
      const isSameHang = state.kind === 'hanging' && state.error === before;
      if (isSameHang && !ended.signal.aborted) throw state.error;
    }
    return await work;
  }

  #race<Result, Other>(
    work: Promise<Result>,
    endsWait: (state: StorageState) => boolean,
    instead: (state: StorageState) => Other | Promise<Other>,
  ): Promise<Result | Other> {
    return new Promise((resolve, reject) => {
      const check = () => {
        const state = this.state.get();
        if (!endsWait(state)) return;
        unsubscribe();
        resolve(instead(state));
      };
      const unsubscribe = this.state.subscribe(check);
      void work.then(resolve, reject).then(unsubscribe);
      check();
    });
  }

  /**
   * The monitor counts ticks, and reads no clock. After a frozen tab or a long task, one late timer would otherwise
   * run before the storage's answer is delivered, and report a hang that never was.
   */
  #tickLater(): void {
    if (this.#isOldestStalled) return;
    this.#ticker ??= setTimeout(() => this.#tick(), tickMilliseconds);
    // Node may end while the app waits for a key.
    if (this.#options.isAwaitingKey()) this.#ticker.unref?.();
  }

  get #isOldestStalled(): boolean {
    const [oldest] = this.#calls;
    return oldest !== undefined && oldest.ticks >= ticksOfHang;
  }

  #tick(): void {
    const [oldest] = this.#calls;
    this.#ticker = undefined;
    if (oldest === undefined) return;
    if (!this.#options.isAwaitingKey()) oldest.ticks += 1;
    if (this.#isOldestStalled) this.report({ kind: 'stalled', error: hangs() });
    else this.#tickLater();
  }

  #stopTicking(): void {
    clearTimeout(this.#ticker);
    this.#ticker = undefined;
  }

  async #catchUp(): Promise<void> {
    this.#catchingUp?.abort();
    this.#catchingUp = new AbortController();
    const { signal } = this.#catchingUp;
    await this.#options.catchUp(signal);
    if (!signal.aborted) this.report({ kind: 'caughtUp' });
  }
}

/** The name of the browser's error, such as `QuotaExceededError`. Its message might quote a stored value. */
function causeOf({ cause }: Error): string | undefined {
  const { name } = Object(cause);
  return typeof name === 'string' ? name : undefined;
}
