/** Finds the mutations that rules name by `through`. */
import { formatKeypath } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';
import { noRules, type Rule, type UpdateRule } from './rules.ts';

export const writeActions = ['create', 'update', 'remove'] as const;

export type WriteAction = (typeof writeActions)[number];

/** The rules of one action, or of one field's `write`. */
export interface WriteRuleList {
  /** `access.update`, `score.write` */
  readonly place: string;
  readonly rules: readonly (Rule | UpdateRule)[];
}

export const writeRuleLists = ({
  access = noRules,
  fieldRules = [],
}: CollectionDefinition): readonly WriteRuleList[] => [
  ...writeActions.map((action) => ({ place: `access.${action}`, rules: access[action] })),
  ...fieldRules.flatMap(({ path, write }) => (write ? { place: `${formatKeypath(path)}.write`, rules: write } : [])),
];

export const mutationsNamedBy = (rules: WriteRuleList['rules']): readonly string[] => [
  ...new Set(rules.flatMap(({ through = [] }) => through)),
];

export const namedMutations = (collections: readonly CollectionDefinition[]): ReadonlySet<string> =>
  new Set(collections.flatMap(writeRuleLists).flatMap(({ rules }) => mutationsNamedBy(rules)));
