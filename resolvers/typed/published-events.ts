/** Subscriptions to an app's own async iterable, such as that of a PubSub. */
import { asError } from '../../common/as-error.ts';
import { HistoryUnavailableError } from '../../common/errors.ts';
import { handled } from '../../common/handled.ts';
import type { OperationTurns } from '../operation-turns.ts';
import { PrivateSource, type SourceListener } from '../streams.ts';

/** Keeps the server from mistaking the app's payload for an event of its own. */
export class PublishedEvent {
  readonly payload: unknown;

  constructor(payload: unknown) {
    this.payload = payload;
  }
}

export const isAsyncIterable = (value: unknown): value is AsyncIterable<unknown> =>
  typeof value === 'object' && value !== null && Symbol.asyncIterator in value;

/** @param turns let other requests run, so that an iterable without waits cannot block the server */
export function publishedEvents(
  payloads: AsyncIterable<unknown>,
  field: string,
  turns: OperationTurns,
): PrivateSource<PublishedEvent> {
  const iterator = payloads[Symbol.asyncIterator]();
  let state: 'prepared' | 'open' | 'closed' = 'prepared';

  function close(): void {
    if (state !== 'closed') void handled(Promise.resolve().then(() => iterator.return?.()));
    state = 'closed';
  }

  async function forward(listener: SourceListener<PublishedEvent>): Promise<void> {
    while (state === 'open') {
      const [{ done, value }] = await Promise.all([iterator.next(), turns.pause()]);
      if (state !== 'open') return;
      if (done) return listener.ended(undefined);
      listener.next(new PublishedEvent(value));
    }
  }

  function open(listener: SourceListener<PublishedEvent>) {
    state = 'open';
    forward(listener).catch((error: unknown) => state === 'open' && listener.ended(asError(error)));
    return {
      first: () => undefined,
      merging: undefined,
      tooSlow: () => new HistoryUnavailableError(`the client was too slow for the events of ${field}`),
      [Symbol.dispose]: close,
    };
  }

  // The server disposes of each source after its start, also of one that it has opened.
  return new PrivateSource(undefined, open, { [Symbol.dispose]: () => void (state === 'prepared' && close()) });
}
