/** Lets every list of the schema yield to other requests: the items of a long one are completed in several turns. */
import {
  defaultFieldResolver,
  type GraphQLFieldResolver,
  type GraphQLSchema,
  getNullableType,
  isListType,
  isObjectType,
} from 'graphql';
import type { Context } from '../resolvers/context.ts';
import { wrapField } from './wrappers.ts';

type Resolver = GraphQLFieldResolver<unknown, Pick<Context, 'turns'> | undefined>;

/** All schemas of a process share the types of introspection. */
const pacedAlready = new WeakSet<Resolver>();

export function paceLists(schema: GraphQLSchema): void {
  for (const type of Object.values(schema.getTypeMap()))
    for (const field of isObjectType(type) ? Object.values(type.getFields()) : []) {
      const { resolve = defaultFieldResolver } = field;
      if (isListType(getNullableType(field.type)) && !pacedAlready.has(resolve)) wrapField(field, { wrap: paced });
    }
}

function paced(resolve: Resolver): Resolver {
  const resolvePaced: Resolver = (source, args, context, info) => {
    // Tools introspect a schema without a context.
    const pace = (items: unknown) => (Array.isArray(items) && context ? context.turns.list(items) : items);
    const items: unknown = resolve(source, args, context, info);
    return items instanceof Promise ? items.then(pace) : pace(items);
  };
  pacedAlready.add(resolvePaced);
  return resolvePaced;
}
