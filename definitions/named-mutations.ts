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

/** The actions by which users can write without the mutation. */
export function openActions(
  { access = noRules, fieldRules = [] }: CollectionDefinition,
  mutation: string,
): readonly WriteAction[] {
  const names = (rules: WriteRuleList['rules']) => mutationsNamedBy(rules).includes(mutation);
  // The app has said which field belongs to the mutation, so the other fields are open on purpose.
  if (fieldRules.some(({ write = [] }) => names(write) && !isOpenToAll(write))) return [];
  // An app that guards the mutation trusts the roles that it exempts.
  const isGuarded = writeActions.some((action) => names(access[action]));
  return writeActions.filter((action) => (isGuarded ? isOpenToAll : isOpenToSome)(access[action]));
}

const isOpenToSome = (rules: WriteRuleList['rules']): boolean => rules.some(({ through }) => through === undefined);

const isOpenToAll = (rules: WriteRuleList['rules']): boolean =>
  isOpenToSome(rules.filter(({ grantee }) => grantee.to !== 'roles'));
