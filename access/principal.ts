/** The principal: the sender of a request, as the server identified it. */
import type { ValueObject } from '../replica/values/value.ts';

export interface Principal {
  /** Undefined if nobody is signed in. */
  readonly subject: string | undefined;
  readonly roles: readonly string[];
  /** Those of `roles` that the token gives. Undefined if no document has ever added to them. */
  readonly tokenRoles?: readonly string[];
  /** True for the holder of the admin secret, who passes every rule. */
  readonly isAdmin: boolean;
  /** The claims of the token, with which rules compare documents. */
  readonly claims: ValueObject;
  /** The expiry of the token, in milliseconds since 1970; undefined if it has none. */
  readonly expiresAtMilliseconds: number | undefined;
  /** Set if the claims come from `authenticate`, so that the user has never seen them. */
  readonly isByCookie?: true | undefined;
  /** Set if a cookie has identified a sender whose request did not state a user. */
  readonly isPresumed?: true;
  /** Set if the admin acts as this principal through `viewAs`. With `explained`, its rights record their decisions. */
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
