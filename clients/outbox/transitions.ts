/**
 * The state machine of a write. Pure, and the only part of the outbox that reads error codes.
 *
 *   queued ──claimed──▶ sent ──accepted──▶ (deleted)
 *                       ▲  ├───refused───▶ refused ──dismissed──▶ (deleted)
 *               claimed │  ▼ deferred
 *                     deferred
 *
 * W5. A write is given up only if the server refuses it for good, the network blocks it, or the app cancels it.
 * A refusal is not final if the write has overtaken an older write, which it may need.
 * A write that a disconnected replica cannot take is deferred: it lets others overtake it, and keeps its key.
 */
import { isRecord } from '../../common/is-record.ts';
import { erasureIn, unlessErased } from '../connection/refused-writes.ts';
import {
  BlockedError,
  finalErrors,
  isServerFault,
  lackIn,
  notSignedIn,
  RequestError,
  tokenOfError,
} from '../connection/request-error.ts';
import { type Deferral, isJudged, isOperation, type OutboxWrite } from './outbox-write.ts';

export type Verdict =
  /** `isSkipped` stands in for the mark in the answer, if only a fence has found the commit. */
  | {
      readonly kind: 'accepted';
      readonly token: string | undefined;
      readonly answer?: unknown;
      readonly isSkipped?: boolean;
    }
  | { readonly kind: 'deferred'; readonly deferral: Deferral; readonly error: RequestError | undefined }
  | { readonly kind: 'refused'; readonly error: RequestError };

/** Longer than most answers take, and short enough to wait for after a tab was killed. */
export const leaseMilliseconds = 2_000;

/** After so many failures, which may be at several replicas, a write stops holding up the others. */
const failuresInFront = { fault: 3, unavailable: 3, unanswered: 10 };

/** With the pauses between them, a resolver's passing fault has about 10 seconds to end. */
const operationFaults = 7;

/** Refusals that no other write can have caused. */
const ownFaults: ReadonlySet<string> = new Set([
  'BAD_USER_INPUT',
  'IDEMPOTENCY_EXPIRED',
  'PAYLOAD_TOO_LARGE',
  'REQUEST_BLOCKED',
]);

/** For how many more milliseconds another tab has the write. A lease from before the clock was set back is over. */
export function leasedFor({ lease }: OutboxWrite, tab: string, now: number): number {
  const left = lease === undefined || lease.tab === tab ? 0 : lease.until - now;
  return left > leaseMilliseconds ? 0 : Math.max(0, left);
}

export type Attempt = Pick<OutboxWrite, 'since' | 'generation'>;

/** @returns undefined if this tab may not send the write now */
export function claimed(write: OutboxWrite, tab: string, now: number, attempt: Attempt = {}): OutboxWrite | undefined {
  const { since, generation = 0 } = attempt;
  if (isJudged(write) || write.isCancelling) return undefined;
  if (leasedFor(write, tab, now) > 0 || generation < (write.generation ?? 0)) return undefined;
  return {
    ...write,
    state: 'sent',
    lease: { tab, until: now + leaseMilliseconds },
    since: write.since ?? since,
    generation,
  };
}

/** @returns undefined if the write is done */
export function judged(write: OutboxWrite, verdict: Verdict): OutboxWrite | undefined {
  // The source of a placeholder knows whether further edits wait, and keeps refusals itself.
  if (write.request === undefined && verdict.kind !== 'deferred')
    return { ...write, state: 'queued', deferral: undefined, errors: undefined };
  if (verdict.kind === 'accepted') return isOperation(write.request) ? committed(write, verdict) : undefined;
  if (isJudged(write)) return write;
  const deferral = verdict.kind === 'deferred' ? verdict.deferral : undefined;
  const kept = verdict.kind === 'refused' ? withoutErasedRows(write, verdict.error) : write;
  return { ...kept, state: verdict.kind, lease: undefined, deferral, errors: verdict.error?.errors };
}

const skipProblem =
  'the resolver has not done what this mutation asked for, although its other writes are saved: see the result';

/** V140. A skipped operation is committed, but is listed like a refused one, so that its user keeps the input. */
function committed(write: OutboxWrite, verdict: Verdict & { kind: 'accepted' }): OutboxWrite {
  const { token, answer } = verdict;
  const { data, extensions } = isRecord(answer) ? answer : {};
  if (!verdict.isSkipped && !(isRecord(extensions) && extensions.skipped))
    return { ...write, state: 'accepted', acceptedAt: token ?? write.acceptedAt, errors: undefined };
  const skip = { code: 'SKIPPED', retry: 'never', ...(isRecord(data) && { result: { data } }) };
  const errors = [{ message: skipProblem, extensions: skip }];
  return { ...write, state: 'refused', acceptedAt: undefined, lease: undefined, errors };
}

export const isSkipped = (write: OutboxWrite | undefined): boolean =>
  write?.errors?.[0]?.extensions?.code === 'SKIPPED';

export const cancellationErrors = finalErrors('CANCELLED', 'the app has cancelled this mutation');

const asCancelled = (write: OutboxWrite): OutboxWrite => ({
  ...write,
  state: 'refused',
  errors: cancellationErrors,
  isCancelling: true,
});

export const isCancelled = (write: OutboxWrite): boolean => write.isCancelling === true && isRefusedForCertain(write);

export const isUntried = ({ state, since }: OutboxWrite): boolean => state === 'queued' && since === undefined;

/** Cancels a write. One that may already be on its way needs a fence first. */
export function cancelled(write: OutboxWrite): OutboxWrite {
  if (isJudged(write)) return write;
  return isUntried(write) ? asCancelled(write) : { ...write, isCancelling: true };
}

/** W36. A fence has found that the write was committed. */
export const verdictOnTakenKey = (error: RequestError): Verdict => ({
  kind: 'accepted',
  token: tokenOfError(error),
  ...(error.errors[0]?.extensions?.skipped === true && { isSkipped: true }),
});

/** @param refusal of the fence of a cancelled operation. If it leaves the outcome open, the operation goes on. */
export function afterFence(write: OutboxWrite, refusal: RequestError | undefined): OutboxWrite | undefined {
  if (isJudged(write)) return write;
  if (refusal === undefined) return asCancelled(write);
  return isKeyTaken(refusal) ? judged(write, verdictOnTakenKey(refusal)) : { ...write, isCancelling: false };
}

export const isRefusedForCertain = ({ state, errors = [] }: OutboxWrite): boolean =>
  state === 'refused' && !mayHaveCounted({ kind: 'refused', error: new RequestError(errors) });

function withoutErasedRows(write: OutboxWrite, error: RequestError): OutboxWrite {
  const [{ request }, { rows }] = [write, Object(write.request?.body)];
  if (!request || !Array.isArray(rows) || !erasureIn(error.errors)) return write;
  const body = { ...request.body, rows: rows.map((row) => unlessErased(row, error)) };
  return { ...write, request: { ...request, body } };
}

/** @returns undefined if the failure would meet every other write too */
export function deferralOf(error: unknown): keyof typeof failuresInFront | undefined {
  if (!(error instanceof RequestError)) return 'unanswered';
  // A firewall may answer in Tideline's place.
  if (error instanceof BlockedError && error.code === 'NOT_FOUND') return 'unanswered';
  if (error.code === 'STORE_UNAVAILABLE' || error.code === 'OUTCOME_UNKNOWN') return 'unavailable';
  if (lackIn(error.errors) === 'document') return 'unavailable';
  if (!isServerFault(error)) return undefined;
  return error.errors.every(({ extensions }) => extensions?.argument !== undefined) ? 'fault' : 'unanswered';
}

/** @param failures of this kind so far @returns undefined if the write is tried again before all others */
export function verdictOnFailure(error: unknown, failures: number): Verdict | undefined {
  const deferral = deferralOf(error);
  if (deferral === undefined || failures < failuresInFront[deferral]) return undefined;
  return { kind: 'deferred', deferral, error: error instanceof RequestError ? error : undefined };
}

/**
 * @param overtaken an older write that the server lacked
 * @param lacksOwner whether the write went without a token, although it may be a user's
 */
export function verdictOnRefusal(
  error: RequestError,
  overtaken: OutboxWrite | undefined,
  lacksOwner: boolean,
): Verdict {
  if (lacksOwner && (error.code === 'FORBIDDEN' || error.code === 'DOCUMENT_NOT_FOUND'))
    return { kind: 'deferred', deferral: 'anonymous', error: notSignedIn() };
  if (overtaken === undefined || ownFaults.has(error.code)) return { kind: 'refused', error };
  const remedy = overtaken.state === 'deferred' ? '' : ', for which that collection must be open';
  const older = isOperation(overtaken.request)
    ? 'an older mutation is sent'
    : `an older write to ${overtaken.collection} is sent${remedy}`;
  const reason = `the write stays until ${older}`;
  const errors = error.errors.map((each) => ({ ...each, message: `${each.message}; ${reason}` }));
  return { kind: 'deferred', deferral: 'overtook', error: new RequestError(errors) };
}

/** Whether the edits of a write could count twice if they were sent under another key. */
export const mayHaveCounted = (verdict: Verdict): boolean =>
  verdict.kind === 'deferred'
    ? verdict.deferral === 'unavailable' || verdict.deferral === 'unanswered'
    : verdict.kind === 'accepted' || ['IDEMPOTENCY_EXPIRED', 'SKIPPED'].includes(verdict.error.code);

/**
 * Whether to report an operation as refused because the server keeps failing on it, or does not trust its document. It
 * would otherwise hold up all later ones (V5).
 * @param failures how often it has failed
 */
export const endsOperation = (error: RequestError, failures: number): boolean =>
  error.code === 'UNTRUSTED_DOCUMENT' || (isServerFault(error) && failures >= operationFaults);

export const isReplicaBehind = (error: unknown): boolean =>
  error instanceof RequestError && error.code === 'REPLICA_BEHIND';

/** Whether another request has counted under the key: a fence, or the same write in the words of another release. */
export const isKeyTaken = ({ code }: RequestError): boolean => code === 'IDEMPOTENCY_MISMATCH';
