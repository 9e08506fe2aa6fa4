import { RequestError, temporaryErrors } from '../connection/request-error.ts';

/** Values by key. In a change, `undefined` deletes the key. A `Uint8Array` is stored as its bytes. */
export type Entries = ReadonlyMap<string, unknown>;

/** `deleted`: the app has deleted the data. `lost`: the device has, and the storage goes on empty. */
export type StorageEnd = 'deleted' | 'lost';

export interface ChangeOptions {
  /** `relaxed` is for copies of the server's data, which a power cut may undo. A storage may ignore it. */
  readonly durability?: 'strict' | 'relaxed';
}

/**
 * Where a device keeps data. Calls take effect in their order, also among tabs. Nobody changes a value in place.
 * Defined by test/clients/outbox/storage-contract.ts.
 */
export interface DeviceStorage {
  /** The entries whose keys start with the prefix, in the order of their keys. @throws {StorageError} */
  read(prefix: string): Promise<Entries>;
  /**
   * Reads the keys and makes a change, atomically. Resolves once the change is on disk.
   * @param change gets the entries that exist. It may be called again, and then its last result counts.
   * @throws {StorageError} nothing has changed
   */
  update(keys: readonly string[], change: (found: Entries) => Entries, options?: ChangeOptions): Promise<void>;
  onEnd(listener: (end: StorageEnd) => void): void;
  /** Frees what the storage holds open. A later call opens it again. */
  close?(): Promise<void>;
  /** All keys, in any order. Without it, a move into encryption reads the whole store into memory. */
  listKeys?(): Promise<readonly string[]>;
  /** Only `encryptedStorage` sets it. A wrapper of such a storage passes it on. */
  readonly encryption?: Encryption;
}

export interface EncryptableStorage extends DeviceStorage {
  /** The next call moves the plain entries. @returns false if the store is encrypted already */
  encrypt(): boolean;
}

/** Encrypts other data with the key of a storage. */
export interface Encryption {
  wrap(storage: DeviceStorage): DeviceStorage;
  /** Whether calls are waiting for the app's key function, rather than for the storage. */
  isAwaitingKey?(): boolean;
  /** Like `wrap`, but leaves a plain store plain until `encrypt`. @param unlocked calls wait for it */
  wrapFound(storage: DeviceStorage, unlocked: Promise<void>): EncryptableStorage;
  /** For an item of `localStorage`. @returns undefined until the storage has opened */
  seal(name: string, item: object): string | undefined;
  /** @returns undefined unless the storage has opened, and its key has sealed this text under this name */
  unseal(name: string, sealed: string): unknown;
}

/** A view of a larger buffer would keep, or store, all of that buffer. */
export const withOwnBytes = <Value>(value: Value): Value | Uint8Array =>
  value instanceof Uint8Array && value.byteLength < value.buffer.byteLength ? new Uint8Array(value) : value;

export class StorageError extends RequestError {
  /** Whether the storage lacks room, so that deleting something may help. */
  readonly isFull: boolean;

  constructor(cause: unknown, risk = 'New changes may be only in memory, so keep the app open until they are sent') {
    const { name, message } = Object(cause);
    // Dexie wraps the browser's error.
    const exceedsQuota = `${name} ${message}`.includes('QuotaExceededError');
    const problem = exceedsQuota ? 'its storage is full: free some space' : (message ?? cause);
    super(temporaryErrors('STORAGE_FAILED', `the device cannot store data (${problem}). ${risk}`));
    this.cause = cause;
    // These are the words of SQLite, LMDB and the file system.
    this.isFull = exceedsQuota || /disk is full|no space left|ENOSPC/i.test(String(message));
  }
}

export const storageErrorOf = (error: unknown): StorageError =>
  error instanceof StorageError ? error : new StorageError(error);
