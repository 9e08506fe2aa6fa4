/** What `doctor` says if a generated mutation can go around the checks of a custom one. */
import type { CollectionDefinition, Definitions } from '../../definitions/definitions.ts';
import { openActions, writeActions } from '../../definitions/named-mutations.ts';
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
