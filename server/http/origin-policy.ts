/**
 * Access control by origin: which web pages may use this server from a browser, whoever their user is. The
 * checks keep out pages of other sites, as a browser lets any page send requests to any server that its user can reach.
 * Other clients send no Origin header.
 * Sources: Fetch standard (CORS); Fetch Metadata Request Headers (W3C), of which Sec-Fetch-Site is used; RFC 9110,
 * section 7.2 (Host).
 */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { cookieUserHeader } from '../../common/cookie-user.ts';
import { passesHeader } from '../../common/passes.ts';
import { addressIn, reportedAddresses } from '../traffic/clients.ts';
import type { Origins } from './origins.ts';

export interface AccessPolicy {
  /** Other origins whose pages may read and write. */
  readonly corsOrigins: Origins;
  /** The public address of this server. */
  readonly publicUrl: URL | undefined;
  /** How many proxies in front of this server are trusted to report the host name and scheme that a client used. */
  readonly trustedHops: number;
  /** A header in which the host names the client's address, such as `CF-Connecting-IP`. */
  readonly clientAddressHeader?: string | undefined;
  /** Whether the server itself speaks TLS. */
  readonly hasTls: boolean;
  /** True if the server listens on this machine only; the Host header is then checked too, against DNS rebinding. */
  readonly loopback: boolean;
  /** True without keys and without `ACCESS=open`: everybody may do everything, so no other machine gets in. */
  readonly isForThisMachine?: boolean;
  /** Whether a cookie can identify a user. */
  readonly takesCookies?: boolean;
  /** What the site says of offline passes, if it gives or accepts them. */
  readonly passes?: () => string | undefined;
}

/** Whether only the developer's machine can reach the server. Pages on its other ports may then use it. */
export const isDevelopment = ({ loopback, publicUrl }: Pick<AccessPolicy, 'loopback' | 'publicUrl'>): boolean =>
  loopback && publicUrl === undefined;

const safeMethods: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS']);
const exposedHeaders =
  'Causality-Token, Content-Disposition, Content-Range, Date, ETag, Event-Cursor, Retry-After, WWW-Authenticate';
const corsHeaders: HeaderList = ['Access-Control-Expose-Headers', exposedHeaders];
const corsHeadersWithCookies: HeaderList = [
  'Access-Control-Expose-Headers',
  `${exposedHeaders}, ${cookieUserHeader}`,
  'Access-Control-Allow-Credentials',
  'true',
];
/** A page that uses its hub's cookies includes credentials in its requests to a spoke too. */
const corsHeadersWithPasses: HeaderList = [
  'Access-Control-Expose-Headers',
  `${exposedHeaders}, ${cookieUserHeader}, ${passesHeader}`,
  'Access-Control-Allow-Credentials',
  'true',
];
const preflightSeconds = 7_200;

/** 127.0.0.0/8 mapped to IPv6, as URL formats it. */
const mappedLoopback = /^::ffff:7f[0-9a-f]{2}:[0-9a-f]{1,4}$/;

/** @param host a name or an address without a port; an IPv6 address may be in brackets */
export function isLoopback(host: string): boolean {
  const name = host
    .replace(/^\[(.*)\]$/, '$1')
    .replace(/\.$/, '')
    .toLowerCase();
  return (
    /^(.+\.)?localhost$/.test(name) ||
    /^(::ffff:)?127(\.\d{1,3}){3}$/.test(name) ||
    name === '::1' ||
    mappedLoopback.test(name)
  );
}

/** The Host header of nearly all clients of a loopback server: accepted without parsing. */
const loopbackHost = /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d{1,5})?$/;

const parseUrl = (text: string): URL | undefined => (URL.canParse(text) ? new URL(text) : undefined);

/** The value set by the outermost trusted proxy, in a header to which each proxy appends. */
function forwarded({ headers }: IncomingMessage, name: string, trustedHops: number): string | undefined {
  const header = headers[name];
  if (trustedHops === 0 || header === undefined) return undefined;
  const values = String(header).split(',');
  return values[Math.max(0, values.length - trustedHops)]?.trim().toLowerCase();
}

/** The address of the client, as far as it can be trusted. A client can send any header, so only settings name one. */
export function clientAddress(
  request: IncomingMessage,
  { trustedHops, clientAddressHeader }: Pick<AccessPolicy, 'trustedHops' | 'clientAddressHeader'>,
): string | undefined {
  const named = clientAddressHeader && addressIn(forwarded(request, clientAddressHeader.toLowerCase(), 1));
  if (named) return named;
  const entry = forwarded(request, 'x-forwarded-for', trustedHops);
  // A proxy may hide the address behind a name, such as `unknown`.
  return addressIn(entry) ?? entry ?? request.socket.remoteAddress;
}

/** The scheme that the client used; undefined if a proxy may have changed it, and none is trusted to report it. */
export const schemeOf = (request: IncomingMessage, { trustedHops, hasTls }: AccessPolicy): string | undefined =>
  forwarded(request, 'x-forwarded-proto', trustedHops) ?? (hasTls ? 'https' : undefined);

/** The URL that the client asked for, before any proxy. It is no valid URL if the request has a malformed Host. */
export function requestUrl(request: IncomingMessage, policy: AccessPolicy): string {
  const { url = '/', headers } = request;
  if (policy.publicUrl !== undefined) return policy.publicUrl.href.replace(/\/$/, '') + url;
  const host = forwarded(request, 'x-forwarded-host', policy.trustedHops) ?? headers.host;
  return `${schemeOf(request, policy) ?? 'http'}://${host}${url}`;
}

/** Whether pages of this origin may read and write here: the server's own origin, or one that a setting allows. */
function isOriginAllowed(origin: string, request: IncomingMessage, policy: AccessPolicy): boolean {
  if (policy.corsOrigins.has(origin)) return true;
  const url = parseUrl(origin);
  if (url === undefined || url.host === '') return false;
  if (policy.publicUrl !== undefined && url.origin === policy.publicUrl.origin) return true;
  if (isDevelopment(policy) && /^https?:$/.test(url.protocol) && isLoopback(url.hostname)) return true;
  const isHost = (host: string | undefined) =>
    host !== undefined && parseUrl(`${url.protocol}//${host}`)?.host === url.host;
  const scheme = schemeOf(request, policy);
  if (scheme !== undefined && url.protocol !== `${scheme}:`) return false;
  return isHost(request.headers.host) || isHost(forwarded(request, 'x-forwarded-host', policy.trustedHops));
}

/** A loopback server sees another host name only in DNS rebinding, or behind a proxy that forwards the name. */
function isHostAllowed(host: string | undefined, { loopback, publicUrl, corsOrigins }: AccessPolicy): boolean {
  if (!loopback || host === undefined || loopbackHost.test(host)) return true;
  const hostname = parseUrl(`http://${host}`)?.hostname;
  if (hostname === undefined) return false;
  return isLoopback(hostname) || hostname === publicUrl?.hostname || corsOrigins.hasHostname(hostname);
}

/** Headers that make a browser send a preflight before a cross-site request; any value will do. */
const preflightedHeaders = ['x-graphql-yoga-csrf', 'apollo-require-preflight', 'x-requested-with'] as const;

export interface Refusal {
  /** The message for the client and the operator: the received values, and the setting that would allow them. */
  readonly problem: string;
  /** Identifies the refused origin or host, so that the log reports each one once. */
  readonly subject: string;
}

/**
 * Why a request is refused (403); undefined if it is not.
 * @param isUpgrade true for an upgrade, which counts as a write
 */
export function refusal(request: IncomingMessage, policy: AccessPolicy, isUpgrade = false): Refusal | undefined {
  const { origin } = request.headers;
  const ofHost = hostRefusal(request, policy);
  if (ofHost !== undefined) return ofHost;
  const isWrite = isUpgrade || !safeMethods.has(request.method);
  if (!isWrite) return undefined;
  if (origin === undefined) return crossSiteRefusal(request, policy);
  if (isOriginAllowed(origin, request, policy)) return undefined;
  const problem = `pages of ${quoted(origin)} may not write here: ${remedyFor(origin)}`;
  return { problem, subject: `origin ${origin}` };
}

/** Why a request is refused for the way by which it has reached this server; undefined if it is not. */
export function hostRefusal({ headers }: IncomingMessage, policy: AccessPolicy): Refusal | undefined {
  const { host } = headers;
  if (isHostAllowed(host, policy)) return policy.isForThisMachine ? proxyRefusal(headers) : undefined;
  const problem = `this server listens on loopback only, and was addressed as ${quoted(host)}: set PUBLIC_URL to the address that clients use, or HOST to listen for other machines`;
  return { problem, subject: `host ${host}` };
}

/** Many proxies replace the Host header by the server's own address. */
function proxyRefusal(headers: IncomingHttpHeaders): Refusal | undefined {
  const client = reportedAddresses(headers).find((address) => !isLoopback(address));
  if (client === undefined) return undefined;
  const problem = `a proxy has forwarded this request from ${client}, and everybody could read and write everything: set keys or ADMIN_SECRET; or ACCESS=open if you mean it (docs/guide/tokens.md)`;
  return { problem, subject: 'proxy without keys' };
}

const remedyFor = (origin: string): string =>
  origin === 'null'
    ? 'its origin cannot be allowed, as it is a file or in a sandboxed frame: serve it over HTTP'
    : "add it to CORS_ORIGINS, or set PUBLIC_URL if it is this server's own address";

/** Values of Sec-Fetch-Site that a page of another site cannot cause. */
const ownSites: ReadonlySet<string> = new Set(['same-origin', 'same-site', 'none']);

/**
 * Why a query by GET is refused (403): a page of another site could cause it by a link or an image. Browsers send
 * Sec-Fetch-Site to addresses that they consider trustworthy. A request with neither this nor an Origin comes from
 * another client, or no page can read its response.
 */
export function crossSiteRefusal(request: IncomingMessage, policy: AccessPolicy): Refusal | undefined {
  const { 'sec-fetch-site': site, origin } = request.headers;
  if (site === undefined ? origin === undefined : ownSites.has(String(site))) return undefined;
  if (origin !== undefined && isOriginAllowed(origin, request, policy)) return undefined;
  if (preflightedHeaders.some((name) => request.headers[name] !== undefined)) return undefined;
  const remedy = `send it by POST, or with one of the headers ${preflightedHeaders.join(', ')}`;
  const from = origin === undefined ? '' : ` of ${quoted(origin)}`;
  return {
    problem: `a page of another site${from} caused this request: add the page's origin to CORS_ORIGINS, or ${remedy}`,
    subject: `cross-site ${origin ?? 'without an origin'}`,
  };
}

const quoted = (text: string | undefined): string => JSON.stringify((text ?? '').slice(0, 300));

/**
 * The `Authorization` header of a request. A password that a browser sends by itself (HTTP Basic) counts only for pages
 * of this server: other pages could use the rights of the admin whose browser shows them.
 */
export function authorizationOf(request: IncomingMessage): string | undefined {
  const { authorization, origin, host, 'sec-fetch-site': site } = request.headers;
  if (authorization === undefined || !/^basic /i.test(authorization)) return authorization;
  const isOwn =
    site === undefined
      ? origin === undefined || parseUrl(origin)?.host === host
      : /^(same-origin|none)$/.test(String(site));
  return isOwn ? authorization : undefined;
}

/**
 * A browser adds a cookie to the requests of any page, so the cookie counts only for pages of allowed origins.
 * A request that names no page comes from the address bar or from a program, such as a server that renders pages.
 */
export function mayUseCookie(request: IncomingMessage, policy: AccessPolicy): boolean {
  const { origin, referer, 'sec-fetch-site': site } = request.headers;
  if (origin === undefined && (site === 'same-origin' || site === 'none')) return true;
  // Links and images send no Origin.
  const page = origin ?? (referer && parseUrl(referer)?.origin);
  if (page === undefined) return site === undefined;
  if (policy.corsOrigins.has(page)) return true;
  // Anybody on the network can forge the unencrypted twin of this server's pages.
  const isDowngraded = policy.publicUrl?.protocol === 'https:' && !page.startsWith('https:');
  return !isDowngraded && isOriginAllowed(page, request, policy);
}

/** Headers in the form of `writeHead`: name, value, name, value, … */
export type HeaderList = readonly string[];

const varyingHeaders: HeaderList = ['X-Content-Type-Options', 'nosniff', 'Vary', 'Origin'];

/** HTTP Strict Transport Security (RFC 6797): for a year, browsers use TLS alone with this name. */
const varyingOverTls: HeaderList = [...varyingHeaders, 'Strict-Transport-Security', 'max-age=31536000'];

/**
 * Headers of every response that a browser may display as a page. Such a page loads nothing, cannot be framed, and
 * sends its address to no other site. Pages that need more rights replace these headers.
 */
export const pageHeaders: HeaderList = [
  'Content-Security-Policy',
  "default-src 'none'; frame-ancestors 'none'",
  'Referrer-Policy',
  'no-referrer',
];

/** The headers of every response to an accepted request, with the CORS headers for its origin. */
export function accessHeaders(request: IncomingMessage, policy: AccessPolicy): HeaderList {
  const { origin, host = '' } = request.headers;
  // Browsers would apply it to every port of a developer's machine.
  const isStrict = schemeOf(request, policy) === 'https' && !isLoopback(host.replace(/:\d*$/, ''));
  const usual = isStrict ? varyingOverTls : varyingHeaders;
  const passes = policy.passes?.();
  const headers = passes === undefined ? usual : [...usual, passesHeader, passes];
  if (origin === undefined || !isOriginAllowed(origin, request, policy)) return headers;
  const cors = policy.takesCookies ? corsHeadersWithCookies : corsHeaders;
  return [...headers, 'Access-Control-Allow-Origin', origin, ...(passes === undefined ? cors : corsHeadersWithPasses)];
}

export function setHeaders(response: ServerResponse, headers: HeaderList): void {
  for (let index = 0; index + 1 < headers.length; index += 2)
    response.setHeader(headers[index] ?? '', headers[index + 1] ?? '');
}

/** The response must have the `accessHeaders`. @returns true if the request was a preflight, which is then answered */
export function answerPreflight(request: IncomingMessage, response: ServerResponse, policy: AccessPolicy): boolean {
  const { origin, 'access-control-request-headers': requestedHeaders } = request.headers;
  if (request.method !== 'OPTIONS') return false;
  if (origin !== undefined && isOriginAllowed(origin, request, policy)) {
    // PUT is listed, although it is not supported, so that a page can read the refusal.
    response.setHeader('Access-Control-Allow-Methods', 'GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS');
    response.setHeader('Access-Control-Max-Age', preflightSeconds);
    if (requestedHeaders !== undefined) response.setHeader('Access-Control-Allow-Headers', requestedHeaders);
  }
  response.writeHead(204, { Allow: 'GET, HEAD, POST, OPTIONS' }).end();
  return true;
}
