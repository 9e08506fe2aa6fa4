/**
 * The events of one subscription as an iterator, which Envelop expects. The connection offers the next event only once
 * the iterator is asked again. So plugins may change, drop and add events, while the order of a connection's frames
 * (L32) and the merging for slow readers (L33) stay as they are.
 */
import type { GraphQLError } from 'graphql';
import { handled } from '../../common/handled.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { Payload } from '../subscriptions/payload.ts';
import type { Relay } from '../subscriptions/subscription.ts';
import { withCause } from './results.ts';

type Step = IteratorResult<Payload, undefined>;

const done: Step = { done: true, value: undefined };

export class Inbox implements Relay, AsyncIterableIterator<Payload> {
  /** Resolves once the subscription is over. Rejects if the plugins keep an event for too long. */
  readonly closed: Promise<void>;
  #close: (stuck?: Promise<never>) => void = () => undefined;
  /** The calls of `next` that wait for a step. */
  readonly #asking: ((step: Step | Promise<Step>) => void)[] = [];
  /** The steps that wait for a call: an event, and the end. */
  readonly #steps: (Step | Promise<Step>)[] = [];
  #hasEnded = false;
  #passed: (() => void) | undefined;
  #timer: NodeJS.Timeout | undefined;

  constructor() {
    this.closed = handled(
      new Promise((resolve) => {
        this.#close = resolve;
      }),
    );
  }

  offer(payload: Payload): Promise<void> {
    if (this.#hasEnded) return Promise.resolve();
    return new Promise((resolve) => {
      this.#passed = resolve;
      this.#give({ done: false, value: payload });
    });
  }

  end(error: GraphQLError | undefined): void {
    if (this.#hasEnded) return;
    this.#give(error === undefined ? done : handled(Promise.reject(withCause(error))));
    this.#hasEnded = true;
  }

  left(): void {
    void this.return();
    this.#close();
  }

  async next(): Promise<Step> {
    const step = this.#steps.shift();
    if (step !== undefined || this.#hasEnded) return await (step ?? done);
    this.#pass();
    return await new Promise((resolve) => this.#asking.push(resolve));
  }

  /** Drops all further events. */
  async return(): Promise<Step> {
    this.#hasEnded = true;
    this.#steps.length = 0;
    this.#pass();
    for (const answer of this.#asking.splice(0)) answer(done);
    return done;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  #give(step: Step | Promise<Step>): void {
    const milliseconds = operationLimits.customResolverMilliseconds;
    this.#timer ??= setTimeout(() => {
      this.#close(Promise.reject(new Error(`a plugin has kept an event for ${milliseconds} ms`)));
      this.left();
    }, milliseconds).unref();
    const answer = this.#asking.shift();
    if (answer === undefined) this.#steps.push(step);
    else answer(step);
  }

  #pass(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    this.#passed?.();
    this.#passed = undefined;
  }
}
