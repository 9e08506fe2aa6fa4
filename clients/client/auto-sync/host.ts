/** What `autoSync` needs from the device of one user in one tab. */
import type { Connection } from '../../connection/connection.ts';
import type { Status } from '../../connection/status.ts';
import type { SyncReader } from '../../sync/sync-reader.ts';
import type { DeviceStore } from '../rows/device-store.ts';
import type { ScopeName } from '../rows/scopes.ts';
import type { ShownState } from '../rows/shown-state.ts';

export interface DeviceRows {
  readonly shown: ShownState;
  readonly store: Pick<DeviceStore, 'copy' | 'error' | 'inTurn' | 'reshape' | 'settled'>;
}

export interface SyncHost extends DeviceRows {
  readonly signal: AbortSignal;
  readonly status: Status;
  readonly connection: Pick<Connection, 'status'>;
  /** Undefined unless this tab is the leader, which runs the sync. */
  readonly reader: Pick<SyncReader, 'isLive' | 'error' | 'hasAllScopes'> | undefined;
  readonly declaredScopes: readonly ScopeName[];
  /** Makes this tab the leader. */
  lead(): Promise<void>;
  /** Hands the present scopes to the sync. */
  followScopes(): Promise<void>;
  /** @returns false if the device closes, or the signal ends, before the condition holds */
  until(holds: () => boolean, signal?: AbortSignal): Promise<boolean>;
  /** Tests the conditions of `until` again. */
  checkWaiters(): void;
}

/**
 * Whether the storage has all rows that the device shows. A device whose commit has failed goes on in memory.
 * The test runs as a task of the store, because a commit that is under way has not succeeded yet.
 */
export async function areRowsStored({ store }: DeviceRows): Promise<boolean> {
  let isSaved = false;
  await store.inTurn(() => {
    isSaved = store.copy.isSaved;
  });
  return isSaved;
}
