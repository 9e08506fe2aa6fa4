/**
 * HTTP on a server with plugins: /graphql and the REST routes. Every request passes through Yoga, whose hooks need a
 * request and a response of the Fetch API. Bodies, batches and event streams are those of a server without plugins.
 */
import type { ServerResponse } from 'node:http';
import type { ExecutionResult } from 'graphql';
import { type GraphQLParams, isAsyncIterable, type Plugin, processRegularResult } from 'graphql-yoga';
import { ServerBusyError } from '../../common/errors.ts';
import { answerError } from '../../common/http/answers.ts';
import { turns } from '../../replica/store/machine.ts';
import type { Transport } from '../execution/interceptor.ts';
import { acceptedTypes, acceptsSubscription, eventStream, json, mediaTypeOf } from '../http/accept.ts';
import { notBatched, runBatch } from '../http/batch.ts';
import { streamEvents } from '../http/event-stream.ts';
import { sendResponse, setHead } from '../http/fetch-response.ts';
import {
  type Body,
  bodyOf,
  type GraphQLHandler,
  type GraphQLHandlerOptions,
  isForTunnel,
  isUndone,
  notAcceptable,
  notSubscribed,
  problemOf,
  type RestOperation,
  requestOf,
  roomFor,
  type ServerContext,
  yogaResult,
} from '../http/graphql-http.ts';
import { headersOf, withStatus } from '../http/graphql-status.ts';
import { areOrdinary, isJsonPost } from '../http/json-post.ts';
import { isLarge } from '../http/json-response.ts';
import { type HeaderList, setHeaders } from '../http/origin-policy.ts';
import { readJson } from '../http/request-body.ts';
import { yogaFor } from '../http/yoga.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { Answer } from '../operation/result.ts';
import { Subscription } from '../subscriptions/subscription.ts';
import { allRoughBytes } from '../traffic/json-pieces.ts';
import { revalidated } from './entity-tags.ts';
import { httpHooksOf, type Processor, parametersOf, streamHead } from './fetch-api.ts';
import { isTemporaryStatus } from './later.ts';
import { answerPlugged, type PluginServices, type Stream } from './operations.ts';
import { QueuedWrites } from './queued-writes.ts';
import { pluginError, withoutHttp } from './results.ts';

/** What becomes of one request. */
interface Progress {
  readonly rest?: RestOperation | undefined;
  batch?: readonly GraphQLParams[];
  answers?: readonly Answer[];
  stream?: Stream;
  /** The events as the last plugin has left them. */
  events?: AsyncIterable<ExecutionResult>;
  /** Lets the event stream write its head. */
  release?: () => void;
}

interface Context extends ServerContext {
  readonly progress: Progress;
}

export class PluggedHttp implements GraphQLHandler {
  readonly #services: PluginServices;
  readonly #options: GraphQLHandlerOptions;
  readonly #yoga: ReturnType<typeof yogaFor<Context>>;
  readonly #queuedWrites: QueuedWrites;
  readonly #streams = new Set<ServerResponse>();

  constructor(services: PluginServices, options: GraphQLHandlerOptions) {
    this.#services = services;
    this.#options = options;
    this.#queuedWrites = new QueuedWrites(services, options.elapsed);
    this.#yoga = yogaFor<Context>(
      options,
      [this.#first(), ...services.plugins.list.map(httpHooksOf<Context>), last],
      '/*',
      pluginError,
    );
  }

  readonly answer: GraphQLHandler['answer'] = async (req, res, sender, headers) => {
    const body = isJsonPost(req)
      ? await readJson(req, res, roomFor(this.#options, res, sender)).then(bodyOf, problemOf)
      : undefined;
    // The plugins see each operation in a tunnel, as they do on a WebSocket.
    if (body && isForTunnel(body)) return await this.#options.tunnels.answer(body.parameters, res, sender, headers);
    await this.#respond({ req, res, sender, held: { body }, progress: {} }, headers);
  };

  readonly answerRest: GraphQLHandler['answerRest'] = (req, res, sender, rest) => {
    const parameters = parametersOf(rest.request);
    return this.#respond({ req, res, sender, held: { body: { parameters } }, progress: { rest } }, []);
  };

  cutStreams(): void {
    for (const response of this.#streams) response.destroy();
  }

  async #respond(context: Context, headers: HeaderList): Promise<void> {
    const { req, res, held, progress } = context;
    const { plugins, execution, logger } = this.#services;
    if (res.headersSent) return;
    // Yoga takes an empty header for one that accepts everything.
    req.headers.accept = acceptedTypes(req.headers.accept).join() || 'none/none';
    if (held.body) Object.assign(req, { body: replacementOf(held.body) });
    setHeaders(res, [...headers, 'Cache-Control', 'no-store']);
    if (!makesUrl(req.headers.host)) return answerError(res, 'BAD_REQUEST', unusableHost);
    const forPlugins = { principal: execution.roles.of(context.sender.principal), waitUntil: plugins.waitUntil };
    try {
      const asked = async () => this.#yoga.handleNodeRequestAndResponse(req, res, { ...context, ...forPlugins });
      const response = await asked().catch((error: unknown) => {
        const result = { errors: [withStatus(pluginError(error, logger))] };
        return processRegularResult(result, plugins.fetchAPI, mediaTypeOf(req.headers.accept) ?? json);
      });
      const { stream, events, answers } = progress;
      if (stream && events && response.ok && response.headers.get('content-type') === eventStream && !res.headersSent) {
        setHead(res, response);
        return stream.start(events);
      }
      stream?.subscription.leave();
      // The plugins learn of the end, too.
      stream?.start(stream.events);
      const secrets = answers?.every((answer) => answer.compressUnless) ? answers[0]?.compressUnless : undefined;
      const reviewed = await this.#reviewed(context, response);
      const sent = await revalidated(reviewed, answers ?? [], req.headers['if-none-match'], plugins.fetchAPI);
      await sendResponse(res, sent, secrets);
    } finally {
      progress.release?.();
      await held.uploads?.[Symbol.asyncDispose]();
    }
  }

  /** A device sends a write that has failed in a batch again by itself, so a batch needs no review. */
  async #reviewed({ req, sender, held: { body }, progress }: Context, response: Response): Promise<Response> {
    if (body === undefined || !('parameters' in body)) return response;
    const request = { ...progress.rest?.request, ...requestOf(Object(body.parameters), req, sender) };
    return await this.#queuedWrites.review({ req, request, answer: progress.answers?.[0] }, response);
  }

  #first(): Plugin<object, Context> {
    return {
      onRequestParse({ serverContext: { held }, setRequestParser }) {
        const { body } = held;
        if (body && 'batch' in body) setRequestParser(() => [...body.batch]);
      },
      onParams: ({ setParamsHandler }) =>
        setParamsHandler(({ params, context, request }) => this.#run(params, { ...context, request })),
      onResultProcess({ result, serverContext: { progress }, setResult, setResultProcessor }) {
        const { batch, answers, rest } = progress;
        if (batch && answers) setResult(answers.map((answer) => answer.result));
        if (batch) setResultProcessor(processRegularResult, json);
        if (rest) setResultProcessor(restProcessor(rest), json);
        if (isAsyncIterable(result)) setResultProcessor(streamHead, eventStream);
      },
    };
  }

  async #run(params: GraphQLParams, context: Context & { readonly request: Request }) {
    const { execution, budget } = this.#options;
    const { sender, held, progress, ...shown } = context;
    const { req, res } = context;
    const answer = (request: OperationRequest, subscribe: Transport['subscribe']) =>
      answerPlugged(this.#services, request, shown, { run: (one) => execution.run(one), subscribe });
    const inBatch = async (request: OperationRequest, parameters: GraphQLParams): Promise<Answer> => {
      const answered = areOrdinary(parameters) && (await answer(request, async () => ({ errors: [notBatched] })));
      return answered && 'result' in answered ? answered : { result: { errors: [notBatched] }, token: undefined };
    };
    let result: ExecutionResult = {};
    if (progress.batch) {
      progress.answers = await runBatch(
        execution,
        progress.batch,
        (one, at) => requestOf(one, req, sender, at),
        inBatch,
      );
    } else {
      const request = { ...progress.rest?.request, ...requestOf(params, req, sender) };
      const answered = await answer(request, this.#subscriber(context));
      if ('events' in answered) {
        progress.stream = answered;
        return answered.events;
      }
      if (!answered.hasWritten && isUndone(answered.result)) held.uploads?.undo();
      progress.answers = [answered];
      result = yogaResult(answered.result);
    }
    const results = progress.answers.map((one) => one.result);
    if (isLarge(results)) {
      const bytes = Math.min(await turns.run(allRoughBytes(results)), budget.maximumBytes);
      if (progress.answers.some((one) => one.hasWritten)) budget.claim(res).mustHold(bytes);
      else if (!budget.claim(res).holds(bytes)) throw new ServerBusyError();
    }
    const token = progress.answers.findLast((one) => one.token !== undefined)?.token;
    if (token !== undefined && !res.headersSent) res.setHeader('Causality-Token', token);
    return result;
  }

  /** The subscription opens at once, but its stream writes nothing until the plugins have seen the response. */
  #subscriber({ req, res, progress }: Context): Transport['subscribe'] {
    return async (prepared, relay) => {
      if (!acceptsSubscription(req.headers.accept)) return notAcceptable(notSubscribed);
      this.#streams.add(res);
      res.once('close', () => this.#streams.delete(res));
      return await new Promise((resolve, reject) => {
        streamEvents(prepared, res, this.#options, async (reader) => {
          const opened = await this.#options.execution.subscribe(prepared, { ...reader, relay });
          resolve(opened);
          if (!(opened instanceof Subscription)) return opened;
          res.once('close', () => opened.leave());
          await new Promise<void>((release) => Object.assign(progress, { release }));
          return opened.isOver ? {} : opened;
        }).catch(reject);
      });
    };
  }
}

/**
 * What Yoga gives to `request.json()` in place of a body that is already read. It is never empty, because Yoga would
 * then take the used stream, which Node's own `Request` refuses. Yoga chooses that class within Next.js.
 */
function replacementOf(body: Body): object | string {
  if ('problem' in body) return 'unreadable';
  if ('batch' in body) return body.batch;
  return Object.keys(body.parameters).length === 0 ? '{}' : body.parameters;
}

/** Plugins get the request's URL, which Yoga builds from the Host header. */
const makesUrl = (host: string | undefined): boolean =>
  !host || (URL.canParse(`http://${host}`) && !host.includes('@'));

const unusableHost = 'the Host header is not valid: send a host name, with or without a port';

const restProcessor =
  ({ present }: RestOperation): Processor =>
  (result, { Response }) => {
    if (Array.isArray(result) || isAsyncIterable(result)) throw new Error('a REST route answers with one result');
    const { status, json: body, errors = [] } = present(withoutHttp(result));
    const headers = Object.assign({ 'Content-Type': `${json}; charset=utf-8` }, ...errors.map(headersOf));
    // The route knows no status for a plugin's own code.
    const temporary = result.errors?.find(({ extensions }) => extensions.retry === 'same')?.extensions.http?.status;
    const isLater = errors.length > 0 && isTemporaryStatus(temporary);
    return new Response(JSON.stringify(body), { status: isLater ? temporary : status, headers });
  };

const last: Plugin<object, Context> = {
  onRequestParse: ({ serverContext: { progress } }) => ({
    // Yoga would run the operations of a batch side by side.
    onRequestParseDone({ requestParserResult, setRequestParserResult }) {
      if (!Array.isArray(requestParserResult)) return;
      progress.batch = requestParserResult;
      setRequestParserResult({ query: '' });
    },
  }),
  onResultProcess({ result, resultProcessor, serverContext: { progress } }) {
    if (!isAsyncIterable<ExecutionResult>(result)) return;
    if (resultProcessor !== streamHead || !progress.stream)
      throw new Error('a plugin sends an event stream by itself, without its limits: change the events in onSubscribe');
    progress.events = result;
  },
};
