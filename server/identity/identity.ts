/**
 * Authenticates requests: finds the principal behind an `Authorization` header or a cookie, and ends connections whose
 * token or cookie is no longer valid. The signature of a token is verified once and the result is cached. Each use
 * checks whether the token has expired, whether its key was withdrawn, and whether its sessions were ended.
 */
import { timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import { LRUCache } from 'lru-cache';
import { anonymous, type Principal } from '../../access/principal.ts';
import { cookieAuthorization, cookieUserOf, isCookieAuthorization } from '../../common/cookie-user.ts';
import { StoreUnavailableError, UnauthenticatedError } from '../../common/errors.ts';
import { accessLimits } from '../../common/limits/access.ts';
import type { Logger } from '../../common/logger.ts';
import { memoized } from '../../common/memoized.ts';
import type { MaybePromise } from '../../replica/environment/turns.ts';
import { isBareToken, withBearer } from './bare-tokens.ts';
import { CookieWatch } from './cookie-watch.ts';
import { type CookieRequest, Cookies } from './cookies.ts';
import type { Holder } from './holder.ts';
import { type KeyName, type Keys, openKeys } from './keys.ts';
import { type OtherCredentials, otherCredentialsOf, requestWithToken } from './other-credentials.ts';
import { type IdentitySettings, isOpen } from './settings.ts';
import { isPass, keyNotKnown, refusingPasses, type SitePasses } from './site-passes.ts';
import { expired, verifyToken } from './tokens.ts';
import { viewedPrincipal } from './view-as.ts';

export interface IdentityOptions {
  readonly settings: IdentitySettings;
  readonly logger: Logger;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** Where the keys of JWT_JWKS_URL are stored. */
  readonly dataFolder?: string | undefined;
}

export interface Credentials {
  /** The header. */
  readonly authorization: string | undefined;
  readonly cookie?: CookieRequest | undefined;
  /** They may have a credential that the library for sign-in takes, and this server does not. */
  readonly headers?: IncomingHttpHeaders | undefined;
  /** A45. Whether the client acts for nobody, whatever its cookie says. */
  readonly isVisitor?: boolean;
}

export interface Identification extends Pick<Holder, 'principal' | 'cookie'> {
  /** A45. What the client is told of its cookie. Undefined if it has sent a token, or if no cookies are accepted. */
  readonly cookieUser?: string;
}

/** Unlike an expiry, this makes a device delete its copy of the user's data. */
class EndedSessionError extends UnauthenticatedError {
  override get details() {
    return { sessionEnded: true };
  }
}

const otherUser =
  "the request has no cookie of its user: sign in again, or check corsOrigins, or a native app's webSocketImpl";

const noSession = 'the token is neither that of a running session nor the ADMIN_SECRET of this server: sign in again';

const byToken = (principal: Principal): Identification => ({ principal });

/** Rights are cached by the identity of their principal. */
const presumed = memoized((principal: Principal): Principal => ({ ...principal, isPresumed: true }));

const admin: Principal = { ...anonymous, isAdmin: true };

/** Like an expiry: the issuer may give the same user a token of its new key. */
const withdrawn = () => new UnauthenticatedError('the key of the token was withdrawn: send a new token', true);

function withoutBearer(authorization: string): UnauthenticatedError {
  const remedy = isBareToken(authorization) ? ', unless JWT_BEARER_OPTIONAL is set' : '';
  return new UnauthenticatedError(`the authorization must be \`Bearer\`, a space and a token${remedy}`);
}

/** Of `user:password` in base 64 (RFC 7617). The name does not matter. */
const passwordIn = (basic: string): string =>
  Buffer.from(basic, 'base64')
    .toString()
    .replace(/^[^:]*:/, '');

/** @throws {ConfigurationError} the file of keys is not valid */
export async function openIdentity(options: IdentityOptions): Promise<Identity> {
  const { keys } = options.settings;
  return new Identity(options, keys && (await openKeys(keys, options)));
}

export class Identity {
  /** Is replaced at the start of a spoke, and of a hub that gives passes. */
  passes: SitePasses = refusingPasses(undefined);
  readonly #options: IdentityOptions;
  readonly #adminSecret: Buffer | undefined;
  /** True if everybody may do everything: tokens are then ignored. */
  readonly isOpen: boolean;
  readonly #keys: Keys | undefined;
  /** The key that verified the token of each principal. */
  readonly #signers = new WeakMap<Principal, KeyName>();
  /** Principals by header. */
  readonly #verified = new LRUCache<string, Principal>({ max: accessLimits.verifiedTokens });
  /** When the sessions of each subject were ended, in milliseconds since 1970. */
  #endedSessions: ReadonlyMap<string, number> = new Map();
  readonly #holders = new Set<Holder>();
  readonly #cookies: Cookies | undefined;
  readonly #cookieWatch: CookieWatch | undefined;
  readonly #otherCredentials: OtherCredentials | undefined;
  readonly #looks: NodeJS.Timeout;

  constructor(options: IdentityOptions, keys: Keys | undefined) {
    this.#options = options;
    this.#keys = keys;
    const { adminSecret, authenticate } = options.settings;
    this.#cookies = authenticate && new Cookies(authenticate, options);
    this.#cookieWatch = this.#cookies && new CookieWatch(this.#cookies, options.elapsed);
    this.#otherCredentials = otherCredentialsOf(authenticate);
    this.#adminSecret = adminSecret === undefined ? undefined : Buffer.from(adminSecret);
    this.isOpen = isOpen(options.settings);
    this.#looks = setInterval(() => this.#look(), accessLimits.tokenLookMilliseconds);
    this.#looks.unref();
  }

  /** Whether anybody can be the admin. */
  get hasAdmin(): boolean {
    return this.#adminSecret !== undefined;
  }

  /** Whether clients may send their tokens as those of existing apps do. */
  get isBearerOptional(): boolean {
    return this.#options.settings.isBearerOptional === true;
  }

  /** The collection in which the library for sign-in stores its sessions. */
  get sessionsCollection(): string | undefined {
    return this.#otherCredentials?.sessions.collection;
  }

  /** The id of a cookie's document in `sessionsCollection`; undefined if its session has ended. */
  async sessionOf(cookie: CookieRequest): Promise<string | undefined> {
    const claims = await this.#cookies?.claimsOf(cookie);
    return claims ? this.#otherCredentials?.sessions.idOf(claims) : undefined;
  }

  /** Stores the issuer's keys from now on. Call it once the data folder is this server's. */
  storeKeys(): void {
    this.#keys?.store();
  }

  /**
   * The principal behind an `Authorization` header.
   * Nothing else has tokens: URLs end up in logs.
   * Rejects with an UnauthenticatedError if the token is wrong or has expired, and with a StoreUnavailableError if its
   * key cannot be read.
   */
  identify(authorization: string | undefined): Principal | Promise<Principal> {
    if (this.isOpen || authorization === undefined || authorization === '') return anonymous;
    const known = this.#verified.get(authorization);
    if (known === undefined || this.#keys?.isOverdue || this.#isWithdrawn(known)) return this.#verify(authorization);
    return this.#unlessRefused(known);
  }

  #unlessRefused(principal: Principal): Principal | Promise<Principal> {
    const refusal = this.refusalOf(principal);
    if (refusal !== undefined) return Promise.reject(refusal);
    const confirmed = this.passes.confirm(principal)?.then(() => {
      const ofHub = this.refusalOf(principal);
      if (ofHub !== undefined) throw ofHub;
      return principal;
    });
    return confirmed ?? principal;
  }

  /** The sender of a request. A token counts before a cookie. Rejects as `identify` does. */
  identifySender(given: Credentials): MaybePromise<Identification> {
    const sent = this.#hasProxyPassword(given) ? { ...given, authorization: undefined } : given;
    const credentials = this.isBearerOptional ? { ...sent, authorization: withBearer(sent.authorization) } : sent;
    const { authorization, cookie } = credentials;
    const sessionToken = this.#sessionTokenIn(authorization);
    if (sessionToken !== undefined) return this.#bySessionToken(sessionToken);
    if (this.#cookies === undefined || (authorization && !isCookieAuthorization(authorization))) {
      const principal = this.identify(authorization);
      return principal instanceof Promise ? principal.then(byToken) : byToken(principal);
    }
    const user = cookie ? this.#cookies.userOf(cookie) : anonymous;
    const byCookie = (found: Principal) => this.#byCookie(found, credentials);
    return user instanceof Promise ? user.then(byCookie) : byCookie(user);
  }

  /** Checks the cookies of this subject's connections at once. */
  reauthenticate(subject: string): void {
    this.#cookieWatch?.hurry(subject);
  }

  /** The principal that `extensions.viewAs` describes. @throws {BadUserInputError} */
  viewedAs(described: unknown): Principal {
    return viewedPrincipal(described, this.#options.settings);
  }

  /** Ends the connection when its token or cookie is no longer valid. Disposing the handle stops that. */
  hold(holder: Holder): Disposable {
    // A `viewAs` request comes from the admin, whose secret does not expire.
    if (!holder.principal.viewed) this.#holders.add(holder);
    this.#cookieWatch?.add(holder);
    return { [Symbol.dispose]: () => this.#release(holder) };
  }

  /** @param endedAt by subject, in milliseconds since 1970: tokens issued until then are refused */
  endSessions(endedAt: ReadonlyMap<string, number>): void {
    this.#endedSessions = endedAt;
    this.#look();
  }

  /** When the sessions of a subject were ended last, in milliseconds since 1970; undefined if they never were. */
  sessionsEndedAt(subject: string | undefined): number | undefined {
    return subject === undefined ? undefined : this.#endedSessions.get(subject);
  }

  /** The reason for which a principal who was identified before is refused now. */
  refusalOf(principal: Principal): UnauthenticatedError | undefined {
    return this.passes.refusalOf(principal) ?? this.#lapseOf(principal);
  }

  #lapseOf({ subject, expiresAtMilliseconds, claims }: Principal): UnauthenticatedError | undefined {
    const { now, settings } = this.#options;
    if (expiresAtMilliseconds !== undefined) {
      if (now() >= expiresAtMilliseconds + settings.clockToleranceSeconds * 1_000) return expired();
    }
    const endedAt = this.sessionsEndedAt(subject);
    if (endedAt === undefined) return undefined;
    // A token that does not say when it was issued may be an old one.
    const issuedAt = typeof claims.iat === 'number' ? claims.iat * 1_000 : 0;
    return issuedAt > endedAt ? undefined : new EndedSessionError('the sessions of this subject ended: sign in again');
  }

  close(): void {
    clearInterval(this.#looks);
  }

  /**
   * A browser adds a site's password to each request, and many proxies pass it on. It must not hide the cookie.
   * Only the admin's password counts, and never for a device that acts as a visitor.
   */
  #hasProxyPassword({ authorization = '', isVisitor }: Credentials): boolean {
    if (this.#cookies === undefined) return false;
    const [, basic] = /^basic +(\S+)$/i.exec(authorization) ?? [];
    if (basic === undefined) return false;
    return isVisitor === true || !this.#isAdminSecret(passwordIn(basic));
  }

  #sessionTokenIn(authorization: string | undefined): string | undefined {
    if (this.#otherCredentials === undefined) return undefined;
    const [, token] = /^bearer +(\S+)$/i.exec(authorization ?? '') ?? [];
    if (token === undefined || this.#isAdminSecret(token)) return undefined;
    return this.#otherCredentials.isSessionToken(token) ? token : undefined;
  }

  /** Unlike a cookie, a token is sent on purpose, so that of an ended session is refused. */
  async #bySessionToken(token: string): Promise<Identification> {
    const cookie = requestWithToken(token);
    const principal = (await this.#cookies?.userOf(cookie)) ?? anonymous;
    // Like an expiry, so that a device keeps its unsent writes for the user's next token.
    // A spoke has no sessions, so it cannot tell that one has ended.
    const Refusal = this.passes.areAccepted ? UnauthenticatedError : EndedSessionError;
    if (principal === anonymous) throw new Refusal(noSession, true);
    const refusal = this.refusalOf(principal);
    if (refusal !== undefined) throw refusal;
    return { principal, cookie };
  }

  #byCookie(
    found: Principal,
    { authorization, cookie, headers, isVisitor }: Credentials,
  ): MaybePromise<Identification> {
    // A page cannot leave out an ended session's cookie, and must still get what visitors get.
    const principal = this.refusalOf(found) === undefined ? found : anonymous;
    const problem = principal === anonymous && headers && this.#otherCredentials?.problemOf(headers);
    if (problem) return Promise.reject(new UnauthenticatedError(problem));
    const cookieUser = cookieUserOf(principal.subject);
    if (authorization && authorization !== cookieAuthorization(cookieUser))
      return Promise.reject(new UnauthenticatedError(otherUser, true));
    // The cookie may belong to the hub, so a spoke that finds none must not announce a sign-out.
    if (principal === anonymous && this.passes.areAccepted) return { principal };
    if (isVisitor || principal === anonymous) return { principal: anonymous, cookieUser };
    return { principal: authorization ? principal : presumed(principal), cookie, cookieUser };
  }

  #release(holder: Holder): void {
    this.#holders.delete(holder);
    this.#cookieWatch?.delete(holder);
  }

  async #verify(authorization: string): Promise<Principal> {
    const [, basic, token] = /^(?:basic +(\S+)|bearer +(\S+))$/i.exec(authorization) ?? [];
    if (basic !== undefined) {
      if (this.#isAdminSecret(passwordIn(basic))) return admin;
      throw new UnauthenticatedError('the password is not the ADMIN_SECRET of this server');
    }
    if (token === undefined) throw withoutBearer(authorization);
    if (this.#isAdminSecret(token)) return admin;
    const principal = await (isPass(token) ? this.passes.verify(token) : this.#verifyToken(token));
    await this.#unlessRefused(principal);
    if (authorization.length <= accessLimits.verifiedTokenCharacters) this.#verified.set(authorization, principal);
    return principal;
  }

  async #verifyToken(token: string): Promise<Principal> {
    if (this.#keys === undefined) throw new UnauthenticatedError('the token is not the ADMIN_SECRET of this server');
    if (this.#keys.isOverdue) await this.#keys.refresh();
    try {
      const { principal, key } = await verifyToken(token, this.#keys, this.#options.settings, this.#options.now());
      this.#signers.set(principal, key);
      return principal;
    } catch (error) {
      // The issuer may have a key that this spoke has never read. A device shows its pass only after a refusal.
      throw error instanceof StoreUnavailableError && this.passes.areAccepted ? keyNotKnown() : error;
    }
  }

  /** Takes the same time for every text of the secret's length. */
  #isAdminSecret(token: string): boolean {
    const secret = this.#adminSecret;
    if (secret === undefined || token.length > secret.length) return false;
    const bytes = Buffer.from(token);
    return bytes.length === secret.length && timingSafeEqual(bytes, secret);
  }

  #isWithdrawn(principal: Principal): boolean {
    const key = this.#signers.get(principal);
    return key !== undefined && !this.#keys?.has(key);
  }

  #look(): void {
    void this.#keys?.refresh();
    this.#cookieWatch?.look();
    for (const holder of this.#holders) {
      this.passes.recheck(holder.principal);
      const refusal = this.#isWithdrawn(holder.principal) ? withdrawn() : this.refusalOf(holder.principal);
      if (refusal === undefined) continue;
      this.#release(holder);
      holder.refused(refusal);
    }
  }
}
