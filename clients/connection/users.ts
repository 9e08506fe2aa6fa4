/** Who is signed in. An app only gives tokens, and does not say when its user changes. */
import { textOfBase64Url } from '../../common/utf8.ts';

/** `subject ` and a token's subject; `token` if it has none, like the admin's; or `nobody`. Browsers store it. */
export type User = string;

export const nobody: User = 'nobody';

/** @param user undefined if it is not known */
export const isSomebody = (user: User | undefined): user is User => user !== undefined && user !== nobody;

export const userOf = (subject: unknown): User => (typeof subject === 'string' ? `subject ${subject}` : 'token');

export interface SignedIn {
  readonly accessToken: string | undefined;
  readonly user: User;
}

export type Listener = (user: User, former: User | undefined) => void;

export interface UsersOptions {
  readonly accessToken: (() => string | undefined | Promise<string | undefined>) | undefined;
  /** Asks the server whose token this is. */
  identify(accessToken: string): Promise<User>;
  /** Called before the listeners. */
  changed(): void;
  /** Two looks in a row have found these claims. Claims that are new at each look would reopen sockets for ever. */
  steady(claims: string | undefined): void;
}

/** Milliseconds between looks at the token. A slow function is called less often, to take a hundredth of the time. */
const looks = { least: 1_000, most: 30_000, factor: 100 };

export class Users {
  readonly #options: UsersOptions;
  /** Each with the user whom it was told last. */
  readonly #listeners = new Map<Listener, User | undefined>();
  #latest: SignedIn | undefined;
  /** Looks are numbered, as a slow one may end after a later one. */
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
    return (await this.#options.accessToken?.()) || undefined;
  }

  /** @throws what `accessToken` and `identify` throw */
  async look(): Promise<SignedIn> {
    const number = ++this.#begun;
    return await this.#saw(number, await this.token());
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

  async #saw(number: number, accessToken: string | undefined): Promise<SignedIn> {
    const user = accessToken === undefined ? nobody : (userIn(accessToken) ?? (await this.#ask(accessToken)));
    if (number < this.#ended) return { accessToken, user };
    const former = this.#latest;
    this.#ended = number;
    this.#latest = { accessToken, user };
    if (user !== former?.user) {
      this.#options.changed();
      this.#wake();
    } else if (claimsOf(accessToken) === claimsOf(former.accessToken)) this.#options.steady(claimsOf(accessToken));
    for (const [listener, told] of this.#listeners) {
      if (told === user) continue;
      this.#listeners.set(listener, user);
      listener(user, told);
    }
    return { accessToken, user };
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
    const timer = setTimeout(async () => {
      if (this.#listeners.size === 0) return this.dispose();
      const [number, begun] = [++this.#begun, performance.now()];
      let accessToken = known;
      try {
        accessToken = await this.token();
        // The server is asked about a token once.
        const isPlain = accessToken === undefined || userIn(accessToken) !== undefined;
        if (isPlain || accessToken !== known || accessToken === this.#latest?.accessToken)
          await this.#saw(number, accessToken);
      } catch {
        // Requests meet the same failure.
      }
      if (accessToken !== known) this.#wake();
      const next = Math.min(Math.max((performance.now() - begun) * looks.factor, looks.least), looks.most);
      if (this.#timer === timer) this.#watch(next, accessToken);
    }, milliseconds);
    // Node may end meanwhile.
    timer.unref?.();
    this.#timer = timer;
  }
}

/** The user that a JSON Web Token names. @returns undefined for other tokens */
function userIn(accessToken: string): User | undefined {
  const { sub } = payloadOf(accessToken) ?? {};
  return typeof sub === 'string' ? userOf(sub) : undefined;
}

/** What decides the rights of a token. A mere renewal does not change it, unless the token is opaque. */
export function claimsOf(accessToken: string | undefined): string | undefined {
  const payload = accessToken && payloadOf(accessToken);
  return payload ? JSON.stringify({ ...payload, exp: 0, iat: 0, nbf: 0, jti: 0 }) : accessToken;
}

/** Of a JSON Web Token. The server checks the signature. */
function payloadOf(accessToken: string): Readonly<Record<string, unknown>> | undefined {
  const [, payload = '', ...rest] = accessToken.split('.');
  if (rest.length !== 1) return undefined;
  try {
    return Object(JSON.parse(textOfBase64Url(payload)));
  } catch {
    return undefined;
  }
}
