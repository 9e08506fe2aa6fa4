/**
 * The API without GraphQL, below /api/v1. Each request becomes an operation of the GraphQL schema, which is executed like those of
 * every other transport: with the same rules, limits, tokens, idempotency keys and errors.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { GraphQLError } from 'graphql';
import { BadUserInputError, ForbiddenError, statusByCode } from '../../common/errors.ts';
import { answerError, answerJson, answerThrown } from '../../common/http/answers.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { canonicalJson } from '../../replica/values/canonical-json.ts';
import { keepDigits } from '../../replica/values/json-text.ts';
import { type GraphQLHandler, type GraphQLHandlerOptions, requestOf, roomFor } from '../http/graphql-http.ts';
import type { PathHandler } from '../http/http.ts';
import { isJsonPost, send } from '../http/json-post.ts';
import { readJson } from '../http/request-body.ts';
import { pathOf } from '../http/request-target.ts';
import { publicError, requestError } from '../operation/graphql-errors.ts';
import { Prepared } from '../operation/request.ts';
import type { Answer } from '../operation/result.ts';
import type { Sender } from '../traffic/clients.ts';
import { fieldsAnswer } from './fields.ts';
import { openApiDocument } from './openapi.ts';
import type { GraphQLOperation } from './operations.ts';
import { streamOf } from './replication.ts';
import type { Route } from './route.ts';
import { routesFor } from './routes.ts';
import { rxdbSchema } from './rxdb-schema.ts';

export interface RestOptions extends Pick<GraphQLHandlerOptions, 'execution' | 'logger' | 'budget' | 'costs'> {
  readonly definitions: Definitions;
  /** Whether everybody may read the schema of a collection; otherwise the admin alone. */
  readonly isSchemaPublic: boolean;
  /** Whether only the admin may send operations other than trusted documents. */
  readonly isTrustedOnly: boolean;
}

interface Exchange {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
  readonly sender: Sender;
}

const collectionPath = /^(\/api\/v1\/(?:replication|collections)\/)([^/]+)(\/\w+)$/;

/** Answers the requests below /api. */
export function restHandler(options: RestOptions): PathHandler {
  const { definitions, isSchemaPublic, isTrustedOnly, logger } = options;
  const routes = routesFor(definitions);
  const openApi = openApiDocument(routes);
  const get = async (template: string, collection: string, exchange: Exchange, graphql: GraphQLHandler) => {
    const { request, response, sender } = exchange;
    if (template === '/api/v1/openapi.json') answerJson(response, 200, openApi);
    else if (template === '/api/v1/collections/{collection}/fields') {
      const access = { seesSchema: isSchemaPublic || sender.principal.isAdmin, isTrustedOnly };
      answerJson(response, 200, fieldsAnswer(definitions.get(collection), sender.principal, access));
    } else if (template === '/api/v1/replication/{collection}/schema') {
      if (!isSchemaPublic && !sender.principal.isAdmin) {
        throw new ForbiddenError('schemas are for the admin only: send ADMIN_SECRET, or set INTROSPECTION=everyone');
      }
      answerJson(response, 200, rxdbSchema(collection, definitions.get(collection)));
    } else if (template === '/api/v1/replication/{collection}/stream') {
      await stream(exchange, streamOf(collection, whereIn(request)), graphql);
    } else return false;
    return true;
  };
  return async (request, response, sender, graphql) => {
    const path = pathOf(request);
    if (!path.startsWith('/api/')) return false;
    const [, before = '', name = '', after = ''] = collectionPath.exec(path) ?? [];
    const template = name === '' ? path : `${before}{collection}${after}`;
    const route = routes.get(template);
    const exchange = { request, response, sender };
    try {
      const collection = decoded(name);
      if (request.method === 'POST' && route !== undefined) await answerRoute(route, collection, exchange, options);
      else if (/^(GET|HEAD)$/.test(request.method ?? '') && (await get(template, collection, exchange, graphql)))
        return true;
      else if (route !== undefined) {
        response.setHeader('Allow', 'POST');
        answerError(response, 'METHOD_NOT_ALLOWED', 'only POST is allowed here');
      } else answerError(response, 'NOT_FOUND', 'nothing is at this path: /api/v1/openapi.json lists what there is');
    } catch (error) {
      answerThrown(response, error, logger);
    }
    return true;
  };
}

async function answerRoute(
  route: Route,
  collection: string,
  { request, response, sender }: Exchange,
  options: RestOptions,
): Promise<void> {
  const { execution, logger, budget } = options;
  let operation: GraphQLOperation | undefined;
  const run = async (): Promise<Answer> => {
    if (!isJsonPost(request)) {
      throw requestError('the request must be sent as application/json, uncompressed', 'UNSUPPORTED_MEDIA_TYPE');
    }
    const body = await readJson(request, response, roomFor(options, response, sender));
    operation = route.operationFor(body, collection);
    const prepared = execution.prepare(requestOf(operation, request, sender));
    return prepared instanceof Prepared ? execution.run(prepared) : { result: { errors: prepared }, token: undefined };
  };
  const { result, token, hasWritten } = await run().catch(
    (error: unknown): Answer => ({ result: { errors: [publicError(error, logger)] }, token: undefined }),
  );
  if (response.headersSent || response.destroyed) return;
  const { idempotency } = result.extensions ?? {};
  const isDone = route.isDoneOnceReplayed === true && idempotency !== undefined;
  const errors = isDone ? undefined : result.errors?.map((error) => operation?.errorFor?.(error) ?? error);
  const json = {
    ...(errors === undefined ? route.answerFor(result.data) : { errors }),
    ...(idempotency && { extensions: { idempotency } }),
  };
  const status = errors === undefined ? 200 : Math.max(...errors.map(statusOf));
  await send(response, [], { mediaType: 'application/json', status, json, errors, token, hasWritten }, budget);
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

/** @throws {BadUserInputError} */
function whereIn({ url = '' }: IncomingMessage): unknown {
  const text = new URLSearchParams(url.slice(url.indexOf('?') + 1)).get('where');
  if (text === null) return undefined;
  try {
    const where: unknown = JSON.parse(text);
    keepDigits(where, text);
    return where;
  } catch {
    throw new BadUserInputError('where', 'is not valid JSON');
  }
}

/** Leaves a subscription to GraphQL over server-sent events. */
function stream({ request, response, sender }: Exchange, operation: GraphQLOperation, graphql: GraphQLHandler) {
  const variables = canonicalJson(operation.variables);
  request.url = `/graphql?${new URLSearchParams({ query: operation.query, variables })}`;
  request.headers.accept = 'text/event-stream';
  return graphql.answer(request, response, [], sender);
}
