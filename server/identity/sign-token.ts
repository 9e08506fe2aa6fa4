/** Signs tokens as an issuer does: for own code, and for the command `tideline token`. */
import { CompactSign } from 'jose/jws/compact/sign';
import type { Path } from '../../replica/values/keypath.ts';
import { isValueObject, type Value, type ValueObject } from '../../replica/values/value.ts';
import { stringifyClaims } from './claims-json.ts';
import type { IdentitySettings } from './settings.ts';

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

/** @returns a token that a server with these settings accepts */
export function signToken(
  { subject, roles, claims, expiresInSeconds = daySeconds, secret }: TokenRequest,
  settings: IdentitySettings,
  nowMilliseconds = Date.now(),
): Promise<string> {
  const now = Math.floor(nowMilliseconds / 1_000);
  const given = { iat: now, exp: now + expiresInSeconds, ...claims, sub: subject };
  return new CompactSign(Buffer.from(stringifyClaims(completedClaims(given, roles, settings))))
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

function withClaim(claims: Value | undefined, [key = '', ...below]: Path, value: Value): ValueObject {
  const object = isValueObject(claims) ? claims : {};
  return { ...object, [key]: below.length === 0 ? value : withClaim(object[key], below, value) };
}
