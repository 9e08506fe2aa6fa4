/**
 * A write keeps the claims that its user had when they made it. It sends those that may have changed since, and the
 * server refuses it if it would use one of them.
 */
import { sealedClaimsName } from '../../common/cookie-user.ts';
import { isRecord } from '../../common/is-record.ts';
import type { Connection } from '../connection/connection.ts';
import { type Claims, userClaimsIn, userClaimsOf } from '../connection/token-claims.ts';

/** The members of a manifest that have claims. */
interface Told {
  readonly claims: unknown;
  readonly sealedClaims?: string;
}

/** `sub` is left out, because a write is only ever sent as its user. */
function unlessEmpty({ sub, ...claims }: Claims = {}): Claims | undefined {
  return Object.keys(claims).length > 0 ? claims : undefined;
}

/** The manifest of the present user's device. A Yjs text on the same connection has none of its own. */
export const toldByConnection = /* @__PURE__ */ new WeakMap<Connection, () => Told | undefined>();

/**
 * For a write whose user has just been looked at.
 * @param told what the server has told the device, which counts for a cookie
 */
export function presentClaims(connection: Connection, told = toldByConnection.get(connection)?.()): Claims | undefined {
  return unlessEmpty(userClaimsIn(connection.bulkParts.users.latest?.accessToken) ?? (told && toldClaims(told)));
}

/** For a write that cannot wait for a look. */
export const glancedClaims = ({ bulkParts: { users } }: Connection): Claims | undefined =>
  unlessEmpty(userClaimsIn(users.presentToken()));

export function toldClaims({ claims, sealedClaims }: Told): Claims | undefined {
  const plain = isRecord(claims) ? userClaimsOf(claims) : {};
  return unlessEmpty(sealedClaims ? { ...plain, [sealedClaimsName]: sealedClaims } : plain);
}

/** The `causality.claims` of an attempt. A page cannot read the claims of a cookie, so it sends all that it has. */
export function outdatedClaims(connection: Connection, made: Claims | undefined): Claims | undefined {
  const present = made && userClaimsIn(connection.bulkParts.users.latest?.accessToken);
  if (made === undefined || present === undefined) return unlessEmpty(made);
  const hasChanged = ([name, claim]: [string, unknown]) => JSON.stringify(claim) !== JSON.stringify(present[name]);
  return unlessEmpty(Object.fromEntries(Object.entries(made).filter(hasChanged)));
}
