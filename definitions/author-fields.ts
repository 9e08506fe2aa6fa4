import { memoized } from '../common/memoized.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';
import { type Condition, hasClaims, noRules } from './rules.ts';
import { definedFields } from './values.ts';

/** The fields that may name the writer of a document: the server fills them from a claim, or a rule demands one. */
export const authorFields = memoized((definition: CollectionDefinition): readonly Path[] => {
  const { create, update, remove } = definition.access ?? noRules;
  const conditions = [
    ...[...create, ...remove].map(({ where }) => where),
    ...update.flatMap(({ before, after }) => [before, after]),
  ];
  const filled = definedFields(definition).filter(
    ({ field }) => 'serverValue' in field && field.serverValue?.source.kind === 'claim',
  );
  return [...filled.map(({ path }) => path), ...conditions.flatMap(comparedWithClaims)];
});

function comparedWithClaims(condition: Condition | undefined): readonly Path[] {
  if (condition === undefined || condition.kind === 'some') return [];
  if ('conditions' in condition) return condition.conditions.flatMap(comparedWithClaims);
  if (condition.kind === 'not') return comparedWithClaims(condition.condition);
  if (condition.kind === 'is') return comparedWithClaims(condition.condition).length > 0 ? [condition.path] : [];
  const keys = condition.path.filter((key) => typeof key === 'string');
  return hasClaims(condition.operand) || keys.length < condition.path.length ? [keys] : [];
}
