/** Posts one write until there is a verdict. Each attempt has the same idempotency key. */
import type { Connection } from '../connection/connection.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { BlockedError, RequestError } from '../connection/request-error.ts';
import { anySignal } from '../connection/signals.ts';
import type { SiteClock } from '../connection/site-clock.ts';
import { type Causality, nothingSeen, type OutboxWrite } from './outbox-write.ts';
import { deferralOf, isReplicaBehind, isSeenUnknown, type Verdict } from './transitions.ts';
import type { LateRequest } from './write-source.ts';

export interface Claim {
  readonly since: string | undefined;
  readonly client: string;
  /** Of the last write that the server took, and whether this page sent it. */
  readonly token: string | undefined;
  readonly isOwnToken: boolean;
}

export interface DeliveryOptions {
  readonly connection: Connection;
  readonly clock: SiteClock;
  readonly signal: AbortSignal;
  readonly waiting: Waiting;
  /** A24. Notes the client of an attempt. @returns its `causality.seen` */
  seen(client: string): object | undefined;
  /** Is called before each attempt. @returns undefined if the turn is over */
  claim(stamp: string | undefined): Promise<Claim | undefined>;
  /** @returns undefined to try again */
  failed(error: unknown): Verdict | undefined;
  refused(error: RequestError, lacksOwner: boolean): Verdict | undefined;
}

/** After so many attempts, the token of an earlier page is given up: no replica may have that write. */
const attemptsWithOldToken = 3;

/** The server takes an earlier time for one in seconds, and refuses it. */
const earliestTime = 1e11;

/** @returns undefined if the turn is over @throws what the functions of `late` throw */
export async function deliver(
  write: OutboxWrite,
  late: LateRequest | undefined,
  options: DeliveryOptions,
): Promise<Verdict | undefined> {
  const { connection, clock } = options;
  const { key, request, isOwnerUnknown = false, user: owner } = late ?? write;
  if (request === undefined) return undefined;
  const { path, member, body, causality } = request;
  const ended = new AbortController();
  const [signal, user] = [anySignal([options.signal, ended.signal]), owner ?? undefined];
  let { since } = late ?? write;
  let [client, timesBehind] = ['', 0];
  let verdict: Verdict | undefined;
  const waiting: Waiting = (error, attempt) => {
    late?.waiting(error, attempt);
    options.waiting(error, attempt);
  };
  const ready = async () => {
    signal.throwIfAborted();
    // W18. A write gets its stamp only once it can arrive, so a write that waits offline never expires.
    const fresh = await clock.read({ user, signal, waiting });
    const stamp = request.mayRepeat ? undefined : (since ?? fresh);
    const claim = await options.claim(stamp);
    if (claim === undefined) return void ended.abort();
    if (since === undefined && stamp !== undefined) await late?.storeStamp(stamp);
    [since, client] = [late ? stamp : claim.since, causality?.client ?? claim.client];
    return claim.isOwnToken || timesBehind < attemptsWithOldToken ? (claim.token ?? late?.token) : undefined;
  };
  const failed = (error: unknown) => {
    if (isReplicaBehind(error)) timesBehind += 1;
    if (deferralOf(error) !== 'unavailable') clock.doubt();
    verdict = options.failed(error);
    if (verdict !== undefined) ended.abort();
    signal.throwIfAborted();
  };
  const json = () => ({
    ...body,
    causality: causality && { ...basisOf(causality, clock), client, seen: options.seen(client) },
  });
  try {
    const keyed = { idempotencyKey: key, idempotencySince: () => since };
    const { token } = await connection.post(path, json, { ...keyed, member, user, signal, waiting, ready, failed });
    return { kind: 'accepted', token };
  } catch (error) {
    if (signal.aborted) return verdict;
    if (!(error instanceof RequestError) || error instanceof BlockedError || error.isTemporary) throw error;
    if (isSeenUnknown(error) && options.seen(client) !== undefined)
      return await deliver({ ...write, since }, late && { ...late, since }, { ...options, seen: () => undefined });
    return options.refused(error, isOwnerUnknown && owner === null && connection.hasUsers);
  } finally {
    ended.abort();
  }
}

function basisOf({ basedOn, writtenAt }: Causality, clock: SiteClock): object {
  const time = clock.corrected(writtenAt);
  return time >= earliestTime ? { basedOn, writtenAt: time } : { basedOn: basedOn ?? nothingSeen };
}
