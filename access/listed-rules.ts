/** All rules of the definitions, each with its name and in words. */
import { memoized } from '../common/memoized.ts';
import type { Definitions } from '../definitions/definitions.ts';
import type { Ruled } from '../definitions/rule-reach.ts';
import { noRules, type Rule, type UpdateRule } from '../definitions/rules.ts';
import { formatKeypath } from '../replica/values/keypath.ts';
import { conditionsInWords, usersInWords } from './rule-words.ts';

export interface ListedRule {
  /** `read`, `create`, `update`, `remove` or `history`; for a field, `read` or `write`. */
  readonly action: string;
  readonly field: string | undefined;
  readonly name: string;
  readonly users: string;
  readonly conditions: readonly string[];
}

export interface ListedCollection {
  /** Undefined for `otherCollections`. */
  readonly name: string | undefined;
  readonly rules: readonly ListedRule[];
}

/** The place of a rule in its collection's definition: `access.update.1`, `salary.write`. */
export const ruleName = (list: string, rules: readonly unknown[], place: number): string =>
  rules.length > 1 ? `${list}.${place}` : list;

export const listedRules = memoized(({ collections, otherRules }: Definitions): readonly ListedCollection[] => [
  ...collections.map((definition) => ({ name: definition.name, rules: rulesOf(definition) })),
  { name: undefined, rules: rulesOf({ access: otherRules }) },
]);

const rulesOf = ({ access = noRules, fieldRules = [] }: Ruled): readonly ListedRule[] => [
  ...(['read', 'create', 'update', 'remove'] as const).flatMap((action) => listed(undefined, action, access[action])),
  ...listedIfGiven(undefined, 'history', access.history),
  ...fieldRules.flatMap((field) =>
    (['read', 'write'] as const).flatMap((action) => listedIfGiven(formatKeypath(field.path), action, field[action])),
  ),
];

/** An empty list closes a field or the history, and a missing list leaves it open. */
function listedIfGiven(
  field: string | undefined,
  action: string,
  rules: readonly (Rule | UpdateRule)[] | undefined,
): readonly ListedRule[] {
  if (rules?.length !== 0) return listed(field, action, rules ?? []);
  return [{ action, field, name: `${field ?? 'access'}.${action}`, users: 'nobody', conditions: [] }];
}

const listed = (field: string | undefined, action: string, rules: readonly (Rule | UpdateRule)[]) =>
  rules.map(
    (rule, place): ListedRule => ({
      action,
      field,
      name: ruleName(`${field ?? 'access'}.${action}`, rules, place),
      users: usersInWords(rule.grantee),
      conditions: conditionsInWords(rule),
    }),
  );
