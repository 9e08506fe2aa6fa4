/** What the paths of GraphQL over HTTP share: the fast one, Yoga's, and those of plugins and REST routes. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { GraphQLParams } from 'graphql-yoga';
import type { Principal } from '../../access/principal.ts';
import type { Logger } from '../../common/logger.ts';
import type { HasRoom } from '../../uploads/http/form.ts';
import type { UploadSession } from '../../uploads/upload-session.ts';
import type { Secrets } from '../compression/secrets.ts';
import type { Execution } from '../execution/execution.ts';
import type { Identity } from '../identity/identity.ts';
import { requestError } from '../operation/graphql-errors.ts';
import { costOfText } from '../operation/operation-cost.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import type { ByteBudget, Claim } from '../traffic/byte-budget.ts';
import type { ClientBudget } from '../traffic/client-budget.ts';
import type { Sender } from '../traffic/clients.ts';
import type { Dismissals } from '../traffic/dismissals.ts';
import type { SocketBuffers } from '../traffic/socket-buffers.ts';
import { checkBatch } from './batch.ts';
import { withStatus } from './graphql-status.ts';
import type { HeaderList } from './origin-policy.ts';
import type { Tunnels } from './tunnels/tunnels.ts';

export interface GraphQLHandlerOptions {
  readonly dismissals: Dismissals;
  readonly execution: Execution;
  readonly identity: Identity;
  /** Undefined if compression is off. */
  readonly secrets?: Secrets | undefined;
  readonly logger: Logger;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** The send buffers of subscriptions. */
  readonly socketBuffers: SocketBuffers;
  readonly tunnels: Tunnels;
  /** Opens a session that holds the files of a multipart request until it is answered. */
  beginUploads(request: IncomingMessage, principal: Principal): UploadSession;
  readonly budget: ByteBudget;
  readonly costs: ClientBudget;
}

/** The parameters of a request. Yoga knows all but `documentId`. */
export interface Parameters extends GraphQLParams {
  readonly documentId?: unknown;
}

/** The context that yoga passes along with a request. */
export interface ServerContext {
  readonly req: IncomingMessage;
  readonly res: ServerResponse;
  readonly sender: Sender;
  readonly held: {
    uploads?: UploadSession;
    /** The body, if it was read before yoga was called. */
    readonly body: Body | undefined;
  };
}

/** A parsed JSON body, or the error in it. */
export type Body =
  { readonly parameters: Parameters } | { readonly batch: readonly Parameters[] } | { readonly problem: unknown };

/** The operation of a REST route. */
export interface RestOperation {
  readonly request: OperationRequest;
  present(result: Result): { readonly status: number; readonly json: object; readonly errors: Result['errors'] };
}

export interface GraphQLHandler {
  /** Resolves once the request is answered. @param headers of the response; they are not set yet */
  answer(request: IncomingMessage, response: ServerResponse, sender: Sender, headers: HeaderList): Promise<void>;
  /** Only with plugins, which see the requests of REST routes, too. */
  answerRest?(request: IncomingMessage, response: ServerResponse, sender: Sender, rest: RestOperation): Promise<void>;
  /** Destroys all subscriptions without an end, so that their clients reconnect. */
  cutStreams(): void;
}

/** Reserves memory for the body of a request, and charges its client for what there is to parse. */
export function roomFor(
  { budget, costs }: Pick<GraphQLHandlerOptions, 'budget' | 'costs'>,
  res: ServerResponse,
  { client }: Sender,
): HasRoom {
  let claim: Claim | undefined;
  let chargedBytes = 0;
  return (bytes) => {
    costs.charge(client, costOfText(bytes - chargedBytes));
    chargedBytes = bytes;
    claim ??= budget.claim(res, client);
    return claim.holds(bytes);
  };
}

export function bodyOf(json: unknown): Body {
  try {
    if (!Array.isArray(json)) return { parameters: parametersOf(json) };
    checkBatch(json);
    return { batch: json.map(parametersOf) };
  } catch (problem) {
    return { problem };
  }
}

export const isForTunnel = (body: Body): body is { readonly parameters: Parameters & { readonly tunnel: unknown } } =>
  'parameters' in body && 'tunnel' in body.parameters && body.parameters.query === undefined;

export const problemOf = (problem: unknown): Body => ({ problem });

/** Yoga checks the other members, as in requests by GET. @throws {GraphQLError} */
export function parametersOf(body: unknown): Parameters {
  if (Array.isArray(body))
    throw requestError('a batch must be sent as application/json, and accept JSON', 'BAD_REQUEST');
  if (typeof body !== 'object' || body === null) throw requestError('the body is not a JSON object', 'BAD_REQUEST');
  if ('operationName' in body && body.operationName !== null && typeof body.operationName !== 'string') {
    throw requestError('operationName is not a string', 'BAD_REQUEST');
  }
  return withQuery(body);
}

/** Gives a request that names a persisted document an empty query: yoga refuses one without a query. */
export function withQuery(parameters: Parameters): Parameters {
  const { query, documentId, extensions } = parameters;
  const isPersisted = query == null && (documentId != null || extensions?.persistedQuery != null);
  return isPersisted ? { ...parameters, query: '' } : parameters;
}

export const notAcceptable = (problem: string) => ({ errors: [withStatus(requestError(problem, 'NOT_ACCEPTABLE'))] });
export const notSubscribed = 'a subscription needs text/event-stream in the Accept header, or a WebSocket';

/** Whether a mutation certainly wrote nothing. */
export const isUndone = ({ errors = [], data, extensions }: Result): boolean =>
  extensions?.dryRun === true ||
  (errors.length > 0 &&
    (data ?? undefined) === undefined &&
    !errors.some(({ extensions }) => extensions.code === 'OUTCOME_UNKNOWN'));

/** The status of a response without data depends on its errors. */
export const yogaResult = (result: Result): Result =>
  'data' in result ? result : { ...result, errors: result.errors?.map(withStatus) };

export function requestOf(
  { query = '', documentId, operationName, variables, extensions }: Parameters,
  req: IncomingMessage,
  { principal, address, client }: Sender,
  place = 0,
): OperationRequest {
  const { 'causality-token': token, 'idempotency-key': key, 'idempotency-since': since } = req.headers;
  return {
    principal,
    query,
    documentId,
    operationName,
    variables,
    extensions,
    address,
    client,
    token: typeof token === 'string' ? token : undefined,
    idempotencyKey: key === undefined ? undefined : { text: String(key), place },
    idempotencySince: since === undefined ? undefined : String(since),
    traceHeaders: req.headers,
    mayWrite: req.method === 'POST',
  };
}
