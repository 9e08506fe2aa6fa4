/** The leader's part of a catch-up: it waits until its sync has delivered all that its replica has. */
import type { SyncReader } from '../../sync/sync-reader.ts';
import type { CatchUps } from './catch-ups.ts';
import type { DeviceStore } from './device-store.ts';

export interface CatchUpContext {
  /** Undefined once the tab has lost the lead. */
  readonly reader: SyncReader | undefined;
  readonly catchUps: Pick<CatchUps, 'flush'>;
  readonly store: Pick<DeviceStore, 'settled'>;
  /** Resolves once the condition holds, or the signal aborts. */
  until(holds: () => boolean, signal: AbortSignal): Promise<boolean>;
}

/**
 * The events of one connection keep their order, so a probe's event arrives after the sync's pending one (L32). But the
 * server makes the sync's next event only once the former one has left. So if a version has arrived during the first
 * probe, another may be pending, and a second probe waits for that one.
 * @param after the token of a version that the rows must include
 * @returns false if the reader has been closed or replaced meanwhile
 */
export async function catchUpAsLeader(
  context: CatchUpContext,
  own: SyncReader,
  after: string | undefined,
  signal: AbortSignal,
): Promise<boolean> {
  const isLive = () => own.isLive && (after !== undefined || own.hasAllScopes);
  const live = () => context.until(() => context.reader !== own || isLive() || own.error !== undefined, signal);
  const { attempts } = own;
  own.hurry();
  await live();
  // A subscription that has opened since the call starts from the replica's present state, so it needs no probe.
  const isFresh = after === undefined && own.attempts > attempts;
  for (let round = 0; round < 2 && !isFresh; round += 1) {
    const { whole } = own;
    await context.catchUps.flush(after, signal);
    await live();
    if (own.whole === whole) break;
  }
  await Promise.all([context.store.settled(), own.settled()]);
  if (context.reader !== own) return false;
  if (after === undefined && !isFresh && !signal.aborted) own.confirm(Date.now());
  return true;
}
