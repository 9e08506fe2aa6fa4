/**
 * The ways in which a request identifies its session of Better Auth: a cookie, or the token of the plugin `bearer`. API
 * keys are refused: each check would use up a part of the key's quota, and rules know nothing of its permissions.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { AuthContext, BetterAuthOptions } from 'better-auth';
import { makeSignature } from 'better-auth/crypto';
import type { OtherCredentials, StoredSessions } from '../identity/other-credentials.ts';

const bearerPrefix = 'Bearer ';

/** A session's token, and perhaps its signature. A JSON Web Token has a third part. */
const sessionToken = /^[\w-]{1,256}(?:\.[\w+/=%-]{1,256})?$/;

const apiKeyProblem =
  "Tideline takes no API key of Better Auth: send a session's token of the plugin bearer, or a JSON Web Token";

const pluginOf = ({ plugins }: BetterAuthOptions, name: string) => plugins?.find(({ id }) => id === name);

function isSessionToken(options: BetterAuthOptions, token: string): boolean {
  const bearer = pluginOf(options, 'bearer');
  if (bearer === undefined || !sessionToken.test(token)) return false;
  return token.includes('.') || !bearer.options?.requireSignature;
}

/** Only the plugin knows its headers, and whether a key counts as a session. Its hook runs for just these requests. */
function hasApiKey(options: BetterAuthOptions, given: IncomingHttpHeaders): boolean {
  const hooks = pluginOf(options, 'api-key')?.hooks?.before;
  if (hooks === undefined) return false;
  // HTTP/2 has names with a colon, which `Headers` refuses.
  const named = Object.entries(given).filter(([name]) => !name.startsWith(':'));
  const headers = new Headers(named.map(([name, value]): [string, string] => [name, String(value)]));
  try {
    // The matcher's type asks for a whole endpoint context, of which the plugin reads only the headers.
    return hooks.some(({ matcher }) => Reflect.apply(matcher, undefined, [{ headers }]));
  } catch {
    // A `customAPIKeyGetter` may need more of a request than its headers.
    return headers.has('x-api-key');
  }
}

export const otherCredentialsBy = (options: BetterAuthOptions, sessions: StoredSessions): OtherCredentials => ({
  sessions,
  isSessionToken: (token) => isSessionToken(options, token),
  problemOf: (headers) => (hasApiKey(options, headers) ? apiKeyProblem : undefined),
});

/**
 * @returns the authorization with a session's token, or else the session's cookie with its name. Other cookies stay
 *   out, as `cookieCache` would vouch for a revoked session
 */
export function credentialIn(headers: Headers, options: BetterAuthOptions, cookieName: string): string | undefined {
  const authorization = headers.get('authorization') ?? '';
  const hasToken = authorization.startsWith(bearerPrefix) && isSessionToken(options, tokenIn(authorization));
  if (hasToken) return authorization;
  return (headers.get('cookie') ?? '').split(/; */).find((cookie) => cookie.startsWith(`${cookieName}=`));
}

const tokenIn = (authorization: string): string => authorization.slice(bearerPrefix.length);

/** Like the plugin `bearer`, this makes a cookie of a token. Better Auth then checks the signature. */
export async function cookieOf(credential: string, context: Pick<AuthContext, 'authCookies' | 'secret'>) {
  if (!credential.startsWith(bearerPrefix)) return credential;
  const token = tokenIn(credential);
  const signed = token.includes('.') ? token : `${token}.${await makeSignature(token, context.secret)}`;
  return `${context.authCookies.sessionToken.name}=${signed}`;
}
