/**
 * Reports when the transaction of an idempotency key becomes visible, so that a sync can tell its device which
 * operations a version includes.
 */
import type { Delta } from '../crdt/delta.ts';
import type { KeyListener, ShownKeys } from '../replica.ts';
import { hubRequestIn, hubRequestsCollection } from '../sites/requests/request-records.ts';
import { isSkipped } from '../skip-mark.ts';
import type { PreparedTransaction } from '../state/prefix/prefix.ts';
import type { StateWatcher } from '../state/roles.ts';
import type { ReplicaState } from '../state/state.ts';
import type { Durability } from '../sync/durability.ts';
import type { IdempotentRequests } from './idempotent-requests.ts';

export class KeyWatches implements ShownKeys, StateWatcher {
  readonly #requests: IdempotentRequests;
  readonly #durability: Durability;
  readonly #byClient = new Map<string | undefined, Set<KeyListener>>();

  constructor(state: ReplicaState, requests: IdempotentRequests, durability: Durability) {
    this.#durability = durability;
    this.#requests = requests;
    state.watch(this);
  }

  fingerprintOf(key: string): string | undefined {
    return this.#requests.known(key)?.fingerprint;
  }

  isSkipped(key: string): boolean {
    return isSkipped(this.#requests.known(key));
  }

  reachBackTo(stamp: number): boolean {
    return this.#requests.reachBackTo(stamp);
  }

  flushed(): Promise<void> | undefined {
    return this.#durability.flushed();
  }

  watch(client: string, listener: KeyListener): Disposable {
    const listeners = this.#byClient.getOrInsertComputed(client, () => new Set());
    listeners.add(listener);
    return {
      [Symbol.dispose]: () => {
        if (listeners.delete(listener) && listeners.size === 0) this.#byClient.delete(client);
      },
    };
  }

  applied({ delta, isVoid, after }: PreparedTransaction): void {
    if (isVoid) return;
    this.#tell(delta, delta.idempotency?.fingerprint);
    if (delta.refresh) this.#tellOfRefresh(after);
  }

  journaled(delta: Delta): void {
    if (delta.idempotency) this.#tell(delta, this.fingerprintOf(delta.idempotency.key));
  }

  rebased(): void {
    for (const listeners of this.#byClient.values()) for (const listener of listeners) listener.lostTrack();
  }

  /** S60. A refresh brings the records of the hub's requests together with their effects. */
  #tellOfRefresh(records: PreparedTransaction['after']): void {
    for (const { collection, state } of records) {
      const request = collection === hubRequestsCollection ? hubRequestIn(state) : undefined;
      if (request === undefined || isSkipped(request.counted)) continue;
      const { key, fingerprint } = request.counted;
      for (const listener of this.#byClient.get(request.client) ?? []) listener.counted(key, fingerprint);
    }
  }

  #tell({ idempotency, earlier }: Delta, fingerprint: string | undefined): void {
    if (idempotency === undefined || fingerprint === undefined || isSkipped(idempotency)) return;
    for (const listener of this.#byClient.get(earlier?.client) ?? []) listener.counted(idempotency.key, fingerprint);
  }
}
