/** The context of `serverResolvers`: the helpers of `extend`, each bound to the operation. */
import { memoized } from '../../common/memoized.ts';
import type { IssueToken } from '../../definitions/tool-types.ts';
import type { Context } from '../../resolvers/context.ts';
import { eventsWith } from '../../resolvers/typed/document-events.ts';
import { extensionTools } from '../../resolvers/typed/extension-tools.ts';
import { transactionOfAnyResult } from '../../resolvers/typed/resolver-transaction.ts';

export type ServerContexts = (context: Context) => object;

export function serverContexts(issueToken: IssueToken): ServerContexts {
  const { reader, live, erase, endSessions, fileUrl } = extensionTools;
  const contextOf: ServerContexts = memoized((context: Context) => ({
    ...context.ofPlugins,
    principal: context.principal,
    isDryRun: context.isDryRun,
    reader: () => reader(context),
    transaction: transactionOfAnyResult.bind(undefined, context),
    asAdmin: () => contextOf(context.asAdmin()),
    live: live.bind(undefined, context),
    // With `typeDefs`, `id` is the `_id`, also that of a removed document.
    events: eventsWith.bind(undefined, ({ document }) => document.id, context),
    erase: erase.bind(undefined, context),
    endSessions: endSessions.bind(undefined, context),
    fileUrl: fileUrl.bind(undefined, context),
    issueToken,
  }));
  return contextOf;
}
