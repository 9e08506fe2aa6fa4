/**
 * The storage of an adapter's writes, as an encrypted client finds it. A page finds all stores of its origin, also
 * those of other apps and other keys. So a plain store stays plain until an adapter on this page uses it.
 */
import { Lock } from '../connection/lock.ts';
import { hasHeader } from '../storage/encryption-port.ts';
import type { DeviceStorage, EncryptableStorage } from '../storage/storage.ts';

export class FoundStorage implements EncryptableStorage {
  readonly #plain: DeviceStorage;
  readonly #encrypted: DeviceStorage;
  readonly #choices = new Lock();
  #isEncrypted = false;

  constructor(plain: DeviceStorage, encrypted: DeviceStorage, unlocked: Promise<void>) {
    this.#plain = plain;
    this.#encrypted = encrypted;
    void this.#choices.run(() => unlocked);
  }

  readonly read: DeviceStorage['read'] = async (prefix) => await (await this.#choose()).read(prefix);
  readonly update: DeviceStorage['update'] = async (...given) => await (await this.#choose()).update(...given);
  readonly onEnd: DeviceStorage['onEnd'] = (listener) => this.#plain.onEnd(listener);

  encrypt(): boolean {
    const wasPlain = !this.#isEncrypted;
    this.#isEncrypted = true;
    return wasPlain;
  }

  /** Another tab may encrypt the store at any time. */
  #choose(): Promise<DeviceStorage> {
    return this.#choices.run(async () => {
      if (!this.#isEncrypted && (await hasHeader(this.#plain))) this.encrypt();
      return this.#isEncrypted ? this.#encrypted : this.#plain;
    });
  }
}
