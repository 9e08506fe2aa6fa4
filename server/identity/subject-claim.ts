/** JWT_SUBJECT_CLAIM: the user's id in the tokens of an issuer that does not write it into `sub` as a text. */
import { claimAt } from '../../definitions/claims.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { ValueObject } from '../../replica/values/value.ts';

/** Undefined unless the claim is a text or an integer. A number that may have lost digits could name another user. */
export function subjectAt(claims: ValueObject, path: Path): string | undefined {
  const claim = claimAt(claims, path);
  if (typeof claim === 'bigint' || Number.isSafeInteger(claim)) return String(claim);
  return typeof claim === 'string' && claim !== '' ? claim : undefined;
}
