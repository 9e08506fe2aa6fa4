/** `client.status`: the status of the connection, with what only the device knows. */
import { memoized } from '../../../common/memoized.ts';
import type { Connection } from '../../connection/connection.ts';
import type { RequestError } from '../../connection/request-error.ts';
import { type RefusedWrite, type Status, statusOf } from '../../connection/status.ts';
import { type Store, WritableStore } from '../../connection/store.ts';
import type { ClientStatus, RefusedOperation } from '../api/types.ts';
import { noLostRows } from '../lost/no-lost-rows.ts';
import { errorOf, type StorageState } from '../storage/transitions.ts';
import type { Device } from './user-device.ts';

const nothingUnsent: ClientStatus['unsent'] = [];

/** The connection also lists the refused writes of Yjs and of the adapters, which cannot be retried. */
const operationsIn = memoized((refused: readonly RefusedWrite[]) =>
  refused.filter((write): write is RefusedOperation => 'retry' in write),
);

function storageStatusOf(state: StorageState, isConnected: boolean): ClientStatus['storage'] {
  if (errorOf(state)) return 'unavailable';
  // Offline, the rows cannot catch up, and the device already answers with those that it has.
  if (state.kind === 'resuming') return isConnected ? 'opening' : 'ready';
  return state.kind === 'ready' ? 'ready' : 'opening';
}

export class ClientStatusSource {
  readonly store: WritableStore<ClientStatus>;
  readonly #connection: Connection;
  readonly #storage: Store<StorageState>;
  /** Says `loading` while no session is open. */
  readonly #opening: Status;
  readonly #storagePart: Status;
  #device: Device | undefined;

  constructor(connection: Connection, storage: Store<StorageState>) {
    this.#connection = connection;
    this.#storage = storage;
    this.#storagePart = statusOf(connection).part();
    this.#opening = statusOf(connection).part();
    this.#opening.set({ loading: { loaded: 0 } });
    this.store = new WritableStore(this.#present());
    connection.status.subscribe(() => this.#update());
    connection.bulkParts.endpoint.url.subscribe(() => this.#update());
    storage.subscribe(() => {
      this.#storagePart.set({ error: errorOf(storage.get()) });
      this.#update();
    });
  }

  /** @param device that of the present user; undefined while it opens */
  follow(device: Device | undefined): void {
    const isNew = device !== this.#device;
    this.#device = device;
    if (isNew) this.#opening.set(device ? { loading: undefined, error: undefined } : { loading: { loaded: 0 } });
    this.#update();
  }

  /** Drops the lost rows from the status, since they are the user's data. */
  close(): void {
    this.#device = undefined;
    this.store.set({ ...this.store.get(), lost: noLostRows });
  }

  cannotOpen(error: RequestError): void {
    this.#opening.set({ error });
  }

  #present(): ClientStatus {
    const status = this.#connection.status.get();
    const lastSyncedAt = this.#device?.session.store.copy.syncedAt;
    return {
      unsent: nothingUnsent,
      ...status,
      refused: operationsIn(status.refused),
      lost: this.#device?.later.lostRows ?? noLostRows,
      storage: storageStatusOf(this.#storage.get(), status.isConnected),
      url: this.#connection.bulkParts.endpoint.url.get(),
      ...(lastSyncedAt !== undefined && { lastSyncedAt }),
    };
  }

  #update(): void {
    const former = this.store.get();
    const next = this.#present();
    const isSame = Object.keys({ ...former, ...next }).every(
      (name) => Reflect.get(former, name) === Reflect.get(next, name),
    );
    if (!isSame) this.store.set(next);
  }
}
