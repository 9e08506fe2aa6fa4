/**
 * Recognises what other products accept in a setting like JWT_SECRET. Most of these texts are public: as a shared
 * secret, each would let everybody sign tokens (RFC 8725, section 2.1).
 */
import { createPublicKey, X509Certificate } from 'node:crypto';
import type { SettingName, Wording } from '../../common/errors.ts';

const ofIssuer = (name: SettingName) =>
  `give the public keys of the issuer as a JWKS, in ${name('JWT_JWKS_FILE')} or ${name('JWT_JWKS_URL')}`;
const keyOrCertificate: Wording = (name) =>
  `is a key of a pair or a certificate, not a shared secret: ${ofIssuer(name)}`;

const keyText = /-{4,} ?(?:BEGIN|END) [A-Z0-9 ]*(?:KEY|CERTIFICATE)|^(?:ssh-|ecdsa-sha2-)\S+ AAAA|<RSAKeyValue>/;
/** Also without its quotes, which a shell removes. */
const jsonText =
  /^\[?\s*\{\s*\\?["']?(?:type|key|keys|kty|kid|alg|use|jwk_url|[nek])\\?["']?\s*:|^\[?\s*\{\s*".*\}\s*\]?$/s;

const forms: readonly (readonly [RegExp, Wording])[] = [
  [keyText, keyOrCertificate],
  [/^(["'`]).*\1$|^[“‘].*[”’]$/s, 'has quotes around it, which would be part of the secret: remove them'],
  [jsonText, (name) => `is JSON, as Hasura and PostgREST take it: give a shared secret alone; or ${ofIssuer(name)}`],
  [/^https?:\/\//i, (name) => `is an address, not a secret: give the address of a JWKS in ${name('JWT_JWKS_URL')}`],
  [
    /^(?:@|file:)\.{0,2}\/[\w./-]+$|^\/run\/secrets\/|\.(?:pem|pub|key|crt|cer|jwks?|json|txt)$/,
    (name) => `names a file: give the secret itself, or the file of a JWKS in ${name('JWT_JWKS_FILE')}`,
  ],
  [
    /^eyJ[\w-]+\.eyJ[\w-]+\.[\w-]*$|^(?:pk_(?:test|live)|sb_publishable)_/,
    (name) => `is a token or the publishable key of a service: give the secret that signs tokens; or ${ofIssuer(name)}`,
  ],
  [/^\$(?:\{.*\}|\(.*\))$/s, 'is a variable or a command that no shell has replaced: give the secret itself'],
];

/** @returns why the text is no shared secret, with the remedy; undefined if it may be one */
export function otherFormOf(secret: string): Wording | undefined {
  const [, problem] = forms.find(([pattern]) => pattern.test(secret)) ?? [];
  if (problem !== undefined) return problem;
  const encoded = secret.replace(/\\[rn]/g, '');
  return [Buffer.from(encoded, 'base64'), Buffer.from(encoded, 'hex')].some(isKey) ? keyOrCertificate : undefined;
}

/** Keycloak shows a key in base 64 without the lines of PEM; others encode the whole file once more. */
function isKey(bytes: Buffer): boolean {
  const text = bytes.toString('latin1');
  if (keyText.test(text) || text.includes('"kty"')) return true;
  return [
    () => createPublicKey({ key: bytes, format: 'der', type: 'spki' }),
    () => createPublicKey({ key: bytes, format: 'der', type: 'pkcs1' }),
    () => new X509Certificate(bytes),
  ].some(succeeds);
}

function succeeds(parse: () => unknown): boolean {
  try {
    parse();
    return true;
  } catch {
    return false;
  }
}
