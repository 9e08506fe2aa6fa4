/** A storage that keeps its entries encrypted in another. Its members are bound, so that an app can spread it. */

import { base64UrlOfBytes, bytesOfBase64Url } from '../../common/utf8.ts';
import { mapped } from '../../replica/environment/turns.ts';
import { Lock } from '../connection/lock.ts';
import { type DeviceStorage, type Encryption, type Entries, storageErrorOf } from '../storage/storage.ts';
import { inSlices } from '../sync/slices.ts';
import type { Cipher } from './cipher.ts';
import { FoundStorage } from './found-storage.ts';
import { checkHeader, updateUnderHeader } from './header.ts';
import type { CipherSource } from './key.ts';
import { openStore } from './move.ts';
import { isHidden } from './names.ts';

export class EncryptedStorage implements DeviceStorage {
  readonly #storage: DeviceStorage;
  readonly #source: CipherSource;
  /** Set once it has opened the store. It outlasts `close`, as `client.clear()` may follow a sign-out. */
  #cipher: Cipher | undefined;
  /** The calls that wait share one attempt, so that the user is asked for a key once. */
  #opening: Promise<Cipher> | undefined;
  /** Calls run one at a time: a read that is still decrypting must not end after a later change. */
  readonly #calls = new Lock();
  #awaitsKey = false;

  constructor(storage: DeviceStorage, source: CipherSource) {
    this.#storage = storage;
    this.#source = source;
  }

  readonly read: DeviceStorage['read'] = (prefix) =>
    this.#inTurn(async (cipher) => {
      const reading = this.#storage.read(cipher.names.hidePrefix(prefix));
      const [found] = await Promise.all([reading, checkHeader(this.#storage, cipher)]);
      const stored = [...found].filter(([name]) => isHidden(name));
      const entries = await inSlices(mapped(stored, (entry) => cipher.decrypt(entry), 1));
      const wanted = entries.filter(([name]) => name.startsWith(prefix));
      return new Map(wanted.sort(([one], [other]) => (one < other ? -1 : 1)));
    });

  readonly update: DeviceStorage['update'] = (keys, change, options) =>
    this.#inTurn((cipher) => {
      const hidden = keys.map((key) => cipher.names.hide(key));
      const encrypted = (found: Entries): Entries => {
        const changed = change(new Map(Array.from(found, (entry) => cipher.decrypt(entry))));
        return new Map(Array.from(changed, (entry) => cipher.encrypt(entry)));
      };
      return updateUnderHeader(this.#storage, cipher, hidden, encrypted, options);
    });

  readonly onEnd: DeviceStorage['onEnd'] = (listener) => this.#storage.onEnd(listener);

  readonly close = async (): Promise<void> => {
    const closed = this.#calls.run(() => this.#storage.close?.());
    // A key may never come, and nothing is open before it.
    if (this.#awaitsKey) return;
    this.#opening = undefined;
    await closed;
  };

  readonly encryption: Encryption = {
    wrap: (other) => new EncryptedStorage(other, async () => this.#cipher ?? (await this.#open())),
    isAwaitingKey: () => this.#awaitsKey,
    wrapFound: (other, unlocked) => new FoundStorage(other, this.encryption.wrap(other), unlocked),
    seal: (name, item) => {
      const bytes = this.#cipher?.encrypt(['', item], name)[1];
      return bytes && base64UrlOfBytes(bytes);
    },
    unseal: (name, sealed) => {
      try {
        return this.#cipher?.decrypt([name, bytesOfBase64Url(sealed)])[1];
      } catch {
        // The item may be that of a user with another key.
        return undefined;
      }
    },
  };

  #inTurn<Result>(work: (cipher: Cipher) => Promise<Result>): Promise<Result> {
    const opening = this.#open();
    const call = this.#calls.run(() => opening.then(work));
    return call.catch((error: unknown) => Promise.reject(storageErrorOf(error)));
  }

  #open(): Promise<Cipher> {
    if (this.#opening) return this.#opening;
    const opening = this.#calls.settled().then(async () => {
      const cipher = this.#cipher ?? (await this.#askForKey());
      await openStore(this.#storage, cipher);
      this.#cipher = cipher;
      return cipher;
    });
    this.#opening = opening;
    opening.catch(() => {
      if (this.#opening === opening) this.#opening = undefined;
    });
    return opening;
  }

  #askForKey(): Promise<Cipher> {
    this.#awaitsKey = true;
    return this.#source().finally(() => {
      this.#awaitsKey = false;
    });
  }
}
