/** The context of every resolver that only the server runs, whether `serverResolvers` or `extend` has it. */
import { contextCacheSymbol } from '@pothos/core';
import {
  type GraphQLResolveInfo,
  type GraphQLSchema,
  isAbstractType,
  isIntrospectionType,
  isObjectType,
} from 'graphql';
import { handled } from '../common/handled.ts';
import { memoized } from '../common/memoized.ts';
import type { IssueToken } from '../definitions/tool-types.ts';
import type { Context } from '../resolvers/context.ts';
import { type AppContext, operationKey, operationOf } from '../resolvers/typed/app-context.ts';
import { eventsWith } from '../resolvers/typed/document-events.ts';
import { globalId } from '../resolvers/typed/documents.ts';
import { extensionTools } from '../resolvers/typed/extension-tools.ts';
import type { IdOf } from '../resolvers/typed/removed-documents.ts';
import { transactionOfAnyResult } from '../resolvers/typed/resolver-transaction.ts';
import { cacheKeyOf, pluginMembers } from './plugin-context.ts';

export type ServerContexts = (context: Context | AppContext) => AppContext;

const ownId: IdOf = ({ document }) => document.id;

/** All parts of one schema get the same function, so an operation has one context. */
export const serverContexts = memoized((issue: IssueToken): ServerContexts => {
  const { reader, live, erase, endSessions, fileUrl } = extensionTools;
  const issueToken: IssueToken = (claims, options) => handled(issue(claims, options));
  const contextOf: (context: Context) => AppContext = memoized((context: Context) => ({
    live: live.bind(undefined, context),
    // With `typeDefs`, `id` is the `_id`, also that of a removed document.
    events: eventsWith.bind(undefined, context.definitions.ownSchema ? ownId : globalId, context),
    erase: erase.bind(undefined, context),
    endSessions: endSessions.bind(undefined, context),
    fileUrl: fileUrl.bind(undefined, context),
    issueToken,
    // Where a plugin uses one of the names above, the app's name wins.
    ...pluginMembers(context),
    principal: context.principal,
    isDryRun: context.isDryRun,
    reader: () => reader(context),
    transaction: transactionOfAnyResult.bind(undefined, context),
    asAdmin: () => contextOf(context.asAdmin()),
    [operationKey]: context,
    [contextCacheSymbol]: cacheKeyOf(context),
  }));
  return (context) => contextOf(operationOf(context));
});

/** Gives that context to `resolveType` and `isTypeOf` of the app's own types. */
export function bindTypeTests(schema: GraphQLSchema, generated: GraphQLSchema, contextOf: ServerContexts): void {
  const bound =
    <Rest extends [GraphQLResolveInfo, ...unknown[]], Result>(
      test: (value: unknown, context: unknown, ...rest: Rest) => Result,
    ) =>
    (value: unknown, context: Context, ...rest: Rest) =>
      test(value, contextOf(context), ...rest);
  for (const type of Object.values(schema.getTypeMap())) {
    if (isIntrospectionType(type) || generated.getType(type.name)) continue;
    if (isObjectType(type) && type.isTypeOf) type.isTypeOf = bound(type.isTypeOf);
    if (isAbstractType(type) && type.resolveType) type.resolveType = bound(type.resolveType);
  }
}
