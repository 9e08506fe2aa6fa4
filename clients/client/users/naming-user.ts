/**
 * A45. Chooses the headers that name a request's user. A strict gateway passes only `Authorization`. But behind a
 * proxy's password, that header would displace the password, and the browser would ask its user for it again.
 */
import { cookieUserIn, expectedUserHeader, isCookieAuthorization, noCookieUser } from '../../../common/cookie-user.ts';
import { isOwnOrigin } from '../../connection/cookies.ts';
import { probes } from '../../connection/documents.ts';
import type { Fetch } from '../../connection/http.ts';

/** `strict` is a gateway at another origin that allows only the headers that it knows. */
type ProxyKind = 'open' | 'password' | 'strict';

type HeaderRecord = Record<string, string>;

/** @param endpoint returns the present URL of the GraphQL endpoint */
export function namingUser(fetch: Fetch, endpoint: () => string | undefined): Fetch {
  let known: ProxyKind | undefined;
  return async (url, init) => {
    const headers: HeaderRecord = Object.fromEntries(Object.entries(init.headers ?? {}));
    if (!isCookieAuthorization(headers.authorization ?? '')) return await fetch(url, init);
    const proxy = known ?? (await probeProxy(fetch, endpoint() ?? url, init.signal ?? null));
    const response = await fetch(url, { ...init, headers: headersFor(proxy, headers) });
    // After a 401, the site may have got a password.
    known = response.status === 401 ? undefined : proxy;
    // Behind a password, the server sends its own 401 as a 403, so that the browser keeps the password.
    const isUnauthenticated = response.status === 403 && response.headers.has('www-authenticate');
    return isUnauthenticated
      ? new Response(await response.text(), { status: 401, headers: response.headers })
      : response;
  };
}

/** Sends a query without credentials, for which a browser neither adds a password nor asks for one. */
async function probeProxy(fetch: Fetch, url: string, signal: AbortSignal | null): Promise<ProxyKind> {
  try {
    const response = await fetch(url, {
      method: 'POST',
      headers: { 'content-type': 'application/json', [expectedUserHeader]: noCookieUser },
      body: JSON.stringify({ query: probes.typename }),
      credentials: 'omit',
      redirect: 'manual',
      signal,
    });
    await response.text();
    return /basic/i.test(response.headers.get('www-authenticate') ?? '') ? 'password' : 'open';
  } catch (error) {
    // A page cannot tell a refused preflight from a lost network.
    if (isOwnOrigin(url)) throw error;
    return 'strict';
  }
}

function headersFor(proxy: ProxyKind, headers: HeaderRecord): HeaderRecord {
  if (proxy === 'strict') return headers;
  const { authorization = '', ...others } = headers;
  // A proxy without a password may remove either header, so it gets both.
  return { ...(proxy === 'open' ? headers : others), [expectedUserHeader]: cookieUserIn(authorization) };
}
