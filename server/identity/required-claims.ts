/** The values that the claims of every token must have: JWT_REQUIRED_CLAIMS. */

import { BadUserInputError } from '../../common/errors.ts';
import { claimAt, parseClaimPath } from '../../definitions/claims.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { isValueObject, type Value, type ValueObject } from '../../replica/values/value.ts';
import { parseClaims } from './claims-json.ts';

export interface RequiredClaim {
  readonly path: Path;
  /** Null stands for a missing claim. */
  readonly values: readonly Value[];
}

/** @throws {BadUserInputError} @throws {RangeError} */
export function parseRequiredClaims(text: string): readonly RequiredClaim[] {
  let claims: ValueObject;
  try {
    claims = parseClaims(text, 'claims');
  } catch (cause) {
    throw new RangeError('give a JSON object of claims and their values, such as {"is_anonymous":false}', { cause });
  }
  return Object.entries(claims).flatMap(([name, value]) => requiredAt(parseClaimPath(name), value));
}

const isPlain = (value: Value): boolean => value === null || typeof value !== 'object';

function requiredAt(path: Path, value: Value): readonly RequiredClaim[] {
  const members = isValueObject(value) ? Object.entries(value) : [];
  if (members.length > 0) return members.flatMap(([name, member]) => requiredAt([...path, name], member));
  const values: readonly Value[] = Array.isArray(value) ? value : [value];
  if (values.length > 0 && values.every(isPlain)) return [{ path, values }];
  throw new BadUserInputError(path.join('.'), 'give a text, a number, true, false or null, or a list of these');
}

/** A single value must be one of those required; a list must have them all. */
export function isMet({ path, values }: RequiredClaim, claims: ValueObject): boolean {
  const found = claimAt(claims, path) ?? null;
  return Array.isArray(found)
    ? values.every((value) => value !== null && found.includes(value))
    : values.includes(found);
}
