/** In a mutation, calls each resolver that only the server has at most once. @see ResolverCall */
import { contextCacheSymbol } from '@pothos/core';
import { type GraphQLField, type GraphQLFieldResolver, responsePathAsArray } from 'graphql';
import { BadUserInputError } from '../common/errors.ts';
import type { Context } from '../resolvers/context.ts';
import { guardWhile } from '../resolvers/typed/hidden-reads.ts';
import { type CallingContext, ResolverCall } from '../resolvers/typed/resolver-call.ts';
import { cacheKeyOf } from './plugin-context.ts';

type Field = GraphQLField<unknown, Context>;
type Resolver = GraphQLFieldResolver<unknown, CallingContext>;

export const calledOnce =
  (resolve: Resolver, { extensions }: Field): Resolver =>
  (source, args, context, info) => {
    const calls = context.resolverCalls;
    if (calls === undefined) return resolve(source, args, context, info);
    const place = responsePathAsArray(info.path).join('.');
    const known = calls.get(place);
    if (known) return known.valueIn(context);
    const isMutation = info.path.prev === undefined || extensions.isMutation === true;
    if (isMutation && context.isDryRun) checkAllowsDryRun(`${info.parentType.name}.${info.fieldName}`, extensions);
    const call = new ResolverCall({ isMutation, merges: extensions.merges === true });
    const end = (value: unknown) => {
      call.end(value);
      if (call.isKept) calls.set(place, call);
      return value;
    };
    const value = resolve(source, args, contextOf(call, context), info);
    return value instanceof Promise ? value.then(end) : end(value);
  };

/**
 * Dropping the transaction takes back no call of another service. A shared resolver behind a directive makes none.
 * @throws {BadUserInputError}
 */
function checkAllowsDryRun(name: string, { allowsDryRun, guarded }: Field['extensions']): void {
  if (allowsDryRun === true || guarded?.sharing !== undefined) return;
  const remedy = 'let it skip these if context.isDryRun, and give the field extensions: { allowsDryRun: true }';
  throw new BadUserInputError('extensions.dryRun', `the resolver of ${name} may call other services: ${remedy}`);
}

function contextOf(resolverCall: ResolverCall, context: Context): CallingContext {
  const caches = { [contextCacheSymbol]: cacheKeyOf(context) };
  const guardOf = guardWhile(() => resolverCall.isRunning && resolverCall.isKept);
  return { ...context, ...caches, resolverCall, guardOf, asAdmin: () => contextOf(resolverCall, context.asAdmin()) };
}
