/** The subscriptions of a connection, over one socket. They go on after lost connections, at any replica. */

import { lineLimits } from '../../common/limits/lines.ts';
import { naming, probes, type Query } from './documents.ts';
import type { Endpoint, Waiting } from './endpoint.ts';
import { jsonFieldsOf } from './json.ts';
import { pause } from './pause.ts';
import { BlockedError, notSignedIn, RequestError, raise, WireRefusedError } from './request-error.ts';
import { type RateLimit, Refusals } from './retry-after.ts';
import { anySignal, timeoutSignal, unlessAborted } from './signals.ts';
import type { SiteRouting } from './site-routing.ts';
import type { ReadOptions, Socket } from './socket.ts';
import type { Sockets, SocketsOptions } from './sockets.ts';
import type { User, Users } from './users.ts';

export interface Patient {
  /** Waits until this user is signed in. By default, a request belongs to the first user whom it meets. */
  readonly user?: User | undefined;
  /**
   * Is told why an attempt failed, unless waiting is all that it takes: the token is refused or missing, the path
   * leads elsewhere, the server has a fault, or a temporary refusal lasts. The attempts go on, unless it throws.
   * Without it, a refused token or a wrong path is thrown.
   */
  readonly waiting?: Waiting | undefined;
}

export interface FollowOptions extends Patient, ReadOptions {
  /** Is called when the subscription has ended, and will be made again. @param refusal if the server gave one */
  readonly lost?: (refusal?: RequestError) => void;
  /** Is asked before each pause between two attempts. The signal ends the pause. */
  readonly hurry?: () => AbortSignal;
  /** Further members of the request, such as `extensions`. Is called for each attempt, after the variables. */
  readonly members?: () => object;
}

/** The module sockets.ts, which may be loaded later. */
export interface SocketCode {
  readonly loaded: { readonly Sockets: typeof Sockets } | undefined;
  /** @throws {RequestError} */
  load(): Promise<unknown>;
}

export interface SubscriptionsOptions extends SocketsOptions {
  readonly socketCode: SocketCode;
  /** Adds the extensions that each operation of the connection has. */
  announced<Operation extends object>(operation: Operation): Operation;
  routing(): SiteRouting | undefined;
  readonly rateLimit: RateLimit;
}

interface Follower {
  readonly user: User | undefined;
  /** Settles with its next event, if it had none since it subscribed last. */
  starting: Promise<void> | undefined;
}

/** After an attempt that has lasted so long, the shortest pause is enough to spare the server. */
const steadyMilliseconds = 10_000;

export class Subscriptions {
  readonly #options: SubscriptionsOptions;
  readonly #endpoint: Endpoint;
  readonly #users: Users;
  /** Undefined until the first attempt that has the code. */
  #sockets: Sockets | undefined;
  /** They end the pauses of subscriptions that have found no wire. */
  readonly #unconnected = new Set<AbortController>();
  readonly #followers = new Set<Follower>();

  constructor(options: SubscriptionsOptions) {
    this.#options = options;
    this.#endpoint = options.endpoint;
    this.#users = options.users;
  }

  /**
   * Runs a subscription until the signal ends it. After a lost connection, and for another user, it subscribes again.
   * @param variables called before each attempt, for example for the token of the last event
   * @throws {RequestError} the server refused the subscription @throws what `variables` and `next` throw
   */
  async follow<Data>(
    query: Query,
    variables: () => object | Promise<object>,
    next: (data: Data) => void,
    signal: AbortSignal,
    options: FollowOptions,
  ): Promise<void> {
    const follower: Follower = { user: options.user, starting: undefined };
    let started = () => {};
    const start = () => {
      started();
      follower.starting = new Promise<void>((resolve) => {
        started = () => {
          follower.starting = undefined;
          resolve();
        };
      });
    };
    const lost = (refusal?: RequestError) => {
      start();
      options.lost?.(refusal);
    };
    const ended = new AbortController();
    // Only an app that is watched can be seen to have another user.
    this.#users.listen(() => undefined, ended.signal);
    this.#followers.add(follower);
    start();
    try {
      await this.#run(query, variables, next, signal, { ...options, lost }, () => started());
    } finally {
      ended.abort();
      this.#followers.delete(follower);
      started();
    }
  }

  /**
   * Resolves once the current user's live queries show the version of a token, for example that of a write. All
   * subscriptions of a socket get transactions in the same order (L32). So one more subscription's event for that
   * version arrives after theirs.
   */
  async shown(token: string, signal?: AbortSignal): Promise<void> {
    const running = () => [...this.#followers].filter(({ user }) => !user || user === this.#users.latest?.user);
    while (running().length > 0 && !signal?.aborted) {
      const seen = new AbortController();
      const ended = signal ? anySignal([signal, seen.signal]) : seen.signal;
      try {
        await unlessAborted(Promise.all(running().map(({ starting }) => starting)), ended);
        await this.#run(
          probes.token,
          () => ({ after: token }),
          () => seen.abort(),
          ended,
        );
      } catch {
        // The signal has ended, or the server allows no further subscription. The write is committed all the same.
        return;
      } finally {
        seen.abort();
      }
      if (running().every(({ starting }) => starting === undefined)) return;
    }
  }

  /**
   * Sends an operation once, over the socket that subscriptions keep open.
   * @returns undefined if there is none, or if it is lost @throws {RequestError} also a temporary one
   */
  async send<Data>(query: string, variables: object, signal: AbortSignal): Promise<Data | undefined> {
    return await this.#sockets?.send<Data>(query, variables, signal);
  }

  /** Ends the backoff of the subscriptions that could not connect, because the server answers again. */
  hurry(): void {
    for (const paused of this.#unconnected) paused.abort();
  }

  /** @see Sockets.useClaims */
  useClaims(claims: string | undefined): void {
    this.#sockets?.useClaims(claims);
  }

  /** @see Sockets.followAddress */
  followAddress(): void {
    this.#sockets?.followAddress();
  }

  closeSocket(): void {
    this.#sockets?.close();
  }

  async #run<Data>(
    query: Query,
    variables: () => object | Promise<object>,
    next: (data: Data) => void,
    signal: AbortSignal,
    { user, waiting, lost, hurry, readsPages, results, completed, members }: FollowOptions = {},
    received?: () => void,
  ): Promise<void> {
    let attempt = 0;
    const refusals = new Refusals(this.#options.rateLimit, waiting);
    const noting =
      <Value>(take: (value: Value) => void) =>
      (value: Value) => {
        attempt = 0;
        refusals.end();
        take(value);
        received?.();
      };
    const reading = { readsPages, completed, results: results && noting(results) };
    const diagnose = this.#endpoint.diagnosis('opens no WebSocket, though it answers requests', waiting, signal);
    while (!signal.aborted) {
      let renewed: AbortSignal | undefined;
      let refusal: RequestError | undefined;
      await refusals.passed(attempt, signal);
      const begun = performance.now();
      try {
        if (!this.#options.socketCode.loaded) refusal = await this.#loadCode(signal);
        const signedIn = await this.#users.lookFor({ user, signal }).catch(ifBlocked);
        renewed = this.#users.renewed;
        if (signedIn === undefined || signal.aborted) renewed = undefined;
        else if (user !== undefined && user !== signedIn.user) waiting?.(notSignedIn(), attempt);
        else {
          const operation = { ...naming(query), variables: jsonFieldsOf({ ...(await variables()) }, ['variables']) };
          const socket = signedIn.user === this.#users.latest?.user ? this.#currentSocket() : undefined;
          const announced = this.#options.announced({ ...operation, ...members?.() });
          if (socket) refusal = await socket.subscribe(announced, noting(next), signal, reading);
          if (refusal && (await this.#options.routing()?.follow(refusal, signal))) continue;
          if (refusal?.code === 'REPLICA_BEHIND') this.#endpoint.leave(this.#endpoint.address);
          if (socket && refusal !== undefined) refusals.met(refusal);
          else if (socket?.hasOpened === false && socket === this.#sockets?.present) {
            renewed = undefined;
            await diagnose(this.#endpoint.address, attempt);
          }
        }
      } catch (error) {
        if (!(error instanceof BlockedError)) throw error;
        if (!signal.aborted) (waiting ?? raise)(error, attempt);
      }
      if (signal.aborted) return;
      lost?.(refusal instanceof WireRefusedError ? undefined : refusal);
      const connected = new AbortController();
      if (!this.#sockets || this.#sockets.present?.hasOpened === false) this.#unconnected.add(connected);
      const hasLasted = refusal === undefined && performance.now() - begun > steadyMilliseconds;
      await pause(hasLasted ? 0 : attempt, signal, renewed, connected.signal, hurry?.());
      this.#unconnected.delete(connected);
      attempt += 1;
    }
  }

  /** A load that takes long counts as a failed attempt, so that a silent network is reported. @returns its failure */
  async #loadCode(signal: AbortSignal): Promise<RequestError | undefined> {
    const patience = anySignal([signal, timeoutSignal(lineLimits.offlineMilliseconds)]);
    try {
      await unlessAborted(this.#options.socketCode.load(), patience);
      return undefined;
    } catch (error) {
      return error instanceof RequestError ? error : undefined;
    }
  }

  /** Undefined without its code. */
  #currentSocket(): Socket | undefined {
    const code = this.#options.socketCode.loaded;
    this.#sockets ??= code && new code.Sockets(this.#options, () => this.hurry());
    return this.#sockets?.current();
  }
}

/** Other failures are those of the network. */
const ifBlocked = (error: unknown): undefined => (error instanceof BlockedError ? raise(error) : undefined);
