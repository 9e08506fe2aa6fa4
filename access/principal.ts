/** The principal: the sender of a request, as the server identified it. */
import type { ValueObject } from '../replica/values/value.ts';

export interface Principal {
  /** Undefined if nobody is signed in. */
  readonly subject: string | undefined;
  readonly roles: readonly string[];
  /** True for the holder of the admin secret, who passes every rule. */
  readonly isAdmin: boolean;
  /** The claims of the token, with which rules compare documents. */
  readonly claims: ValueObject;
  /** The expiry of the token, in milliseconds since 1970; undefined if it has none. */
  readonly expiresAtMilliseconds: number | undefined;
  /** A53. Set if the claims come from `authenticate`, so that the user has never seen them. */
  readonly isByCookie?: true | undefined;
  /** A48. Set if a cookie has identified a sender who did not name a user. */
  readonly isPresumed?: true;
  /** A25. Set if no token was shown: the admin acts as this principal. `explained`: its rights note their decisions. */
  readonly viewed?: 'explained' | 'unexplained';
}

/** The principal of a request without a token. */
export const anonymous: Principal = {
  subject: undefined,
  roles: [],
  isAdmin: false,
  claims: {},
  expiresAtMilliseconds: undefined,
};
