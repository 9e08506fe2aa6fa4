/** Connects a session to the server's values that `autoSync` keeps for its queries. */
import { ignore } from '../../../common/ignore.ts';
import { anySignal } from '../../connection/signals.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { partOf } from '../storage/user-storage.ts';
import { KeptValues } from '../values/kept-values.ts';
import { StoredValues } from '../values/stored-values.ts';
import type { Session } from './session.ts';

export class SessionValues {
  /** Undefined without `autoSync`. */
  readonly kept: KeptValues | undefined;
  readonly #session: Session;
  readonly #stored: StoredValues;

  constructor(session: Session, storage: DeviceStorage, device: string, reads: KeptValues['reads']) {
    const { autoSync, user } = session;
    // Node warns of more than ten listeners on one signal.
    const signal = anySignal([(autoSync ?? session).signal]);
    const heard = (keys: readonly string[]) => (this.kept ? this.kept.heard(keys) : this.wake());
    this.#session = session;
    this.#stored = new StoredValues(partOf(storage, user), device, signal, heard);
    this.kept = autoSync && new KeptValues(session, autoSync, this.#stored, reads);
  }

  /** @param opening that of the session, which loads the kept queries */
  async open(opening: Promise<void>): Promise<void> {
    await Promise.all([this.#stored.load(), opening]);
    this.kept?.open();
    this.wake();
  }

  /** Call it before the session closes, and after an eviction. */
  async saved(): Promise<void> {
    await this.kept?.save().catch(ignore);
  }

  /** Call it whenever the store or the lead may have changed. */
  wake(): void {
    this.kept?.wake();
    if (this.kept || !this.#session.reader) return;
    // Without `autoSync`, nothing else would drop the values that an earlier client with it has stored.
    this.#stored.clear();
    void this.#stored.save().catch(ignore);
  }
}
