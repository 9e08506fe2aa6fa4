/** The attempts at one request of a `Delivery`, which is its write or a fence. */
import { fenceDocument } from '../../common/fence-document.ts';
import type { Blockage, Controls } from '../connection/blockage.ts';
import type { Connection, RequestOptions } from '../connection/connection.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { SilenceError } from '../connection/http.ts';
import { BlockedError, isServerFault, RequestError, raise, temporaryErrors } from '../connection/request-error.ts';
import { anySignal, throwIfAborted } from '../connection/signals.ts';
import type { SiteClock } from '../connection/site-clock.ts';
import { nobody, type User } from '../connection/users.ts';
import { idempotencyKeyOf, isOperation, type OutboxWrite, type WriteRequest } from './outbox-write.ts';
import { bodyOf } from './request-body.ts';
import { type Attempt, deferralOf, endsOperation, isReplicaBehind, type Verdict } from './transitions.ts';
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

/** What the requests of one delivery know of its idempotency key. */
export interface KeyState {
  since: string | undefined;
  generation: number;
  /** Whether an attempt may be on its way. Only a late request has a single sender, which can rule that out. */
  isInDoubt: boolean;
  /** Until this time, no attempt can have gone unanswered: none has failed, and no other tab has sent one. */
  aloneUntil: number;
}

/** An error is a final one of the server, as it is. Undefined if the turn is over. */
export type Outcome = Verdict | RequestError | undefined;

/** After so many attempts, the token of an earlier page is given up: no replica may have that write. */
const attemptsWithOldToken = 3;

/** So many failures are usual on a poor line, and are not reported. */
const quietFailures = 2;

const unanswered = (cause: unknown) =>
  new RequestError(
    temporaryErrors('NO_ANSWER', `mutations get no answer (${cause}): check the server and its proxies`),
  );

export class Attempts {
  readonly #request: WriteRequest;
  readonly #write: OutboxWrite;
  readonly #late: LateRequest | undefined;
  readonly #key: KeyState;
  readonly #options: DeliveryOptions;
  readonly #ended = new AbortController();
  readonly #signal: AbortSignal;
  /** A request without a user would take the access token of whoever signs in next. */
  readonly #isReserved: boolean;
  readonly #user: User | undefined;
  /** Finds out whether the network blocks just this request. Only a device's mutation is watched for that. */
  readonly #blockage: Blockage | undefined;
  /** Undefined until the first attempt. */
  #last: { readonly client: string; readonly wasConnected: boolean } | undefined;
  #timesBehind = 0;
  #faults = 0;
  /** Set by the failure that ends the attempts. */
  #outcome: Outcome;

  constructor(
    request: WriteRequest,
    write: OutboxWrite,
    late: LateRequest | undefined,
    key: KeyState,
    options: DeliveryOptions,
  ) {
    const { user: owner } = late ?? write;
    this.#request = request;
    this.#write = write;
    this.#late = late;
    this.#key = key;
    this.#options = options;
    this.#signal = anySignal([options.signal, this.#ended.signal]);
    this.#isReserved = owner === null && write.formerUser !== undefined;
    this.#user = this.#isReserved ? nobody : (owner ?? undefined);
    this.#blockage = isOperation(request) && request.causality !== undefined ? options.blockage : undefined;
  }

  async run(checkToken: RequestOptions['checkToken']): Promise<Outcome> {
    const { path, member, headers } = this.#request;
    const { connection, isPrompt } = this.#options;
    const { key } = this.#late ?? this.#write;
    const signal = this.#signal;
    try {
      const { token, data: answer } = await connection.post(path, () => this.#json(), {
        member,
        headers,
        checkToken,
        isPrompt,
        signal,
        user: this.#user,
        idempotencyKey: idempotencyKeyOf({ ...this.#write, key, generation: this.#key.generation }),
        idempotencySince: () => this.#key.since,
        failsAlone: () => this.#blockage?.isSuspected === true,
        waiting: this.#waiting,
        ready: () => this.#ready(),
        failed: (error, attempt) => this.#failed(error, attempt),
      });
      return { kind: 'accepted', token, answer };
    } catch (error) {
      if (signal.aborted) return this.#outcome;
      if (!(error instanceof RequestError) || error instanceof BlockedError || error.isTemporary) throw error;
      return error;
    } finally {
      this.#ended.abort();
    }
  }

  readonly #waiting: Waiting = (error, attempt) => {
    // The blockage reports the same failure, with the right remedy.
    if (this.#blockage?.isSuspected && error instanceof BlockedError) return;
    // The address has just worked, so the controls decide whether it is to blame.
    if (this.#last && this.#blockage?.mayFailAlone && error.code === 'NOT_FOUND') return;
    this.#late?.waiting(error, attempt);
    this.#options.waiting(error, attempt);
  };

  /** Claims the write for an attempt. @returns the attempt's causality token */
  async #ready(): Promise<string | undefined> {
    const late = this.#late;
    const key = this.#key;
    const { connection } = this.#options;
    const blocked = this.#blockage?.verdict();
    if (blocked) throw blocked;
    throwIfAborted(this.#signal);
    const since = await this.#stamp();
    // If the former user is back, the look gives them the write, and the claim fails.
    if (this.#isReserved) await connection.user();
    const claim = await this.#options.claim({ since, generation: key.generation });
    if (claim === undefined) return void this.#ended.abort();
    if (key.since === undefined && since !== undefined) await late?.storeStamp(since);
    key.since = late ? since : claim.since;
    const client = this.#request.causality?.client ?? claim.client;
    this.#last = { client, wasConnected: connection.status.get().isConnected };
    this.#blockage?.sending(this.#controls());
    return claim.isOwnToken || this.#timesBehind < attemptsWithOldToken ? (claim.token ?? late?.token) : undefined;
  }

  /**
   * A write gets its idempotency stamp (W18) only once it can arrive, so a write that waits offline never expires.
   * A retry sends no probe first: behind a round robin with a dead replica, the probe would take the living one each
   * time.
   */
  async #stamp(): Promise<string | undefined> {
    const isRetry = isOperation(this.#request) && this.#last !== undefined;
    const probe = { user: this.#user, signal: this.#signal, waiting: this.#waiting };
    const fresh = isRetry ? undefined : await this.#options.clock.read(probe);
    return this.#request.mayRepeat ? undefined : (this.#key.since ?? fresh);
  }

  /**
   * The harmless requests that show whether the network blocks only this write. They are mutations too, so a site that
   * accepts only queries causes no refusal.
   */
  #controls(): Controls {
    const { connection, waiting } = this.#options;
    const user = this.#user;
    const signal = this.#signal;
    return {
      signal,
      control: () => connection.request(fenceDocument, {}, { user, signal, isPrompt: true, failed: raise }),
      suspected: (error) => waiting(error, 0),
    };
  }

  #failed(error: unknown, attempt: number): void {
    this.#key.aloneUntil = 0;
    this.#blockage?.failed(error);
    if (attempt >= quietFailures && this.#isUnexplained(error)) this.#waiting(unanswered(error), attempt);
    if (isReplicaBehind(error)) this.#timesBehind += 1;
    if (deferralOf(error) !== 'unavailable') this.#options.clock.doubt();
    this.#key.isInDoubt ||= deferralOf(error) !== 'fault';
    this.#outcome = this.#outcomeOf(error);
    if (this.#outcome !== undefined) this.#ended.abort();
    throwIfAborted(this.#signal);
  }

  /** The sync may keep the device connected while all mutations fail. */
  #isUnexplained(error: unknown): boolean {
    const isOnline = error instanceof SilenceError ? error.hasStalled : this.#last?.wasConnected === true;
    return isOnline && this.#blockage?.isSuspected === false && !(error instanceof RequestError);
  }

  /** @returns undefined to try again */
  #outcomeOf(error: unknown): Outcome {
    if (this.#blockage && error instanceof RequestError) {
      if (isServerFault(error)) this.#faults += 1;
      if (endsOperation(error, this.#faults)) return error;
    }
    // No operation passes another, so a deferral only serves to tell why the replica waits.
    return !isOperation(this.#request) || deferralOf(error) === 'unavailable' ? this.#options.failed(error) : undefined;
  }

  #json(): object {
    const request = this.#request;
    const options = this.#options;
    const client = this.#last?.client ?? '';
    return bodyOf(request, options.clock, {
      client,
      seen: request.causality && options.seen(client),
      after: options.after?.(),
      claims: outdatedClaims(options.connection, this.#write.claims),
      ...options.whileConnected(),
      // The input types of the adapters' pushes have no such member.
      order: isOperation(request) ? this.#write.made.last : undefined,
    });
  }
}
