/**
 * The transport of a watch that the server answers. It applies the patches of a live query, passes on the events of a
 * subscription, and subscribes again after an interruption. Its listener decides what the app gets.
 */
import type { FormattedExecutionResult } from 'graphql';
import { type Patch, patchBetween, patched } from '../../../common/json-patch.ts';
import { deviceFileLimits } from '../../../common/limits/devices.ts';
import { loadErrorOf, type RequestError } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import type { ClientRequest } from '../api/requests.ts';
import { resultFrom, tokenIn } from '../api/results.ts';
import type { Result } from '../api/types.ts';
import type { OnlineLink } from './online-link.ts';
import { resolveFileUrls } from './server-file-urls.ts';
import { whileOnline } from './server-operations.ts';

export interface ServerListener {
  /** The first result after an interruption may equal the one before. */
  next(result: Result): void;
  /** The server cannot answer now, and has given no result yet. */
  offline(refusal?: RequestError): void;
  /** The last result is no longer kept up to date. */
  interrupted?(): void;
  /** The server has ended a subscription. */
  ended(): void;
  /** May replace the causality token of an attempt with a later one, which the replica then waits for. */
  raiseToken?(token: string | undefined): string | undefined;
}

/** If replicas lack the version of a token so many times in a row, the watch takes that version for lost. */
const mostTimesBehind = 5;

/** A query with a final error is tried again after this time, because a write or a deploy may mend the cause. */
const retryMilliseconds = 30_000;

export class ServerWatch {
  readonly #link: OnlineLink;
  readonly #request: ClientRequest;
  readonly #listener: ServerListener;
  readonly #stopped = new AbortController();
  readonly #retry = new Retry(() => this.#follow(), {
    firstMilliseconds: retryMilliseconds,
    signal: this.#stopped.signal,
  });
  /** Subscribes again before the signed URLs in a query's result expire. The server sends no event for that. */
  readonly #renewal = new Retry(() => this.#follow(), {
    firstMilliseconds: deviceFileLimits.urlRenewalMilliseconds,
    signal: this.#stopped.signal,
  });
  #following = new AbortController();
  /** The result to which the next patch applies. */
  #last: object | undefined;
  /** Whether the listener has had a result, or has heard that the server is offline. */
  #hasReported = false;
  /** The token of the last result. The next replica waits for it, so that no older result follows. */
  #lastToken: string | undefined;
  /** The token of the present attempt. */
  #attemptToken: string | undefined;
  /** A token that no replica can reach, and that is no longer sent. */
  #lostToken: string | undefined;
  #timesBehind = 0;

  constructor(link: OnlineLink, request: ClientRequest, listener: ServerListener) {
    this.#link = link;
    this.#request = request;
    this.#listener = listener;
    this.#follow();
  }

  stop(): void {
    this.#stopped.abort();
    this.#following.abort();
    this.#renewal.cancel();
    this.#link.watchTokens.delete(this);
  }

  #follow(): void {
    const { connection, user } = this.#link;
    this.#following.abort();
    this.#following = new AbortController();
    const { signal } = this.#following;
    if (this.#stopped.signal.aborted) return;
    this.#noteToken(undefined);
    const variables = () => this.#variablesAfterWrites();
    connection
      .follow(this.#request.body.query, variables, () => undefined, signal, {
        user,
        members: () => this.#members(),
        results: (message) => this.#take(message),
        completed: () => this.#request.kind === 'subscription' && this.#end(),
        waiting: (error) => this.#reportOffline(error),
        lost: (refusal) => {
          if (refusal?.code === 'REPLICA_BEHIND' && ++this.#timesBehind === mostTimesBehind) this.#giveUpToken();
          this.#noteToken(undefined);
          this.#listener.interrupted?.();
          this.#reportOffline(refusal);
        },
      })
      .catch((error: unknown) => signal.aborted || this.#failed(loadErrorOf(error)));
  }

  async #variablesAfterWrites(): Promise<object> {
    const { kind, variables } = this.#request;
    this.#listener.interrupted?.();
    const hasAll = this.#link.shownWrites();
    if (!(await whileOnline(this.#link, hasAll))) this.#reportOffline();
    await this.#link.until(hasAll, this.#stopped.signal);
    // A subscription that the app has resumed from a token must not get the events since then again.
    const resumes = kind === 'subscription' && variables.after && this.#lastToken;
    return resumes ? { ...variables, after: this.#lastToken } : variables;
  }

  #members(): object {
    const { operationName, extensions } = this.#request.body;
    const own = this.#lastToken ?? this.#link.token;
    const token = this.#listener.raiseToken?.(own) ?? own;
    this.#attemptToken = token === this.#lostToken ? undefined : token;
    return { operationName, extensions: { ...extensions, causality: { token: this.#attemptToken }, live: true } };
  }

  #take(message: FormattedExecutionResult<unknown, unknown>): void {
    const hasUrls = resolveFileUrls(message, this.#link.connection);
    if (hasUrls && this.#request.kind === 'query') this.#renewal.schedule();
    const { extensions: given, ...whole } = message;
    const { patch, ...extensions } = Object(given);
    this.#lastToken = tokenIn(message) ?? this.#lastToken;
    this.#timesBehind = 0;
    this.#hasReported = true;
    if (this.#request.kind === 'query') this.#change(patch ?? patchBetween(this.#last, whole), extensions);
    else this.#listener.next(resultFrom('server', message));
    this.#noteToken(this.#lastToken);
  }

  #noteToken(token: string | undefined): void {
    if (this.#stopped.signal.aborted) return;
    this.#link.watchTokens.set(this, token);
    this.#link.checkWaiters();
  }

  #change(patch: Patch, extensions: object): void {
    this.#last = patched(this.#last, patch);
    this.#listener.next(resultFrom('server', { ...this.#last, extensions }));
  }

  #reportOffline(error?: RequestError): void {
    if (this.#hasReported || this.#stopped.signal.aborted) return;
    this.#hasReported = true;
    this.#listener.offline(error);
  }

  #failed({ code, errors }: RequestError): void {
    if (code === 'TOKEN_UNREACHABLE' && this.#attemptToken !== undefined) {
      this.#giveUpToken();
      this.#follow();
    } else if (this.#request.kind === 'query') {
      this.#retry.schedule();
      this.#take({ errors });
    } else {
      this.#take({ errors });
      this.#end();
    }
  }

  #giveUpToken(): void {
    this.#lostToken = this.#attemptToken;
    this.#timesBehind = 0;
  }

  #end(): void {
    if (this.#stopped.signal.aborted) return;
    this.stop();
    this.#listener.ended();
  }
}
