/** The waits between storing a mutation and giving its caller the server's result. */
import { timeoutSignal } from '../../connection/signals.ts';
import { isJudged, type OutboxWrite } from '../../outbox/outbox-write.ts';
import { isCancelled } from '../../outbox/transitions.ts';
import type { OnlineLink } from '../link/online-link.ts';
import { isHeardSoon, patienceMilliseconds, whileOnline } from '../link/server-operations.ts';
import type { MutationSession } from './host.ts';
import type { MutationEvent } from './transitions.ts';

/** A committed mutation waits this long for its effects to show on the device. */
export const showMilliseconds = 3_000;

/** What the stored record of a mutation says about it. @returns undefined if it has not been sent yet */
export function eventOf(write: OutboxWrite | undefined): MutationEvent | undefined {
  if (write === undefined) return { kind: 'removed' };
  if (isCancelled(write)) return { kind: 'cancelled' };
  if (isJudged(write))
    return write.state === 'refused' ? { kind: 'refused', errors: write.errors } : { kind: 'committed' };
  const errors = write.errors ?? write.lastErrors;
  if (errors !== undefined || write.state === 'deferred') return { kind: 'deferred', errors };
  return write.state === 'sent' ? { kind: 'sent' } : undefined;
}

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
