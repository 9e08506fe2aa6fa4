/** The operations that the server answers for a device, once it has the device's earlier writes. */
import { lineLimits } from '../../../common/limits/lines.ts';
import type { RequestOptions } from '../../connection/connection.ts';
import { probes } from '../../connection/documents.ts';
import { RequestError, raise } from '../../connection/request-error.ts';
import { sleep } from '../../connection/retry-after.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import type { OutboxWrite } from '../../outbox/outbox-write.ts';
import { resultFrom } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { Session } from '../session/session.ts';
import { overdueCode } from './overdue.ts';

/** For how many milliseconds an operation waits for the outbox or the sync, while the server answers. */
export const patienceMilliseconds = 15_000;

const probeMilliseconds = 1_000;

/** A second attempt may reach another replica. */
const afterSecondAttempt = (error: unknown, attempt: number) => attempt > 0 && raise(error);

/** A token that the server refuses counts as no answer. */
export async function isOnline({ connection, user }: Session): Promise<boolean> {
  const ended = new AbortController();
  // W50. On a busy line, the probe waits behind other bytes.
  void connection.watchdog.fallsSilent(ended.signal).then(() => ended.abort());
  const signal = anySignal([ended.signal, timeoutSignal(lineLimits.queueMilliseconds)]);
  const options = { user, signal, isPrompt: true, waiting: raise, failed: afterSecondAttempt };
  return await connection
    .request(probes.typename, {}, options)
    .then(Boolean, () => false)
    .finally(() => ended.abort());
}

/** Whether the line has brought bytes of an answer within so many milliseconds, which saves a probe. */
const hasHeard = ({ connection }: Session, milliseconds: number): boolean =>
  connection.status.get().isConnected && performance.now() - connection.watchdog.heardAt < milliseconds;

/** For a caller that has the device's answer at hand. `isOnline` takes longer to give up on a silent line. */
export async function isHeardSoon(session: Session): Promise<boolean> {
  const { quietMilliseconds } = lineLimits;
  const ended = new AbortController();
  const quiet = sleep(performance.now() + quietMilliseconds, ended.signal);
  const hasHeardOthers = quiet.then(() => hasHeard(session, quietMilliseconds));
  return await Promise.race([isOnline(session), hasHeardOthers]).finally(() => ended.abort());
}

/**
 * Waits for a condition as long as the server answers. The time of a long upload does not count against the patience.
 * @returns whether it holds
 */
export async function whileOnline(session: Session, holds: () => boolean): Promise<boolean> {
  const { status, watchdog } = session.connection;
  for (let waited = 0; waited < patienceMilliseconds && !holds(); ) {
    const { error } = status.get();
    const isFailing = error !== undefined && error.code !== overdueCode;
    // The upload has its own probes.
    const isUploading = watchdog.uploadMilliseconds > probeMilliseconds && !isFailing;
    const isKnown = (waited === 0 || isUploading) && status.get().isConnected;
    const online = isKnown || isOnline(session);
    const held = session.until(holds, timeoutSignal(probeMilliseconds));
    if ((await Promise.race([online, held.then(() => holds() || online)])) === false || session.signal.aborted) break;
    await held;
    if (!isUploading) waited += probeMilliseconds;
  }
  return holds();
}

/** A slow answer and a silent network look alike, until a probe gets no answer either. */
async function untilOffline(session: Session, signal: AbortSignal): Promise<void> {
  const interval = 3 * probeMilliseconds;
  do await sleep(performance.now() + interval, signal);
  while (!signal.aborted && (hasHeard(session, interval) || (await isOnline(session)) || hasHeard(session, interval)));
}

/** V23. An upload may take hours, so what needs the server waits only so long for the operations behind it. */
const uploadPatienceMilliseconds = 3_000;

/** A test whether the server has all operations that were made up to now. */
export function haveArrived({ store, queue }: Session): () => boolean {
  const [now, begun] = [queue.outbox.now(), performance.now()];
  const isGivenUp = (write: OutboxWrite) =>
    (queue.uploads?.isPaused || performance.now() - begun > uploadPatienceMilliseconds) && queue.isAside(write);
  return () => !store.findPending((write) => write.state !== 'accepted' && write.made.last <= now && !isGivenUp(write));
}

/** @returns undefined if the server does not answer */
export async function askServer(
  session: Session,
  body: object,
  headers?: RequestOptions['headers'],
): Promise<Result | undefined> {
  const { connection, user, queue } = session;
  const ended = new AbortController();
  void untilOffline(session, ended.signal).then(() => ended.abort());
  try {
    const signal = anySignal([session.signal, ended.signal]);
    const options = { user, signal, token: queue.outbox.token, member: 'data', waiting: raise, headers };
    const answer = await connection.post('', body, { ...options, failed: afterSecondAttempt });
    session.seen.noteContact(answer.token);
    return resultFrom('server', answer.data);
  } catch (error) {
    return error instanceof RequestError ? resultFrom('server', error.answer ?? { errors: error.errors }) : undefined;
  } finally {
    ended.abort();
  }
}
