/** What `doctor` says if several linked sites write what a check reads: each site judges by its own documents. */
import { nameOf } from '../../definitions/check-conditions.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { demands } from '../../definitions/rule-reach.ts';
import { type Condition, hasClaims } from '../../definitions/rules.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { advice } from './findings.ts';

/** @param checkersOf names the code whose checks read a collection */
export function judgeSharedChecks(
  { collections, spokes }: Definitions,
  checkersOf: (collection: string) => readonly string[],
): readonly Finding[] {
  return collections.flatMap(({ name }) => {
    const writers = [...(spokes ?? [])].flatMap(([kind, scope]) =>
      scope.filter(({ collection, mayWrite }) => mayWrite && collection === name).map(({ where }) => ({ kind, where })),
    );
    if (writers.length === 0 || areApart(writers.map(({ where }) => where))) return [];
    const checkers = checkersOf(name);
    if (checkers.length === 0) return [];
    const kinds = writers.map(({ kind }) => kind).join(', ');
    return advice(
      `The checks of ${checkers.join(', ')} hold within each site only, and the hub and its spokes (${kinds}) write the same ${name}: give each spoke its own, with a where that compares a field with a claim, or take write: true away`,
    );
  });
}

/** Whether all scopes fix one field by a claim, so that each document belongs to one spoke. */
const areApart = (scopes: readonly (Condition | undefined)[]): boolean =>
  scopes
    .flatMap((scope) => (scope ? fieldsByClaim(scope) : []))
    .some((field) => scopes.every((scope) => demands(scope, (part) => fieldByClaim(part) === field)));

const fieldsByClaim = (condition: Condition): readonly string[] =>
  'conditions' in condition ? condition.conditions.flatMap(fieldsByClaim) : [fieldByClaim(condition) ?? []].flat();

const fieldByClaim = (condition: Condition): string | undefined =>
  condition.kind === 'eq' && hasClaims(condition.operand) ? nameOf(condition.path) : undefined;
