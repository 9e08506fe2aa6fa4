/** Keeps in the device's storage which claims name a user, because only browsers have `localStorage`. */
import { ignore } from '../../../common/ignore.ts';
import type { SubjectClaims, SubjectClaimsStore } from '../../connection/token-users.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { StorageMonitor } from '../storage/storage-monitor.ts';

const key = 'subject claims';

export function storedSubjectClaims(
  storage: DeviceStorage,
  monitor: Pick<StorageMonitor, 'unlessHanging'>,
  isClosed: () => boolean,
): SubjectClaimsStore {
  return {
    async read() {
      const found = await monitor.unlessHanging(storage.read(key).catch(ignore));
      // The cast is safe, because only this file writes the entry.
      return found?.get(key) as SubjectClaims | undefined;
    },
    write(claims) {
      // A late answer must not open the storage again. Without the entry, the next page asks the server.
      if (!isClosed()) storage.update([], () => new Map([[key, claims]])).catch(ignore);
    },
  };
}
