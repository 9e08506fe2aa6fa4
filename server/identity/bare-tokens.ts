/** JWT_BEARER_OPTIONAL: the ways in which the clients of existing apps send their tokens. */

const jsonWebToken = /^(?:(?:jwt|token) +)?([\w-]+\.[\w-]+\.[\w-]+)$/i;

/** What a page sends if it puts a missing item of `localStorage` into the header. */
const missingToken = /^(?:(?:bearer|jwt|token)(?: +|$))?(?:null|undefined)?$/i;

/** Whether a header would be accepted for its token if `Bearer` were optional. */
export const isBareToken = (authorization: string): boolean => jsonWebToken.test(authorization);

/** The header as the server expects it; undefined if it stands for no token. */
export function withBearer(authorization: string | undefined): string | undefined {
  if (authorization === undefined || missingToken.test(authorization)) return undefined;
  return authorization.replace(jsonWebToken, 'Bearer $1');
}
