/** Finds the types that only group mutations, as `TaskOps` does in `type Mutation { tasks: TaskOps }`. */
import {
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  getNullableType,
  isObjectType,
  isUnionType,
} from 'graphql';
import type { Definitions } from '../../definitions/definitions.ts';
import { isBorrowed, ownFieldsOf } from '../own-schema.ts';

/**
 * A run after the commit must make the same requests as the first, so the schema alone decides what may write.
 * A payload that is taken for a namespace gives the same answers, but its reads count as those of a mutation.
 */
export function namespacesOf(
  sdl: GraphQLSchema,
  { collections }: Definitions,
  hasResolver: (type: GraphQLObjectType, field: string) => boolean,
): ReadonlySet<GraphQLObjectType> {
  const types = Object.values(sdl.getTypeMap());
  const uses = types.filter(isObjectType).flatMap((owner) => ownFieldsOf(owner).map(({ type }) => ({ owner, type })));
  const roots: readonly unknown[] = [sdl.getQueryType(), sdl.getMutationType(), sdl.getSubscriptionType()];
  const isValue = (type: GraphQLObjectType) =>
    isBorrowed(type) ||
    roots.includes(type) ||
    collections.some((one) => one.type === type.name) ||
    /(?:Payload|Result|Response)$/.test(type.name) ||
    type.getInterfaces().length > 0 ||
    types.some((one) => isUnionType(one) && one.getTypes().includes(type));
  const hasMutations = (type: GraphQLObjectType) => {
    const resolved = ownFieldsOf(type).filter(({ name }) => hasResolver(type, name));
    return resolved.length === ownFieldsOf(type).length || resolved.some(({ args }) => args.length > 0);
  };
  const owners = new Set([sdl.getMutationType()].filter(isObjectType));
  const isOnlyOfOwners = (type: GraphQLObjectType) =>
    uses.every(
      (use) => getNamedType(use.type) !== type || (owners.has(use.owner) && getNullableType(use.type) === type),
    );
  for (const owner of owners)
    for (const type of ownFieldsOf(owner)
      .map((field) => getNullableType(field.type))
      .filter(isObjectType))
      if (!isValue(type) && hasMutations(type) && isOnlyOfOwners(type)) owners.add(type);
  return new Set([...owners].filter((type) => type !== sdl.getMutationType()));
}
