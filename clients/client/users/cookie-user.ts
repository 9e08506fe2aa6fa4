/**
 * A47. Who is signed in, if the app gives no tokens. Only the answer to the latest question counts: any other answer
 * may be for a cookie that the browser has replaced since.
 */
import { cookieAuthorization, cookieUserHeader, cookieUserOf, noCookieUser } from '../../../common/cookie-user.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import type { Connection } from '../../connection/connection.ts';
import type { CookieFollower } from '../../connection/cookies.ts';
import { probes } from '../../connection/documents.ts';
import { type Fetch, post } from '../../connection/http.ts';
import { nobody, subjectOf } from '../../connection/users.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';
import { lastUserKey } from '../storage/user-storage.ts';

/** Set once the server has said that it takes cookies. */
const cookiesKey = 'takes cookies';

const ignore = (): undefined => undefined;

export class CookieUser implements CookieFollower {
  pending: Promise<void> | undefined;
  readonly #storage: DeviceStorage;
  #connection: Connection | undefined;
  #cookieUser = noCookieUser;
  #question = new AbortController();
  /** Set by any word of a server that takes cookies. A failed question is then repeated. */
  #mustLearn = false;
  #retry: ReturnType<typeof setTimeout> | undefined;
  /** Set once the server is known to take cookies. Only the leading tab has a socket that a sign-out ends. */
  #tellTabs: TellTabs<string> | undefined;

  constructor(storage: DeviceStorage) {
    this.#storage = storage;
  }

  get isUsed(): boolean {
    return this.#tellTabs !== undefined;
  }

  start(connection: Connection): void {
    this.#connection = connection;
    connection.lifetime.addEventListener('abort', () => this.#stop());
    this.#waitFor(this.#recall());
  }

  readonly token = (): string | undefined | Promise<string | undefined> => {
    if (this.pending) return this.pending.then(this.token);
    return this.#cookieUser === noCookieUser ? undefined : cookieAuthorization(this.#cookieUser);
  };

  watching(fetch: Fetch): Fetch {
    return async (url, init) => {
      const response = await fetch(url, this.isUsed ? { ...init, credentials: 'include' } : init);
      if (init.signal === this.#question.signal) return response;
      if (response.status === 401) this.doubt();
      else this.heard(response.headers.get(cookieUserHeader));
      return response;
    };
  }

  heard(cookieUser: unknown): void {
    const isNews = typeof cookieUser === 'string' && (cookieUser !== this.#cookieUser || !this.isUsed);
    if (!isNews) return;
    // A question that began before the server's first word would not be repeated.
    if (!this.pending || !this.#mustLearn) this.check();
    this.#mustLearn = true;
  }

  doubt(): void {
    if (this.isUsed && !this.pending) this.check();
  }

  /** Asks the server. Operations wait for its answer. */
  check(): void {
    this.#waitFor(Promise.resolve(this.pending).then(() => this.#ask()));
  }

  /** For moments at which another user is unlikely, so operations do not wait. */
  readonly #askAside = (): void => {
    if (!this.pending) void this.#ask();
  };

  #use(): void {
    if (this.#connection === undefined || this.isUsed) return;
    this.#mustLearn = true;
    const signal = this.#connection.lifetime;
    // A page without a client may have signed in meanwhile.
    globalThis.addEventListener?.('focus', this.#askAside, { signal });
    this.#tellTabs = joinTabs<string>('tideline cookie user', (cookieUser) => this.heard(cookieUser), signal);
  }

  #stop(): void {
    this.#connection = undefined;
    clearTimeout(this.#retry);
    this.#question.abort();
  }

  #waitFor(work: Promise<void>): void {
    const pending = work.then(() => {
      if (this.pending === pending) this.pending = undefined;
      void this.#connection?.user();
    });
    this.pending = pending;
  }

  async #recall(): Promise<void> {
    const read = async (key: string) => (await this.#storage.read(key)).get(key);
    const found = await Promise.all([read(cookiesKey), read(lastUserKey)]).catch(ignore);
    const [takesCookies, last] = found ?? [];
    if (takesCookies === true) this.#use();
    if (this.isUsed) this.#cookieUser = cookieUserOf(subjectOf(String(last)));
    // An app without users asks only at its first start.
    if (this.isUsed || last !== nobody) await this.#ask();
  }

  /** Resolves after a limited time. A later answer still counts. */
  #ask(): Promise<void> {
    this.#question.abort();
    this.#question = new AbortController();
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, lineLimits.cookieUserMilliseconds);
      const end = () => {
        clearTimeout(timer);
        resolve();
      };
      this.#learn(this.#question.signal).then(end, end);
    });
  }

  async #learn(signal: AbortSignal): Promise<void> {
    const connection = this.#connection;
    if (connection === undefined) return;
    clearTimeout(this.#retry);
    if (this.#mustLearn) this.#retry = setTimeout(this.#askAside, lineLimits.cookieRetryMilliseconds);
    const { fetch, endpoint } = connection.bulkParts;
    const body = JSON.stringify({ query: probes.typename });
    const response = await post({ fetch, url: endpoint.address, body, accessToken: undefined, signal });
    await response.text();
    const cookieUser = response.headers.get(cookieUserHeader);
    // A proxy's page or a failing server is no sign-out.
    if (cookieUser === null || signal.aborted) return;
    clearTimeout(this.#retry);
    const wasUsed = this.isUsed;
    this.#use();
    if (cookieUser !== this.#cookieUser) this.#tellTabs?.(cookieUser);
    this.#cookieUser = cookieUser;
    if (!wasUsed) await this.#storage.update([], () => new Map([[cookiesKey, true]])).catch(ignore);
    // The first question takes no cookie to another origin.
    if (!wasUsed && cookieUser === noCookieUser) await this.#learn(signal);
    else void this.#connection?.user();
  }
}
