/**
 * V702. Holds the client's calls back while its store is locked. After another failure of the storage the client goes
 * on in memory, but a locked store would then look empty.
 */
import { encryptionLimits } from '../../../common/limits/encryption.ts';
import type { Connection } from '../../connection/connection.ts';
import { type Status, statusOf } from '../../connection/status.ts';
import { encryptions, hasHeader, isLocked, LockedStorageError } from '../../storage/encryption-port.ts';
import type { DeviceStorage } from '../../storage/storage.ts';

const lacksCipher = () =>
  new LockedStorageError('the store is encrypted', 'Open it with encryptedStorage of tideline/client/encryption');

const ignore = (): void => {};

export class StorageGate implements DeviceStorage {
  readonly #storage: DeviceStorage;
  /** In their order. */
  readonly #held: (() => void)[] = [];
  #isOpen = false;
  #isEnded = false;
  #status: Status | undefined;
  #attempt: Promise<void> | undefined;
  #giveUp = ignore;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #pause: number = encryptionLimits.firstRetryMilliseconds;

  constructor(storage: DeviceStorage) {
    this.#storage = storage;
  }

  readonly read: DeviceStorage['read'] = (prefix) => this.#pass(() => this.#storage.read(prefix));
  readonly update: DeviceStorage['update'] = (...given) => this.#pass(() => this.#storage.update(...given));
  readonly onEnd: DeviceStorage['onEnd'] = (listener) => this.#storage.onEnd(listener);
  readonly close = async (): Promise<void> => await this.#storage.close?.();

  /** Call it before anything else uses the connection. */
  serve(connection: Connection): void {
    this.#status = statusOf(connection).part();
    this.unlock().catch(ignore);
    const { encryption } = this.#storage;
    if (encryption === undefined) return;
    const unlocked = new Promise<void>((resolve) => this.#held.push(resolve));
    encryptions.set(connection, { ...encryption, unlocked });
  }

  /** Tries the key again, unless the store is open. @throws {LockedStorageError} */
  async unlock(): Promise<void> {
    if (this.#isOpen) return;
    if (this.#isEnded && this.#attempt === undefined) throw closedWhileLocked();
    this.#attempt ??= this.#try();
    await this.#attempt;
  }

  /** For work that no caller would repeat. If it finds the store locked, it runs again once the store is open. */
  insist<Result>(work: () => Promise<Result>): Promise<Result> {
    return work().catch((error: unknown) => (isLocked(error) ? this.#pass(work) : Promise.reject(error)));
  }

  /** Lets the held calls fail, unless the store opens soon: a key function may wait for a user who never answers. */
  end(): void {
    clearTimeout(this.#timer);
    this.#isEnded = true;
    if (this.#attempt === undefined) this.#release();
    else if (this.#storage.encryption) this.#timer = setTimeout(this.#giveUp, encryptionLimits.closingMilliseconds);
  }

  async #try(): Promise<void> {
    const error = await new Promise<LockedStorageError | undefined>((resolve) => {
      this.#giveUp = () => resolve(closedWhileLocked());
      hasHeader(this.#storage).then(
        (isEncrypted) => resolve(isEncrypted ? lacksCipher() : undefined),
        (failure: unknown) =>
          resolve(isLocked(failure) ? new LockedStorageError(failure.cause, failure.howToUnlock) : undefined),
      );
    });
    clearTimeout(this.#timer);
    this.#attempt = undefined;
    this.#isOpen = error === undefined;
    if (this.#isOpen || this.#isEnded) this.#release();
    else this.#retryLater();
    this.#status?.set({ error });
    if (error) throw error;
  }

  #retryLater(): void {
    this.#timer = setTimeout(() => void this.unlock().catch(ignore), this.#pause);
    // Node may end meanwhile.
    this.#timer.unref?.();
    this.#pause = Math.min(2 * this.#pause, encryptionLimits.longestRetryMilliseconds);
  }

  #release(): void {
    for (const call of this.#held.splice(0)) call();
  }

  #pass<Result>(call: () => Promise<Result>): Promise<Result> {
    if (this.#isOpen) return call();
    if (this.#isEnded && this.#attempt === undefined) return Promise.reject(closedWhileLocked());
    return new Promise((resolve) => this.#held.push(() => resolve(this.#pass(call))));
  }
}

const closedWhileLocked = () =>
  new LockedStorageError(
    'the client was closed before its encrypted store could be opened',
    'To delete the store without its key, call eraseStorage',
  );
