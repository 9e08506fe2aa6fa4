/** The settings by which the server identifies clients, and the checks that concern several of them. */
import { BadUserInputError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { RequiredClaim } from './required-claims.ts';
import { otherFormOf } from './secret-forms.ts';

/** The source of the keys that verify tokens. */
export type KeySource =
  | { readonly kind: 'SECRET'; readonly secret: string }
  /** An absolute path. */
  | { readonly kind: 'FILE'; readonly path: string }
  | { readonly kind: 'URL'; readonly url: URL };

export interface IdentitySettings {
  /** Undefined if no tokens are accepted. */
  readonly keys: KeySource | undefined;
  /** The required `iss` and `aud`; undefined for any. */
  readonly issuer: string | undefined;
  readonly audience: string | undefined;
  readonly requiredClaims: readonly RequiredClaim[];
  /** The place of the roles among the claims. */
  readonly rolesClaim: Path;
  readonly clockToleranceSeconds: number;
  readonly adminSecret: string | undefined;
}

/** Whether everybody may do everything, because the server cannot identify anybody. */
export const isOpen = ({ keys, adminSecret }: IdentitySettings): boolean =>
  keys === undefined && adminSecret === undefined;

export const secretRemedy = `give at least ${limits.secretBytes} characters, such as \`openssl rand -hex 32\` prints`;
const isLongSecret = (text: string): boolean => Buffer.byteLength(text) >= limits.secretBytes;
/** It travels in a header, as one word. */
export const isAdminSecret = (text: string): boolean => isLongSecret(text) && /^[!-~]+$/.test(text);

/** @throws {RangeError} */
export function checkedSharedSecret(text: string): string {
  const problem = otherFormOf(text) ?? (isLongSecret(text) ? undefined : secretRemedy);
  if (problem !== undefined) throw new RangeError(problem);
  return text;
}

/** @throws {BadUserInputError} */
export function parseKeysUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol)) return url;
  throw new BadUserInputError('url', 'give the https: address of a JWKS, such as https://example.org/jwks.json');
}

export const keyVariables = ['JWT_SECRET', 'JWT_JWKS_FILE', 'JWT_JWKS_URL'] as const;
const tokenVariables = [
  'JWT_ISSUER',
  'JWT_AUDIENCE',
  'JWT_REQUIRED_CLAIMS',
  'JWT_ROLES_CLAIM',
  'JWT_CLOCK_TOLERANCE',
] as const;

/**
 * The faults of the variables together, with their remedies.
 * @param isExposed whether other machines can reach the server
 */
export function identityFaults(
  environment: Readonly<Record<string, string | undefined>>,
  isExposed: boolean,
): readonly string[] {
  const isSet = (name: string) => (environment[name] ?? '').trim() !== '';
  const faults: string[] = [];
  const keys = keyVariables.filter(isSet);
  const [first, ...others] = keys;
  for (const name of others)
    faults.push(`${name}: ${first} is set as well, but keys can have only one source: unset one`);
  if (first === undefined) {
    for (const name of tokenVariables.filter(isSet)) {
      faults.push(`${name}: has no effect without a key that verifies tokens: set one of ${keyVariables.join(', ')}`);
    }
  }
  if (isSet('JWT_JWKS_URL') && !isSet('JWT_ISSUER')) {
    faults.push(
      'JWT_ISSUER: is needed with JWT_JWKS_URL, as some services sign the tokens of all their customers with the same keys: give the `iss` of your tokens',
    );
  }
  const [secret] = isSet('ADMIN_SECRET') ? ['ADMIN_SECRET'] : keys;
  if (isSet('ACCESS') && secret !== undefined) {
    faults.push(`ACCESS: lets everybody do everything, so it cannot be combined with ${secret}: unset one`);
  }
  if (isExposed && !isSet('ACCESS') && secret === undefined) {
    faults.push(
      `ACCESS: other machines can reach this server, and everybody could read and write everything: set one of ${keyVariables.join(', ')} or ADMIN_SECRET; or ACCESS=open if you mean it (docs/guide/tokens.md)`,
    );
  }
  return faults;
}
