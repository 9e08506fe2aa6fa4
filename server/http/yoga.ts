/**
 * GraphQL over HTTP as Yoga implements it: content negotiation, status codes, server-sent events.
 * Operations are executed like those of every other transport.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createYoga, type Plugin } from 'graphql-yoga';
import { BadUserInputError } from '../../common/errors.ts';
import { errorCodes } from '../../common/http/answers.ts';
import { turns } from '../../replica/store/machine.ts';
import { checkIntegers, jsonProblem, keepDigits } from '../../replica/values/json-text.ts';
import { isForm } from '../../uploads/http/form.ts';
import { readMultipartOperation } from '../../uploads/http/multipart.ts';
import { clientError, publicError, requestError } from '../operation/graphql-errors.ts';
import { Prepared } from '../operation/request.ts';
import type { Sender } from '../traffic/clients.ts';
import { allRoughBytes } from '../traffic/json-pieces.ts';
import { acceptedTypes, acceptsSubscription, mediaTypeOf } from './accept.ts';
import { streamEvents } from './event-stream.ts';
import { sendResponse } from './fetch-response.ts';
import {
  type Body,
  type GraphQLHandlerOptions,
  isUndone,
  notAcceptable,
  notSubscribed,
  type Parameters,
  parametersOf,
  requestOf,
  roomFor,
  type ServerContext,
  withQuery,
  yogaResult,
} from './graphql-http.ts';
import { withStatus } from './graphql-status.ts';
import { isIdentity, isJsonPost } from './json-post.ts';
import { isLarge, mayBeCompressed, sendJson } from './json-response.ts';
import { type HeaderList, setHeaders } from './origin-policy.ts';
import { readJson } from './request-body.ts';
import { searchOf } from './request-target.ts';

/** @param body undefined if it is not read yet */
export type YogaHandler = (
  req: IncomingMessage,
  res: ServerResponse,
  headers: HeaderList,
  sender: Sender,
  body?: Body,
) => Promise<void>;

/** @param streams gets the responses of running subscriptions */
export function yogaHandler(options: GraphQLHandlerOptions, streams: Set<ServerResponse>): YogaHandler {
  const yoga = yogaFor(options, [operations(options, streams)]);
  return async (req, res, headers, sender, body) => {
    // The client may have left while this module was loading.
    if (res.headersSent || res.destroyed) return;
    const held: ServerContext['held'] = { body };
    // Yoga takes an empty header for one that accepts everything.
    req.headers.accept = acceptedTypes(req.headers.accept).join() || 'none/none';
    setHeaders(res, headers);
    res.setHeader('Cache-Control', 'no-store');
    // Yoga's adapter for Node is not used, because its answers depend on the host. Within Next.js it fails on a body
    // that is already read, it takes Express's mount path for an unknown route, and it sends an error's stack.
    // The parsers below read from `req`, so this request needs neither the body nor the real URL.
    const init = { method: req.method, headers: { accept: req.headers.accept } };
    const request = new yoga.fetchAPI.Request('http://localhost/graphql', init);
    try {
      await sendResponse(res, await yoga.handleRequest(request, { req, res, sender, held, waitUntil: yoga.waitUntil }));
    } finally {
      await held.uploads?.[Symbol.asyncDispose]();
    }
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
    // The fast path sends none, and both paths answer alike.
    requestId: false,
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

const onlyPropagate = 'onError can only be PROPAGATE at this server: leave it out';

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
        const isGraphqlJson = isIdentity(encoding) && /^application\/graphql\+json\s*(;|$)/i.test(type);
        if (isJsonPost(req) || isGraphqlJson) return parametersOf(await readJson(req, res, hasRoom));
        const problem =
          'a GraphQL request must be sent as application/json, or with files as multipart/form-data, uncompressed';
        throw requestError(problem, 'UNSUPPORTED_MEDIA_TYPE');
      });
    },
    // Yoga would change some of the results by it, but not those that the server sends itself.
    onParams({ params: { onError } }) {
      if (onError != null && onError !== 'PROPAGATE') throw requestError(onlyPropagate, 'BAD_REQUEST');
    },
    onResultProcess({ result, serverContext: { res } }) {
      if ('errors' in result && result.errors) errorCodes.set(res, result.errors[0]?.extensions.code);
    },
  };
}

/** The request cannot be executed: 400, whatever the client accepts. */
const malformed = ({ message, code, details }: BadUserInputError) =>
  clientError(message, { extensions: { code, ...details, http: { status: 400 } } });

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
      return keepDigits(object, text);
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
        const isInPieces = isLarge(result);
        const mediaType = mediaTypeOf(req.headers.accept);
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

const notStreamed = 'a response this large can only be sent as application/json: accept that';
