/** Makes principals of JSON Web Tokens (RFC 7519). */
import * as base64url from 'jose/base64url';
import * as errors from 'jose/errors';
import type { Principal } from '../../access/principal.ts';
import { StoreUnavailableError, UnauthenticatedError } from '../../common/errors.ts';
import { claimAt } from '../../definitions/claims.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { isValueObject, type Value, type ValueObject } from '../../replica/values/value.ts';
import { audienceProblem } from './audience.ts';
import { parseClaims } from './claims-json.ts';
import type { KeyName, Keys } from './keys.ts';
import { isMet } from './required-claims.ts';
import type { IdentitySettings } from './settings.ts';
import { subjectAt } from './subject-claim.ts';

/** @throws {UnauthenticatedError} @throws {StoreUnavailableError} the token's key cannot be read */
export async function verifyToken(
  token: string,
  keys: Keys,
  settings: IdentitySettings,
  now: number,
): Promise<{ readonly principal: Principal; readonly key: KeyName }> {
  const { issuer, clockToleranceSeconds } = settings;
  try {
    const { payload, key } = await keys.verify(token, {
      ...(issuer !== undefined && { issuer }),
      clockTolerance: clockToleranceSeconds,
      currentDate: new Date(now),
    });
    const claims = claimsOf(token);
    const problem = audienceProblem(claims, settings);
    if (problem !== undefined) throw refused(problem);
    return { principal: principalOfToken(payload, claims, settings), key };
  } catch (error) {
    if (error instanceof StoreUnavailableError || error instanceof UnauthenticatedError) throw error;
    if (error instanceof errors.JWTExpired) throw expired();
    throw refused(error instanceof Error ? error.message : String(error));
  }
}

export const expired = () => new UnauthenticatedError('the token has expired: send a new one', true);

const refused = (problem: string) => new UnauthenticatedError(`the token is refused: ${problem}`);

/** The last instant that RFC 3339 can write. Some issuers give a far later one for "never". */
const latestMilliseconds = Date.parse('9999-12-31T23:59:59.999Z');

interface Payload {
  readonly sub?: unknown;
  readonly exp?: number | undefined;
}

/** Rules and resolvers find the user's id in `sub`, wherever the token has it. @throws {UnauthenticatedError} */
function principalOfToken(payload: Payload, claims: ValueObject, settings: IdentitySettings): Principal {
  const { subjectClaim } = settings;
  if (subjectClaim === undefined) {
    if (typeof payload.sub === 'number') throw refused('its `sub` must be a text, unless JWT_SUBJECT_CLAIM is `sub`');
    return principalOf(payload, claims, settings);
  }
  const sub = subjectAt(claims, subjectClaim);
  if (sub === undefined)
    throw refused(`its \`${subjectClaim.join('.')}\` must be a text or an integer, as JWT_SUBJECT_CLAIM names it`);
  return { ...principalOf({ ...payload, sub }, claims, settings), claims: { ...claims, sub } };
}

/** @throws {UnauthenticatedError} */
export function principalOf(
  { sub, exp }: Payload,
  claims: ValueObject,
  { rolesClaim, requiredClaims }: IdentitySettings,
): Principal {
  if (sub !== undefined && (typeof sub !== 'string' || sub === '')) throw refused('its `sub` must be a text');
  const unmet = requiredClaims.find((required) => !isMet(required, claims));
  if (unmet !== undefined) throw refused(`its \`${unmet.path.join('.')}\` is not as JWT_REQUIRED_CLAIMS requires`);
  return {
    subject: sub,
    roles: rolesIn(claims, rolesClaim),
    isAdmin: false,
    claims,
    expiresAtMilliseconds: exp === undefined ? undefined : Math.min(exp * 1_000, latestMilliseconds),
  };
}

/** @param token a verified one. The payload that jose returns has rounded large integers */
function claimsOf(token: string): ValueObject {
  const [, payload = ''] = token.split('.');
  return parseClaims(new TextDecoder().decode(base64url.decode(payload)), 'claims');
}

/** The claims that OAuth defines as space-separated words (RFC 8693, section 4.2), and their usual other names. */
const scopeClaim = /^(?:scopes?|scp)$/;

/** The roles are a list of texts, the keys of an object, the words of a scope, or a single text. */
function rolesIn(claims: Value, path: Path): readonly string[] {
  const found = claimAt(claims, path);
  if (Array.isArray(found)) return found.filter((role) => typeof role === 'string');
  if (isValueObject(found)) return Object.keys(found).filter((role) => isGranted(found[role]));
  if (typeof found !== 'string') return [];
  // Other texts are not split: a "Billing Admin" must not become an "Admin".
  return scopeClaim.test(path.at(-1) ?? '') ? (found.match(/\S+/g) ?? []) : [found];
}

/** Apps on Firebase write `true`; Zitadel writes the organisations that grant the role. */
const isGranted = (value: Value | undefined): boolean =>
  value === true || (isValueObject(value) && Object.keys(value).length > 0);
