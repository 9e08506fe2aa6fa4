/**
 * S22. The tokens of spokes: JSON Web Tokens of their own type (RFC 8725, section 3.11). Their key is derived from the
 * hub's secret, so nothing that verifies users' tokens by that secret takes one, and no user's token passes for one.
 */
import { createHmac } from 'node:crypto';
import * as base64url from 'jose/base64url';
import { decodeProtectedHeader } from 'jose/decode/protected_header';
import { CompactSign } from 'jose/jws/compact/sign';
import { compactVerify } from 'jose/jws/compact/verify';
import { UnauthenticatedError } from '../../common/errors.ts';
import { isSpokeName } from '../../replica/names/spoke-names.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { parseClaims, stringifyClaims } from './claims-json.ts';
import type { IdentitySettings } from './settings.ts';

const type = 'tideline-spoke+jwt';

export interface SpokeTokenRequest {
  /** The claim `sub`. No other site has it. */
  readonly name: string;
  /** The claim `spoke`: a key of `spokes` in the hub's definitions. */
  readonly kind: string;
  readonly claims: ValueObject;
}

export interface SpokeToken extends SpokeTokenRequest {
  /** Undefined if it holds until it is revoked. */
  readonly expiresAtMilliseconds: number | undefined;
}

/** What signs the tokens of a hub's spokes; undefined if it has no such secret. */
export const spokeSecretOf = ({ spokeSecret, keys }: IdentitySettings): string | undefined =>
  spokeSecret ?? (keys?.kind === 'SECRET' ? keys.secret : undefined);

const keyOf = (secret: string) => createHmac('sha256', secret).update(type).digest();

/** @param secret undefined for a token without a signature, which only an open hub takes */
export async function signSpokeToken(
  { name, kind, claims }: SpokeTokenRequest,
  secret: string | undefined,
  nowMilliseconds = Date.now(),
): Promise<string> {
  // With its milliseconds: the token that replaces a revoked one may be made in the same second.
  const payload = stringifyClaims({ iat: nowMilliseconds / 1_000, ...claims, sub: name, spoke: kind });
  if (secret === undefined)
    return `${base64url.encode(JSON.stringify({ alg: 'none', typ: type }))}.${base64url.encode(payload)}.`;
  return await new CompactSign(Buffer.from(payload))
    .setProtectedHeader({ alg: 'HS256', typ: type })
    .sign(keyOf(secret));
}

export const spokeTokenRemedy = 'make one at the hub with `tideline token --spoke KIND --sub NAME`';

/** Does not verify it. @returns undefined unless it has the form of a spoke's token */
export function readSpokeToken(token: string): SpokeToken | undefined {
  const [, payload] = /^[\w-]+\.([\w-]+)\.[\w-]*$/.exec(token) ?? [];
  try {
    if (payload === undefined || decodeProtectedHeader(token).typ !== type) return undefined;
    const claims = parseClaims(new TextDecoder().decode(base64url.decode(payload)), 'claims');
    const { sub: name, spoke: kind, exp } = claims;
    if (typeof name !== 'string' || !isSpokeName(name) || typeof kind !== 'string' || !isSpokeName(kind))
      return undefined;
    if (exp !== undefined && typeof exp !== 'number') return undefined;
    return { name, kind, claims, expiresAtMilliseconds: exp === undefined ? undefined : exp * 1_000 };
  } catch {
    return undefined;
  }
}

/** Checks the form and the signature. @param secret undefined at an open hub @throws {UnauthenticatedError} */
export async function verifySpokeToken(token: string, secret: string | undefined): Promise<SpokeToken> {
  const read = readSpokeToken(token);
  if (read === undefined) throw new UnauthenticatedError(`the token is not one of a spoke: ${spokeTokenRemedy}`);
  if (secret === undefined) return read;
  await compactVerify(token, keyOf(secret), { algorithms: ['HS256'] }).catch(() => {
    throw new UnauthenticatedError(
      "the token is not signed with the hub's SPOKE_SECRET, or without one its JWT_SECRET: make it with the variables of the hub",
    );
  });
  return read;
}

/** For a spoke's check of its own settings, which cannot wait for `verifySpokeToken`. It admits nobody. */
export function isSignedWith(token: string, secret: string): boolean {
  const [header, payload, signature] = token.split('.');
  return signature === createHmac('sha256', keyOf(secret)).update(`${header}.${payload}`).digest('base64url');
}

export const ownSecretRemedy = 'give only the hub a SPOKE_SECRET of its own, and make the tokens with it';
