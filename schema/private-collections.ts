/**
 * Takes the collections with `api: false` out of the schema. Their types are built, because custom resolvers may
 * name them, and stay only if one does.
 */
import {
  type GraphQLField,
  type GraphQLInputField,
  GraphQLSchema,
  getNamedType,
  isInputObjectType,
  isObjectType,
} from 'graphql';
import type { ApiNames } from '../definitions/api-names.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { enumerationsIn, enumerationTypes } from '../definitions/names.ts';
import { isCustomField } from './extension.ts';

export function withoutPrivateCollections(
  schema: GraphQLSchema,
  collections: readonly CollectionDefinition[],
  names: ApiNames,
): GraphQLSchema {
  const closed = collections.filter(({ api }) => api === false);
  if (closed.length === 0) return schema;
  removeFieldsOfTypes(schema, new Set(closed.flatMap((definition) => waysInto(definition, names))));
  const ofOpen = new Set(collections.filter(({ api }) => api !== false).flatMap((open) => typesOf(open, names)));
  const ofClosed = new Set(closed.flatMap((definition) => typesOf(definition, names)));
  const config = schema.toConfig();
  // A schema also has each type that those in its list lead to.
  return new GraphQLSchema({
    ...config,
    types: config.types.filter(({ name }) => ofOpen.has(name) || !ofClosed.has(name)),
  });
}

/** The types through which references show, or ask about, the documents of a collection. */
function waysInto({ name, type }: CollectionDefinition, names: ApiNames): readonly string[] {
  const { referenceFilter, referencesFilter } = names.derived(name);
  return [type, names.generated(`${type}Connection`), referenceFilter, referencesFilter];
}

function typesOf(definition: CollectionDefinition, names: ApiNames): readonly string[] {
  const { conflict, referenceFilter, referencesFilter } = names.derived(definition.name);
  return [
    ...names.typesOf(definition),
    ...[...enumerationsIn(definition.fields)].flatMap(([enumeration]) => enumerationTypes(enumeration)),
    conflict,
    referenceFilter,
    referencesFilter,
  ];
}

/** The fields of custom resolvers stay. */
function removeFieldsOfTypes(schema: GraphQLSchema, removed: ReadonlySet<string>): void {
  for (const type of Object.values(schema.getTypeMap())) {
    if (!isObjectType(type) && !isInputObjectType(type)) continue;
    const fields = type.getFields();
    for (const [name, field] of Object.entries<GraphQLField<unknown, unknown> | GraphQLInputField>(fields))
      if (removed.has(getNamedType(field.type).name) && !isCustomField(field)) delete fields[name];
  }
}
