/** Subscriptions to a counter, and the events that their readers receive. */
import { GraphQLError } from 'graphql';
import { Source, type SourceListener } from '../../../resolvers/streams.ts';
import type { Result } from '../../../server/operation/result.ts';
import { type Reader, Subscriptions } from '../../../server/subscriptions/subscriptions.ts';
import type { TestReader } from './test-reader.ts';

/** An event: the counter went from one number to another. `merged` is the number of events that it stands for. */
interface Count {
  readonly from: number;
  readonly to: number;
  readonly merged: number;
}

/** A counter that tests increment, with sources of its events. */
export class Counter {
  readonly #listeners = new Set<SourceListener<Count>>();
  value = 0;
  opened = 0;
  released = 0;
  executed = 0;

  get isOpen(): boolean {
    return this.#listeners.size > 0;
  }

  source(after?: string): Source<Count> {
    return new Source(after, (listener) => {
      this.opened += 1;
      this.#listeners.add(listener);
      return {
        first: (token) => ({ from: Number(token ?? 0), to: this.value, merged: 1 }),
        merging: {
          since: ({ from }, _, merged) => (from === this.value ? undefined : { from, to: this.value, merged }),
        },
        [Symbol.dispose]: () => {
          this.released += 1;
          this.#listeners.delete(listener);
        },
      };
    });
  }

  /** A source whose events cannot be merged. */
  unmerged(): Source<Count> {
    return new Source(undefined, (listener) => {
      this.#listeners.add(listener);
      return {
        first: () => undefined,
        merging: undefined,
        tooSlow: ({ to }) => new GraphQLError(`too slow after ${to}`),
        [Symbol.dispose]: () => this.#listeners.delete(listener),
      };
    });
  }

  add(step = 1): void {
    const from = this.value;
    this.value += step;
    for (const listener of [...this.#listeners]) listener.next({ from, to: this.value, merged: 1 });
  }

  end(error?: Error): void {
    for (const listener of [...this.#listeners]) listener.ended(error);
  }
}

const publicError = (error: unknown) => (error instanceof GraphQLError ? error : new GraphQLError(String(error)));

export function opened(maximum?: number) {
  const counter = new Counter();
  const changes: number[] = [];
  const subscriptions = new Subscriptions({
    token: () => `t${counter.value}`,
    publicError,
    changed: (change) => changes.push(change),
    ...(maximum === undefined ? {} : { maximum }),
  });
  const execute = (event: unknown): Result | Promise<Result> => {
    counter.executed += 1;
    return { data: { event } };
  };
  const open = (reader: Reader, { key = 'count', after, ...options }: Partial<OpenOptions> = {}) => {
    const executor = { execute: options.execute ?? execute };
    return subscriptions.open({ key, source: options.source ?? counter.source(after), executor }, reader);
  };
  return { counter, subscriptions, changes, open };
}

export interface OpenOptions {
  readonly key: string;
  readonly after: string;
  readonly source: Source<unknown>;
  readonly execute: (event: unknown) => Result | Promise<Result>;
}

/** Reads all unread events of a reader. @returns each as [from, to, merged] */
export function received(reader: TestReader): unknown[] {
  const events: unknown[] = [];
  for (let read = reader.read(); read !== undefined; read = reader.read()) {
    const { data, errors } = JSON.parse(JSON.stringify(read.answer));
    events.push(errors ?? [data.event.from, data.event.to, data.event.merged]);
  }
  return events;
}
