/** What a request shows to identify its sender. */
import type { IncomingMessage } from 'node:http';
import { cookieAuthorization, expectedUserHeader, noCookieUser, visitorHeader } from '../../common/cookie-user.ts';
import type { CookieRequest } from '../identity/cookies.ts';
import type { Credentials } from '../identity/identity.ts';
import { type AccessPolicy, authorizationOf, mayUseCookie, requestUrl } from './origin-policy.ts';

/** The cookies of requests, for the streams and tunnels that outlast the first check. */
export const cookiesByRequest = new WeakMap<IncomingMessage, CookieRequest>();

export const credentialsOf = (request: IncomingMessage, policy: AccessPolicy): Credentials => ({
  authorization: expectedUserOf(request) ?? authorizationOf(request),
  cookie: policy.takesCookies ? cookieOf(request, policy) : undefined,
  headers: policy.takesCookies ? request.headers : undefined,
  isVisitor: request.headers[visitorHeader] !== undefined,
});

/**
 * The user that a device's request states (A45). A bearer token takes precedence. A proxy's password does not, because
 * the browser has added it.
 */
function expectedUserOf({ headers }: IncomingMessage): string | undefined {
  const expected = headers[expectedUserHeader];
  if (expected === undefined || expected === noCookieUser) return undefined;
  const hasToken = /^bearer /i.test(headers.authorization ?? '');
  return hasToken ? undefined : cookieAuthorization(String(expected));
}

function cookieOf(request: IncomingMessage, policy: AccessPolicy): CookieRequest | undefined {
  const { headers, method = 'GET' } = request;
  if (headers.cookie === undefined || !mayUseCookie(request, policy)) return undefined;
  return { url: requestUrl(request, policy), method, headers };
}
