/** In a mutation, calls each resolver that only the server has at most once. @see ResolverCall */
import { contextCacheSymbol } from '@pothos/core';
import { type GraphQLField, type GraphQLFieldResolver, responsePathAsArray } from 'graphql';
import type { Context } from '../resolvers/context.ts';
import { type CallingContext, ResolverCall } from '../resolvers/typed/resolver-call.ts';
import { cacheKeyOf } from './plugin-context.ts';

type Resolver = GraphQLFieldResolver<unknown, CallingContext>;

export const calledOnce =
  (resolve: Resolver, { extensions }: GraphQLField<unknown, Context>): Resolver =>
  (source, args, context, info) => {
    const calls = context.resolverCalls;
    if (calls === undefined) return resolve(source, args, context, info);
    const place = responsePathAsArray(info.path).join('.');
    const known = calls.get(place);
    if (known) return known.valueIn(context);
    const isMutation = info.path.prev === undefined || extensions.isMutation === true;
    const call = new ResolverCall({ isMutation, merges: extensions.merges === true });
    const end = (value: unknown) => {
      call.end(value);
      if (call.isKept) calls.set(place, call);
      return value;
    };
    const value = resolve(source, args, contextOf(call, context), info);
    return value instanceof Promise ? value.then(end) : end(value);
  };

function contextOf(resolverCall: ResolverCall, context: Context): CallingContext {
  const caches = { [contextCacheSymbol]: cacheKeyOf(context) };
  return { ...context, ...caches, resolverCall, asAdmin: () => contextOf(resolverCall, context.asAdmin()) };
}
