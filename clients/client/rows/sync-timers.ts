/** The regular looks of a session at its sync. */
import type { SyncReader } from '../../sync/sync-reader.ts';
import type { DeviceStore } from './device-store.ts';

/** If the sync has not named an accepted operation by then, as at another linked site, it opens again to ask. */
const inclusionMilliseconds = 5_000;

/** So often `lastSyncedAt` moves on while nothing changes. */
const confirmationMilliseconds = 60_000;

/** @param reader gives undefined in a tab that follows */
export function startSyncTimers(store: DeviceStore, reader: () => SyncReader | undefined, ended: AbortSignal): void {
  let overdue: string | undefined;
  const asking = setInterval(() => {
    const key = store.findPending(({ state }) => state === 'accepted')?.key;
    if (key !== undefined && key === overdue && reader()?.isLive) reader()?.restart();
    overdue = key;
  }, inclusionMilliseconds);
  let liveAt: number | undefined;
  const confirming = setInterval(() => {
    // A line that was dead at the last look has been noticed since.
    if (liveAt !== undefined && liveAt > (store.copy.syncedAt ?? 0)) reader()?.confirm(liveAt);
    liveAt = reader()?.isLive ? Date.now() : undefined;
  }, confirmationMilliseconds);
  ended.addEventListener('abort', () => {
    clearInterval(asking);
    clearInterval(confirming);
  });
}
