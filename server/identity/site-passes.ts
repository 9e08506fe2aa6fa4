/** What the identity knows of offline passes. The code that makes and reads them loads only where they are used. */
import type { Principal } from '../../access/principal.ts';
import { UnauthenticatedError } from '../../common/errors.ts';

export interface SitePasses {
  /** The value of the header `Tideline-Passes`; undefined while this site neither gives nor accepts any. */
  readonly announcement: string | undefined;
  readonly areAccepted: boolean;
  /** @throws {UnauthenticatedError} @throws {StoreUnavailableError} */
  verify(pass: string): Promise<Principal>;
  /**
   * Asks the hub about a principal from `verify`, after which `refusalOf` has its verdict. Undefined for any other
   * principal. Rejects with a StoreUnavailableError if the hub cannot tell.
   */
  confirm(principal: Principal): Promise<void> | undefined;
  /** The same in the background, for an open connection. Call it at each look. */
  recheck(principal: Principal): void;
  /** Why a principal from `verify` is refused now. Undefined for any other principal. */
  refusalOf(principal: Principal): UnauthenticatedError | undefined;
}

/** A type of its own keeps a pass from being taken for another token (RFC 8725, section 3.11). */
export const passHeader = { alg: 'EdDSA', typ: 'tideline-pass+jwt' } as const;

const passBeginning = `${Buffer.from(JSON.stringify(passHeader)).toString('base64url')}.`;

/** Does not verify it. */
export const isPass = (token: string): boolean => token.startsWith(passBeginning);

/** Like an expiry, as the user's next token will be accepted. */
export const passNotAccepted = (): UnauthenticatedError =>
  new UnauthenticatedError('only a spoke accepts an offline pass: this site needs a valid token or cookie', true);

/** Like an expiry, as the token may be accepted once the spoke reaches its issuer. */
export const keyNotKnown = (): UnauthenticatedError =>
  new UnauthenticatedError('this spoke cannot read the key of the token now: send the offline pass', true);

/** Of a site that is no spoke. */
export const refusingPasses = (announcement: string | undefined): SitePasses => ({
  announcement,
  areAccepted: false,
  verify: () => Promise.reject(passNotAccepted()),
  confirm: () => undefined,
  recheck() {},
  refusalOf: () => undefined,
});
