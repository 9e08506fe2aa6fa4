/** The settings by which the server identifies clients, and the checks of its secrets. */
import { ConfigurationError } from '../../common/errors.ts';
import { accessLimits } from '../../common/limits/access.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { RequiredClaim } from './required-claims.ts';
import { otherFormOf } from './secret-forms.ts';

/** The source of the keys that verify tokens. */
export type KeySource =
  | { readonly kind: 'SECRET'; readonly secret: string }
  /** An absolute path. */
  | { readonly kind: 'FILE'; readonly path: string }
  | { readonly kind: 'URL'; readonly url: URL };

/** What rules know of a cookie's user, as they would from a token. */
export interface CookieClaims {
  /** The user's id. */
  readonly sub: string;
  /** When the user signed in, in seconds since 1970. Without it, `endSessions` ends all later sessions too. */
  readonly iat?: number | undefined;
  /** When the session expires, in seconds since 1970. */
  readonly exp?: number | undefined;
  readonly [claim: string]: unknown;
}

/** @param request has no body @returns nothing if nobody is signed in. A failure is no sign-out */
export type Authenticate = (
  request: Request,
) => CookieClaims | null | undefined | PromiseLike<CookieClaims | null | undefined>;

export interface IdentitySettings {
  /** Undefined if no cookies are accepted. */
  readonly authenticate?: Authenticate | undefined;
  /** Undefined if no tokens are accepted. */
  readonly keys: KeySource | undefined;
  /** The required `iss`; undefined for any. */
  readonly issuer: string | undefined;
  /** The required `aud`; undefined if tokens must have none. */
  readonly audience: string | undefined;
  readonly requiredClaims: readonly RequiredClaim[];
  /** The place of the user's id among the claims. Without it, `sub` may have the id, and only as a text. */
  readonly subjectClaim?: Path | undefined;
  readonly isBearerOptional?: boolean | undefined;
  /** The place of the roles among the claims. */
  readonly rolesClaim: Path;
  readonly clockToleranceSeconds: number;
  readonly adminSecret: string | undefined;
  /** Signs the tokens of spokes, in place of the secret of users' tokens. */
  readonly spokeSecret?: string | undefined;
}

/** Whether everybody may do everything, because the server cannot identify anybody. */
export const isOpen = ({ keys, adminSecret, authenticate }: IdentitySettings): boolean =>
  keys === undefined && adminSecret === undefined && authenticate === undefined;

export const secretRemedy = `give at least ${accessLimits.secretBytes} characters, such as \`npx tideline secret\` prints`;
const isLongSecret = (text: string): boolean => Buffer.byteLength(text) >= accessLimits.secretBytes;
/** It travels in a header, as one word. */
export const isAdminSecret = (text: string): boolean => isLongSecret(text) && /^[!-~]+$/.test(text);

const shortSecret = `${secretRemedy}: one token is enough to guess a short secret, so replace it wherever it signs tokens`;

/** @throws {ConfigurationError} */
export function checkedSharedSecret(text: string): string {
  const problem = otherFormOf(text) ?? (isLongSecret(text) ? undefined : shortSecret);
  if (problem !== undefined) throw new ConfigurationError([problem]);
  return text;
}
