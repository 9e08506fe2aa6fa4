/**
 * A client's connection to a site: requests over HTTP, and live queries over one socket. Both go on after
 * lost connections and restarts of servers, at any replica. A request is only ever sent with a token of the
 * user who made it.
 */

import { handled } from '../../common/handled.ts';
import { lineLimits } from '../../common/limits/lines.ts';
import { addressOf } from './address.ts';
import type { BulkParts } from './bulk.ts';
import { type CookieFollower, markVisitor } from './cookies.ts';
import { clockOf } from './device-clock.ts';
import { naming, type Query } from './documents.ts';
import { Endpoint } from './endpoint.ts';
import {
  type Answer,
  authorizationOf,
  type Exchange,
  type Fetch,
  failureOf,
  namingProtocol,
  parsed,
  post,
  SilenceError,
} from './http.ts';
import { jsonFieldsOf } from './json.ts';
import type { PassPort } from './pass-port.ts';
import { endPauses, pause } from './pause.ts';
import { newKey } from './random.ts';
import { Reachability } from './reachability.ts';
import {
  BlockedError,
  finalErrors,
  isServerFault,
  lackIn,
  notSignedIn,
  RequestError,
  raise,
  tokenOfError,
} from './request-error.ts';
import { RateLimit, Refusals } from './retry-after.ts';
import { anySignal, throwIfAborted, timeoutSignal } from './signals.ts';
import type { SiteRouting } from './site-routing.ts';
import { type SyncStatus, statusOf } from './status.ts';
import type { Store } from './store.ts';
import { type FollowOptions, type Patient, type SocketCode, Subscriptions } from './subscriptions.ts';
import { localSubjectClaims, TokenUsers } from './token-users.ts';
import { type Glance, isSomebody, type Listener, longestLook, nobody, type User, Users } from './users.ts';
import type { Expectation, Watchdog } from './watchdog.ts';

export interface ConnectionOptions {
  /**
   * The address of the GraphQL endpoint, absolute or relative to the page. A function is called again whenever the
   * server at the last address did not answer, so it may name another replica.
   */
  readonly url: string | (() => string);
  /**
   * Returns the access token of the user. Called before each request and subscription, and about once a second while an
   * adapter runs, to notice another user.
   */
  readonly accessToken?: () => string | undefined | Promise<string | undefined>;
  /** The claim with the user's id, such as `sub`. The server tells it anyway, so this only saves a request. */
  readonly subjectClaim?: string | undefined;
  /** Replaces the platform's WebSocket. Without either, live queries use HTTP. */
  readonly webSocketImpl?: unknown;
  /** Sends all HTTP requests. By default, the platform's `fetch`. */
  readonly fetch?: Fetch | undefined;
}

export interface RequestOptions
  extends Patient,
    Pick<Expectation, 'isPrompt' | 'mostMilliseconds'>,
    Pick<Exchange, 'failsAlone'> {
  /** The `Idempotency-Key` of a mutation, if it may be sent again later; by default, each request has its own. */
  readonly idempotencyKey?: string;
  /** Gives the stamp from before the first attempt with this key. Called for each attempt, after `ready`. */
  readonly idempotencySince?: () => string | undefined;
  /** A causality token: the answer shows at least its state. */
  readonly token?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** Those of the app, from `checkedHeaders`. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** A member that the answer has. An answer without it is not Tideline's. */
  readonly member?: string;
  /** Each attempt waits for it. It returns the causality token, in the place of `token`. */
  readonly ready?: () => Promise<string | undefined>;
  /** Gets the causality token of each attempt, and the error of one that fails. What it throws takes their place. */
  readonly checkToken?: ((token: string | undefined, error?: unknown) => void) | undefined;
  /** Is told of each attempt that was sent and failed, unless that ends the request. It may throw to end it. */
  readonly failed?: (error: unknown, attempt: number) => void;
}

function unknownMaker(): RequestError {
  const problem = 'the user changed while the token was unknown, so the request was not sent: make it again';
  return new RequestError(finalErrors('UNAUTHENTICATED', problem));
}

export class BaseConnection {
  /** Of all collections and texts of the connection together. */
  readonly status: Store<SyncStatus> = statusOf(this);
  readonly fetch: Fetch;
  /** Whether the client can go on at a site that lacks writes of another linked site. */
  isRoaming = false;
  routing: SiteRouting | undefined;
  readonly #cookies: CookieFollower | undefined;
  readonly #options: ConnectionOptions;
  /** The address in use at the server's last answer. */
  #answeredAt: string | undefined;
  readonly #reachability = new Reachability((isConnected) => {
    if (isConnected) this.#noteAnswer();
    statusOf(this).setConnected(isConnected);
  });
  readonly #rateLimit = new RateLimit();
  readonly #endpoint: Endpoint;
  readonly #users: Users;
  readonly #subscriptions: Subscriptions;
  #lifetime = new AbortController();

  constructor(
    options: ConnectionOptions,
    socketCode: SocketCode,
    cookies?: CookieFollower,
    passPort?: PassPort,
    subjectClaims = localSubjectClaims(options.url),
  ) {
    const numbered = namingProtocol((url, init) => (options.fetch ?? fetch)(url, init));
    const send: Fetch = (url, init) => numbered(url, markVisitor(url, init));
    this.fetch = cookies?.watching(send) ?? send;
    this.#cookies = cookies;
    this.#options = options;
    this.#endpoint = new Endpoint(options.url, () => this.#users.latest?.accessToken, this.#reachability, this.fetch);
    this.#users = new Users({
      accessToken: options.accessToken ?? cookies?.token,
      tokens: new TokenUsers({
        subjectClaim: options.subjectClaim,
        store: subjectClaims,
        identify: (accessToken) => this.#endpoint.identify(accessToken),
        learned: () => void handled(this.#users.look()),
      }),
      changed: () => {
        this.#rateLimit.lift();
        this.#subscriptions.closeSocket();
      },
      steady: (claims) => this.#subscriptions.useClaims(claims),
    });
    this.#subscriptions = new Subscriptions({
      endpoint: this.#endpoint,
      users: this.#users,
      rateLimit: this.#rateLimit,
      reachability: this.#reachability,
      fetch: this.fetch,
      clock: clockOf(this),
      cookies,
      passPort,
      socketCode,
      routing: () => this.routing,
      announced: (operation) => this.#announced(operation),
      webSocketImpl: options.webSocketImpl,
    });
  }

  /** The endpoint of the last request, or of the first. */
  get lastAddress(): string | undefined {
    return this.#endpoint.lastAddress;
  }

  get watchdog(): Watchdog {
    return this.#endpoint.watchdog;
  }

  /** Ends at the next `dispose`. */
  get lifetime(): AbortSignal {
    return this.#lifetime.signal;
  }

  /** The user of the last token that the app has given. */
  get lastSignedIn(): User | undefined {
    return this.#users.lastSignedIn;
  }

  /** Whether the app has users who sign in. */
  get hasUsers(): boolean {
    return this.#options.accessToken !== undefined || this.#cookies?.isUsed === true;
  }

  /**
   * Looks who is signed in. If that is another user than before, the adapters change over before it resolves.
   * @returns undefined if that is not known after so many milliseconds
   */
  user(milliseconds = longestLook.usual, failed?: (error: unknown) => void): Promise<User | undefined> {
    const pending = this.#cookies?.pending;
    if (pending) return pending.then(() => this.user(milliseconds, failed));
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(undefined), milliseconds);
      const looked = this.#users.look().catch((error: unknown) => void failed?.(error));
      void looked.then((signedIn) => resolve(signedIn?.user)).finally(() => clearTimeout(timer));
    });
  }

  /** Like `user`, for the adapters' operations. While `accessToken` hangs, only the first operation waits long. */
  async presentUser(failed?: (error: unknown) => void): Promise<User | undefined> {
    const patience = this.status.get().isConnected ? longestLook.connected : longestLook.usual;
    let hasThrown = false;
    const user = await this.user(this.#users.isStalled ? longestLook.stalled : patience, (error) => {
      hasThrown = true;
      failed?.(error);
    });
    if (user === undefined && !hasThrown) this.#users.isStalled = true;
    return user;
  }

  /** @see Users.glance */
  glance(): Glance {
    return this.#users.glance();
  }

  /** Tells the listener who is signed in: after the next look, and at each change, until the signal ends. */
  onUser(listener: Listener, signal?: AbortSignal): void {
    this.#users.listen(listener, signal);
  }

  /**
   * Sends a query or mutation until there is an answer. A mutation counts once, however often it was sent.
   * @throws {RequestError} the server refused it, or JSON cannot hold a variable @throws the signal's reason
   */
  async request<Data>(query: Query, variables: object = {}, options?: RequestOptions): Promise<Answer<Data>> {
    const answer = await this.post<{ data: Data }>('', { ...naming(query), variables }, { ...options, member: 'data' });
    return { ...answer, data: answer.data.data };
  }

  /**
   * Like `request`, for the API without GraphQL.
   * @param path relative to the GraphQL endpoint, such as `api/v1/store/write`
   * @param json the body, or a function that makes it for each attempt, once that has its access token
   */
  async post<Data>(path: string, json: object | (() => object), options: RequestOptions = {}): Promise<Answer<Data>> {
    const { idempotencyKey = newKey(), signal, member, waiting, ready, failed, isPrompt, mostMilliseconds } = options;
    const jsonOf = (fields: object) => jsonFieldsOf(path === '' ? this.#announced(fields) : fields, []);
    const textOf = (fields: object) => JSON.stringify(Array.isArray(fields) ? fields.map(jsonOf) : jsonOf(fields));
    const fixed = typeof json === 'function' ? undefined : textOf(json);
    const refusals = new Refusals(this.#rateLimit, waiting);
    let { user } = options;
    const former = this.#users.latest?.user;
    let hasLooked = false;
    let stalls = 0;
    let lacks = 0;
    let lost: string | undefined;
    const diagnose = this.#endpoint.diagnosis(
      'gives no answer that this page may read, though the GraphQL endpoint does',
      waiting,
      signal,
    );
    for (let attempt = 0; ; attempt += 1) {
      await refusals.passed(attempt, signal);
      const wanted = ready ? await ready() : options.token;
      const token = wanted === lost ? undefined : wanted;
      throwIfAborted(signal);
      const address = this.#endpoint.address;
      const url = addressOf(path, address.href);
      let isSent = false;
      let backoff = attempt;
      let renewed: AbortSignal | undefined;
      try {
        const signedIn = await this.#users.lookFor({ user: options.user, presumed: user ?? former, signal });
        // The first call of `accessToken` failed, so the previous or the current user may have made the request.
        const isInDoubt = user === undefined && attempt > 0 && !hasLooked;
        if (isInDoubt && isSomebody(former) && signedIn.user !== former) throw unknownMaker();
        hasLooked = true;
        renewed = this.#users.renewed;
        if (signedIn.user !== nobody) user ??= signedIn.user;
        if (user === undefined || user === nobody || user === signedIn.user) {
          const accessToken = user === nobody ? undefined : signedIn.accessToken;
          const body = fixed ?? textOf(typeof json === 'function' ? json() : json);
          const since = options.idempotencySince?.();
          const headers = {
            ...options.headers,
            'idempotency-key': idempotencyKey,
            ...(since && { 'idempotency-since': since }),
            ...(token && { 'causality-token': token }),
          };
          isSent = true;
          const expectation = { stalls, isPrompt, mostMilliseconds };
          const request = { url, body, accessToken, headers, signal, member, expectation };
          const answer = this.#endpoint.exchange<Data>({ ...request, failsAlone: options.failsAlone });
          await answer.then(
            ({ token }) => options.checkToken?.(token),
            (error: unknown) => options.checkToken?.(tokenOfError(error), error),
          );
          return await answer;
        }
      } catch (error) {
        throwIfAborted(signal);
        if (!(error instanceof BlockedError)) renewed = undefined;
        if (error instanceof BlockedError) (waiting ?? raise)(error, attempt);
        else if (!(error instanceof RequestError)) {
          if (isSent && path !== '') await diagnose(url, attempt);
        } else if (isServerFault(error)) waiting?.(error, attempt);
        // The site lost the state that the token names. What it has now counts.
        else if (error.code === 'TOKEN_UNREACHABLE' && token !== undefined) lost = token;
        else if (!error.isTemporary) throw error;
        else if (await this.routing?.follow(error, signal)) continue;
        else refusals.met(error);
        // Such a site works, and takes the mutation once the sync is there too. So earlier failures do not count.
        if (error instanceof RequestError && lackIn(error.errors)) {
          this.#subscriptions.followAddress();
          backoff = lacks;
          lacks += 1;
        } else this.#endpoint.leave(address);
        if (isSent) failed?.(error, attempt);
        if (error instanceof SilenceError) {
          if (error.hasStalled) stalls += 1;
          // The request has already waited out its timeout, so the retry needs no backoff.
          continue;
        }
      }
      if (!isSent && renewed !== undefined) waiting?.(notSignedIn(), attempt);
      await pause(backoff, signal, renewed);
    }
  }

  #noteAnswer(): void {
    const former = this.#answeredAt ?? this.#endpoint.lastAddress;
    this.#answeredAt = this.#endpoint.lastAddress;
    this.watchdog.alive();
    if (this.status.get().isConnected) return;
    this.#subscriptions.hurry();
    this.#users.tokens.confirm(this.#users.latest?.accessToken);
    if (former !== this.#answeredAt) endPauses();
  }

  #announced<Operation extends object>(operation: Operation): Operation {
    const own: object | undefined = Reflect.get<object, string>(operation, 'extensions');
    const added = this.isRoaming ? { roaming: true } : undefined;
    const routed = this.routing?.extensionsFor(own);
    return added || routed ? { ...operation, extensions: { ...own, ...added, ...routed } } : operation;
  }

  /**
   * One attempt at a route whose bodies are not JSON, with the token of this user.
   * @param path relative to the GraphQL endpoint
   * @throws {RequestError} another user is signed in @throws {Error} there is no answer
   */
  async fetchAs(user: User, path: string, init: RequestInit & { headers?: Record<string, string> }): Promise<Response> {
    const signedIn = await this.#users.lookFor({ user, signal: init.signal ?? undefined });
    if (signedIn.user !== user) throw notSignedIn();
    const address = this.#endpoint.address;
    const cut = new AbortController();
    const ended = this.#reachability.watch(() => cut.abort());
    try {
      const headers = { ...init.headers, ...authorizationOf(signedIn.accessToken) };
      const signal = init.signal ? anySignal([init.signal, cut.signal]) : cut.signal;
      const response = await this.fetch(addressOf(path, address.href).href, { ...init, headers, signal });
      if (response.status >= 500) this.#endpoint.leave(address);
      return response;
    } catch (error) {
      if (!init.signal?.aborted) this.#endpoint.leave(address);
      throw error;
    } finally {
      ended();
    }
  }

  /** @see Subscriptions.follow */
  follow<Data>(
    query: Query,
    variables: () => object | Promise<object>,
    next: (data: Data) => void,
    signal: AbortSignal,
    options: FollowOptions = {},
  ): Promise<void> {
    return this.#subscriptions.follow(query, variables, next, signal, options);
  }

  /** Only a device makes bulk requests, so other pages bundle no inflater. */
  get bulkParts(): BulkParts {
    return {
      endpoint: this.#endpoint,
      users: this.#users,
      rateLimit: this.#rateLimit,
      reachability: this.#reachability,
      fetch: this.fetch,
    };
  }

  /** @see Subscriptions.shown */
  shown(token: string, signal?: AbortSignal): Promise<void> {
    return this.#subscriptions.shown(token, signal);
  }

  /** @see Subscriptions.send */
  send<Data>(query: string, variables: object, signal: AbortSignal): Promise<Data | undefined> {
    return this.#subscriptions.send(query, variables, signal);
  }

  /**
   * The first event of a subscription, over HTTP: for pages that are rendered on a server.
   * @throws {RequestError} @throws {Error} the server did not answer
   */
  async first<Data>(query: Query, variables: object): Promise<Data> {
    const url = this.#endpoint.address;
    const body = JSON.stringify(jsonFieldsOf({ ...naming(query), variables }, []));
    const accessToken = await this.#users.token();
    const headers = { accept: 'text/event-stream' };
    const signal = timeoutSignal(lineLimits.answerMilliseconds);
    const response = await post({ fetch: this.fetch, url, body, accessToken, headers, signal });
    let text = '';
    // Safari cannot iterate over a stream.
    const pieces = response.body?.pipeThrough(new TextDecoderStream()).getReader();
    for (let piece = await pieces?.read(); piece?.done === false; piece = await pieces?.read()) {
      text += piece.value;
      const [, event] = /^data: ?(.+)\n/m.exec(text) ?? [];
      const result = event === undefined ? undefined : parsed<{ data: Data }>(event);
      if (result === undefined) continue;
      await pieces?.cancel();
      if (result.errors) throw new RequestError(result.errors);
      return result.data;
    }
    throw failureOf(url, response, parsed(text));
  }

  /** Closes the socket, and stops looking at the token. */
  async dispose(): Promise<void> {
    this.#lifetime.abort();
    this.#lifetime = new AbortController();
    this.#users.dispose();
    this.#subscriptions.closeSocket();
    this.#reachability.dispose();
  }
}
