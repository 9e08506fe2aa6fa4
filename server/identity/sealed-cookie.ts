/**
 * A pass carries the request for which it was given, so that the hub can ask `authenticate` about its cookie again.
 * Only the hub has the key: a spoke must not get the cookie, and neither must a page.
 */
import { deflateRawSync, inflateRawSync } from 'node:zlib';
import { compactDecrypt } from 'jose/jwe/compact/decrypt';
import { CompactEncrypt } from 'jose/jwe/compact/encrypt';
import type { CookieRequest } from './cookies.ts';

/** It is compressed, because a pass must fit into a header. */
export function sealCookie(request: CookieRequest, key: Uint8Array): Promise<string> {
  return new CompactEncrypt(deflateRawSync(JSON.stringify(request)))
    .setProtectedHeader({ alg: 'dir', enc: 'A256GCM' })
    .encrypt(key);
}

export async function unsealCookie(sealed: string, key: Uint8Array): Promise<CookieRequest> {
  const { plaintext } = await compactDecrypt(sealed, key);
  return JSON.parse(inflateRawSync(plaintext).toString());
}
