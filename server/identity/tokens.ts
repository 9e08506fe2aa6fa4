/** Makes principals of JSON Web Tokens (RFC 7519). */
import { base64url, errors, type JWTPayload, jwtVerify } from 'jose';
import type { Principal } from '../../access/principal.ts';
import { claimAt } from '../../definitions/claims.ts';
import { TidelineError, UnauthenticatedError } from '../../errors.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { Value, ValueObject } from '../../replica/values/value.ts';
import { parseClaims } from './claims-json.ts';
import type { Keys } from './keys.ts';
import type { IdentitySettings } from './settings.ts';

/** @throws {UnauthenticatedError} @throws {StoreUnavailableError} no keys could be read yet */
export async function verifyToken(
  token: string,
  keys: Keys,
  { issuer, audience, clockToleranceSeconds, rolesClaim }: IdentitySettings,
  now: number,
): Promise<Principal> {
  try {
    const { payload } = await jwtVerify(token, keys.find, {
      algorithms: [...keys.algorithms],
      ...(issuer !== undefined && { issuer }),
      ...(audience !== undefined && { audience }),
      clockTolerance: clockToleranceSeconds,
      currentDate: new Date(now),
    });
    return principalOf(payload, claimsOf(token), rolesClaim);
  } catch (error) {
    if (error instanceof errors.JWTExpired) throw expired();
    if (error instanceof errors.JOSEError) throw new UnauthenticatedError(`the token is refused: ${error.message}`);
    throw error;
  }
}

export const expired = () => new UnauthenticatedError('the token has expired: send a new one', true);

/** @throws {UnauthenticatedError} */
function principalOf({ sub, exp }: JWTPayload, claims: ValueObject, rolesClaim: Path): Principal {
  if (sub !== undefined && (typeof sub !== 'string' || sub === '')) {
    throw new UnauthenticatedError('the token is refused: its `sub` must be a text');
  }
  return {
    subject: sub,
    roles: rolesIn(claims, rolesClaim),
    isAdmin: false,
    claims,
    expiresAtMilliseconds: exp === undefined ? undefined : exp * 1_000,
  };
}

/** @param token a verified one. The payload that jose returns has rounded large integers */
function claimsOf(token: string): ValueObject {
  const [, payload = ''] = token.split('.');
  try {
    return parseClaims(new TextDecoder().decode(base64url.decode(payload)), 'claims');
  } catch (error) {
    if (error instanceof TidelineError) throw new UnauthenticatedError(`the token is refused: ${error.message}`);
    throw error;
  }
}

/** The roles are a list of texts, or a single one. */
function rolesIn(claims: Value, path: Path): readonly string[] {
  const found = claimAt(claims, path);
  if (typeof found === 'string') return [found];
  return Array.isArray(found) ? found.filter((role) => typeof role === 'string') : [];
}
