/**
 * Answers a query once. The device answers what its rows cover, and the server the rest. Without a usable
 * storage, the server comes first. The steps come in a fixed order, so this needs no state machine.
 */
import { lineLimits } from '../../../common/limits/lines.ts';
import { temporaryErrors } from '../../connection/request-error.ts';
import { timeoutSignal } from '../../connection/signals.ts';
import { ServerAnswer } from '../../device/values/server-answer.ts';
import { type ClientRequest, identifying } from '../api/requests.ts';
import { resultFrom } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import { askServer, patienceMilliseconds, whileOnline } from '../link/server-operations.ts';
import { copier } from './copies.ts';
import { type Device, type ReadSession, type Sources, storageErrorsOf, usableDevice } from './device.ts';
import { offlineResult, partialOffline } from './offline-result.ts';
import type { Policy } from './policy.ts';
import { needsCatchUp } from './screen.ts';
import { catchUp } from './waits.ts';

const notOpened = temporaryErrors('STORAGE_FAILED', "the device's storage has not opened yet: go online, or try again");

export async function executeQuery(sources: Sources, request: ClientRequest, policy: Policy): Promise<Result> {
  const result = await answer(sources, request, policy);
  const session = usableDevice(sources)?.session;
  if (!session || !needsCatchUp(result, { policy, isFirstCatchUpDue: session.catchUps.isFirstDue })) return result;
  // A catch-up ends with a commit, so it would hang together with the storage.
  const ended = new AbortController();
  const bypassed = sources.link.until(() => usableDevice(sources) === undefined, ended.signal);
  await Promise.race([catchUp(session, policy), bypassed]);
  ended.abort();
  return session.signal.aborted ? result : await answer(sources, request, policy);
}

async function answer(sources: Sources, request: ClientRequest, policy: Policy): Promise<Result> {
  const device = usableDevice(sources);
  const local = device && (await device.session.shown.query(request, 'shown'));
  if (local?.kind === 'answered') {
    // No later result will replace a blank, so the server's URL is better for a picture that is slow to download.
    const lacksPicture =
      sources.link.connection.status.get().isConnected && device?.session.shown.files.hasBlank(local);
    return (lacksPicture && (await fromServer(sources, request))) || resultFrom('device', local.result);
  }
  const result = await fromServer(sources, request);
  device?.warnings.serverAsked(request, result);
  return result ?? (await offline(sources, request, policy));
}

/** @returns undefined if the server does not answer, or does not get the user's earlier writes */
async function fromServer(sources: Sources, request: ClientRequest): Promise<Result | undefined> {
  const { link } = sources;
  const { body, headers } = identifying(request);
  const hasWrites = await whileOnline(link, link.earlierWrites());
  const result = hasWrites ? await askServer(link, body, headers) : undefined;
  if (result === undefined) return undefined;
  const served = new ServerAnswer(result, request);
  usableDevice(sources)?.kept?.take(request, served);
  sources.device?.session.seen.noteShown(served);
  return copier()(resultFrom('server', served.result));
}

async function offline(sources: Sources, request: ClientRequest, policy: Policy): Promise<Result> {
  // A storage that hangs may only be slow, and offline nobody else can answer.
  if (!sources.device)
    await sources.link.until(() => sources.device !== undefined, timeoutSignal(patienceMilliseconds));
  const result = sources.device && (await fromDevice(sources.device, request, policy));
  const errors = storageErrorsOf(sources);
  if (result && (result.data !== undefined || errors === undefined)) return result;
  return resultFrom('device', { errors: errors ?? notOpened });
}

/** A chunk that fails to load counts as an attempt to sync. */
const awaitsChunk = ({ shown, hasTried }: ReadSession): boolean => shown.engine?.isExtended === false && !hasTried;

async function fromDevice({ session, kept }: Device, request: ClientRequest, policy: Policy): Promise<Result> {
  const values = kept?.of(request);
  const partial = partialOffline(session, request, policy);
  const filled = { ...request, values, partial, strictNonNull: policy.strictNonNull };
  let local = await session.shown.query(filled, 'shown');
  if (local.kind === 'uncovered' && awaitsChunk(session)) {
    // The device may lack only code, which is on its way from the browser's cache.
    await session.link.until(() => !awaitsChunk(session), timeoutSignal(lineLimits.offlineMilliseconds));
    local = await session.shown.query(filled, 'shown');
  }
  if (local.kind === 'answered') return resultFrom('device', local.result);
  const result = offlineResult(local, values);
  if (result.data && values instanceof ServerAnswer) session.seen.noteShown(values);
  return copier()(result);
}
