/** The helper `shared`, which runs a shared resolver at the server. */
import type { GraphQLFieldResolver, GraphQLResolveInfo } from 'graphql';
import type { Context } from '../context.ts';
import { withCounts } from '../counts.ts';
import { effectCheckOf } from '../effect-check.ts';
import { operationOf } from './app-context.ts';
import { withInfo } from './resolver-info.ts';
import { inTransaction } from './resolver-transaction.ts';
import { readTools, type SharedResolver, settledValue } from './shared-tools.ts';

const sharedResolvers = new WeakMap<object, SharedResolver>();

/** The app's function, if `shared` has made the resolver. */
export const sharedFunctionOf = (resolve: unknown): SharedResolver | undefined =>
  typeof resolve === 'function' ? sharedResolvers.get(resolve) : undefined;

export const isSharedResolver = (resolve: unknown): boolean => sharedFunctionOf(resolve) !== undefined;

export function shared(resolver: SharedResolver): GraphQLFieldResolver<unknown, Context> {
  if (typeof resolver !== 'function')
    throw new TypeError(`shared got ${typeof resolver}: pass a function, such as resolvers.Query.me`);
  const resolve: GraphQLFieldResolver<unknown, Context> = (source, args, given, info) => {
    const context = operationOf(given);
    const { parentType, fieldName, schema } = info;
    const isRoot = parentType === schema.getMutationType();
    const isMutation = isRoot || parentType.extensions.isNamespace === true;
    const parent = isRoot || parentType === schema.getQueryType() ? undefined : source;
    const type = isRoot ? 'Mutation' : parentType.name;
    const informed = withInfo(resolver, type, fieldName, isMutation ? 'mutation' : 'query');
    const run = (tools: object) => settledValue(informed(parent, args, tools), `${parentType.name}.${fieldName}`);
    if (!isMutation) return run(reportingTools(context, parent));
    return inTransaction(
      context,
      followed(run, context, info),
      parentType.getFields()[fieldName]?.extensions.merges === true,
    );
  };
  sharedResolvers.set(resolve, resolver);
  return resolve;
}

/** The commit may run a resolver again, so the check of a queued mutation follows each run. */
function followed(run: (tools: object) => unknown, { device }: Context, { returnType }: GraphQLResolveInfo) {
  const effects = effectCheckOf(device);
  if (device === undefined || effects === undefined) return run;
  const { responseKey } = device;
  effects.noteShared(responseKey);
  return (tools: object) => {
    const end = effects.follow(responseKey, returnType);
    return end(run(tools));
  };
}

function reportingTools(context: Context, parent: unknown): object {
  const { countReport } = context;
  const tools = readTools(context, parent);
  return countReport ? withCounts(tools, (call) => countReport.count(call)) : tools;
}
