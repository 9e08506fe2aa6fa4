/**
 * Plugins such as useOnResolve wrap the resolvers of the schema in place. Their wrappers get the plugins' context,
 * and the resolvers within them that of the server.
 */
import {
  defaultFieldResolver,
  type GraphQLFieldResolver,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  isIntrospectionType,
  isObjectType,
} from 'graphql';
import { invariant } from '../../common/invariant.ts';
import type { Context } from '../../resolvers/context.ts';
import { wrappedByPlugin } from '../../schema/plugin-context.ts';
import { laterError } from './later.ts';

type Resolver = GraphQLFieldResolver<unknown, Context>;

/** By the path of a field, which stays the same if a wrapper copies the info. */
const contexts = new WeakMap<GraphQLResolveInfo['path'], Context>();

/** What the resolvers within have thrown. Only a plugin's status asks for a later attempt: theirs is an answer. */
const ofResolvers = new WeakSet<object>();

function throwOfResolver(thrown: unknown): never {
  if (thrown instanceof Error) ofResolvers.add(thrown);
  throw thrown;
}

function throwOfWrapper(thrown: unknown): never {
  throw thrown instanceof Error && ofResolvers.has(thrown) ? thrown : laterError(thrown);
}

function catching(resolve: () => unknown, rethrow: (thrown: unknown) => never): unknown {
  try {
    const value = resolve();
    return value instanceof Promise ? value.catch(rethrow) : value;
  } catch (thrown) {
    return rethrow(thrown);
  }
}

const within =
  (resolve: Resolver): Resolver =>
  (source, args, _, info) => {
    const context = contexts.get(info.path);
    invariant(context !== undefined, 'a plugin passes on the info of the resolver that it wraps');
    return catching(() => resolve(source, args, context, info), throwOfResolver);
  };

const around =
  (wrapper: GraphQLFieldResolver<unknown, unknown>): Resolver =>
  (source, args, context, info) => {
    contexts.set(info.path, context);
    return catching(() => wrapper(source, args, context.ofPlugins ?? context, info), throwOfWrapper);
  };

/** @param start lets the plugins see the schema. Fields that they leave alone keep their resolvers, and their speed */
export function wrappingResolvers<Value>(schema: GraphQLSchema, start: () => Value): Value {
  const resolvers = Object.values(schema.getTypeMap())
    .flatMap((type) => (isObjectType(type) && !isIntrospectionType(type) ? Object.values(type.getFields()) : []))
    .flatMap((field) =>
      (['resolve', 'subscribe'] as const).map((kind) => {
        const own = field[kind];
        // A field without a resolver may get the default one, which reads no context.
        const shown = own && own !== defaultFieldResolver ? within(own) : own;
        return { field: Object.assign(field, { [kind]: shown }), kind, own, shown };
      }),
    );
  const value = start();
  for (const { field, kind, own, shown } of resolvers) {
    const wrapper = field[kind];
    if (wrapper === shown || wrapper === undefined) Object.assign(field, { [kind]: own });
    else Object.assign(field, { [kind]: around(wrapper), extensions: { ...field.extensions, ...wrappedByPlugin } });
  }
  return value;
}
