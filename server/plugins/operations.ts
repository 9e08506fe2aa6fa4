/** Takes queries, mutations, subscriptions and watched queries through the plugins, whatever their transport. */
import { mapAsyncIterator } from '@whatwg-node/promise-helpers';
import type { ExecutionResult } from 'graphql';
import { isAsyncIterable } from 'graphql-yoga';
import type { Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { patchBetween, patched } from '../../common/json-patch.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import type { Replica } from '../../replica/replica.ts';
import type { InterceptedAnswer, Transport } from '../execution/interceptor.ts';
import { hasEvents, patchMessage } from '../execution/watched-queries.ts';
import { isFromDevice } from '../operation/device.ts';
import { publicError } from '../operation/graphql-errors.ts';
import type { OperationRequest, Prepared } from '../operation/request.ts';
import type { Answer, Result } from '../operation/result.ts';
import { Payload } from '../subscriptions/payload.ts';
import { Subscription } from '../subscriptions/subscription.ts';
import { ResultMarks, withoutMark } from './cached-results.ts';
import { Inbox } from './inbox.ts';
import { type Outcome, Passage, type PassageServices, type PluginContext } from './passage.ts';
import type { Plugins } from './plugins.ts';
import { asRefusal, copyOf, parsedResult, pluginError, publicResult, withoutHttp } from './results.ts';

export interface PluginServices extends PassageServices {
  readonly plugins: Plugins;
  readonly logger: Logger;
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly rightsOf: (principal: Principal) => Rights;
}

type Events = AsyncIterable<ExecutionResult>;

/** An open subscription. Its events wait until it is started. */
export interface Stream {
  readonly subscription: Subscription;
  readonly events: Events;
  /** @param events the stream's own, or what a plugin has made of them */
  start(events: Events): void;
}

const forbidden =
  'a plugin puts in a result that was made for another caller, or before an erasure or a loss of rights: read its cache in onParams or onExecute';

/** Runs an operation through the plugins. Never rejects. */
export function answerPlugged(
  services: PluginServices,
  request: OperationRequest,
  context: PluginContext,
  transport: Transport,
): Promise<InterceptedAnswer | Stream> {
  const { execution, definitions, logger } = services;
  const answer = (by: Transport) => {
    const principal = execution.roles.of(request.principal);
    return new PluggedOperation(services, { ...request, principal }, context, by).answer();
  };
  if (definitions.roles === undefined) return answer(transport);
  // Plugins may decide by roles, so they too must wait for the request's tokens. The operation fails if that wait does.
  const failing = (error: unknown): Transport => {
    const result = { errors: [publicError(error, logger)] };
    return { ...transport, run: async () => ({ result, token: undefined }), subscribe: async () => result };
  };
  return Promise.try(() => execution.reach(request))
    .then(() => transport, failing)
    .then(answer);
}

class PluggedOperation {
  readonly #services: PluginServices;
  readonly #request: OperationRequest;
  readonly #context: PluginContext;
  readonly #transport: Transport;
  readonly #marks: ResultMarks;
  readonly #inbox = new Inbox();
  /** The answer of the execution itself. */
  #own: Answer | undefined;
  #subscription: Subscription | undefined;
  #events: Events | undefined;
  /** The first result of a watched query, before the plugins. */
  #watched: Result | undefined;
  /** The text of a watched query, if plugins have changed it. */
  #rewritten: string | undefined;
  #isAnswered = false;

  constructor(services: PluginServices, request: OperationRequest, context: PluginContext, transport: Transport) {
    this.#services = services;
    this.#request = request;
    this.#context = context;
    this.#transport = transport;
    this.#marks = new ResultMarks(services.replica, request, services.rightsOf(request.principal));
  }

  /** Never rejects. */
  async answer(): Promise<InterceptedAnswer | Stream> {
    const { outcome, passage } = await this.#pass((prepared) => this.#execute(prepared));
    const subscription = this.#subscription;
    this.#isAnswered = true;
    if (subscription && isAsyncIterable<ExecutionResult>(outcome))
      return { subscription, events: outcome, start: (events) => this.#send(subscription, this.#payloadsOf(events)) };
    const result = this.#resultOf(outcome);
    if (subscription && this.#watched && 'data' in result) {
      const events = this.#resultsIn(this.#inbox);
      const start = (left: Events) => this.#send(subscription, this.#patches(withoutHttp(result), left === events));
      return { subscription, events, start };
    }
    subscription?.leave();
    if (!passage.isReported) this.#services.execution.unexecuted(this.#request, result);
    const own = this.#own;
    const isQueued = isFromDevice(this.#request) || this.#request.mustRemove;
    if (isQueued && !passage.isReported) return { result: asRefusal(result), token: undefined };
    if (own === undefined) return { result, token: undefined, isInvalid: !passage.isValid && !('data' in result) };
    // A client must learn that its mutation is committed, whatever a plugin makes of the result.
    const kept = { ...(own.hasWritten && { data: null }), ...result };
    const extensions = { ...own.result.extensions, ...result.extensions };
    return { ...own, result: Object.keys(extensions).length > 0 ? { ...kept, extensions } : kept };
  }

  async #pass(execute: (prepared: Prepared) => Promise<Outcome>) {
    const { plugins, logger } = this.#services;
    const passage = new Passage(this.#services, this.#request, execute, this.#marks);
    const context = Object.defineProperties(
      { ...this.#context },
      // Plugins cannot change who the caller is. Every root resolver reads `memory` or `turns`.
      {
        principal: { value: this.#request.principal, enumerable: true, writable: false },
        memory: { get: refuseExecutor },
        turns: { get: refuseExecutor },
      },
    );
    this.#marks.renew();
    try {
      return { passage, outcome: await Promise.race([plugins.pass(passage, passage.params(), context), passage.late]) };
    } catch (error) {
      return { passage, outcome: { errors: [pluginError(error, logger)] } };
    } finally {
      passage.end();
    }
  }

  async #execute(prepared: Prepared): Promise<Outcome> {
    const kind = prepared.operation.definition.operation;
    if (kind !== 'subscription' && !(this.#transport.watches && hasEvents(prepared))) {
      this.#own = await this.#transport.run(prepared);
      this.#checkRoles();
      return this.#marks.marked(copyOf(this.#own.result), prepared.operation, this.#own.token);
    }
    if (this.#subscription) throw new Error('a plugin subscribes twice for one operation');
    const opened = await this.#transport.subscribe(prepared, this.#inbox);
    // The result is empty if the client has left.
    if (!(opened instanceof Subscription)) return { data: opened.errors ? undefined : null, ...copyOf(opened) };
    // A plugin may have given up waiting.
    if (this.#isAnswered) opened.leave();
    this.#subscription = opened;
    this.#checkRoles();
    if (kind === 'subscription') {
      this.#events = this.#resultsIn(this.#inbox);
      return this.#events;
    }
    const { value: first } = await this.#inbox.next();
    if (first === undefined) return { data: null };
    this.#watched = JSON.parse(first.json);
    this.#rewritten = prepared.request.rewritten;
    const result = parsedResult(first.json, first.errors);
    return this.#marks.marked(result, prepared.operation, result.extensions?.causality?.token);
  }

  /** The execution looks up the roles again, so its result may have other rights than the plugins were told. */
  #checkRoles(): void {
    const { principal } = this.#request;
    if (this.#services.execution.roles.of(principal) !== principal) this.#marks.disown();
  }

  #resultsIn(payloads: AsyncIterable<Payload>): Events {
    return mapAsyncIterator(payloads, ({ json, errors }) => parsedResult(json, errors));
  }

  #resultOf(outcome: Outcome): Result {
    const { logger } = this.#services;
    const failed = (problem: string) => ({ errors: [publicError(new Error(problem), logger)] });
    if (isAsyncIterable(outcome)) return failed('a plugin answers with a stream of its own: change that of the server');
    if (outcome && this.#marks.isForbidden(outcome)) return failed(forbidden);
    return publicResult(outcome && withoutMark(outcome), logger);
  }

  /** If no plugin looks at the events, the subscriber gets the bytes that all share. */
  #payloadsOf(events: Events): AsyncIterable<Payload> {
    if (events === this.#events) return this.#inbox;
    return mapAsyncIterator(events, (event) => new Payload(withoutHttp(publicResult(event, this.#services.logger))));
  }

  /**
   * Each result of a watched query passes the plugins as that of a query would, since a plugin that hides a field knows
   * nothing of patches.
   */
  async *#patches(first: Result, isUntouched: boolean): AsyncIterable<Payload> {
    if (!isUntouched) throw new Error('a plugin changes a watched query in onResultProcess: use onExecuteDone');
    const plain = ({ data, errors }: Result) => JSON.stringify({ errors, data });
    let [own, shown] = [JSON.parse(plain(this.#watched ?? {})), JSON.parse(plain(first))];
    yield new Payload({ ...first, extensions: { ...this.#watched?.extensions, ...first.extensions } });
    this.#watched = undefined;
    for await (const { json, errors } of this.#inbox) {
      const { patch, causality } = JSON.parse(json).extensions;
      own = patched(own, patch);
      let token: string | undefined = causality?.token;
      const { outcome } = await this.#pass(async (prepared) => {
        if (prepared.request.rewritten === this.#rewritten)
          return this.#marks.marked(parsedResult(plain(own), errors), prepared.operation, token);
        // The plugins expect other fields than those that are watched: a cache adds its own only if it has no entry.
        const answer = await this.#transport.run(prepared);
        token &&= answer.token;
        return this.#marks.marked(copyOf(answer.result), prepared.operation, answer.token);
      });
      const result = withoutHttp(this.#resultOf(outcome));
      if (!('data' in result)) throw result.errors?.[0];
      const [before, text] = [shown, plain(result)];
      shown = JSON.parse(text);
      const steps = patchBetween(before, shown);
      if (steps.length > 0) yield patchMessage(steps, { result: shown, characters: text.length }, token);
    }
  }

  #send(subscription: Subscription, payloads: AsyncIterable<Payload>): void {
    const { logger } = this.#services;
    const iterator = payloads[Symbol.asyncIterator]();
    const send = async () => {
      for (let step = await iterator.next(); !step.done && !subscription.isOver; step = await iterator.next())
        subscription.connection.write(subscription, step.value);
    };
    Promise.race([send(), this.#inbox.closed])
      .then(
        () => subscription.connection.finish(subscription, undefined),
        (error: unknown) => subscription.connection.finish(subscription, pluginError(error, logger)),
      )
      .then(() => iterator.return?.())
      .catch((err: unknown) => logger.error({ err }, 'a plugin has failed at the end of a subscription'));
  }
}

function refuseExecutor(): never {
  throw new Error('a plugin has replaced the executor, which alone can open a transaction: let it call executeFn');
}
