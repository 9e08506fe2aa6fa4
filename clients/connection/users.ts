/** Who is signed in. An app only gives tokens, and does not say when its user changes. */
import { isCookieAuthorization, subjectIn } from '../../common/cookie-user.ts';
import { handled } from '../../common/handled.ts';
import { memoized } from '../../common/memoized.ts';
import { textOfBase64Url } from '../../common/utf8.ts';
import { raise } from './request-error.ts';
import { anySignal } from './signals.ts';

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

export interface UsersOptions {
  readonly accessToken: (() => string | undefined | Promise<string | undefined>) | undefined;
  readonly subjectClaim?: string | undefined;
  /** Asks the server whose token this is. */
  identify(accessToken: string): Promise<User>;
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
  #asked: { readonly accessToken: string; readonly user: Promise<User> } | undefined;
  #renewed = new AbortController();
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(options: UsersOptions) {
    this.#options = options;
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

  /** @throws what `accessToken` and `identify` throw */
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
      const user = token === undefined ? nobody : this.userIn(token);
      if (user === undefined) return 'unknown';
      if (user === latest.user) return 'same';
      void handled(this.look());
      return 'other';
    } catch {
      return 'unknown';
    }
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
    const user = accessToken === undefined ? nobody : (this.userIn(accessToken) ?? (await this.#ask(accessToken)));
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

  /** The user that a JSON Web Token or a cookie's stand-in names. @returns undefined for other tokens */
  userIn(accessToken: string): User | undefined {
    if (isCookieAuthorization(accessToken)) return userOf(subjectIn(accessToken));
    const { subjectClaim } = this.#options;
    const subject = claimIn(payloadOf(accessToken), subjectClaim ?? 'sub');
    // A larger number has lost digits, so only the server can tell its user.
    if (subjectClaim && Number.isSafeInteger(subject)) return userOf(String(subject));
    return typeof subject === 'string' ? userOf(subject) : undefined;
  }

  #ask(accessToken: string): Promise<User> {
    if (this.#asked?.accessToken === accessToken) return this.#asked.user;
    const asked = { accessToken, user: this.#options.identify(accessToken) };
    this.#asked = asked;
    asked.user.catch(() => {
      if (this.#asked === asked) this.#asked = undefined;
    });
    return asked.user;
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
      const isPlain = accessToken === undefined || this.userIn(accessToken) !== undefined;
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

/** @param name of a claim, which may be a URL, or the names of nested claims with dots between them */
const claimIn = (payload: Payload | undefined, name: string): unknown =>
  payload?.[name] ?? name.split('.').reduce<unknown>((claims, key) => Object(claims)[key], payload);

/** What decides the rights of a token. A mere renewal does not change it, unless the token is opaque. */
export function claimsOf(accessToken: string | undefined): string | undefined {
  const payload = accessToken && payloadOf(accessToken);
  return payload ? lastingClaimsIn(payload) : accessToken;
}

type Payload = Readonly<Record<string, unknown>>;

const lastingClaimsIn = memoized((payload: Payload) => JSON.stringify({ ...payload, exp: 0, iat: 0, nbf: 0, jti: 0 }));

/** Each call of a client looks at the token, which seldom changes. */
let lastRead: { readonly accessToken: string; readonly payload: Payload | undefined } | undefined;

function payloadOf(accessToken: string): Payload | undefined {
  if (lastRead?.accessToken !== accessToken) lastRead = { accessToken, payload: decodePayload(accessToken) };
  return lastRead.payload;
}

/** Of a JSON Web Token. The server checks the signature. */
function decodePayload(accessToken: string): Payload | undefined {
  const [, payload = '', ...rest] = accessToken.split('.');
  if (rest.length !== 1) return undefined;
  try {
    return Object(JSON.parse(textOfBase64Url(payload)));
  } catch {
    return undefined;
  }
}
