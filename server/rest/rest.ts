/**
 * The API without GraphQL, below /api/v1. Each request becomes an operation of the GraphQL schema, which is
 * executed like those of every other transport: with the same rules, limits, tokens, idempotency keys and errors.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { GraphQLError } from 'graphql';
import { BadUserInputError, statusByCode } from '../../common/errors.ts';
import { answerError, answerJson, answerThrown, errorCodes } from '../../common/http/answers.ts';
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import {
  type GraphQLHandler,
  type GraphQLHandlerOptions,
  type RestOperation,
  requestOf,
  roomFor,
} from '../http/graphql-http.ts';
import { isJsonPost } from '../http/json-post.ts';
import { send } from '../http/json-response.ts';
import { readJson } from '../http/request-body.ts';
import { pathOf, searchOf } from '../http/request-target.ts';
import { openApiPath, type RestHandler } from '../http/routes.ts';
import { publicError, requestError } from '../operation/graphql-errors.ts';
import { Prepared } from '../operation/request.ts';
import type { Answer } from '../operation/result.ts';
import type { Sender } from '../traffic/clients.ts';
import type { PostEndpoint } from './endpoint.ts';
import { type EndpointOptions, endpointsOf } from './endpoints.ts';
import { openApiDocument } from './openapi.ts';
import type { GraphQLOperation } from './operations.ts';

type RestOptions = EndpointOptions & Pick<GraphQLHandlerOptions, 'execution' | 'logger' | 'budget' | 'costs'>;

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly sender: Sender;
}

const collectionPath = /^(\/api\/v1\/(?:replication|collections)\/)([^/]+)(\/\w+)$/;

/** Answers the requests below /api. */
export function restHandler(options: RestOptions): RestHandler {
  const endpoints = endpointsOf(options);
  const openApi = openApiDocument(endpoints);
  const answer: RestHandler = async (request, response, sender, graphql) => {
    const path = pathOf(request);
    const [, before = '', name = '', after = ''] = collectionPath.exec(path) ?? [];
    const collection = decoded(name);
    const endpoint = endpoints.get(name === '' ? path : `${before}{collection}${after}`);
    const exchange = { request, response, sender };
    if (endpoint !== undefined && 'operationFor' in endpoint) {
      if (request.method === 'POST') return answerPost(endpoint, collection, exchange, graphql, options);
      response.setHeader('Allow', 'POST');
      return answerError(response, 'METHOD_NOT_ALLOWED', 'only POST is allowed here');
    }
    const isRead = request.method === 'GET' || request.method === 'HEAD';
    if (isRead && path === openApiPath) return answerJson(response, 200, openApi);
    if (!isRead || endpoint === undefined) {
      return answerError(response, 'NOT_FOUND', `nothing is at this path: ${openApiPath} lists what there is`);
    }
    const read = endpoint.read(collection, options.execution.roles.of(sender.principal), searchOf(request));
    return 'json' in read ? answerJson(response, 200, read.json) : stream(exchange, read.subscription, graphql);
  };
  return (request, response, sender, graphql) =>
    answer(request, response, sender, graphql).catch((error: unknown) => answerThrown(response, error, options.logger));
}

async function answerPost(
  endpoint: PostEndpoint,
  collection: string,
  { request, response, sender }: Exchange,
  graphql: GraphQLHandler,
  options: RestOptions,
): Promise<void> {
  const { execution, logger, budget } = options;
  let operation: GraphQLOperation | undefined;
  const present: RestOperation['present'] = (result) => {
    const { idempotency } = result.extensions ?? {};
    const isDone = endpoint.isDoneOnceReplayed === true && idempotency !== undefined;
    const errors = isDone ? undefined : result.errors?.map((error) => operation?.errorFor?.(error) ?? error);
    const json = {
      ...(errors === undefined && operation !== undefined ? endpoint.answerFor(result.data, operation) : { errors }),
      ...(idempotency && { extensions: { idempotency } }),
    };
    if (errors !== undefined) errorCodes.set(response, errors[0]?.extensions.code);
    return { status: errors === undefined ? 200 : Math.max(...errors.map(statusOf)), json, errors };
  };
  /** @returns undefined if the request is answered already */
  const run = async (): Promise<Answer | undefined> => {
    if (!isJsonPost(request)) {
      throw requestError('the request must be sent as application/json, uncompressed', 'UNSUPPORTED_MEDIA_TYPE');
    }
    const body = await readJson(request, response, roomFor(options, response, sender));
    operation = endpoint.operationFor(body, collection);
    const asked = {
      replicated: collection || undefined,
      isTranslated: true,
      mustRemove: endpoint.mustRemove,
      ...requestOf(operation, request, sender),
    };
    if (graphql.answerRest)
      return void (await graphql.answerRest(request, response, sender, { request: asked, present }));
    const prepared = execution.prepare(asked);
    return prepared instanceof Prepared ? execution.run(prepared) : { result: { errors: prepared }, token: undefined };
  };
  const answer = await run().catch(
    (error: unknown): Answer => ({ result: { errors: [publicError(error, logger)] }, token: undefined }),
  );
  if (answer === undefined || response.headersSent || response.destroyed) return;
  const { result, token, hasWritten, compressUnless } = answer;
  await send(
    response,
    [],
    { mediaType: 'application/json', ...present(result), token, hasWritten, compressUnless },
    budget,
  );
}

const statusOf = ({ extensions }: GraphQLError): number => statusByCode[String(extensions.code)] ?? 400;

/** @throws {BadUserInputError} */
function decoded(name: string): string {
  try {
    return decodeURIComponent(name);
  } catch {
    throw new BadUserInputError('collection', 'is not encoded as in a URL');
  }
}

/** Leaves a subscription to GraphQL over server-sent events. */
function stream({ request, response, sender }: Exchange, operation: GraphQLOperation, graphql: GraphQLHandler) {
  const variables = canonicalJson(operation.variables);
  request.url = `/graphql?${new URLSearchParams({ query: operation.query, variables })}`;
  request.headers.accept = 'text/event-stream';
  return graphql.answer(request, response, sender, []);
}
