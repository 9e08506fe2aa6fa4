/**
 * An app may give a collection's type its own field `id`. `Node` demands `id: ID!`, so a type with any other `id`
 * does not implement it. Its global id stays available as `derivedId`.
 */
import { type GraphQLField, type GraphQLObjectType, GraphQLSchema, isObjectType, isRequiredArgument } from 'graphql';
import type { ApiNames } from '../definitions/api-names.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { implementsNode } from './types/node.ts';

const hasOwnId = ({ name }: GraphQLObjectType, names: ApiNames): boolean => names.generated('id', name) !== 'id';

/** Whether the type's objects have a global id, as `id` or under the name that replaces it. */
export const hasGlobalId = (type: GraphQLObjectType, names: ApiNames): boolean =>
  implementsNode(type, names) || hasOwnId(type, names);

const fitsNode = (id: GraphQLField<unknown, unknown> | undefined): boolean =>
  id !== undefined && String(id.type) === 'ID!' && !id.args.some(isRequiredArgument);

/** Takes `Node` from each collection's type whose `id` does not fit it. */
export function allowOwnIds(
  schema: GraphQLSchema,
  collections: readonly CollectionDefinition[],
  names: ApiNames,
): GraphQLSchema {
  const types = collections.map(({ type }) => schema.getType(type)).filter(isObjectType);
  const unfit = types.filter((type) => !fitsNode(type.getFields().id));
  if (unfit.length === 0) return schema;
  for (const type of unfit) {
    const interfaces = type.getInterfaces().filter(({ name }) => name !== names.builtIn('Node'));
    type.getInterfaces = () => interfaces;
  }
  // A schema lists the implementations of its interfaces when it is made.
  return new GraphQLSchema(schema.toConfig());
}
