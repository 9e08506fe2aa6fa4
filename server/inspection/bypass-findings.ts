/** What `doctor` says if a generated mutation can go around the checks of a custom one. */
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import {
  mutationsNamedBy,
  type WriteAction,
  type WriteRuleList,
  writeActions,
} from '../../definitions/named-mutations.ts';
import { noRules } from '../../definitions/rules.ts';
import type { Finding } from '../../resolvers/inspection.ts';
import { advice } from './findings.ts';

/** @param writersOf the mutations that write a collection with their caller's rights */
export function judgeBypasses(
  { collections, api }: Definitions,
  writersOf: (collection: string) => readonly string[],
): readonly Finding[] {
  if (!api.generated) return [];
  return collections
    .filter((definition) => definition.api !== false)
    .flatMap((definition) => {
      const bypassed = writersOf(definition.name).filter((mutation) => openActions(definition, mutation).length > 0);
      return bypassed.length === 0 ? [] : adviceOn(definition, bypassed);
    });
}

function adviceOn(definition: CollectionDefinition, mutations: readonly string[]): Finding {
  const open = new Set(mutations.flatMap((mutation) => openActions(definition, mutation)));
  const actions = writeActions.filter((action) => open.has(action)).join(', ');
  const list = mutations.map((mutation) => `'${mutation}'`).join(', ');
  return advice(
    `Users can go around the checks of ${mutations.join(', ')}, because generated mutations may ${actions} ${definition.name}: put these rules into through([${list}], …), or set api: { generated: false }`,
  );
}

/** The actions by which users can write without the mutation. */
function openActions(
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
