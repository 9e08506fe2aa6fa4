/**
 * Finds out who is signed in when the app uses cookies, which a page cannot read. It asks the server, and takes
 * only the answer to its latest question: any other answer may be for a cookie that the browser has replaced since.
 */
import { cookieAuthorization, cookieUserHeader, cookieUserOf, noCookieUser } from '../../../common/cookie-user.ts';
import { ignore } from '../../../common/ignore.ts';
import { lineLimits } from '../../../common/limits/lines.ts';
import type { Connection } from '../../connection/connection.ts';
import type { CookieFollower } from '../../connection/cookies.ts';
import { probes } from '../../connection/documents.ts';
import { endedSessionsOf } from '../../connection/ended-sessions.ts';
import { type Fetch, post } from '../../connection/http.ts';
import { Retry } from '../../connection/retry.ts';
import { isSomebody, nobody, subjectOf } from '../../connection/users.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { joinTabs, type TellTabs } from '../../storage/tabs.ts';
import type { StorageMonitor } from '../storage/storage-monitor.ts';
import { lastUserKey } from '../storage/user-storage.ts';
import { namingUser } from './naming-user.ts';

/** Set once the server has said that it takes cookies. */
const cookiesKey = 'takes cookies';

export class CookieUser implements CookieFollower {
  pending: Promise<void> | undefined;
  /** Is asked if the server does not name the cookie's user, as a spoke cannot. */
  askElsewhere: ((signal: AbortSignal) => Promise<string | undefined>) | undefined;
  readonly #storage: DeviceStorage;
  readonly #monitor: Pick<StorageMonitor, 'unlessHanging'>;
  #connection: Connection | undefined;
  #cookieUser = noCookieUser;
  /** The last answer for which ended sessions were reported. */
  #reported: string | undefined;
  #question = new AbortController();
  /** Is set by any response of a server that takes cookies. A failed question is then repeated. */
  #mustLearn = false;
  readonly #storeAgain = new Retry(() => this.#connection && this.#storeUse(), { firstMilliseconds: 2_000 });
  readonly #retry = new Retry(() => this.#askAside(), { firstMilliseconds: lineLimits.cookieRetryMilliseconds });
  /**
   * Is set once the server is known to take cookies. The tabs tell each other of a new user, because a sign-out may
   * end the socket of only one of them.
   */
  #tellTabs: TellTabs<string> | undefined;

  constructor(storage: DeviceStorage, monitor: Pick<StorageMonitor, 'unlessHanging'>) {
    this.#monitor = monitor;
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
    const send = namingUser(fetch, () => this.#connection?.bulkParts.endpoint.address.href);
    return async (url, init) => {
      const response = await send(url, this.isUsed ? { ...init, credentials: 'include' } : init);
      if (init.signal === this.#question.signal) return response;
      if (response.status === 401) this.doubt();
      else this.heard(response.headers.get(cookieUserHeader));
      return response;
    };
  }

  heard(cookieUser: unknown): void {
    const isNews = typeof cookieUser === 'string' && (cookieUser !== this.#cookieUser || !this.isUsed);
    if (!isNews) return;
    // A question that began before the server's first response would not be repeated.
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

  /** For an event that may have changed the cookie. An app without cookies makes no request. */
  checkIfUsed(): void {
    if (this.isUsed) this.check();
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
    this.#retry.cancel();
    this.#storeAgain.cancel();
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
    const last = await this.#monitor.unlessHanging(this.#takeStoredUser());
    // An app without users asks only at its first start.
    if (this.isUsed || last !== nobody) await this.#ask();
  }

  /** Offline, the user of the last page stays signed in. @returns that user */
  async #takeStoredUser(): Promise<unknown> {
    const read = async (key: string) => (await this.#storage.read(key)).get(key);
    const found = await Promise.all([read(cookiesKey), read(lastUserKey)]).catch(ignore);
    const [takesCookies, last] = found ?? [];
    // After a hang of the storage, the server may have answered first. It knows better.
    if (takesCookies !== true || this.isUsed) return last;
    this.#use();
    this.#cookieUser = cookieUserOf(subjectOf(String(last)));
    void this.#connection?.user();
    return last;
  }

  /** Without this entry, a page that starts offline would take its user for a visitor. */
  async #storeUse(): Promise<void> {
    const stored = this.#storage.update([], () => new Map([[cookiesKey, true]]));
    await this.#monitor.unlessHanging(stored.catch(() => this.#storeAgain.schedule()));
  }

  /** Resolves with the answer, with a failure, or after a limited time. An answer that comes later is still taken. */
  #ask(): Promise<void> {
    this.#question.abort();
    this.#question = new AbortController();
    const { cookieUserMilliseconds, absentServerMilliseconds } = lineLimits;
    const patience = this.#cookieUser === noCookieUser ? cookieUserMilliseconds : absentServerMilliseconds;
    return new Promise((resolve) => {
      const timer = setTimeout(resolve, patience);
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
    this.#retry.cancel();
    if (this.#mustLearn) this.#retry.schedule();
    const { fetch, endpoint } = connection.bulkParts;
    const body = JSON.stringify({ query: probes.typename });
    const response = await post({ fetch, url: endpoint.address, body, accessToken: undefined, signal });
    await response.text();
    const cookieUser = response.headers.get(cookieUserHeader) ?? (await this.askElsewhere?.(signal));
    // A proxy's page or a failing server is no sign-out.
    if (cookieUser === undefined || signal.aborted) return;
    this.#retry.cancel();
    const wasUsed = this.isUsed;
    this.#use();
    if (cookieUser !== this.#cookieUser) this.#tellTabs?.(cookieUser);
    this.#cookieUser = cookieUser;
    if (!wasUsed) await this.#storeUse();
    // The first question is sent without credentials, so at another origin it cannot have found the user.
    if (!wasUsed && cookieUser === noCookieUser) await this.#learn(signal);
    else void connection.user().then(() => this.#reportEnds(connection, cookieUser));
  }

  /** A browser has one session, so the server's answer ends those of all other users. */
  #reportEnds(connection: Connection, cookieUser: string): void {
    if (cookieUser !== this.#cookieUser || cookieUser === this.#reported) return;
    this.#reported = cookieUser;
    endedSessionsOf(connection).set((user) => isSomebody(user) && cookieUserOf(subjectOf(user)) !== this.#cookieUser);
  }
}
