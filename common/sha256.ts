/** SHA-256 of a text, on a server and on a device. */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { base64UrlOfBytes, utf8Of } from './utf8.ts';

/** For the bytes of files, so that a client has the library through this module alone. */
export { bytesToHex, sha256 };

/** Node's own hash is many times faster. An import of it would break the bundles of browsers. */
const native = globalThis.process?.getBuiltinModule?.('crypto');

export const sha256Hex = (text: string): string =>
  native?.createHash('sha256').update(text).digest('hex') ?? bytesToHex(sha256(utf8Of(text)));

export const sha256Base64Url = (text: string): string =>
  native?.createHash('sha256').update(text).digest('base64url') ?? base64UrlOfBytes(sha256(utf8Of(text)));
