/** Who is signed in. An app only gives tokens, and does not say when its user changes. */
import { handled } from '../../common/handled.ts';
import { raise } from './request-error.ts';
import { anySignal } from './signals.ts';
import { claimsOf } from './token-claims.ts';

/** `subject ` and a token's subject; `token` if it has none, like the admin's; or `nobody`. Browsers store it. */
export type User = string;

export const nobody: User = 'nobody';

/** @param user undefined if it is not known */
export const isSomebody = (user: User | undefined): user is User => user !== undefined && user !== nobody;

export const userOf = (subject: unknown): User => (typeof subject === 'string' ? `subject ${subject}` : 'token');

export const subjectOf = (user: User): string | undefined => /^subject (.*)$/s.exec(user)?.[1];

export interface SignedIn {
  readonly accessToken: string | undefined;
  readonly user: User;
}

/** Whether the app's token is that of the latest user. `unknown` if only waiting can tell. */
export type Glance = 'same' | 'other' | 'unknown';

export interface RequestLook {
  /** The user to whom the request belongs, if it has one. */
  readonly user: User | undefined;
  /** Who has probably made a request without a user. */
  readonly presumed?: User | undefined;
  readonly signal: AbortSignal | undefined;
}

/** Looks are numbered, as a slow look may end after a later one. */
interface Look {
  readonly number: number;
  readonly begunAt: number;
}

export type Listener = (user: User, former: User | undefined) => void;

/** Tells whose a token is. */
export interface TokenReader {
  /** @returns undefined if only the server can tell */
  userIn(accessToken: string): User | undefined;
  /** For a token that `userIn` cannot read. @throws if the server does not tell */
  find(accessToken: string): Promise<User>;
  /** False if the app has given a token that the server has not named, and that is not the last one of this user. */
  mayBe(user: User): boolean;
  /** Asks the server once in each page, because its setting may have changed. */
  confirm(accessToken: string | undefined): void;
}

export interface UsersOptions {
  readonly accessToken: (() => string | undefined | Promise<string | undefined>) | undefined;
  readonly tokens: TokenReader;
  /** Called before the listeners. */
  changed(): void;
  /** Two looks in a row have found these claims. Claims that are new at each look would reopen sockets for ever. */
  steady(claims: string | undefined): void;
}

/** Milliseconds between looks at the token. A slow function is called less often, to take a hundredth of the time. */
const looks = { least: 1_000, most: 30_000, factor: 100, afterSilence: 5_000 };

/** How many milliseconds a page waits to learn its user. Without a network, `accessToken` may never return. */
export const longestLook = { usual: 2_000, connected: 5_000, stalled: 100 };

export class Users {
  /** A look was given up, and none has been quick since. */
  isStalled = false;
  lastSignedIn: User | undefined;
  readonly tokens: TokenReader;
  readonly #options: UsersOptions;
  /** Each with the user whom it was told last. */
  readonly #listeners = new Map<Listener, User | undefined>();
  #latest: SignedIn | undefined;
  /** The requests that wait for `accessToken`. Each is told of every look that ends. */
  readonly #waiting = new Set<(signedIn: SignedIn) => void>();
  /** Whether `accessToken` gave a promise last. */
  #isAsync = false;
  #begun = 0;
  #ended = 0;
  #renewed = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: UsersOptions) {
    this.#options = options;
    this.tokens = options.tokens;
  }

  get latest(): SignedIn | undefined {
    return this.#latest;
  }

  /** Ends when the app is seen to have another token. */
  get renewed(): AbortSignal {
    return this.#renewed.signal;
  }

  async token(): Promise<string | undefined> {
    return (await this.#call()) || undefined;
  }

  /** @throws what `accessToken` and `TokenReader.find` throw */
  async look(): Promise<SignedIn> {
    return await this.#saw(this.#begin(), await this.token());
  }

  /**
   * Calls `accessToken` for one attempt of a request. If the call throws, the last token of the request's user is used.
   * If it hangs, the result of a later call is used.
   * @throws what `look` throws
   * @throws the signal's reason
   */
  async lookFor({ user, presumed = user, signal }: RequestLook): Promise<SignedIn> {
    const look = this.#begin();
    const own = this.token().then(
      (accessToken) => this.#saw(look, accessToken),
      (error: unknown) => (this.#latest !== undefined && this.#latest.user === user ? this.#latest : raise(error)),
    );
    if (!this.#isAsync) return await own;
    const done = new AbortController();
    const ended = signal ? anySignal([signal, done.signal]) : done.signal;
    return await new Promise<SignedIn>((resolve, reject) => {
      const take = (later: SignedIn) => {
        if (this.#ended > look.number && (!isSomebody(presumed) || later.user === presumed)) resolve(later);
      };
      const end = () => {
        this.#waiting.delete(take);
        reject(ended.reason);
      };
      this.#waiting.add(take);
      own.then(resolve, reject);
      if (ended.aborted) end();
      else ended.addEventListener('abort', end, { once: true });
    }).finally(() => done.abort());
  }

  /**
   * Checks the user without waiting, for a synchronous cache (V25). Listeners are notified of a new user later, because
   * React may be rendering.
   */
  glance(): Glance {
    const latest = this.#latest;
    if (latest === undefined || this.#isAsync) return 'unknown';
    try {
      const token = this.#call() || undefined;
      if (token === latest.accessToken) return 'same';
      if (typeof token === 'object') {
        void handled(token);
        return 'unknown';
      }
      const user = token === undefined ? nobody : this.tokens.userIn(token);
      if (user === undefined) return 'unknown';
      if (user === latest.user) return 'same';
      void handled(this.look());
      return 'other';
    } catch {
      return 'unknown';
    }
  }

  /** The app's token, as far as it can be told without waiting. */
  presentToken(): string | undefined {
    try {
      const token = this.#isAsync ? this.#latest?.accessToken : this.#call();
      if (typeof token !== 'object' || token === null) return token || undefined;
      void handled(token);
    } catch {
      // The last token stays in use.
    }
    return this.#latest?.accessToken;
  }

  /** Calls the listener after the next look, and with each new user, until the signal ends. */
  listen(listener: Listener, signal?: AbortSignal): void {
    if (signal?.aborted) return;
    this.#listeners.set(listener, undefined);
    signal?.addEventListener('abort', () => this.#listeners.delete(listener));
    if (this.#timer === undefined && this.#options.accessToken !== undefined) this.#watch(looks.least, undefined);
  }

  dispose(): void {
    this.#listeners.clear();
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #call(): string | undefined | Promise<string | undefined> {
    const token = this.#options.accessToken?.();
    this.#isAsync = typeof token === 'object' && token !== null;
    return token;
  }

  #begin(): Look {
    return { number: ++this.#begun, begunAt: performance.now() };
  }

  async #saw({ number, begunAt }: Look, accessToken: string | undefined): Promise<SignedIn> {
    const user =
      accessToken === undefined ? nobody : (this.tokens.userIn(accessToken) ?? (await this.tokens.find(accessToken)));
    if (number < this.#ended) return { accessToken, user };
    const former = this.#latest;
    this.#ended = number;
    if (performance.now() - begunAt < longestLook.usual) this.isStalled = false;
    this.#latest = { accessToken, user };
    if (user !== nobody) this.lastSignedIn = user;
    if (user !== former?.user) {
      this.#options.changed();
      this.#wake();
    } else if (claimsOf(accessToken) === claimsOf(former.accessToken)) this.#options.steady(claimsOf(accessToken));
    for (const [listener, told] of this.#listeners) {
      if (told === user) continue;
      this.#listeners.set(listener, user);
      listener(user, told);
    }
    for (const take of this.#waiting) take({ accessToken, user });
    return { accessToken, user };
  }

  #wake(): void {
    this.#renewed.abort();
    this.#renewed = new AbortController();
  }

  /** @param known the token that the watch saw last */
  #watch(milliseconds: number, known: string | undefined): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#poll(milliseconds, known), Math.min(milliseconds, looks.most));
    // Node may end meanwhile.
    this.#timer.unref?.();
  }

  /** @param waited the milliseconds since the look before */
  async #poll(waited: number, known: string | undefined): Promise<void> {
    if (this.#listeners.size === 0) return this.dispose();
    // A call that never returns must not end the watch.
    this.#watch(waited + looks.afterSilence, known);
    const timer = this.#timer;
    const look = this.#begin();
    let accessToken = known;
    try {
      accessToken = await this.token();
      // The server is asked about a token once.
      const isPlain = accessToken === undefined || this.tokens.userIn(accessToken) !== undefined;
      if (isPlain || accessToken !== known || accessToken === this.#latest?.accessToken)
        await this.#saw(look, accessToken);
    } catch {
      // Requests meet the same failure.
    }
    if (accessToken !== known) this.#wake();
    // A synchronous function only seems slow, on a busy machine.
    const spent = this.#isAsync ? performance.now() - look.begunAt : 0;
    if (this.#timer === timer) this.#watch(Math.max(spent * looks.factor, looks.least), accessToken);
  }
}
