/**
 * Finds the roles and claims that the rules of a definitions file use. Principals with the same ones have the same
 * rights.
 */

import type { Definitions } from '../definitions/definitions.ts';
import { conditionsIn, type Ruled } from '../definitions/rule-reach.ts';
import { ClaimReference, type Grantee, noRules } from '../definitions/rules.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { Principal } from './principal.ts';

export interface Used {
  readonly roles: readonly string[];
  readonly claims: readonly Path[];
}

export function usedBy(definitions: Definitions): Used {
  const roles = new Set<string>();
  const claims = new Map<string, Path>();
  const { collections, otherRules } = definitions;
  for (const ruled of [...collections, { access: otherRules }]) {
    for (const grantee of granteesIn(ruled))
      if (grantee.to === 'roles') for (const role of grantee.roles) roles.add(role);
    for (const { path } of claimsIn(ruled)) claims.set(JSON.stringify(path), path);
  }
  return { roles: [...roles], claims: [...claims.values()] };
}

/** Removes from principals the roles and claims that no rule uses, and the roles of documents, which may change. */
export function withoutUnused(definitions: Definitions): (principal: Principal) => Principal {
  const { roles, claims } = usedBy(definitions);
  const names = new Set(claims.map(([name]) => name));
  return (principal) => ({
    ...principal,
    roles: roles.filter((role) => (principal.tokenRoles ?? principal.roles).includes(role)),
    claims: Object.fromEntries(Object.entries(principal.claims).filter(([name]) => names.has(name))),
  });
}

/** Whether a rule of any collection follows a reference. */
export const followsReferences = ({ collections }: Definitions): boolean =>
  collections.some((ruled) => conditionsIn(ruled).some((one) => 'collection' in one));

const granteesIn = ({ access = noRules, fieldRules = [] }: Ruled): readonly Grantee[] =>
  [...Object.values(access).flat(), ...fieldRules.flatMap(({ read = [], write = [] }) => [...read, ...write])].map(
    ({ grantee }) => grantee,
  );

function claimsIn(ruled: Ruled): readonly ClaimReference[] {
  const compared = conditionsIn(ruled).flatMap((one): unknown[] =>
    'collection' in one ? [] : [one.path, one.operand],
  );
  const allowed = (ruled.access ?? noRules).update.flatMap(({ only }) => Object.values(only ?? {}).flat());
  return [...compared, ...allowed].flat().filter((part) => part instanceof ClaimReference);
}
