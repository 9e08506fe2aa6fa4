/**
 * Keeps a queued write from using a claim that its user had not had when they made it. A note that was written for one
 * organization would otherwise be stored for the next. Rules are not concerned: they judge the user as they are now.
 */
import { ClaimChangedError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { withDoubles } from '../replica/values/long-number.ts';
import { isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';
import type { Principal } from './principal.ts';

/** As JSON. A claim that is left out counts as unchanged. */
export type FormerClaims = Readonly<Record<string, unknown>>;

const originals = new WeakMap<Principal, Principal>();

/** A client that reads its token itself has a 64-bit integer as a double. */
const asDouble = (_: string, json: unknown): unknown =>
  isRecord(json) && (json.$int64 ?? json.$uint64) ? Number(json.$int64 ?? json.$uint64) : json;

const isSame = (present: Value | undefined, former: unknown): boolean =>
  JSON.stringify(jsonFromValue(present ?? null), asDouble) === JSON.stringify(withDoubles(former), asDouble);

function guardedClaims(present: ValueObject, former: FormerClaims, above: Path): ValueObject {
  const guarded = { ...present };
  for (const [name, before] of Object.entries(former)) {
    const claim = Object.hasOwn(present, name) ? present[name] : undefined;
    if (isSame(claim, before)) continue;
    const path = [...above, name];
    const members = isValueObject(claim) && isRecord(before) ? guardedClaims(claim, before, path) : undefined;
    const get = () => {
      if (members === undefined) throw new ClaimChangedError(formatKeypath(path));
      return members;
    };
    Object.defineProperty(guarded, name, { get, enumerable: true });
  }
  return guarded;
}

/** Without all that is not at one of the keypaths. */
export function formerClaimsAt(former: FormerClaims, paths: readonly Path[]): FormerClaims {
  return Object.fromEntries(
    Object.entries(former).flatMap(([name, claim]) => {
      const below = paths.flatMap(([first, ...rest]) => (first === name ? [rest] : []));
      if (below.some(({ length }) => length === 0)) return [[name, claim]];
      return below.length > 0 && isRecord(claim) ? [[name, formerClaimsAt(claim, below)]] : [];
    }),
  );
}

/** The principal for a write's fields and resolvers. Reading one of its changed claims throws a ClaimChangedError. */
export function withFormerClaims(principal: Principal, former: FormerClaims | undefined): Principal {
  if (former === undefined) return principal;
  const guarded = { ...principal, claims: guardedClaims(principal.claims, former, []) };
  originals.set(guarded, principal);
  return guarded;
}

/** For what is not part of the write, such as a URL in its result. */
export const withPresentClaims = (principal: Principal): Principal => originals.get(principal) ?? principal;
