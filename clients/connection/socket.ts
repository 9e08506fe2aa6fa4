/**
 * The operations of one user, on a wire that is open while any of them runs. The server keeps the identity that opened
 * a wire, so the next user gets another socket.
 */

import type { FormattedExecutionResult } from 'graphql';
import { CloseCode, type Message, MessageType } from 'graphql-ws/client';
import { brokenOff } from '../../common/tunnel-format.ts';
import type { Address } from './address.ts';
import type { CookieFollower } from './cookies.ts';
import type { Reachability } from './reachability.ts';
import { BlockedError, finalErrors, RequestError, temporaryErrors, WireRefusedError } from './request-error.ts';
import type { Dialer, Target } from './wires/dialer.ts';
import { isAnswer, isVerdict } from './wires/race.ts';
import type { Ending, Wire } from './wires/wire.ts';

export interface SocketOptions {
  address(): Address;
  /** The connection to this address is lost. */
  lost(address: Address): void;
  /** The server has acknowledged a wire. @param passes what it says of offline passes */
  opened(address: Address, passes: unknown): void;
  accessToken(address: Address): string | undefined;
  /** The server has refused the token. @returns whether the next attempt has an offline pass to try */
  refused(address: Address): boolean;
  readonly cookies?: CookieFollower | undefined;
  readonly reachability: Reachability;
  readonly dialer: Dialer;
}

export interface Operation {
  readonly query: string;
  readonly variables: Record<string, unknown>;
}

export interface ReadOptions {
  /** Whether the variables have a token from pages of `changes`, which are read anew for each attempt. */
  readonly readsPages?: boolean | undefined;
  /** Takes each whole result in the place of `next`. Errors beside `data` then do not end the subscription. */
  readonly results?: ((result: FormattedExecutionResult<unknown, unknown>) => void) | undefined;
  /** Is called if the server ends the subscription without an error. */
  readonly completed?: (() => void) | undefined;
}

interface Running {
  readonly operation: Operation;
  next(result: FormattedExecutionResult<unknown, unknown>): void;
  readonly completed: ReadOptions['completed'];
  /** @param error undefined if the operation may simply run again */
  end(error?: RequestError): void;
}

type State =
  | { readonly kind: 'closed' }
  | { readonly kind: 'dialing'; stop(): void }
  | { readonly kind: 'open'; readonly wire: Wire; stop(): void };

/** How long a wire outlives its last operation, as the next often follows at once. */
const lingerMilliseconds = 2_000;

export class Socket {
  readonly #options: SocketOptions;
  readonly #runningById = new Map<string, Running>();
  #state: State = { kind: 'closed' };
  #lastId = 0;
  #linger: ReturnType<typeof setTimeout> | undefined;
  /** Whether the last attempt to connect has reached the server. */
  hasOpened = false;

  constructor(options: SocketOptions) {
    this.#options = options;
  }

  /**
   * Resolves if the signal or the network ends the subscription, or a server that stops.
   * @returns the error with which the server has ended it, if that is temporary
   * @throws {BlockedError} the server refused the token @throws {RequestError} @throws what `next` throws
   */
  async subscribe<Data>(
    operation: Operation,
    next: (data: Data) => void,
    signal: AbortSignal,
    { readsPages, results, completed }: ReadOptions = {},
  ): Promise<RequestError | undefined> {
    if (signal.aborted) return undefined;
    this.#lastId += 1;
    const id = String(this.#lastId);
    return await new Promise<RequestError | undefined>((resolve, reject) => {
      const leave = () => {
        signal.removeEventListener('abort', aborted);
        this.#leave(id);
      };
      const end = (error?: RequestError) => {
        leave();
        // The result was too large for one event. A caller that reads pages of `changes` before each attempt can go on
        // from there.
        const resumes = readsPages && error?.errors[0]?.extensions?.resumeFrom === 'changes';
        if (error === undefined || error.isTemporary || resumes) resolve(error);
        else reject(error);
      };
      const aborted = () => end();
      const take = (result: FormattedExecutionResult<unknown, unknown>) => {
        const { data, errors } = result;
        try {
          if (results && (data !== undefined || !errors)) results(result);
          else if (errors) end(new RequestError(errors));
          else if (data) next(data as Data);
        } catch (error) {
          leave();
          reject(error);
        }
      };
      clearTimeout(this.#linger);
      if (this.#state.kind === 'closed') this.#dial();
      signal.addEventListener('abort', aborted);
      this.#runningById.set(id, { operation, next: take, completed, end });
      this.#send({ id, type: MessageType.Subscribe, payload: operation });
    });
  }

  /** @returns undefined unless a wire is open until the answer comes @throws {RequestError} */
  async send<Data>(operation: Operation, signal: AbortSignal): Promise<Data | undefined> {
    if (this.#state.kind !== 'open') return undefined;
    let answer: Data | undefined;
    const keep = (data: Data) => {
      answer = data;
    };
    const refusal = await this.subscribe(operation, keep, signal);
    if (refusal !== undefined && !(refusal instanceof WireRefusedError)) throw refusal;
    return answer;
  }

  /** @see Wire.check */
  check(): void {
    if (this.#state.kind === 'open') this.#state.wire.check();
  }

  /** Closes the wire, and ends its operations at once. @param error what they end with */
  close(error?: RequestError): void {
    const state = this.#state;
    clearTimeout(this.#linger);
    this.#state = { kind: 'closed' };
    if (state.kind !== 'closed') state.stop();
    for (const running of [...this.#runningById.values()]) running.end(error);
  }

  #dial(): void {
    const { address, accessToken, dialer, reachability } = this.#options;
    const target: Target = { address: address(), accessToken: () => accessToken(target.address) };
    this.hasOpened = false;
    const unwatch = reachability.watch(() => this.#lose(target, brokenOff));
    const race = dialer.dial(target, {
      won: (wire, { payload }) => {
        this.#options.cookies?.heard(payload?.cookieUser);
        this.#open(wire, target, unwatch);
        this.#options.opened(target.address, payload?.passes);
      },
      failed: (ending) => this.#lose(target, ending),
    });
    const stop = () => {
      unwatch();
      race.stop();
    };
    this.#state = { kind: 'dialing', stop };
  }

  #open(wire: Wire, target: Target, unwatch: () => void): void {
    const { dialer, reachability } = this.#options;
    const stopSeeking = dialer.seekBetter(wire, target, () => this.close());
    const stop = () => {
      unwatch();
      stopSeeking();
      wire.close();
    };
    this.#state = { kind: 'open', wire, stop };
    this.hasOpened = true;
    wire.listener = {
      message: (message) => this.#take(message),
      heard: () => reachability.answered(),
      stalled: () => reachability.lost(),
      ended: (ending) => this.#lose(target, ending),
    };
    for (const [id, { operation }] of [...this.#runningById])
      this.#send({ id, type: MessageType.Subscribe, payload: operation });
    reachability.answered();
  }

  #take(message: Message): void {
    if (!('id' in message)) return;
    const running = this.#runningById.get(message.id);
    if (message.type === MessageType.Next) {
      running?.next(message.payload);
      return;
    }
    this.#runningById.delete(message.id);
    running?.end(message.type === MessageType.Error ? new RequestError(message.payload) : undefined);
    if (message.type === MessageType.Complete) running?.completed?.();
  }

  #send(message: Message): void {
    if (this.#state.kind === 'open') this.#state.wire.send(message);
  }

  #leave(id: string): void {
    if (this.#runningById.delete(id)) this.#send({ id, type: MessageType.Complete });
    if (this.#runningById.size > 0 || this.#state.kind === 'closed') return;
    clearTimeout(this.#linger);
    this.#linger = setTimeout(() => this.close(), lingerMilliseconds);
  }

  #lose({ address }: Target, ending: Ending): void {
    const wasOpen = this.#state.kind === 'open';
    this.hasOpened = wasOpen || isVerdict(ending);
    this.#options.lost(address);
    const isRefusal = ending.code === CloseCode.Unauthorized || ending.code === CloseCode.Forbidden;
    const hasPass = isRefusal && this.#options.refused(address);
    if (isRefusal && !hasPass) this.#options.cookies?.doubt();
    this.close(hasPass ? undefined : errorOf(ending, wasOpen));
    // A wire that never opened may have been stopped by a proxy that passes other requests on.
    if (this.hasOpened && !isAnswer(ending)) this.#options.reachability.lost();
  }
}

function errorOf({ code, reason, refusal }: Ending, wasOpen: boolean): RequestError | undefined {
  if (code === CloseCode.BadRequest) return new RequestError(finalErrors('BAD_REQUEST', reason));
  // An access token that expires while the socket is open is no error: the next attempt may have a new token.
  if (code === CloseCode.Unauthorized || (code === CloseCode.Forbidden && !wasOpen))
    return new BlockedError(finalErrors('UNAUTHENTICATED', reason));
  return refusal && new WireRefusedError(temporaryErrors(refusal.code, refusal.message), refusal.retryAfterSeconds);
}
