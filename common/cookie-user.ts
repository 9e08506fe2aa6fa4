/**
 * A45. A page cannot read its session cookie, which any tab may replace at any time. So the server names the cookie's
 * user in its answers, and a device names the user for whom it makes a request.
 */

/** Of an answer. Its value comes from `cookieUserOf`. */
export const cookieUserHeader = 'Cookie-User';

/** Of a visitor's request, which stays a visitor's whatever cookie the browser adds. */
export const visitorHeader = 'tideline-visitor';

/** Of a user's request. It repeats `cookieAuthorization`, because a proxy may remove that header or need it itself. */
export const expectedUserHeader = 'tideline-user';

/** The type that clients of protocol 1 give to a JSON body if only `expectedUserHeader` names the request's user. */
export const expectedUserJson = 'application/vnd.tideline+json';

export const noCookieUser = 'none';

const subjectPrefix = 'sub=';
const scheme = 'Cookie ';

export const cookieUserOf = (subject: string | undefined): string =>
  subject === undefined ? noCookieUser : subjectPrefix + encodeURIComponent(subject);

/** The `Authorization` header of a request that must fail unless its cookie is this user's. It proves nothing. */
export const cookieAuthorization = (cookieUser: string): string => scheme + cookieUser;

export const isCookieAuthorization = (authorization: string): boolean =>
  authorization.startsWith(scheme + subjectPrefix);

export const cookieUserIn = (authorization: string): string => authorization.slice(scheme.length);

export const subjectIn = (authorization: string): string =>
  decodeURIComponent(authorization.slice(scheme.length + subjectPrefix.length));

/** The member of a write's `causality.claims` that has the `sealedClaims` of its device's manifest. */
export const sealedClaimsName = '__sealed';
