/** Tokens for tests, as issuers make them. */
import { type JWTPayload, SignJWT } from 'jose';

export const jwtSecret = 'the secret that signs tokens in tests';
/** Only a hub has it: a spoke that could sign its own token does not start. */
export const spokeSecret = 'the secret that signs the tokens of spokes in tests';
export const adminSecret = 'the-secret-of-the-operators-in-tests';

/** A token signed with the shared secret; valid for an hour unless `exp` says otherwise. */
export function tokenOf(claims: JWTPayload, secret = jwtSecret, algorithm = 'HS256'): Promise<string> {
  const now = Math.floor(Date.now() / 1_000);
  return new SignJWT({ iat: now, exp: now + 3_600, ...claims })
    .setProtectedHeader({ alg: algorithm })
    .sign(new TextEncoder().encode(secret));
}

/** The header, and the payload of connection_init. */
export const bearer = (token: string) => ({ authorization: `Bearer ${token}` });
