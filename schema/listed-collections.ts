/** Tells from the texts of resolvers whether an app's own queries show all documents of a collection. */
import type { GraphQLSchema } from 'graphql';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import type { Grantee } from '../definitions/rules.ts';
import { referenceIn } from '../definitions/values.ts';
import { showsReverse } from './concealed-fields.ts';
import { admitsMore, type Guard, guardsOfField, rolesNamedBy } from './guards.ts';
import { resolverTextsOf } from './resolver-texts.ts';

export interface SchemaScope {
  readonly schema: GraphQLSchema;
  readonly definitions: Definitions;
}

/** A call of `find` without options, or with an object literal. A variable could hide a filter. */
const findCall = /\bfind\(\s*(["'`])(?<collection>[^"'`]+)\1\s*(?:,?\s*\)|,\s*\{)/g;
const signOfChoice = /\b(?:where|filter|principal|if)\b|\.\.\./;

function passes(users: Grantee, guard: Guard): boolean {
  const named = rolesNamedBy(guard);
  if (users.to !== 'roles' || named.length === 0) return !admitsMore(users, guard);
  return users.roles.every((role) => named.includes(role));
}

/** The names of the collections that such users can certainly list, also through the reverse of a reference. */
export function listedCollections(scope: SchemaScope, users: Grantee): ReadonlySet<string> {
  const texts = Object.values(scope.schema.getQueryType()?.getFields() ?? {})
    .filter((field) => guardsOfField(field).every((guard) => passes(users, guard)))
    .flatMap((field) => resolverTextsOf(field).map(({ text }) => text))
    .filter((text) => !signOfChoice.test(text));
  const listed = new Set(
    texts.flatMap((text) => [...text.matchAll(findCall)].map(({ groups }) => groups?.collection ?? '')),
  );
  const hangsOn = ({ fields }: CollectionDefinition, target: string) =>
    Object.values(fields).some((field) => referenceIn(field)?.to === target && showsReverse(field, scope));
  // The loop also visits the names that it adds.
  for (const target of listed)
    for (const definition of scope.definitions.collections)
      if (hangsOn(definition, target)) listed.add(definition.name);
  return listed;
}
