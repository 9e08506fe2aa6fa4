/** The requests and responses of the Fetch API that the hooks of HTTP see. */
import type { GraphQLParams, Plugin, processRegularResult } from 'graphql-yoga';
import { pluginHooks } from '../../definitions/check-plugins.ts';
import { eventStream } from '../http/accept.ts';
import type { OperationRequest } from '../operation/request.ts';

/** The hooks of operations run in the plugins' own Yoga, whatever the transport. */
export function httpHooksOf<Context extends object>(plugin: Plugin): Plugin<object, Context> {
  const only = (members: object, names: readonly string[]) =>
    Object.fromEntries(names.filter((name) => name in members).map((name) => [name, Reflect.get(members, name)]));
  const instrumentation = only(plugin.instrumentation ?? {}, ['request', 'requestParse', 'resultProcess']);
  return { ...only(plugin, pluginHooks.http), instrumentation };
}

export const parametersOf = ({
  query,
  documentId,
  operationName,
  variables,
  extensions,
}: OperationRequest): GraphQLParams => ({
  query,
  operationName: operationName || undefined,
  variables: variables ?? undefined,
  extensions: extensions ?? undefined,
  ...(documentId != null && { documentId }),
});

export type Processor = typeof processRegularResult;

/** The events themselves are written by their connection. */
export const streamHead: Processor = (_, { Response }) =>
  new Response(null, { headers: { 'Content-Type': eventStream } });
