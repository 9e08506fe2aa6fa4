/**
 * Reviews the response to a queued write that the plugins have refused without saying whether to retry. A
 * _control_ is a mutation of the same sender that changes nothing. If the plugins refuse it too, the error is an
 * outage, and the write waits. Otherwise the error belongs to this write, and its client hands it back to the user.
 */
import type { IncomingMessage } from 'node:http';
import type { GraphQLFormattedError } from 'graphql';
import { fenceDocument } from '../../common/fence-document.ts';
import { invariant } from '../../common/invariant.ts';
import { isRecord } from '../../common/is-record.ts';
import type { Transport } from '../execution/interceptor.ts';
import {
  finalExtensions,
  isOnlyAssumedTemporary,
  isRetryAssumed,
  isTemporary,
  RepeatedRefusals,
} from '../execution/repeated-refusals.ts';
import { json } from '../http/accept.ts';
import { isFromDevice } from '../operation/device.ts';
import type { OperationRequest } from '../operation/request.ts';
import type { Answer } from '../operation/result.ts';
import { controlWithField } from '../operation/whole-schema.ts';
import { Subscription } from '../subscriptions/subscription.ts';
import type { PluginServices } from './operations.ts';
import { interceptors } from './sockets.ts';

type Errors = readonly GraphQLFormattedError[];

/** One attempt to send a write, and what the plugins have made of it. */
export interface Attempt {
  readonly req: IncomingMessage;
  readonly request: OperationRequest;
  /** Undefined if a hook of HTTP has answered before the operation began. */
  readonly answer: Answer | undefined;
}

/** The headers that describe the refused write, and not its sender. */
const ofWrite = /^(?:content-|idempotency-|causality-)/;

/** Clients know what these statuses mean, whoever sends them. */
const clearStatuses: ReadonlySet<number> = new Set([401, 413]);

const outage = 'the server fails at every mutation for now, so this one waits';

export class QueuedWrites {
  readonly #services: PluginServices;
  readonly #interceptorOf: ReturnType<typeof interceptors>;
  readonly #refusals: RepeatedRefusals;

  constructor(services: PluginServices, elapsed: () => number) {
    this.#services = services;
    this.#interceptorOf = interceptors(services);
    this.#refusals = new RepeatedRefusals(elapsed);
  }

  /** @returns the response to send in its place */
  async review(attempt: Attempt, given: Response): Promise<Response> {
    const { request, answer } = attempt;
    const isQueued = isFromDevice(request) || request.mustRemove === true;
    if (!isQueued || answer?.hasWritten) return given;
    const text = isPlainJson(given) ? await given.text() : undefined;
    const response = text === undefined ? given : new this.#services.plugins.fetchAPI.Response(text, headOf(given));
    const errors = errorsIn(text);
    if (errors === undefined) return await this.#reviewOwnResponse(attempt, response);
    if (isOnlyAssumedTemporary(errors)) return await this.#reviewRefusal(attempt, response, errors);
    if (!isFault(request, errors)) return response;
    const isOutage = (await this.#control(attempt, fenceDocument)).some(mayPassLater);
    return isOutage ? this.#withErrors(response, 503, errors.map(asOutage)) : response;
  }

  async #reviewRefusal(attempt: Attempt, response: Response, errors: Errors): Promise<Response> {
    const isOfField = attempt.answer?.result.errors?.some(({ path = [] }) => path.length > 0);
    const control = isOfField ? controlWithField : fenceDocument;
    const passes = async () => !(await this.#control(attempt, control)).some(mayPassLater);
    return await this.#judge(attempt, response, passes, errors);
  }

  /** A plugin has made a response that is not GraphQL's, and clients retry nearly all of these. */
  async #reviewOwnResponse(attempt: Attempt, response: Response): Promise<Response> {
    const { status, headers } = response;
    if (status < 400 || clearStatuses.has(status) || headers.has('retry-after')) return response;
    const passes = async () => (await this.#control(attempt, fenceDocument)).length === 0;
    const message = `a plugin keeps answering this mutation with the status ${status} while others pass: change it, or retry later`;
    return await this.#judge(attempt, response, passes, [{ message, extensions: { code: 'REQUEST_BLOCKED' } }]);
  }

  async #judge(attempt: Attempt, response: Response, passes: () => Promise<boolean>, errors: Errors) {
    const verdict = await this.#refusals.judge(attempt.request, passes);
    if (verdict.kind === 'final') return this.#withErrors(response, 400, errors.map(asFinal));
    if (verdict.waitSeconds === undefined || response.status !== 429) return response;
    const head = headOf(response);
    const headers: [string, string][] = [...head.headers, ['retry-after', String(verdict.waitSeconds)]];
    return new this.#services.plugins.fetchAPI.Response(await response.arrayBuffer(), { ...head, headers });
  }

  /** Takes a control through all hooks, as if its sender had posted it. @returns its errors */
  async #control({ req, request }: Attempt, query: string): Promise<Errors> {
    const { execution } = this.#services;
    const { principal, address } = request;
    const headers = Object.fromEntries(Object.entries(req.headers).filter(([name]) => !ofWrite.test(name)));
    const intercept = this.#interceptorOf({ headers, url: req.url, socket: req.socket });
    const transport: Transport = { run: (prepared) => execution.run(prepared), subscribe: async () => ({}) };
    const control = { principal, address, query, client: undefined, mayWrite: true, isTranslated: true };
    const credentials = { authorization: req.headers.authorization, connectionParams: undefined };
    const answer = await intercept(control, transport, credentials);
    invariant(!(answer instanceof Subscription), 'the transport of a control opens no subscription');
    return answer.result.errors ?? [];
  }

  #withErrors(response: Response, status: number, errors: Errors): Response {
    const kept = headOf(response).headers.filter(([name]) => !/^(?:content-|retry-after$)/i.test(name));
    const headers: [string, string][] = [...kept, ['content-type', json]];
    return new this.#services.plugins.fetchAPI.Response(JSON.stringify({ errors }), { status, headers });
  }
}

const headOf = ({ status, headers }: Response) => ({ status, headers: [...headers] });

const isPlainJson = ({ headers }: Response): boolean =>
  headers.get('content-type')?.includes('json') === true && !headers.has('content-encoding');

/** @returns undefined unless a client would take them for the errors of a Tideline server */
function errorsIn(text: string | undefined): Errors | undefined {
  try {
    const { errors } = JSON.parse(text ?? '');
    return Array.isArray(errors) && errors.every(isError) && errors.some(hasRetry) ? errors : undefined;
  } catch {
    return undefined;
  }
}

const isError = (error: unknown): error is GraphQLFormattedError =>
  isRecord(error) && typeof error.message === 'string' && isRecord(error.extensions ?? {});

const hasRetry = ({ extensions }: GraphQLFormattedError): boolean => extensions?.retry !== undefined;

/** Whether the client will hand the write back for an error that an outage causes as well. */
function isFault(request: OperationRequest, errors: Errors): boolean {
  if (!errors.some(isTemporary)) return errors.some(isRetryAssumed);
  // The adapters keep such a write, and let others pass it.
  return isFromDevice(request) && errors[0]?.extensions?.code === 'INTERNAL_SERVER_ERROR';
}

const mayPassLater = (error: GraphQLFormattedError): boolean => isTemporary(error) || isRetryAssumed(error);

const asOutage = ({ message }: GraphQLFormattedError): GraphQLFormattedError => ({
  message: `${message}: ${outage}`,
  extensions: { code: 'SERVER_BUSY', retry: 'elsewhere' },
});

/** Without a path, an outbox takes FORBIDDEN for a refusal of its origin, and keeps the write. */
const asFinal = (error: GraphQLFormattedError): GraphQLFormattedError => ({
  path: [],
  ...error,
  extensions: finalExtensions(error),
});
