/**
 * Posts one write until the server commits or refuses it.
 *
 * A refused attempt says nothing about an earlier attempt that is still on its way. So before an idempotency key is
 * given up, a fence uses it for a request that changes nothing (W36). Either the fence is committed, and no attempt can
 * be any more, or an attempt has been committed. A tab that finds its key fenced continues under the next key.
 */

import { fenceDocument } from '../../common/fence-document.ts';
import type { Blockage, Controls } from '../connection/blockage.ts';
import type { Connection, RequestOptions } from '../connection/connection.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { SilenceError } from '../connection/http.ts';
import { BlockedError, isServerFault, RequestError, raise, temporaryErrors } from '../connection/request-error.ts';
import { anySignal, throwIfAborted } from '../connection/signals.ts';
import type { SiteClock } from '../connection/site-clock.ts';
import { nobody } from '../connection/users.ts';
import { requireLogged } from './fence.ts';
import {
  type Causality,
  idempotencyKeyOf,
  isOperation,
  nothingSeen,
  type OutboxWrite,
  operationRequest,
  pushRequest,
  type WriteRequest,
} from './outbox-write.ts';
import {
  type Attempt,
  deferralOf,
  endsOperation,
  isKeyTaken,
  isReplicaBehind,
  isUntried,
  leaseMilliseconds,
  mayHaveCounted,
  type Verdict,
  verdictOnTakenKey,
} from './transitions.ts';
import { outdatedClaims } from './write-claims.ts';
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
  readonly blockage: Blockage;
  /** Records the client name of an attempt. @returns the attempt's `causality.seen` */
  seen(client: string): object | undefined;
  /** @see Outbox.whileConnected */
  whileConnected(): object | undefined;
  /** @see WriteSource.isPrompt */
  readonly isPrompt?: boolean | undefined;
  /** @see WriteSource.after */
  readonly after?: (() => string) | undefined;
  /** Is called before each attempt. @returns undefined if the turn is over */
  claim(attempt: Attempt): Promise<Claim | undefined>;
  /** @returns undefined to try again */
  failed(error: unknown): Verdict | undefined;
  refused(error: RequestError, lacksOwner: boolean): Verdict | undefined;
}

/** After so many attempts, the token of an earlier page is given up: no replica may have that write. */
const attemptsWithOldToken = 3;

/** The server takes an earlier time for one in seconds, and refuses it. */
const earliestTime = 1e11;

/** The removal of a document that never existed makes no command, so no rule or resolver sees it. */
const emptyRow = { newDocumentState: { _id: 'fence', _deleted: true } };

/** So many failures are usual on a poor line, and are not reported. */
const quietFailures = 2;

const unanswered = (cause: unknown) =>
  new RequestError(
    temporaryErrors('NO_ANSWER', `mutations get no answer (${cause}): check the server and its proxies`),
  );

export class Delivery {
  readonly #write: OutboxWrite;
  readonly #late: LateRequest | undefined;
  readonly #options: DeliveryOptions;
  #since: string | undefined;
  #generation: number;
  /** Whether an attempt may be on its way. Only a late request has a single sender, which can rule that out. */
  #isInDoubt: boolean;
  /** Until this time, no attempt can have gone unanswered: none has failed, and no other tab has sent one. */
  #aloneUntil: number;

  constructor(write: OutboxWrite, late: LateRequest | undefined, options: DeliveryOptions) {
    this.#write = write;
    this.#late = late;
    this.#options = options;
    this.#since = (late ?? write).since;
    this.#generation = write.generation ?? 0;
    this.#isInDoubt = late === undefined || late.since !== undefined;
    this.#aloneUntil = late === undefined && isUntried(write) ? performance.now() + leaseMilliseconds : 0;
  }

  /** @see Turn.post @throws what the functions of the late request throw */
  async run(isJoined?: (verdict: Verdict) => boolean): Promise<Verdict | undefined> {
    const { request, isOwnerUnknown = false, user } = this.#late ?? this.#write;
    if (request === undefined) return undefined;
    const answer = await this.#post(request);
    if (answer instanceof RequestError && isKeyTaken(answer)) {
      const fenced = await this.#fence(verdictOnTakenKey(answer));
      if (fenced !== 'fenced') return fenced;
      this.#generation += 1;
      return this.#late ? { kind: 'deferred', deferral: 'fault', error: undefined } : await this.run(isJoined);
    }
    const lacksOwner = isOwnerUnknown && user === null && this.#options.connection.hasUsers;
    const verdict = answer instanceof RequestError ? this.#options.refused(answer, lacksOwner) : answer;
    if (verdict === undefined || mayHaveCounted(verdict) || request.mayRepeat || !this.#isInDoubt) return verdict;
    if (verdict.kind !== 'refused' && !this.#late && !isJoined?.(verdict)) return verdict;
    const fenced = await this.#fence(verdict);
    return fenced === 'fenced' ? verdict : fenced;
  }

  /** @param otherwise stands if the server takes no fence from this user */
  async #fence(otherwise: Verdict): Promise<'fenced' | Verdict | undefined> {
    const { request, collection } = this.#write;
    // The refusal of an only attempt needs no log, so it does not hold up the outbox while a replica is cut off.
    const isAlone = performance.now() < this.#aloneUntil;
    const answer = await this.#post(
      isOperation(request) ? operationRequest({ query: fenceDocument }) : pushRequest(collection, { rows: [emptyRow] }),
      isAlone ? undefined : requireLogged,
    );
    if (answer instanceof RequestError) {
      const refusal = { kind: 'refused', error: answer } as const;
      if (isKeyTaken(answer)) return verdictOnTakenKey(answer);
      return mayHaveCounted(refusal) ? refusal : otherwise;
    }
    return answer?.kind === 'deferred' ? { ...answer, deferral: 'unanswered' } : answer && 'fenced';
  }

  /**
   * The harmless requests that show whether the network blocks only this write. They are mutations too, so a site that
   * accepts only queries causes no refusal.
   */
  #controlsOf(user: RequestOptions['user'], signal: AbortSignal): Controls {
    const { connection, waiting } = this.#options;
    return {
      signal,
      control: () => connection.request(fenceDocument, {}, { user, signal, isPrompt: true, failed: raise }),
      suspected: (error) => waiting(error, 0),
    };
  }

  /** @returns a final error of the server as it is; undefined if the turn is over */
  async #post(
    request: WriteRequest,
    checkToken?: RequestOptions['checkToken'],
  ): Promise<Verdict | RequestError | undefined> {
    const { path, member, causality, mayRepeat } = request;
    const [options, late, generation] = [this.#options, this.#late, this.#generation];
    const { connection, clock } = options;
    const { key, user: owner } = late ?? this.#write;
    const ended = new AbortController();
    const signal = anySignal([options.signal, ended.signal]);
    // A request without a user would take the access token of whoever signs in next.
    const isReserved = owner === null && this.#write.formerUser !== undefined;
    const user = isReserved ? nobody : (owner ?? undefined);
    let [client, timesBehind, faults] = ['', 0, 0];
    let verdict: Verdict | RequestError | undefined;
    let wasConnected = false;
    const isMutation = isOperation(request) && causality !== undefined;
    const blockage = isMutation ? options.blockage : undefined;
    const waiting: Waiting = (error, attempt) => {
      // The blockage reports the same failure, with the right remedy.
      if (blockage?.isSuspected && error instanceof BlockedError) return;
      // The address has just worked, so the controls decide whether it is to blame.
      if (client !== '' && blockage?.mayFailAlone && error.code === 'NOT_FOUND') return;
      late?.waiting(error, attempt);
      options.waiting(error, attempt);
    };
    const ready = async () => {
      const blocked = blockage?.verdict();
      if (blocked) throw blocked;
      throwIfAborted(signal);
      // A write gets its idempotency stamp (W18) only once it can arrive, so a write that waits offline never expires.
      // A retry sends no probe first: behind a round robin with a dead replica, the probe would take the living one
      // each time.
      const isRetry = isOperation(request) && client !== '';
      const fresh = isRetry ? undefined : await clock.read({ user, signal, waiting });
      const since = mayRepeat ? undefined : (this.#since ?? fresh);
      // If the former user is back, the look gives them the write, and the claim fails.
      if (isReserved) await connection.user();
      const claim = await options.claim({ since, generation });
      if (claim === undefined) return void ended.abort();
      if (this.#since === undefined && since !== undefined) await late?.storeStamp(since);
      [this.#since, client] = [late ? since : claim.since, causality?.client ?? claim.client];
      wasConnected = connection.status.get().isConnected;
      blockage?.sending(this.#controlsOf(user, signal));
      return claim.isOwnToken || timesBehind < attemptsWithOldToken ? (claim.token ?? late?.token) : undefined;
    };
    const failed = (error: unknown, attempt: number) => {
      this.#aloneUntil = 0;
      blockage?.failed(error);
      // The sync may keep the device connected while all mutations fail.
      const isOnline = error instanceof SilenceError ? error.hasStalled : wasConnected;
      const isUnexplained = blockage?.isSuspected === false && !(error instanceof RequestError);
      if (isOnline && isUnexplained && attempt >= quietFailures) waiting(unanswered(error), attempt);
      if (isReplicaBehind(error)) timesBehind += 1;
      if (deferralOf(error) !== 'unavailable') clock.doubt();
      this.#isInDoubt ||= deferralOf(error) !== 'fault';
      const isOwnFault = isMutation && error instanceof RequestError;
      if (isOwnFault && isServerFault(error)) faults += 1;
      if (isOwnFault && endsOperation(error, faults)) verdict = error;
      // No operation passes another, so a deferral only serves to tell why the replica waits.
      else if (!isOperation(request) || deferralOf(error) === 'unavailable') verdict = options.failed(error);
      if (verdict !== undefined) ended.abort();
      throwIfAborted(signal);
    };
    const json = () => {
      const writer = {
        client,
        seen: causality && options.seen(client),
        after: options.after?.(),
        claims: outdatedClaims(connection, this.#write.claims),
        ...options.whileConnected(),
      };
      // The input types of the adapters' pushes have no such member.
      const order = isOperation(request) ? this.#write.made.last : undefined;
      return bodyOf(request, clock, { ...writer, order });
    };
    try {
      const keyed = {
        idempotencyKey: idempotencyKeyOf({ key, originalKey: this.#write.originalKey, generation }),
        idempotencySince: () => this.#since,
      };
      const { token, data: answer } = await connection.post(path, json, {
        ...keyed,
        member,
        checkToken,
        isPrompt: options.isPrompt,
        failsAlone: () => blockage?.isSuspected === true,
        user,
        signal,
        waiting,
        ready,
        failed,
      });
      return { kind: 'accepted', token, answer };
    } catch (error) {
      if (signal.aborted) return verdict;
      if (!(error instanceof RequestError) || error instanceof BlockedError || error.isTemporary) throw error;
      return error;
    } finally {
      ended.abort();
    }
  }
}

/** @param writer further members of `causality` @param extensions further ones of an operation */
export function bodyOf(request: WriteRequest, clock: SiteClock, writer: object, extensions?: object): object {
  const { body, causality: made } = request;
  const causality = made && { ...basisOf(made, clock), ...unsyncedBasisOf(made), ...writer };
  if (!isOperation(request)) return { ...body, causality };
  const stored = Reflect.get(body, 'extensions');
  // This is said at the sending, because a tab of an earlier release may send the same record.
  const skips = stored?.device?.effects && { causality: { ...causality, listsSkips: true } };
  return { ...body, extensions: { ...stored, causality, ...skips, ...extensions } };
}

/** The two tokens are usually equal, and a long outbox would repeat the second in each mutation. */
function unsyncedBasisOf({ basedOn, collections, lastContact, shown }: Causality): object | undefined {
  return collections && { collections, lastContact: lastContact === basedOn ? 'basedOn' : lastContact, shown };
}

function basisOf({ basedOn, writtenAt, moment }: Causality, clock: SiteClock): object {
  const time = clock.corrected(writtenAt, moment);
  return time >= earliestTime ? { basedOn, writtenAt: time } : { basedOn: basedOn ?? nothingSeen };
}
