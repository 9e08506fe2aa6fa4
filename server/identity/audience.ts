/**
 * Whether a token is meant for this server. An issuer signs the tokens of many apps with the same keys, so a server
 * must refuse an `aud` that does not name it (RFC 7519, section 4.1.3). Some issuers send no `aud`.
 */
import { textOf } from '../../access/text.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import type { IdentitySettings } from './settings.ts';

/** Better Auth's JWT plugin serves its keys here, and gives its tokens the app's URL as both `iss` and `aud`. */
const betterAuthKeysPath = '/api/auth/jwks';

/** Other issuers name themselves in the tokens for their own API, which any of their apps can get. */
const impliedAudience = ({ keys, issuer }: IdentitySettings): string | undefined =>
  keys?.kind === 'URL' && keys.url.pathname.endsWith(betterAuthKeysPath) ? issuer : undefined;

const requiresAudience = ({ requiredClaims }: IdentitySettings): boolean =>
  requiredClaims.some(({ path }) => path.join() === 'aud');

/** Whether the settings accept any token that has an `aud`. */
export const expectsAudience = (settings: IdentitySettings): boolean =>
  (settings.audience ?? impliedAudience(settings)) !== undefined || requiresAudience(settings);

/** Completes "the token is refused: …". Undefined if the token is meant for this server. */
export function audienceProblem({ aud }: ValueObject, settings: IdentitySettings): string | undefined {
  const named = [aud ?? []].flat();
  const { audience } = settings;
  if (audience !== undefined) return named.includes(audience) ? undefined : 'its `aud` lacks the value of JWT_AUDIENCE';
  // The required claims are checked apart.
  if (named.length === 0 || requiresAudience(settings)) return undefined;
  if (named.some((one) => one === impliedAudience(settings))) return undefined;
  return `its \`aud\` is ${textOf(aud)}: if that means this server, give it as JWT_AUDIENCE`;
}
