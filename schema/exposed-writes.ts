/** Finds the generated mutations that would lead users around the directive of a custom one. */
import { type GraphQLSchema, getNamedType } from 'graphql';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { openActions } from '../definitions/named-mutations.ts';
import { noRules } from '../definitions/rules.ts';
import { admitsMore, type Guard, guardInWords, guardsOfField } from './guards.ts';
import type { MutationField } from './mutation-fields.ts';
import { actionsInText } from './mutation-footprints.ts';
import { customMutations } from './named-mutations.ts';

/** An app that sets `api.generated` has chosen. Without the generated API, users have no other way to write. */
export function exposedWrites(
  schema: GraphQLSchema,
  { api }: Definitions,
  collections: readonly CollectionDefinition[],
): readonly string[] {
  if (api.stated.generated !== undefined) return [];
  const mutations = customMutations(schema);
  return mutations.flatMap((mutation) => collections.flatMap((one) => faultOf(mutation, mutations, one)));
}

/** Its own, and those of the mutations that lead to its namespace. */
function guardsBefore({ name, field }: MutationField, mutations: readonly MutationField[]): readonly Guard[] {
  const outer = mutations.filter((one) => name.startsWith(`${getNamedType(one.field.type).name}.`));
  return [...guardsOfField(field), ...outer.flatMap((one) => guardsBefore(one, mutations))];
}

function faultOf(mutation: MutationField, mutations: readonly MutationField[], definition: CollectionDefinition) {
  const { name, access = noRules } = definition;
  const open = openActions(definition, mutation.name).filter((one) => actionsInText(mutation, name).includes(one));
  for (const guard of guardsBefore(mutation, mutations)) {
    const actions = open.filter((action) =>
      access[action].some(({ grantee, through }) => through === undefined && admitsMore(grantee, guard)),
    );
    if (actions.length > 0)
      return `collection ${JSON.stringify(name)}: ${guardInWords(guard)} does not guard the generated mutations and the JSON API: put the rules of ${actions.join(' and ')} into through(['${mutation.name}'], …). If users may write without the check, set api: { generated: true }`;
  }
  return [];
}
