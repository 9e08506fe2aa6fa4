/** Signs tokens as an issuer does: for own code, and for the command `tideline token`. */
import { CompactSign } from 'jose/jws/compact/sign';
import { BadUserInputError } from '../../common/errors.ts';
import { claimAt } from '../../definitions/claims.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { isValueObject, type Value, type ValueObject } from '../../replica/values/value.ts';
import { stringifyClaims } from './claims-json.ts';
import type { IdentitySettings } from './settings.ts';
import { subjectAt } from './subject-claim.ts';

export interface TokenRequest {
  readonly subject: string;
  readonly roles: readonly string[];
  /** Further claims. They replace those that the settings imply, and `iat` and `exp`. */
  readonly claims?: ValueObject;
  /** A day by default. */
  readonly expiresInSeconds?: number | undefined;
  readonly secret: string;
}

const daySeconds = 86_400;

/** @returns a token that a server with these settings accepts @throws {BadUserInputError} */
export function signToken(
  { subject, roles, claims, expiresInSeconds = daySeconds, secret }: TokenRequest,
  settings: IdentitySettings,
  nowMilliseconds = Date.now(),
): Promise<string> {
  const now = Math.floor(nowMilliseconds / 1_000);
  const given = { iat: now, exp: now + expiresInSeconds, ...claims, sub: subject };
  const all = withSubjectClaim(completedClaims(given, roles, settings), subject, settings);
  return new CompactSign(Buffer.from(stringifyClaims(all)))
    .setProtectedHeader({ alg: 'HS256', typ: 'JWT' })
    .sign(Buffer.from(secret));
}

/** The given claims, with the roles and with those that the settings imply. */
export function completedClaims(
  given: ValueObject,
  roles: readonly string[],
  { issuer, audience, requiredClaims, rolesClaim }: IdentitySettings,
): ValueObject {
  const usual = { ...(issuer !== undefined && { iss: issuer }), ...(audience !== undefined && { aud: audience }) };
  const required = requiredClaims.reduce<ValueObject>(
    (others, { path, values: [value = null] }) => withClaim(others, path, value),
    usual,
  );
  const all = { ...required, ...given };
  return roles.length === 0 ? all : withClaim(all, rolesClaim, roles);
}

/**
 * The claims with the subject at the place that JWT_SUBJECT_CLAIM names. A given integer stays one, as the app's other
 * services may expect that.
 * @throws {BadUserInputError} the claim names another user
 */
export function withSubjectClaim(
  claims: ValueObject,
  subject: string,
  { subjectClaim }: IdentitySettings,
): ValueObject {
  if (subjectClaim === undefined || subjectAt(claims, subjectClaim) === subject) return claims;
  if (claimAt(claims, subjectClaim) === undefined) return withClaim(claims, subjectClaim, subject);
  const remedy = `leave it out, or give it the value ${JSON.stringify(subject)}`;
  throw new BadUserInputError(
    `claims.${subjectClaim.join('.')}`,
    `is the user's id, as JWT_SUBJECT_CLAIM says: ${remedy}`,
  );
}

function withClaim(claims: Value | undefined, [key = '', ...below]: Path, value: Value): ValueObject {
  const object = isValueObject(claims) ? claims : {};
  return { ...object, [key]: below.length === 0 ? value : withClaim(object[key], below, value) };
}
