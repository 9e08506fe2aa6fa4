/**
 * Finds the roles and claims that the rules of a definitions file use. Principals with the same ones have the same
 * rights.
 */
import type { Definitions } from '../definitions/definitions.ts';
import { definedFields } from '../definitions/misfits.ts';
import {
  type AccessRules,
  ClaimReference,
  type Condition,
  type Grantee,
  noRules,
  type RulePath,
} from '../definitions/rules.ts';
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
  collections.some(({ access }) =>
    Object.values(access ?? noRules)
      .flat()
      .some((rule) => Object.values(rule).some(hasReference)),
  );

const hasReference = (condition: unknown): boolean =>
  typeof condition === 'object' &&
  condition !== null &&
  (('kind' in condition && condition.kind === 'is') || Object.values(condition).some(hasReference));

const rolesOf = (grantee: Grantee | undefined): readonly string[] => (grantee?.to === 'roles' ? grantee.roles : []);

function* claimsIn({ read, create, update, remove }: AccessRules): Generator<ClaimReference> {
  for (const { where } of [...read, ...create, ...remove]) yield* claimsOfCondition(where);
  for (const { before, after, only } of update) {
    yield* claimsOfCondition(before);
    yield* claimsOfCondition(after);
    for (const paths of Object.values(only ?? {})) for (const path of paths) yield* claimsOfPath(path);
  }
}

function* claimsOfCondition(condition: Condition | undefined): Generator<ClaimReference> {
  if (condition === undefined) return;
  if (condition.kind === 'not' || condition.kind === 'is') yield* claimsOfCondition(condition.condition);
  else if ('conditions' in condition) for (const member of condition.conditions) yield* claimsOfCondition(member);
  else {
    yield* claimsOfPath(condition.path);
    for (const item of Array.isArray(condition.operand) ? condition.operand : [condition.operand]) {
      if (item instanceof ClaimReference) yield item;
    }
  }
}

function* claimsOfPath(path: RulePath): Generator<ClaimReference> {
  for (const key of path) if (key instanceof ClaimReference) yield key;
}
