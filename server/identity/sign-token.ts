/** Signs tokens as an issuer does, for development and tests of an app. */
import { CompactSign } from 'jose';
import type { Path } from '../../replica/values/keypath.ts';
import { isValueObject, type Value, type ValueObject } from '../../replica/values/value.ts';
import { stringifyClaims } from './claims-json.ts';
import type { IdentitySettings } from './settings.ts';

export interface TokenRequest {
  readonly subject: string;
  readonly roles: readonly string[];
  /** Further claims. They replace those that the settings imply, and `iat` and `exp`. */
  readonly claims?: ValueObject;
  readonly secret: string;
}

const daySeconds = 86_400;

/** @returns a token that a server with these settings accepts for a day */
export function signToken(
  { subject, roles, claims, secret }: TokenRequest,
  { issuer, audience, requiredClaims, rolesClaim }: IdentitySettings,
): Promise<string> {
  const now = Math.floor(Date.now() / 1_000);
  const usual = {
    iat: now,
    exp: now + daySeconds,
    ...(issuer !== undefined && { iss: issuer }),
    ...(audience !== undefined && { aud: audience }),
  };
  const required = requiredClaims.reduce<ValueObject>(
    (others, { path, values: [value = null] }) => withClaim(others, path, value),
    usual,
  );
  const all = { ...required, ...claims, sub: subject };
  const payload = stringifyClaims(roles.length === 0 ? all : withClaim(all, rolesClaim, roles));
  return new CompactSign(Buffer.from(payload))
    .setProtectedHeader({ alg: 'HS256', typ: 'JWT' })
    .sign(Buffer.from(secret));
}

function withClaim(claims: Value | undefined, [key = '', ...below]: Path, value: Value): ValueObject {
  const object = isValueObject(claims) ? claims : {};
  return { ...object, [key]: below.length === 0 ? value : withClaim(object[key], below, value) };
}
