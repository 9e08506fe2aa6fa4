import type { Api, Extensions } from '../api/client.ts';
import { dataOf } from '../api/errors.ts';
import type { Operation } from '../api/operation.ts';

/** Requests of which none reads an older version than the one before, whichever replica answers. */
export class OrderedRequests {
  /** The version of the first answer. */
  firstToken: string | undefined;
  #token: string | undefined;
  readonly #api: Api;
  readonly #signal: AbortSignal;

  constructor(api: Api, signal: AbortSignal) {
    this.#api = api;
    this.#signal = signal;
  }

  /** @see Api.request */
  async ask<R, V>(operation: Operation<R, V>, variables: NoInfer<V>, more?: Extensions): Promise<R> {
    const extensions = { ...more, causality: { token: this.#token } };
    const answer = await this.#api.send(operation, variables, { extensions, signal: this.#signal });
    const data = dataOf(answer);
    this.#token = answer.extensions?.causality?.token;
    this.firstToken ??= this.#token;
    return data;
  }
}
