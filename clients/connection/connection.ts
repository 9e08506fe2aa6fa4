/**
 * A client's connection to a site: requests over HTTP, and live queries over one WebSocket. Both go on after
 * lost connections and restarts of servers, at any replica. A request is only ever sent with a token of the
 * user who made it.
 */
import { Endpoint, type Waiting } from './endpoint.ts';
import { type Answer, exchange, failureOf, parsed, post } from './http.ts';
import { jsonFieldsOf } from './json.ts';
import { pause } from './pause.ts';
import { BlockedError, isServerFault, notSignedIn, RequestError } from './request-error.ts';
import { Socket } from './socket.ts';
import { type Listener, nobody, type User, Users } from './users.ts';

export type { Answer } from './http.ts';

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
  /** For Node 20, which has no WebSocket: that of the package ws. */
  readonly webSocketImpl?: unknown;
}

export interface FollowOptions {
  /** Waits until this user is signed in. By default, a request belongs to the first user whom it meets. */
  readonly user?: User | undefined;
  /**
   * Is told why an attempt failed, unless waiting is all that it takes: the token is refused or missing, the path
   * leads elsewhere, or the server has a fault. The attempts go on, unless it throws. Without it, a refused token or a
   * wrong path is thrown.
   */
  readonly waiting?: Waiting | undefined;
}

export interface RequestOptions extends FollowOptions {
  /** The `Idempotency-Key` of a mutation, if it may be sent again later; by default, each request has its own. */
  readonly idempotencyKey?: string;
  /** A causality token: the answer shows at least its state. */
  readonly token?: string | undefined;
  readonly signal?: AbortSignal | undefined;
  /** A member that the answer has. An answer without it is not Tideline's. */
  readonly member?: string;
  /** Each attempt waits for it. It returns the causality token, in the place of `token`. */
  readonly ready?: () => Promise<string | undefined>;
}

interface Follower {
  readonly user: User | undefined;
  /** Settles with its next event, if it had none since it subscribed last. */
  starting: Promise<void> | undefined;
}

/** A live query that costs little: its document need not exist. */
const anyDocument =
  'subscription ($after: CausalToken) { document(collection: "any", id: "any", after: $after) { token } }';

/** How many milliseconds a page waits to learn its user. Without a network, `accessToken` may never return. */
const longestLook = 2_000;

export class Connection {
  readonly #options: ConnectionOptions;
  readonly #endpoint: Endpoint;
  readonly #users: Users;
  #socket: Socket | undefined;
  readonly #followers = new Set<Follower>();

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#endpoint = new Endpoint(options.url, () => this.#users.token());
    this.#users = new Users({
      accessToken: options.accessToken,
      identify: (accessToken) => this.#endpoint.identify(accessToken),
      changed: () => void this.#closeSocket(),
    });
  }

  /** Whether the app has users who sign in. */
  get hasUsers(): boolean {
    return this.#options.accessToken !== undefined;
  }

  /**
   * Looks who is signed in. If that is another user than before, the adapters change over before it resolves.
   * @returns undefined if that is not known after so many milliseconds
   */
  user(milliseconds = longestLook): Promise<User | undefined> {
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve(undefined), milliseconds);
      const looked = this.#users.look().catch(() => undefined);
      void looked.then((signedIn) => resolve(signedIn?.user)).finally(() => clearTimeout(timer));
    });
  }

  /** Tells the listener who is signed in: after the next look, and at each change, until the signal ends. */
  onUser(listener: Listener, signal?: AbortSignal): void {
    this.#users.listen(listener, signal);
  }

  /**
   * Sends a query or mutation until there is an answer. A mutation counts once, however often it was sent.
   * @throws {RequestError} the server refused it, or JSON cannot hold a variable @throws the signal's reason
   */
  async request<Data>(query: string, variables: object = {}, options?: RequestOptions): Promise<Answer<Data>> {
    const { data, token } = await this.post<{ data: Data }>('', { query, variables }, { ...options, member: 'data' });
    return { data: data.data, token };
  }

  /**
   * Like `request`, for the API without GraphQL.
   * @param path relative to the GraphQL endpoint, such as `api/v1/store/write`
   */
  async post<Data>(path: string, json: object, options: RequestOptions = {}): Promise<Answer<Data>> {
    const { idempotencyKey = newKey(), signal, member, waiting, ready } = options;
    const body = JSON.stringify(jsonFieldsOf(json, []));
    let { user } = options;
    let lost: string | undefined;
    const diagnose = this.#endpoint.diagnosis(
      'gives no answer that this page may read, though the GraphQL endpoint does',
      waiting,
      signal,
    );
    for (let attempt = 0; ; attempt += 1) {
      const wanted = ready ? await ready() : options.token;
      const token = wanted === lost ? undefined : wanted;
      signal?.throwIfAborted();
      const address = this.#endpoint.address;
      const url = new URL(path, address);
      let isSent = false;
      let renewed: AbortSignal | undefined;
      try {
        const signedIn = await this.#users.look();
        renewed = this.#users.renewed;
        if (signedIn.user !== nobody) user ??= signedIn.user;
        if (user === undefined || user === nobody || user === signedIn.user) {
          const accessToken = user === nobody ? undefined : signedIn.accessToken;
          const headers = { 'idempotency-key': idempotencyKey, ...(token && { 'causality-token': token }) };
          isSent = true;
          return await exchange<Data>({ url, body, accessToken, headers, signal }, member);
        }
      } catch (error) {
        signal?.throwIfAborted();
        if (!(error instanceof BlockedError)) renewed = undefined;
        if (error instanceof BlockedError) (waiting ?? raise)(error, attempt);
        else if (!(error instanceof RequestError)) {
          if (isSent && path !== '') await diagnose(url, attempt);
        } else if (isServerFault(error)) waiting?.(error, attempt);
        // The site lost the state that the token names. What it has now counts.
        else if (error.code === 'TOKEN_UNREACHABLE' && token !== undefined) lost = token;
        else if (!error.isTemporary) throw error;
        this.#endpoint.leave(address);
      }
      if (!isSent && renewed !== undefined) waiting?.(notSignedIn(), attempt);
      await pause(attempt, signal, renewed);
    }
  }

  /**
   * Runs a subscription until the signal ends it. After a lost connection, and for another user, it subscribes again.
   * @param variables called before each attempt, for example for the token of the last event
   * @throws {RequestError} the server refused the subscription @throws what `variables` and `next` throw
   */
  async follow<Data>(
    query: string,
    variables: () => object | Promise<object>,
    next: (data: Data) => void,
    signal: AbortSignal,
    options: FollowOptions = {},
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
    const received = (data: Data) => {
      next(data);
      started();
    };
    const ended = new AbortController();
    // Only an app that is watched can be seen to have another user.
    this.onUser(() => undefined, ended.signal);
    this.#followers.add(follower);
    start();
    try {
      await this.#run(query, variables, received, signal, options, start);
    } finally {
      ended.abort();
      this.#followers.delete(follower);
      started();
    }
  }

  /**
   * Resolves once the live queries that `follow` runs for the present user show the state of a token, for example that
   * of a write. Rule L32 of docs/internals/live-queries.md: all subscriptions of a WebSocket see transactions in the
   * same order. So an event of one more subscription that shows this state comes after theirs.
   */
  async shown(token: string, signal?: AbortSignal): Promise<void> {
    const running = () => [...this.#followers].filter(({ user }) => !user || user === this.#users.latest?.user);
    while (running().length > 0 && !signal?.aborted) {
      await Promise.all(running().map(({ starting }) => starting));
      const seen = new AbortController();
      const ended = signal ? AbortSignal.any([signal, seen.signal]) : seen.signal;
      try {
        await this.#run(
          anyDocument,
          () => ({ after: token }),
          () => seen.abort(),
          ended,
        );
      } catch {
        // The server allows no further subscription. The write counts all the same.
        return;
      }
      if (running().every(({ starting }) => starting === undefined)) return;
    }
  }

  /**
   * The first event of a subscription, over HTTP: for pages that are rendered on a server.
   * @throws {RequestError} @throws {Error} the server did not answer
   */
  async first<Data>(query: string, variables: object): Promise<Data> {
    const url = this.#endpoint.address;
    const body = JSON.stringify(jsonFieldsOf({ query, variables }, []));
    const accessToken = await this.#users.token();
    const response = await post({ url, body, accessToken, headers: { accept: 'text/event-stream' } });
    let text = '';
    for await (const piece of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
      text += piece;
      const [, event] = /^data: ?(.+)\n/m.exec(text) ?? [];
      const result = event === undefined ? undefined : parsed<{ data: Data }>(event);
      if (result?.errors) throw new RequestError(result.errors);
      if (result !== undefined) return result.data;
    }
    throw failureOf(url, response, parsed(text));
  }

  /** Closes the WebSocket, and stops looking at the token. */
  async dispose(): Promise<void> {
    this.#users.dispose();
    await this.#closeSocket();
  }

  /** @param lost called when the connection is lost */
  async #run<Data>(
    query: string,
    variables: () => object | Promise<object>,
    next: (data: Data) => void,
    signal: AbortSignal,
    { user, waiting }: FollowOptions = {},
    lost?: () => void,
  ): Promise<void> {
    let attempt = 0;
    const received = (data: Data) => {
      attempt = 0;
      next(data);
    };
    const diagnose = this.#endpoint.diagnosis('opens no WebSocket, though it answers requests', waiting, signal);
    while (!signal.aborted) {
      let renewed: AbortSignal | undefined;
      try {
        const signedIn = await this.#users.look().catch(ifBlocked);
        renewed = this.#users.renewed;
        if (signedIn === undefined || signal.aborted) renewed = undefined;
        else if (user !== undefined && user !== signedIn.user) waiting?.(notSignedIn(), attempt);
        else {
          const operation = { query, variables: jsonFieldsOf({ ...(await variables()) }, ['variables']) };
          const socket = signedIn.user === this.#users.latest?.user ? this.#currentSocket() : undefined;
          await socket?.subscribe(operation, received, signal);
          if (socket?.hasOpened === false && socket === this.#socket) {
            renewed = undefined;
            await diagnose(this.#endpoint.address, attempt);
          }
        }
      } catch (error) {
        if (!(error instanceof BlockedError)) throw error;
        if (!signal.aborted) (waiting ?? raise)(error, attempt);
      }
      if (signal.aborted) return;
      lost?.();
      await pause(attempt, signal, renewed);
      attempt += 1;
    }
  }

  #currentSocket(): Socket {
    const { latest } = this.#users;
    this.#socket ??= new Socket({
      address: () => this.#endpoint.address,
      lost: (address) => this.#endpoint.leave(address),
      accessToken: () => (this.#users.latest?.user === latest?.user ? this.#users.latest : latest)?.accessToken,
      webSocketImpl: this.#options.webSocketImpl,
    });
    return this.#socket;
  }

  async #closeSocket(): Promise<void> {
    const socket = this.#socket;
    this.#socket = undefined;
    await socket?.dispose();
  }
}

/** A random `Idempotency-Key`. `crypto.randomUUID` exists only on pages that came over HTTPS. */
export function newKey(): string {
  return Array.from(crypto.getRandomValues(new Uint8Array(16)), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

function raise(error: unknown): never {
  throw error;
}

/** Other failures are those of the network. */
const ifBlocked = (error: unknown): undefined => (error instanceof BlockedError ? raise(error) : undefined);
