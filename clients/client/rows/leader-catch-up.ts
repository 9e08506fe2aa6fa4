/** How the tab that syncs waits until it has all that its replica has. */
import type { SyncReader } from '../../sync/sync-reader.ts';
import type { Session } from '../session/session.ts';

/**
 * L32. A probe's event comes behind the sync's. The server makes a further event only once that event has gone.
 * @returns false if the session no longer has this reader
 */
export async function catchUpAsLeader(
  session: Session,
  own: SyncReader,
  after: string | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const isLive = () => own.isLive && (after !== undefined || own.hasAllScopes);
  const live = () => session.until(() => session.reader !== own || isLive() || own.error !== undefined, signal);
  const { attempts } = own;
  own.hurry();
  await live();
  // A subscription that has opened since the call has all that its replica had then.
  const isFresh = after === undefined && own.attempts > attempts;
  for (let round = 0; round < 2 && !isFresh; round += 1) {
    const { whole } = own;
    await session.catchUps.flush(after, signal);
    await live();
    if (own.whole === whole) break;
  }
  await Promise.all([session.store.settled(), own.settled()]);
  if (session.reader !== own) return false;
  if (after === undefined && !isFresh && !signal.aborted) own.confirm(Date.now());
  return true;
}
