/** Tells from its settings whether a server would refuse its users' tokens for their `aud`. */
import { expectsAudience } from '../../server/identity/audience.ts';
import type { IdentitySettings } from '../../server/identity/settings.ts';

export interface MissingAudience {
  readonly isCertain: boolean;
  readonly text: string;
}

/** Auth0, Okta, Supabase, Firebase, Google and Microsoft give each token an `aud`. */
const issuersWithAudience =
  /\.(?:auth0\.com|okta\.com|supabase\.co)(?:\/|$)|\b(?:(?:securetoken|accounts)\.google|login\.microsoftonline)\.com\b/;

/** Clerk and Cognito send no `aud`, and name the app in these claims. */
const appClaims = ['azp', 'client_id'];

export function missingAudience(settings: IdentitySettings): MissingAudience | undefined {
  const isOwnIssuer = settings.issuer === undefined && settings.keys?.kind !== 'FILE';
  if (isOwnIssuer || expectsAudience(settings)) return undefined;
  const remedy = 'set JWT_AUDIENCE to the `aud` of your tokens';
  if (issuersWithAudience.test(settings.issuer ?? ''))
    return { isCertain: true, text: `the server would refuse all tokens of ${settings.issuer}: ${remedy}` };
  if (settings.requiredClaims.some(({ path }) => appClaims.includes(path.join()))) return undefined;
  return { isCertain: false, text: `the server refuses a token for an unknown audience: ${remedy}, if they have one` };
}
