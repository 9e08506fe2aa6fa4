/** What the upkeep of the server's values needs from the device of one user in one tab. */
import type { SyncHost } from '../auto-sync/host.ts';
import type { OnlineLink } from '../link/online-link.ts';

export interface ValuesHost
  extends Pick<SyncHost, 'signal' | 'connection' | 'reader' | 'shown' | 'store' | 'until' | 'checkWaiters'> {
  readonly link: OnlineLink;
}
