/**
 * GraphQL over HTTP. Yoga implements the protocol (content negotiation, status codes, server-sent events). The common
 * case, a JSON POST, takes the fast path of json-post.ts instead. Operations are executed like those of every other
 * transport.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createYoga, type GraphQLParams, type Plugin } from 'graphql-yoga';
import type { Principal } from '../../access/principal.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { errorCodes } from '../../common/http/answers.ts';
import type { Logger } from '../../common/logger.ts';
import { turns } from '../../replica/store/machine.ts';
import { checkIntegers, jsonProblem, keepDigits } from '../../replica/values/json-text.ts';
import { type HasRoom, isForm } from '../../uploads/http/form.ts';
import { readMultipartOperation } from '../../uploads/http/multipart.ts';
import type { UploadSession } from '../../uploads/upload-session.ts';
import type { Secrets } from '../compression/secrets.ts';
import type { Execution } from '../execution/execution.ts';
import type { Identity } from '../identity/identity.ts';
import { clientError, publicError, requestError } from '../operation/graphql-errors.ts';
import { costOfText } from '../operation/operation-cost.ts';
import { type OperationRequest, Prepared } from '../operation/request.ts';
import type { Result } from '../operation/result.ts';
import type { ByteBudget, Claim } from '../traffic/byte-budget.ts';
import type { ClientBudget } from '../traffic/client-budget.ts';
import type { Sender } from '../traffic/clients.ts';
import type { Dismissals } from '../traffic/dismissals.ts';
import { allRoughBytes } from '../traffic/json-pieces.ts';
import type { SocketBuffers } from '../traffic/socket-buffers.ts';
import { acceptedTypes, acceptsSubscription, mediaTypeOf } from './accept.ts';
import { checkBatch, runBatch } from './batch.ts';
import { streamEvents } from './event-stream.ts';
import { withStatus } from './graphql-status.ts';
import { isIdentity, isJsonPost, runJsonPost } from './json-post.ts';
import { isLarge, mayBeCompressed, sendBatch, sendJson } from './json-response.ts';
import { type HeaderList, setHeaders } from './origin-policy.ts';
import { readJson } from './request-body.ts';
import { searchOf } from './request-target.ts';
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
interface Parameters extends GraphQLParams {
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
type Body =
  | { readonly parameters: Parameters }
  | { readonly batch: readonly Parameters[] }
  | { readonly problem: unknown };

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

export function graphqlHandler(options: GraphQLHandlerOptions): GraphQLHandler {
  const { execution, budget } = options;
  const streams = new Set<ServerResponse>();
  const yoga = yogaFor(options, [operations(options, streams)]);
  const answerByYoga = async (
    req: IncomingMessage,
    res: ServerResponse,
    headers: HeaderList,
    sender: Sender,
    body?: Body,
  ): Promise<void> => {
    if (res.headersSent) return;
    const held: ServerContext['held'] = { body };
    // Yoga takes an empty header for one that accepts everything.
    req.headers.accept = acceptedTypes(req.headers.accept).join() || 'none/none';
    setHeaders(res, headers);
    res.setHeader('Cache-Control', 'no-store');
    // Yoga would wait for a drain even after the client has disconnected.
    res.once('close', () => res.emit('drain'));
    try {
      await yoga(req, res, { req, res, sender, held });
    } finally {
      await held.uploads?.[Symbol.asyncDispose]();
    }
  };
  return {
    async answer(req, res, sender, headers) {
      const mediaType = isJsonPost(req) ? mediaTypeOf(req.headers.accept) : undefined;
      if (mediaType === undefined) return answerByYoga(req, res, headers, sender);
      const body = await readJson(req, res, roomFor(options, res, sender)).then(bodyOf, problemOf);
      if (isForTunnel(body)) return options.tunnels.answer(body.parameters, res, sender, headers);
      if ('batch' in body) {
        const answers = await runBatch(execution, body.batch, (parameters, place) =>
          requestOf(parameters, req, sender, place),
        );
        return sendBatch(res, headers, answers, budget);
      }
      const answer =
        'problem' in body
          ? undefined
          : runJsonPost(execution, requestOf(body.parameters, req, sender), body.parameters);
      if (answer === undefined) return answerByYoga(req, res, headers, sender, body);
      return sendJson(res, headers, mediaType, await answer, budget);
    },
    cutStreams() {
      for (const response of streams) response.destroy();
    },
  };
}

/** @param graphqlEndpoint a pattern of the paths that it answers */
export function yogaFor<Context extends ServerContext>(
  options: GraphQLHandlerOptions,
  plugins: readonly Plugin<object, Context>[],
  graphqlEndpoint = '/graphql',
  toPublic = publicError,
) {
  const maskError = (error: unknown) => withStatus(toPublic(error, options.logger));
  return createYoga<Context>({
    plugins: [bodies(options), ...plugins],
    graphqlEndpoint,
    maskedErrors: { maskError },
    extraParamNames: ['documentId'],
    logging: false,
    graphiql: false,
    landingPage: false,
    cors: false,
    multipart: false,
    // Our own parsers enforce the limits.
    maxRequestBodySize: false,
    // Yoga answers every URL with this ending; no URL has it.
    healthCheckEndpoint: ' ',
  });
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

/** Replaces yoga's parsers, which read bodies of any kind and size. */
function bodies(options: GraphQLHandlerOptions): Plugin<object, ServerContext> {
  return {
    onRequestParse({ serverContext: { req, res, sender, held }, setRequestParser }) {
      if (req.method === 'GET') setRequestParser(() => searchParameters(req));
      if (req.method !== 'POST') return;
      setRequestParser(async () => {
        if (held.body !== undefined) {
          if ('problem' in held.body) throw held.body.problem;
          if ('parameters' in held.body) return held.body.parameters;
        }
        const { 'content-type': type = '', 'content-encoding': encoding } = req.headers;
        const hasRoom = roomFor(options, res, sender);
        if (isIdentity(encoding) && isForm(req)) {
          held.uploads = options.beginUploads(req, sender.principal);
          return readMultipartOperation(req, res, { uploads: held.uploads, hasRoom }).then(
            withQuery,
            (error: unknown) => {
              throw error instanceof BadUserInputError ? malformed(error) : error;
            },
          );
        }
        if (isIdentity(encoding) && /^application\/(graphql\+)?json\s*(;|$)/i.test(type)) {
          return parametersOf(await readJson(req, res, hasRoom));
        }
        const problem =
          'a GraphQL request must be sent as application/json, or with files as multipart/form-data, uncompressed';
        throw requestError(problem, 'UNSUPPORTED_MEDIA_TYPE');
      });
    },
    onResultProcess({ result, serverContext: { res } }) {
      if ('errors' in result && result.errors) errorCodes.set(res, result.errors[0]?.extensions.code);
    },
  };
}

/** The request cannot be executed: 400, whatever the client accepts. */
const malformed = ({ message, code, details }: BadUserInputError) =>
  clientError(message, { extensions: { code, ...details, http: { status: 400 } } });

/** Yoga checks the other members, as in requests by GET. @throws {GraphQLError} */
function parametersOf(body: unknown): Parameters {
  if (Array.isArray(body))
    throw requestError('a batch must be sent as application/json, and accept JSON', 'BAD_REQUEST');
  if (typeof body !== 'object' || body === null) throw requestError('the body is not a JSON object', 'BAD_REQUEST');
  if ('operationName' in body && body.operationName !== null && typeof body.operationName !== 'string') {
    throw requestError('operationName is not a string', 'BAD_REQUEST');
  }
  return withQuery(body);
}

/** Gives a request that names a persisted document an empty query: yoga refuses one without a query. */
function withQuery(parameters: Parameters): Parameters {
  const { query, documentId, extensions } = parameters;
  const isPersisted = query == null && (documentId != null || extensions?.persistedQuery != null);
  return isPersisted ? { ...parameters, query: '' } : parameters;
}

/** @throws {GraphQLError} @throws {BadUserInputError} */
function searchParameters(req: IncomingMessage): Parameters {
  const parameters = searchOf(req);
  const objectOf = (name: string) => {
    const text = parameters.get(name) || 'null';
    const problem = jsonProblem(text);
    if (problem !== undefined) throw requestError(`${name}: ${problem}`, 'BAD_REQUEST');
    try {
      const object = JSON.parse(text);
      checkIntegers(text, name === 'variables' ? '' : name);
      keepDigits(object, text);
      return object;
    } catch (error) {
      throw error instanceof SyntaxError ? requestError(`${name} is not valid JSON`, 'BAD_REQUEST') : error;
    }
  };
  return withQuery({
    query: parameters.get('query') ?? undefined,
    documentId: parameters.get('documentId') ?? undefined,
    operationName: parameters.get('operationName') || undefined,
    variables: objectOf('variables'),
    extensions: objectOf('extensions'),
  });
}

function operations(options: GraphQLHandlerOptions, streams: Set<ServerResponse>): Plugin<object, ServerContext> {
  const { execution, budget } = options;
  return {
    onParams({ setParamsHandler }) {
      setParamsHandler(async ({ params, context: { req, res, sender, held } }) => {
        const prepared = execution.prepare(requestOf(params, req, sender));
        if (!(prepared instanceof Prepared)) return { errors: prepared.map(withStatus) };
        if (prepared.operation.definition.operation === 'subscription') {
          if (!acceptsSubscription(req.headers.accept)) return notAcceptable(notSubscribed);
          streams.add(res);
          res.once('close', () => streams.delete(res));
          // Undefined once the response is closed: yoga has nothing left to send.
          const refused = await streamEvents(prepared, res, options);
          return refused === undefined ? {} : yogaResult(refused);
        }
        const answer = await execution.run(prepared);
        const { result, token } = answer;
        if (isUndone(result)) held.uploads?.undo();
        const [isInPieces, mediaType] = [isLarge(result), mediaTypeOf(req.headers.accept)];
        const prefersJson = mediaType === acceptedTypes(req.headers.accept)[0];
        if (mediaType !== undefined && (isInPieces || (prefersJson && mayBeCompressed(res, answer)))) {
          await sendJson(res, [], mediaType, answer, budget);
          return {};
        }
        if (isInPieces) {
          if (!answer.hasWritten) return notAcceptable(notStreamed);
          budget.claim(res).mustHold(await turns.run(allRoughBytes(result)));
        }
        if (token !== undefined) res.setHeader('Causality-Token', token);
        return yogaResult(result);
      });
    },
  };
}

export const notAcceptable = (problem: string) => ({ errors: [withStatus(requestError(problem, 'NOT_ACCEPTABLE'))] });
export const notSubscribed = 'a subscription needs text/event-stream in the Accept header, or a WebSocket';
const notStreamed = 'a response this large can only be sent as application/json: accept that';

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
