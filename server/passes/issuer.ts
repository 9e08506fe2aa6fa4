/**
 * The hub's answers to requests for passes: those of devices, and those that its spokes relay. It also tells
 * its spokes whether a pass still holds.
 *
 * The hub never accepts a pass as a credential, so a pass cannot renew itself.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { textOf } from '../../access/text.ts';
import { ForbiddenError, StoreUnavailableError, UnauthenticatedError } from '../../common/errors.ts';
import { answerJson } from '../../common/http/answers.ts';
import { passLimits } from '../../common/limits/passes.ts';
import type { PassAnswer } from '../../common/passes.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Replica } from '../../replica/replica.ts';
import { lastingClaims } from '../../resolvers/typed/shared-tools.ts';
import type { Credentials, Identification, Identity } from '../identity/identity.ts';
import { type HubKeys, type Pass, readPass, signPass } from '../identity/pass-format.ts';
import { sealCookie, unsealCookie } from '../identity/sealed-cookie.ts';
import { hubKeysOf, makeSecret, spokeKeysOf } from './keys.ts';
import { NewestTokens } from './newest-tokens.ts';
import { type PassVerdict, relayedHeaders } from './relayed.ts';

export interface IssuerOptions {
  readonly hours: number;
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly identity: Identity;
  readonly now: () => number;
  readonly random: (bytes: number) => Uint8Array;
}

const notSignedIn = 'an offline pass is for a user who is signed in: send a valid token with a subject, or a cookie';

const signedOut = 'has ended with its session';
const outdated = 'has roles or claims that its user has lost';

export class PassIssuer {
  readonly #options: IssuerOptions;
  readonly #newestTokens: NewestTokens;

  constructor(options: IssuerOptions) {
    this.#options = options;
    this.#newestTokens = new NewestTokens(options.replica, options.definitions);
  }

  /** @throws {UnauthenticatedError} @throws {ForbiddenError} @throws {StoreUnavailableError} */
  async answer(response: ServerResponse, sender: Identification): Promise<void> {
    const answer = await this.#issue(sender);
    response.setHeader('Cache-Control', 'no-store');
    answerJson(response, 200, answer);
  }

  /** @param authorization has the pass @throws {StoreUnavailableError} */
  async verdictOn(authorization = ''): Promise<PassVerdict> {
    const keys = await this.#keys();
    const pass = await readPass(authorization.replace(/^Bearer /, ''), spokeKeysOf(keys)).catch(() => undefined);
    if (pass === undefined) return { problem: "is not signed with the present key of this spoke's hub" };
    if (pass.holder.isByCookie) return { problem: await this.#problemOfCookie(pass, keys) };
    return { problem: this.#newestTokens.isOutdated(pass) ? outdated : null };
  }

  async #problemOfCookie({ subject, holder, cookie: sealed }: Pass, { cookieKey }: HubKeys): Promise<string | null> {
    const cookie = sealed === undefined ? undefined : await unsealCookie(sealed, cookieKey);
    const { principal } = await this.#options.identity.identifySender({ authorization: undefined, cookie });
    if (principal.subject !== subject) return signedOut;
    return textOf(lastingClaims(principal.claims)) === textOf(lastingClaims(holder.claims)) ? null : outdated;
  }

  async #issue(sender: Identification): Promise<PassAnswer> {
    const { hours, now } = this.#options;
    const { subject, roles, claims, isByCookie = false } = sender.principal;
    if (subject === undefined) throw new UnauthenticatedError(notSignedIn);
    const session = await this.#sessionOf(sender);
    const issuedAtSeconds = now() / 1_000;
    // The pass keeps the time of the sign-in, so that a token of an ended session cannot fetch a valid one.
    const signedIn = typeof claims.iat === 'number' && { iat: Math.min(claims.iat, issuedAtSeconds) };
    const holder = {
      roles,
      claims: { ...lastingClaims(claims), ...signedIn },
      isByCookie,
      ...(session && { session }),
    };
    const lifetimeSeconds = hours * 3_600;
    const times = { issuedAtSeconds, expiresAtSeconds: issuedAtSeconds + lifetimeSeconds };
    const keys = await this.#keys();
    const cookie = sender.cookie && (await sealCookie(sender.cookie, keys.cookieKey));
    const given = { subject, ...times, holder, cookie };
    const pass = await signPass(given, keys);
    if (pass.length > passLimits.passCharacters) throw tooLong(pass);
    if (!isByCookie) await this.#newestTokens.note(given);
    const { renewalsInLifetime, longestRenewalSeconds } = passLimits;
    return { pass, subject, renewAfterSeconds: Math.min(lifetimeSeconds / renewalsInLifetime, longestRenewalSeconds) };
  }

  async #sessionOf({ cookie }: Identification): Promise<string | undefined> {
    const { identity } = this.#options;
    if (cookie === undefined || identity.sessionsCollection === undefined) return undefined;
    const session = await identity.sessionOf(cookie);
    // It has ended since the request was identified.
    if (session === undefined) throw new UnauthenticatedError(notSignedIn);
    return session;
  }

  /** The start makes the secret, but Redis may have been away then. */
  async #keys(): Promise<HubKeys> {
    const { replica, random } = this.#options;
    await makeSecret(replica, random);
    const keys = hubKeysOf(replica);
    if (keys === undefined) throw new StoreUnavailableError('the hub has no key for offline passes');
    return keys;
  }
}

const tooLong = ({ length }: string) =>
  new ForbiddenError(
    `the offline pass would have ${length} characters, and may have ${passLimits.passCharacters}: give this user fewer claims or smaller cookies`,
  );

/** What the user has shown to the spoke. The hub checks it as if the user had come directly. */
export function relayedCredentialsOf({ headers }: IncomingMessage, url: string): Credentials {
  const authorization = headers[relayedHeaders.authorization]?.toString();
  const cookie = headers[relayedHeaders.cookie]?.toString();
  return { authorization, cookie: cookie === undefined ? undefined : { url, method: 'POST', headers: { cookie } } };
}
