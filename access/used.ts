/**
 * Finds the roles and claims that the rules of a definitions file use. Principals with the same ones have the same
 * rights.
 */

import type { Definitions } from '../definitions/definitions.ts';
import { conditionsIn } from '../definitions/rule-reach.ts';
import { type AccessRules, ClaimReference, type Grantee, noRules } from '../definitions/rules.ts';
import { definedFields } from '../definitions/values.ts';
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
  for (const rules of [...collections.map(({ access }) => access ?? noRules), otherRules]) {
    for (const { grantee } of Object.values(rules).flat()) for (const role of rolesOf(grantee)) roles.add(role);
    for (const { path } of claimsIn(rules)) claims.set(JSON.stringify(path), path);
  }
  for (const definition of collections) {
    for (const { field } of definedFields(definition)) {
      for (const role of [...rolesOf(field.read), ...rolesOf(field.write)]) roles.add(role);
    }
  }
  return { roles: [...roles], claims: [...claims.values()] };
}

/** Removes from principals the roles and claims that no rule uses. */
export function withoutUnused(definitions: Definitions): (principal: Principal) => Principal {
  const { roles, claims } = usedBy(definitions);
  const names = new Set(claims.map(([name]) => name));
  return (principal) => ({
    ...principal,
    roles: roles.filter((role) => principal.roles.includes(role)),
    claims: Object.fromEntries(Object.entries(principal.claims).filter(([name]) => names.has(name))),
  });
}

/** Whether a rule of any collection follows a reference. */
export const followsReferences = ({ collections }: Definitions): boolean =>
  collections.some(({ access }) => conditionsIn(access ?? noRules).some((one) => 'collection' in one));

const rolesOf = (grantee: Grantee | undefined): readonly string[] => (grantee?.to === 'roles' ? grantee.roles : []);

function claimsIn(rules: AccessRules): readonly ClaimReference[] {
  const compared = conditionsIn(rules).flatMap((one): unknown[] =>
    'collection' in one ? [] : [one.path, one.operand],
  );
  const allowed = rules.update.flatMap(({ only }) => Object.values(only ?? {}).flat());
  return [...compared, ...allowed].flat().filter((part) => part instanceof ClaimReference);
}
