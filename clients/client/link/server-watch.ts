/** Keeps a query live by its patches, or passes on the events of a subscription. The last result stands offline. */
import type { FormattedExecutionResult } from 'graphql';
import { type Patch, patchBetween, patched } from '../../../common/json-patch.ts';
import { loadErrorOf, type RequestError } from '../../connection/request-error.ts';
import { type ClientRequest, resultFrom, tokenIn } from '../api/requests.ts';
import type { Result } from '../api/types.ts';
import type { OnlineLink } from './online-link.ts';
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
}

/** So often, replicas may lack the version of a token. That version is then taken for lost. */
const mostTimesBehind = 5;

/** After the final error of a query. A write or a deploy may mend its cause. */
const retryMilliseconds = 30_000;

export class ServerWatch {
  readonly #link: OnlineLink;
  readonly #request: ClientRequest;
  readonly #listener: ServerListener;
  readonly #stopped = new AbortController();
  #last: object | undefined;
  #isTold = false;
  /** The token of the last result. The next replica waits for it, so that the watch does not go back. */
  #seen: string | undefined;
  /** The token of the present attempt. */
  #awaited: string | undefined;
  #unreachable: string | undefined;
  #timesBehind = 0;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(link: OnlineLink, request: ClientRequest, listener: ServerListener) {
    this.#link = link;
    this.#request = request;
    this.#listener = listener;
    this.#follow();
  }

  stop(): void {
    clearTimeout(this.#retry);
    this.#stopped.abort();
  }

  #follow(): void {
    const { connection, user } = this.#link;
    const variables = () => this.#variablesAfterWrites();
    connection
      .follow(this.#request.body.query, variables, () => undefined, this.#stopped.signal, {
        user,
        members: () => this.#members(),
        results: (message) => this.#take(message),
        completed: () => this.#request.kind === 'subscription' && this.#end(),
        waiting: (error) => this.#tellOnce(error),
        lost: (refusal) => {
          if (refusal?.code === 'REPLICA_BEHIND' && ++this.#timesBehind === mostTimesBehind) this.#giveUpToken();
          this.#listener.interrupted?.();
          this.#tellOnce(refusal);
        },
      })
      .catch((error: unknown) => this.#stopped.signal.aborted || this.#failed(loadErrorOf(error)));
  }

  async #variablesAfterWrites(): Promise<object> {
    const { kind, variables } = this.#request;
    this.#listener.interrupted?.();
    const hasAll = this.#link.earlierWrites();
    if (!(await whileOnline(this.#link, hasAll))) this.#tellOnce();
    await this.#link.until(hasAll, this.#stopped.signal);
    // The app has had the events since its own token.
    return kind === 'subscription' && variables.after && this.#seen ? { ...variables, after: this.#seen } : variables;
  }

  #members(): object {
    const { operationName, extensions } = this.#request.body;
    const token = this.#seen ?? this.#link.token;
    this.#awaited = token === this.#unreachable ? undefined : token;
    return { operationName, extensions: { ...extensions, causality: { token: this.#awaited }, live: true } };
  }

  #take(message: FormattedExecutionResult<unknown, unknown>): void {
    const { extensions: given, ...whole } = message;
    const { patch, ...extensions } = Object(given);
    [this.#seen, this.#timesBehind, this.#isTold] = [tokenIn(message) ?? this.#seen, 0, true];
    if (this.#request.kind === 'query') this.#change(patch ?? patchBetween(this.#last, whole), extensions);
    else this.#listener.next(resultFrom('server', message));
  }

  #change(patch: Patch, extensions: object): void {
    this.#last = patched(this.#last, patch);
    this.#listener.next(resultFrom('server', { ...this.#last, extensions }));
  }

  #tellOnce(error?: RequestError): void {
    if (this.#isTold || this.#stopped.signal.aborted) return;
    this.#isTold = true;
    this.#listener.offline(error);
  }

  #failed({ code, errors }: RequestError): void {
    if (code === 'TOKEN_UNREACHABLE' && this.#awaited !== undefined) {
      this.#giveUpToken();
      this.#follow();
    } else if (this.#request.kind === 'query') {
      this.#retry = setTimeout(() => this.#follow(), retryMilliseconds);
      this.#take({ errors });
    } else {
      this.#take({ errors });
      this.#end();
    }
  }

  #giveUpToken(): void {
    [this.#unreachable, this.#timesBehind] = [this.#awaited, 0];
  }

  #end(): void {
    if (this.#stopped.signal.aborted) return;
    this.stop();
    this.#listener.ended();
  }
}
