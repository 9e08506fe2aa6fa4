import type { Principal } from '../../access/principal.ts';
import type { UnauthenticatedError } from '../../common/errors.ts';
import type { CookieRequest } from './cookies.ts';

/** An open connection. It lasts no longer than its cookie's session, or the latest token that its client sent. */
export interface Holder {
  readonly principal: Principal;
  /** Set if the principal comes from a cookie. */
  readonly cookie?: CookieRequest | undefined;
  /** Must end the connection. */
  refused(error: UnauthenticatedError): void;
}
