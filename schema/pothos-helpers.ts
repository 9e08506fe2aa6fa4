/** The helpers of `extend`'s second argument. Those that take a resolver's context forward to its operation's tools. */
import type { Context } from '../resolvers/context.ts';
import { type AppContext, operationOf } from '../resolvers/typed/app-context.ts';
import { events } from '../resolvers/typed/document-events.ts';
import { extensionTools } from '../resolvers/typed/extension-tools.ts';
import { transactionOfDocuments } from '../resolvers/typed/resolver-transaction.ts';
import { shared } from '../resolvers/typed/shared-resolver.ts';
import type { ServerContexts } from './server-context.ts';

const forwarding =
  <Rest extends unknown[], Result>(tool: (context: Context, ...rest: Rest) => Result) =>
  (context: Context | AppContext, ...rest: Rest): Result =>
    tool(operationOf(context), ...rest);

export const helpersWith = (contextOf: ServerContexts) => ({
  shared,
  reader: forwarding(extensionTools.reader),
  transaction: forwarding(transactionOfDocuments),
  asAdmin: forwarding((context) => contextOf(context.asAdmin())),
  live: forwarding(extensionTools.live),
  events: forwarding(events),
  erase: forwarding(extensionTools.erase),
  endSessions: forwarding(extensionTools.endSessions),
  fileUrl: forwarding(extensionTools.fileUrl),
});
