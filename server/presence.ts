/** Wires presence: the clocks of the machine, the shares of clients, and the channel to other replicas. */
import { presenceLimits } from '../common/limits/presence.ts';
import { Presence } from '../replica/presence/presence.ts';
import type { Store } from '../replica/store/store.ts';
import type { System } from './system.ts';
import { ClientShares } from './traffic/client-shares.ts';

export function openPresence(
  store: Store,
  { timers, elapsed, random }: System,
  closers: AsyncDisposableStack,
): Presence {
  const shares = new ClientShares(presenceLimits.presenceMembers);
  const presence = new Presence({ timers, elapsed, random, shares, openChannel: store.openPresenceChannel });
  closers.defer(() => presence.close());
  return presence;
}
