/**
 * The app's storage as the client uses it. Calls wait here while the store is encrypted and its key is missing, because
 * a locked store would otherwise look empty. All other calls are timed by the monitor.
 */
import { ignore } from '../../../common/ignore.ts';
import { encryptionLimits } from '../../../common/limits/encryption.ts';
import type { Connection } from '../../connection/connection.ts';
import { Retry } from '../../connection/retry.ts';
import { encryptions, hasHeader, isLocked, LockedStorageError } from '../../storage/encryption-port.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { StorageMonitor } from './storage-monitor.ts';

const lacksCipher = () =>
  new LockedStorageError('the store is encrypted', 'Open it with encryptedStorage of tideline/client/encryption');

const closedWhileLocked = () =>
  new LockedStorageError(
    'the client was closed before its encrypted store could be opened',
    'To delete the store without its key, call eraseStorage',
  );

type Gate =
  | { readonly kind: 'shut' }
  | { readonly kind: 'trying'; readonly attempt: Promise<void>; giveUp(): void }
  | { readonly kind: 'open' };

export class StorageGate implements DeviceStorage {
  readonly listKeys?: () => Promise<readonly string[]>;
  readonly #storage: DeviceStorage;
  readonly #monitor: Pick<StorageMonitor, 'report' | 'timed'>;
  /** The calls that wait for the key, in their order. */
  readonly #held: (() => void)[] = [];
  readonly #ended = new AbortController();
  readonly #retry = new Retry(() => this.unlock().catch(ignore), {
    firstMilliseconds: encryptionLimits.firstRetryMilliseconds,
    longestMilliseconds: encryptionLimits.longestRetryMilliseconds,
    signal: this.#ended.signal,
  });
  #gate: Gate = { kind: 'shut' };

  constructor(storage: DeviceStorage, monitor: Pick<StorageMonitor, 'report' | 'timed'>) {
    this.#storage = storage;
    this.#monitor = monitor;
    const listKeys = storage.listKeys?.bind(storage);
    if (listKeys) this.listKeys = () => this.#call(listKeys);
  }

  readonly read: DeviceStorage['read'] = (prefix) => this.#call(() => this.#storage.read(prefix));
  readonly update: DeviceStorage['update'] = (...given) => this.#call(() => this.#storage.update(...given));
  readonly onEnd: DeviceStorage['onEnd'] = (listener) => this.#storage.onEnd(listener);
  readonly close = async (): Promise<void> => await this.#storage.close?.();

  /** Shares the store's key with presence, Yjs and the adapters. Call it before they use the connection. */
  serve(connection: Connection): void {
    this.unlock().catch(ignore);
    const { encryption } = this.#storage;
    if (encryption === undefined) return;
    const unlocked = new Promise<void>((resolve) => this.#held.push(resolve));
    encryptions.set(connection, { ...encryption, unlocked });
  }

  /** Tries the key again, unless the store is open. @throws {LockedStorageError} */
  async unlock(): Promise<void> {
    if (this.#isShutForGood) throw closedWhileLocked();
    if (this.#gate.kind === 'shut') this.#gate = this.#tryKey();
    if (this.#gate.kind === 'trying') await this.#gate.attempt;
  }

  /** For work that no caller would repeat. If it finds the store locked, it runs again once the store is open. */
  insist<Result>(work: () => Promise<Result>): Promise<Result> {
    return work().catch((error: unknown) => (isLocked(error) ? this.#onceOpen(work) : Promise.reject(error)));
  }

  /** Lets the held calls fail, unless the store opens soon: a key function may wait for a user who never answers. */
  end(): void {
    const gate = this.#gate;
    this.#ended.abort();
    if (gate.kind !== 'trying') this.#release();
    else if (this.#storage.encryption) {
      const timer = setTimeout(gate.giveUp, encryptionLimits.closingMilliseconds);
      void gate.attempt.catch(ignore).then(() => clearTimeout(timer));
    }
  }

  get #isShutForGood(): boolean {
    return this.#gate.kind === 'shut' && this.#ended.signal.aborted;
  }

  #tryKey(): Gate {
    let giveUp: () => void = ignore;
    const refusal = new Promise<LockedStorageError | undefined>((resolve) => {
      giveUp = () => resolve(closedWhileLocked());
      // Any other failure opens the gate: the session then meets it too, and goes on in memory.
      this.#monitor.timed(hasHeader(this.#storage)).then(
        (isEncrypted) => resolve(isEncrypted ? lacksCipher() : undefined),
        (error: unknown) =>
          resolve(isLocked(error) ? new LockedStorageError(error.cause, error.howToUnlock) : undefined),
      );
    });
    return { kind: 'trying', giveUp, attempt: refusal.then((error) => this.#endAttempt(error)) };
  }

  #endAttempt(error: LockedStorageError | undefined): void {
    this.#gate = { kind: error ? 'shut' : 'open' };
    if (error) this.#retry.schedule();
    else this.#retry.cancel();
    if (error === undefined || this.#isShutForGood) this.#release();
    this.#monitor.report(error ? { kind: 'keyRefused', error } : { kind: 'unlocked' });
    if (error) throw error;
  }

  #release(): void {
    for (const call of this.#held.splice(0)) call();
  }

  #call<Result>(call: () => Promise<Result>): Promise<Result> {
    return this.#onceOpen(() => this.#monitor.timed(Promise.resolve(call())));
  }

  #onceOpen<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#gate.kind === 'open') return work();
    if (this.#isShutForGood) return Promise.reject(closedWhileLocked());
    return new Promise((resolve) => this.#held.push(() => resolve(this.#onceOpen(work))));
  }
}
