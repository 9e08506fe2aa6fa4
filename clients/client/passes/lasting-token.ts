/**
 * Keeps the user of an offline pass signed in while the app's `accessToken` throws or hangs, as it does when the
 * identity provider is unreachable. A result always counts, even a late one, and a result without a token is a
 * sign-out.
 */
import { passLimits } from '../../../common/limits/passes.ts';
import { raise } from '../../connection/request-error.ts';

type Token = string | undefined;

export interface LastingTokenOptions {
  readonly accessToken: () => Token | Promise<Token>;
  /** @returns what stands in for a failed call; undefined if its user has no pass */
  standIn(): Token;
  /** Gets each result that no later call has overtaken. */
  given(token: Token): void;
}

export class LastingToken {
  readonly #options: LastingTokenOptions;
  #begun = 0;
  #ended = 0;
  #isStalled = false;

  constructor(options: LastingTokenOptions) {
    this.#options = options;
  }

  get(): Token | Promise<Token> {
    const call = ++this.#begun;
    try {
      const token = this.#options.accessToken();
      return typeof token === 'object' && token !== null ? this.#await(call, token) : this.#take(call, token);
    } catch (error) {
      return this.#options.standIn() ?? raise(error);
    }
  }

  #await(call: number, promised: Promise<Token>): Promise<Token> {
    const { tokenMilliseconds, stalledTokenMilliseconds } = passLimits;
    const begunAt = performance.now();
    return new Promise((resolve, reject) => {
      const giveUp = () => {
        const standIn = this.#options.standIn();
        if (standIn === undefined) return;
        this.#isStalled = true;
        resolve(standIn);
      };
      const timer = setTimeout(giveUp, this.#isStalled ? stalledTokenMilliseconds : tokenMilliseconds);
      const take = (token: Token) => {
        if (performance.now() - begunAt < tokenMilliseconds) this.#isStalled = false;
        return this.#take(call, token);
      };
      promised
        .then(take, (error: unknown) => this.#options.standIn() ?? raise(error))
        .then(resolve, reject)
        .then(() => clearTimeout(timer));
    });
  }

  #take(call: number, token: Token): Token {
    if (call > this.#ended) {
      this.#ended = call;
      this.#options.given(token || undefined);
    }
    return token;
  }
}
