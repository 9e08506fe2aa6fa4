/** Sends operations straight to the server, and finds out whether the server can be reached. */
import { lineLimits } from '../../../common/limits/lines.ts';
import type { RequestOptions } from '../../connection/connection.ts';
import { probes } from '../../connection/documents.ts';
import { RequestError, raise } from '../../connection/request-error.ts';
import { sleep } from '../../connection/retry-after.ts';
import { anySignal, timeoutSignal } from '../../connection/signals.ts';
import { resultFrom } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import type { OnlineLink } from './online-link.ts';
import { overdueCode } from './overdue.ts';
import { resolveFileUrls } from './server-file-urls.ts';

/** How long an operation waits for the outbox or the sync, while the server answers. */
export const patienceMilliseconds = 15_000;

const probeMilliseconds = 1_000;

/** A request gives up only after its second attempt, which may reach another replica. */
const afterSecondAttempt = (error: unknown, attempt: number) => attempt > 0 && raise(error);

/** Probes the server. A refusal of the user's token counts as offline, since no operation could succeed either. */
export async function isOnline({ connection, user }: OnlineLink): Promise<boolean> {
  const ended = new AbortController();
  // On a busy network the probe waits behind other bytes, so it is aborted early only if no bytes arrive at all.
  void connection.watchdog.fallsSilent(ended.signal).then(() => ended.abort());
  const signal = anySignal([ended.signal, timeoutSignal(lineLimits.queueMilliseconds)]);
  const options = { user, signal, isPrompt: true, waiting: raise, failed: afterSecondAttempt };
  return await connection
    .request(probes.typename, {}, options)
    .then(Boolean, () => false)
    .finally(() => ended.abort());
}

/** Whether bytes of any answer have arrived within so many milliseconds, which makes a probe needless. */
const hasHeard = ({ connection }: OnlineLink, milliseconds: number): boolean =>
  connection.status.get().isConnected && performance.now() - connection.watchdog.heardAt < milliseconds;

/** Like `isOnline`, but gives up sooner on a silent network. It is for a caller that has the device's answer. */
export async function isHeardSoon(link: OnlineLink): Promise<boolean> {
  const { quietMilliseconds } = lineLimits;
  const ended = new AbortController();
  const quiet = sleep(performance.now() + quietMilliseconds, ended.signal);
  const hasHeardOthers = quiet.then(() => hasHeard(link, quietMilliseconds));
  return await Promise.race([isOnline(link), hasHeardOthers]).finally(() => ended.abort());
}

/** Whether a long upload is making progress. It probes the server itself. */
function isUploading({ connection }: OnlineLink): boolean {
  const { error } = connection.status.get();
  const isFailing = error !== undefined && error.code !== overdueCode;
  return connection.watchdog.uploadMilliseconds > probeMilliseconds && !isFailing;
}

/**
 * Waits for a condition as long as the server answers, up to `patienceMilliseconds`. The time of a long upload is not
 * counted, because the condition may depend on it.
 * @returns whether the condition holds
 */
export async function whileOnline(link: OnlineLink, holds: () => boolean): Promise<boolean> {
  let waited = 0;
  while (waited < patienceMilliseconds && !holds()) {
    const uploads = isUploading(link);
    const trustsStatus = waited === 0 || uploads;
    const online = (trustsStatus && link.connection.status.get().isConnected) || isOnline(link);
    const held = link.until(holds, timeoutSignal(probeMilliseconds));
    const goesOn = await Promise.race([online, held.then(() => holds() || online)]);
    if (!goesOn || link.signal.aborted) break;
    await held;
    if (!uploads) waited += probeMilliseconds;
  }
  return holds();
}

/** A slow answer and a silent network look alike, until a probe gets no answer either. */
async function untilOffline(link: OnlineLink, signal: AbortSignal): Promise<void> {
  const interval = 3 * probeMilliseconds;
  const isReachable = async () => hasHeard(link, interval) || (await isOnline(link)) || hasHeard(link, interval);
  do await sleep(performance.now() + interval, signal);
  while (!signal.aborted && (await isReachable()));
}

/** @returns the server's result, also if it is a refusal; undefined if the server does not answer */
export async function askServer(
  link: OnlineLink,
  body: object,
  headers?: RequestOptions['headers'],
  checkToken?: RequestOptions['checkToken'],
): Promise<Result | undefined> {
  const { connection, user, token } = link;
  const ended = new AbortController();
  void untilOffline(link, ended.signal).then(() => ended.abort());
  try {
    const signal = anySignal([link.signal, ended.signal]);
    const options = { user, signal, token, member: 'data', waiting: raise, headers, checkToken };
    const answer = await connection.post('', body, { ...options, failed: afterSecondAttempt });
    link.device?.contacted(answer.token);
    resolveFileUrls(answer.data, connection);
    return resultFrom('server', answer.data);
  } catch (error) {
    if (!(error instanceof RequestError)) return undefined;
    // For an operation that needs another site, the device is as good as offline.
    if (error.errors[0]?.extensions?.needs) return undefined;
    return resultFrom('server', error.answer ?? { errors: error.errors });
  } finally {
    ended.abort();
  }
}
