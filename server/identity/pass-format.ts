/** An offline pass is a JSON Web Token that the hub signs. All but its subject and its times is encrypted inside it. */
import { createPublicKey, type KeyObject } from 'node:crypto';
import { compactDecrypt } from 'jose/jwe/compact/decrypt';
import { CompactEncrypt } from 'jose/jwe/compact/encrypt';
import { CompactSign } from 'jose/jws/compact/sign';
import { compactVerify } from 'jose/jws/compact/verify';
import type { ValueObject } from '../../replica/values/value.ts';
import { parseClaims, stringifyClaims } from './claims-json.ts';
import { passHeader } from './site-passes.ts';

export interface HubKeys {
  readonly privateKey: KeyObject;
  /** Encrypts the claims, as those of a cookie may be a secret from its user. */
  readonly sealingKey: Uint8Array;
  /** Encrypts a cookie for the hub itself. */
  readonly cookieKey: Uint8Array;
}

/** What reads a pass, and cannot make one. Both are in base64url. */
export type SpokeKeys = { readonly publicKey: string; readonly sealingKey: string };

/** The user as the hub has identified them. */
type Holder = {
  readonly roles: readonly string[];
  readonly claims: ValueObject;
  readonly isByCookie: boolean;
  /** The id of the session of Better Auth with which the pass ends. */
  readonly session?: string;
};

export interface Pass {
  readonly subject: string;
  readonly issuedAtSeconds: number;
  readonly expiresAtSeconds: number;
  readonly holder: Holder;
  /** The encrypted cookie for which the pass was given. */
  readonly cookie?: string | undefined;
}

interface Payload {
  readonly sub: string;
  readonly iat: number;
  readonly exp: number;
  readonly sealed: string;
  readonly cookie?: string | undefined;
}

export async function signPass(pass: Pass, { privateKey, sealingKey }: HubKeys): Promise<string> {
  const sealed = await new CompactEncrypt(Buffer.from(stringifyClaims(pass.holder)))
    .setProtectedHeader({ alg: 'dir', enc: 'A256GCM' })
    .encrypt(sealingKey);
  const { subject: sub, issuedAtSeconds: iat, expiresAtSeconds: exp, cookie } = pass;
  const payload: Payload = { sub, iat, exp, sealed, cookie };
  return await new CompactSign(Buffer.from(JSON.stringify(payload))).setProtectedHeader(passHeader).sign(privateKey);
}

/** Checks the signature, and not the times. @throws {Error} the hub of these keys has not made it */
export async function readPass(text: string, keys: SpokeKeys): Promise<Pass> {
  const publicKey = createPublicKey({ format: 'jwk', key: { kty: 'OKP', crv: 'Ed25519', x: keys.publicKey } });
  const { payload } = await compactVerify(text, publicKey, { algorithms: [passHeader.alg] });
  const { sub, iat, exp, sealed, cookie }: Payload = JSON.parse(Buffer.from(payload).toString());
  const { plaintext } = await compactDecrypt(sealed, Buffer.from(keys.sealingKey, 'base64url'));
  // The cast holds because the signature shows that `signPass` has written it.
  const holder = parseClaims(Buffer.from(plaintext).toString(), 'pass') as Holder;
  return { subject: sub, issuedAtSeconds: iat, expiresAtSeconds: exp, cookie, holder };
}
