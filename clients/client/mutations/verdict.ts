/** The waits between storing a mutation and giving its caller the server's result. */
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import { isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { isCancelled, isSkipped } from '../../outbox/transitions.ts';
import type { Result } from '../api/types.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { isHeardSoon, patienceMilliseconds, whileOnline } from '../link/server-operations.ts';
import { isBehind } from '../seen/token-order.ts';
import { isBypassed } from '../storage/transitions.ts';
import type { MutationSession, MutationsOptions } from './host.ts';
import type { MutationEvent } from './transitions.ts';

/** A committed mutation waits this long for its effects to show on the device. */
export const showMilliseconds = 3_000;

/** The server runs the live queries that one write has changed one by one, so their results are a little apart. */
const stragglerMilliseconds = 100;

/** What the stored record of a mutation says about it. @returns undefined if it has not been sent yet */
export function eventOf(write: OutboxWrite | undefined): MutationEvent | undefined {
  if (write === undefined) return { kind: 'removed' };
  if (isCancelled(write)) return { kind: 'cancelled' };
  if (isSkipped(write)) return { kind: 'committed' };
  if (isJudged(write))
    return write.state === 'refused' ? { kind: 'refused', errors: write.errors } : { kind: 'committed' };
  const errors = write.errors ?? write.lastErrors;
  if (errors !== undefined || write.state === 'deferred') return { kind: 'deferred', errors };
  return write.state === 'sent' ? { kind: 'sent' } : undefined;
}

/** What the resolver returned for a mutation that it has skipped. The cast is safe, as only that is stored here. */
export const resolverResultOf = ({ errors }: OutboxWrite) =>
  errors?.[0]?.extensions?.result as Pick<Result, 'data'> | undefined;

/** Gives up offline, and after 15 seconds even during a long upload. */
export async function whilePatient(link: OnlineLink, session: MutationSession, isOver: () => boolean): Promise<void> {
  const patience = timeoutSignal(patienceMilliseconds);
  const wait = async () => {
    const mayBeOnline = link.connection.status.get().isConnected || (await isHeardSoon(link));
    if (mayBeOnline) await whileOnline(link, () => isOver() || patience.aborted);
  };
  await Promise.race([wait(), session.until(isOver, patience)]);
}

/** Waits a while for all watches to show the version of a token. */
export async function untilShown(session: MutationSession, token: string | undefined): Promise<void> {
  const { status, catchUps, queue } = session;
  if (status.get().error) return;
  const limit = timeoutSignal(showMilliseconds);
  // A follower gets its rows from the leader, but the answers to its live queries over its own socket.
  await Promise.all([catchUps.run(token, limit), queue.isReady() || catchUps.flush(token, limit)]);
}

/**
 * Like `untilShown`, for the watches that the server answers. To ask the server takes a further round trip, whereas the
 * results of the changed watches travel beside the mutation's answer. Whichever comes first ends the wait.
 */
export async function untilShownByServer({ link, storage }: MutationsOptions, token: string): Promise<void> {
  const tokens = () => [...link.watchTokens.values()];
  const isCurrent = (shown: string | undefined) => isBehind(shown, token) === false;
  const haveAll = () => tokens().every(isCurrent);
  // A watch that the write does not change gets no result, so one watch speaks for all that are running.
  const hasOne = () => tokens().some(isCurrent) && tokens().every(Boolean);
  // The watches of a usable storage get their rows from the sync.
  const isPushed = () => isBypassed(storage.get()) && (haveAll() || hasOne());
  const ended = new AbortController();
  const limit = anySignal([ended.signal, timeoutSignal(showMilliseconds)]);
  await Promise.race([link.connection.shown(token, limit), link.until(isPushed, limit)]).finally(() => ended.abort());
  await link.until(haveAll, timeoutSignal(stragglerMilliseconds));
}
