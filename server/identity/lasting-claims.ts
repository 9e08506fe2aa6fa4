/** Tells the renewal of a token or a session from a change of what it says about its user. */
import type { Principal } from '../../access/principal.ts';
import { equalValues } from '../../replica/values/value.ts';

const lastingClaims = ({ claims }: Principal) => ({ ...claims, exp: 0, iat: 0, nbf: 0, jti: 0 });

/** Whether only the claims differ that each renewal changes. */
export const isMereRenewal = (former: Principal, renewed: Principal): boolean =>
  former === renewed || equalValues(lastingClaims(former), lastingClaims(renewed));
