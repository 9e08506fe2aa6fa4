/**
 * WebSockets on a server with plugins. Each operation passes the hooks of HTTP too, as a POST request: many plugins
 * decide there, and a socket must be no way around them.
 */
import type { IncomingMessage } from 'node:http';
import { TLSSocket } from 'node:tls';
import { type ExecutionResult, GraphQLError } from 'graphql';
import { createYoga, isAsyncIterable, type Plugin, processRegularResult } from 'graphql-yoga';
import { asError } from '../../common/as-error.ts';
import type { Intercept, InterceptedAnswer, Transport } from '../execution/interceptor.ts';
import { json } from '../http/accept.ts';
import { requestError } from '../operation/graphql-errors.ts';
import type { OperationRequest } from '../operation/request.ts';
import { httpHooksOf, parametersOf, streamHead } from './fetch-api.ts';
import { isTemporaryStatus } from './later.ts';
import { answerPlugged, type PluginServices, type Stream } from './operations.ts';
import { pluginError, publicResult, withoutHttp } from './results.ts';

/** What becomes of one operation. */
interface Progress {
  readonly asked: OperationRequest;
  readonly transport: Transport;
  answered?: InterceptedAnswer | Stream;
  /** The result as the last plugin has left it, and its response. */
  made?: { readonly result: ExecutionResult | AsyncIterable<ExecutionResult>; readonly response: Response };
}

interface Context {
  readonly progress: Progress;
}

/** The request whose headers the plugins see with each operation. */
type Head = Pick<IncomingMessage, 'headers' | 'url' | 'socket'>;

export function interceptors(services: PluginServices): (head: Head) => Intercept {
  const { plugins, execution, logger } = services;
  const yoga = createYoga<Context>({
    plugins: [operations(services), ...plugins.list.map(httpHooksOf<Context>)],
    maskedErrors: { maskError: (error) => pluginError(error, logger) },
    extraParamNames: ['documentId'],
    graphqlEndpoint: '/*',
    logging: false,
    requestId: false,
    graphiql: false,
    cors: false,
    maxRequestBodySize: false,
    healthCheckEndpoint: ' ',
  });
  return ({ headers, url, socket }) => {
    const address = `${socket instanceof TLSSocket ? 'https' : 'http'}://${headers.host}${url}`;
    const given = Object.entries(headers).flatMap(([name, value]) =>
      name === 'authorization' ? [] : [[name, String(value)]],
    );
    return async (asked, transport, { authorization, connectionParams }) => {
      const progress: Progress = { asked, transport };
      const principal = execution.roles.of(asked.principal);
      const context = { progress, connectionParams, principal, waitUntil: plugins.waitUntil };
      let result: ExecutionResult | AsyncIterable<ExecutionResult>;
      try {
        // Plugins tell their callers apart by the header of the token.
        const own = { 'content-type': json, ...(authorization !== undefined && { authorization }) };
        const init = { method: 'POST', headers: { ...Object.fromEntries(given), ...own } };
        const request = new plugins.fetchAPI.Request(address, { ...init, body: JSON.stringify(parametersOf(asked)) });
        const response = await yoga.handleRequest(request, context);
        const { made } = progress;
        const isKept = made && (response === made.response || (isAsyncIterable(made.result) && response.ok));
        result = isKept ? made.result : await resultIn(response);
      } catch (error) {
        result = { errors: [pluginError(error, logger)] };
      }
      const { answered } = progress;
      if (answered && 'events' in answered) {
        if (!isAsyncIterable(result)) answered.subscription.leave();
        answered.start(isAsyncIterable(result) ? result : answered.events);
        if (isAsyncIterable(result)) return answered.subscription;
      }
      const shown = withoutHttp(publicResult(isAsyncIterable(result) ? undefined : result, logger));
      if (answered === undefined) execution.unexecuted(asked, shown);
      return { token: undefined, isInvalid: answered === undefined && !('data' in shown), ...answered, result: shown };
    };
  };
}

const operations = (services: PluginServices): Plugin<object, Context> => ({
  onRequestParse: ({ serverContext, setRequestParser }) =>
    setRequestParser(() => parametersOf(serverContext.progress.asked)),
  onParams: ({ setParamsHandler }) =>
    setParamsHandler(async ({ params, request, context: { progress, ...context } }) => {
      const asked = { ...progress.asked, ...params };
      const answered = await answerPlugged(services, asked, { ...context, request }, progress.transport);
      progress.answered = answered;
      return 'events' in answered ? answered.events : answered.result;
    }),
  onResultProcess: ({ serverContext: { progress }, setResultProcessor }) =>
    setResultProcessor(async (result, fetchAPI) => {
      if (Array.isArray(result)) throw new Error('an operation of a WebSocket has one result');
      const response = await (isAsyncIterable(result) ? streamHead : processRegularResult)(result, fetchAPI, json);
      progress.made = { result, response };
      return response;
    }, json),
});

/** What a plugin's own response means for an operation. */
async function resultIn(response: Response): Promise<ExecutionResult> {
  const body: unknown = await response.json().catch(asError);
  const { data, errors, extensions } = Object(body);
  const { status } = response;
  const http = { status, headers: { 'retry-after': response.headers.get('retry-after') ?? '' } };
  if (data !== undefined || Array.isArray(errors)) return { data, errors, extensions: { ...extensions, http } };
  const problem = `a plugin has refused this operation with the status ${status}`;
  if (isTemporaryStatus(status)) return { errors: [new GraphQLError(problem, { extensions: { http } })] };
  return { errors: [requestError(problem, status === 401 ? 'UNAUTHENTICATED' : 'FORBIDDEN')] };
}
