/** A device's offline passes: it fetches, stores and uses them by itself. */
import { cookieAuthorization, cookieUserOf, isCookieAuthorization, noCookieUser } from '../../../common/cookie-user.ts';
import { ignore } from '../../../common/ignore.ts';
import { passLimits } from '../../../common/limits/passes.ts';
import { sha256Hex } from '../../../common/sha256.ts';
import { addressOf } from '../../connection/address.ts';
import type { Connection } from '../../connection/connection.ts';
import type { Fetch } from '../../connection/http.ts';
import { endPauses } from '../../connection/pause.ts';
import { Retry } from '../../connection/retry.ts';
import { timeoutSignal, unlessAborted } from '../../connection/signals.ts';
import { isSomebody, nobody, subjectOf, type User, userOf } from '../../connection/users.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import type { ClientOptions } from '../api/types.ts';
import type { StorageMonitor } from '../storage/storage-monitor.ts';
import { type CookieAsker, withoutWaitingForAbsentHub } from './hub-cookie.ts';
import { type Asking, askForCookieUser, askForPass, type PassOutcome } from './hub-questions.ts';
import { LastingToken } from './lasting-token.ts';
import { PassRequests } from './pass-requests.ts';
import { PassStore } from './pass-store.ts';
import { Renewal } from './renewal.ts';

export interface PassesOptions {
  /** As the app has given them. Its `fetch` reaches any address, also one of its list that is not in use. */
  readonly app: Pick<ClientOptions, 'url' | 'fetch' | 'accessToken'>;
  /** Sends the requests of the connection. */
  readonly send: Fetch;
  readonly connection: Connection;
  readonly storage: DeviceStorage;
  readonly monitor: Pick<StorageMonitor, 'unlessHanging'>;
  /** Undefined if the app has `accessToken`. */
  readonly cookieUser: CookieAsker | undefined;
  readonly signal: AbortSignal;
}

export async function openPasses(options: PassesOptions): Promise<Passes> {
  const store = new PassStore(options.storage);
  await options.monitor.unlessHanging(store.open());
  return new Passes(options, store);
}

export class Passes {
  readonly requests: PassRequests;
  /** Undefined if the app uses cookies. */
  readonly token: LastingToken | undefined;
  readonly #options: PassesOptions;
  readonly #store: PassStore;
  readonly #renewal = new Renewal((token) => this.#fetchPass(token));
  readonly #nextLook: Retry;
  /** What `accessToken` has given last. Undefined if it has only failed in this page. */
  #given: { readonly token: string | undefined } | undefined;
  /** As a spoke has named it. */
  #hubEndpoint: string | undefined;
  /** Ends at a sign-out, so that no pass arrives after it. */
  #session = new AbortController();

  constructor(options: PassesOptions, store: PassStore) {
    const { app, connection, cookieUser, signal } = options;
    const { latest } = connection.bulkParts.users;
    this.#options = options;
    this.#store = store;
    this.#given = latest && { token: latest.accessToken };
    this.requests = this.#newRequests();
    this.token = app.accessToken && this.#newToken(app.accessToken);
    this.#nextLook = new Retry(() => this.#look(), { firstMilliseconds: passLimits.lookMilliseconds, signal });
    if (signal.aborted) return;
    signal.addEventListener('abort', () => this.#session.abort());
    connection.onUser((user) => this.#userChanged(user), signal);
    if (cookieUser)
      cookieUser.askElsewhere = withoutWaitingForAbsentHub((asked) => this.#askHubForUser(asked), cookieUser);
    this.#nextLook.schedule();
    // Requests may be waiting for a call of `accessToken` that hangs. This look stands in for it.
    setTimeout(() => signal.aborted || void connection.user());
  }

  /** The user has signed out, or another tab has cleared their data. */
  forget(user: User | undefined): void {
    this.#session.abort();
    this.#session = new AbortController();
    this.#given = { token: undefined };
    this.#renewal.signedOut();
    if (user !== undefined) this.#store.delete(user);
  }

  #newRequests(): PassRequests {
    return new PassRequests({
      send: this.#options.send,
      passFor: (token) => this.#passFor(token),
      awaitPassFor: (token) => this.#awaitPassFor(token),
      isStandIn: (token) => this.#isStandIn(token),
      passRefused: () => this.#renewal.passRefused(),
      announced: (announcement) => {
        if (announcement.site === 'spoke') this.#hubEndpoint = announcement.hubEndpoint;
        this.#renewal.announced();
      },
    });
  }

  #newToken(accessToken: NonNullable<ClientOptions['accessToken']>): LastingToken {
    const given = (token: string | undefined) => {
      this.#given = { token };
    };
    return new LastingToken({ accessToken, given, standIn: () => this.#standIn() });
  }

  /** The last token may still be valid. After a reload there is none, so the stand-in only names the user. */
  #standIn(): string | undefined {
    const { lastHolder } = this.#store;
    const named = lastHolder && cookieAuthorization(cookieUserOf(subjectOf(lastHolder)));
    const token = this.#given ? this.#given.token : named;
    return token !== undefined && this.#passFor(token) !== undefined ? token : undefined;
  }

  #isStandIn(token: string): boolean {
    return this.token !== undefined && isCookieAuthorization(token);
  }

  #userOf(token: string): User | undefined {
    const { users } = this.#options.connection.bulkParts;
    return users.tokens.userIn(token) ?? (users.latest?.accessToken === token ? users.latest.user : undefined);
  }

  #passFor(token: string): string | undefined {
    const user = this.#userOf(token);
    return (user === undefined ? this.#store.ofToken(sha256Hex(token)) : this.#store.of(user))?.text;
  }

  /** A spoke cannot check a cookie or the token of a session, so their first request there waits for the pass. */
  async #awaitPassFor(token: string): Promise<string | undefined> {
    const find = async () => {
      const user = this.#userOf(token);
      if (user !== undefined) await this.#store.load(user);
      if (this.#passFor(token) === undefined) await this.#renew(token);
    };
    await unlessAborted(find(), timeoutSignal(passLimits.firstPassMilliseconds)).catch(ignore);
    return this.#passFor(token);
  }

  #userChanged(user: User): void {
    if (user !== nobody) {
      void this.#store.load(user);
      this.#look();
      return;
    }
    const { connection, signal } = this.#options;
    this.forget(connection.lastSignedIn);
    if (connection.lastSignedIn !== undefined) return;
    const deleteIfSignedOut = () => connection.lastSignedIn ?? this.#store.deleteAll();
    new Retry(deleteIfSignedOut, { firstMilliseconds: passLimits.signedOutMilliseconds, signal }).schedule();
  }

  #look(): void {
    const { latest } = this.#options.connection.bulkParts.users;
    this.#nextLook.schedule();
    this.#store.save();
    const hasSubject = isSomebody(latest?.user) && subjectOf(latest.user) !== undefined;
    if (hasSubject && latest?.accessToken !== undefined) void this.#renew(latest.accessToken);
  }

  /** Without a token from `accessToken`, the connection's may be a stand-in, or that of a user who has signed out. */
  async #renew(token: string): Promise<void> {
    const isCredential = this.token === undefined || this.#given?.token !== undefined;
    if (isCredential && !this.#isStandIn(token)) await this.#renewal.renewIfDue(token);
  }

  async #fetchPass(token: string): Promise<PassOutcome> {
    const { signal } = this.#session;
    const present = this.#options.connection.lastAddress;
    const others = this.#askingOthers(signal);
    const outcome = await askForPass({ ...others, endpoints: [present ?? [], others.endpoints].flat() }, token);
    if (signal.aborted) return { kind: 'failed' };
    const user = outcome.kind === 'given' ? userOf(outcome.answer.subject) : this.#userOf(token);
    if (user === undefined || outcome.kind === 'failed') return outcome;
    if (outcome.kind === 'turnedOff') this.#store.delete(user);
    else {
      this.#store.put({ user, text: outcome.answer.pass, tokenHash: sha256Hex(token) });
      endPauses();
    }
    return outcome;
  }

  async #askHubForUser(signal: AbortSignal): Promise<string | undefined> {
    const cookieUser = await askForCookieUser(this.#askingOthers(signal));
    // A socket that opened before the first pass would be refused.
    if (cookieUser !== undefined && cookieUser !== noCookieUser)
      await this.#awaitPassFor(cookieAuthorization(cookieUser));
    return cookieUser;
  }

  /** The addresses besides the one in use. A bearer token goes only to those that the app has listed. */
  #askingOthers(signal: AbortSignal): Asking {
    const { app, connection, cookieUser } = this.#options;
    const listed = typeof app.url === 'object' ? app.url : [];
    const named = cookieUser && this.#hubEndpoint ? [this.#hubEndpoint] : [];
    const all = new Set([...listed, ...named].map((url) => addressOf(url, globalThis.location?.href).href));
    const endpoints = [...all].filter((href) => href !== connection.lastAddress);
    return { fetch: (url, init) => (app.fetch ?? fetch)(url, init), endpoints, signal };
  }
}
