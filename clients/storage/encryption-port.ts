/** What the client and the adapters know of encryption. None of them imports the cipher. */
import { type DeviceStorage, type Encryption, StorageError } from './storage.ts';

/** The one readable entry of an encrypted store. */
export const headerKey = '~encrypted';

/** @throws {StorageError} */
export const hasHeader = async (storage: DeviceStorage): Promise<boolean> =>
  (await storage.read(headerKey)).has(headerKey);

/** The store is encrypted, and the right key is not at hand. */
export class LockedStorageError extends StorageError {
  readonly howToUnlock: string;

  constructor(cause: unknown, howToUnlock: string) {
    super(cause, howToUnlock);
    this.howToUnlock = howToUnlock;
  }
}

/** An app may bundle the cipher apart from the client, each with its own classes. */
export const isLocked = (error: unknown): error is LockedStorageError =>
  typeof error === 'object' && error !== null && 'howToUnlock' in error;

export interface ClientEncryption extends Encryption {
  /** Resolves once the client has its key, or is closed. */
  readonly unlocked: Promise<void>;
}

/**
 * The encryption of each client, by its connection. An adapter that shares the connection encrypts its own data with
 * the same key.
 */
export const encryptions = new WeakMap<object, ClientEncryption>();
