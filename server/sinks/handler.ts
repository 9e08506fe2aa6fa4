/**
 * Calls the handler of a sink.
 *
 * A sink does not get the writes of its own handler. The author of a handler's write tells how many such writes have
 * led to it, and such a chain has a limit: so handlers cannot feed each other for ever.
 */
import { authorOfSink, chains } from '../../access/sink-authors.ts';
import { sinkLimits } from '../../common/limits/sinks.ts';
import type { HandlerTarget, SinkDefinition } from '../../definitions/sinks.ts';
import { type Actor, actorOf, type JobAccess } from '../jobs/tools.ts';
import type { Receiver } from './receiver.ts';

/** The handler that made a write. */
export interface Cause {
  readonly sink: string;
  /** 1 if it handled the write of a client. */
  readonly chain: number;
}

/** @param chain 0 for the sink's own records */
export const actorOfSink = ({ name, role }: SinkDefinition, chain = 0): Actor => ({
  ...actorOf(`sink:${name}`, role),
  author: authorOfSink(name, chain),
});

export const causesByAuthor = (sinks: readonly SinkDefinition[]): ReadonlyMap<string | undefined, Cause> =>
  new Map(
    sinks.flatMap((sink) => chains.map((chain) => [actorOfSink(sink, chain).author, { sink: sink.name, chain }])),
  );

export function handlerReceiver(sink: SinkDefinition, { handle, batch }: HandlerTarget, access: JobAccess): Receiver {
  const actors = chains.map((chain) => actorOfSink(sink, chain));
  const reader = actorOfSink(sink);
  return async ({ events, chain, signal }) => {
    const [first] = events;
    const actor = actors[chain];
    // The events of a batch may come again in other batches, so only the handler can name its transactions.
    const key = batch === undefined ? ['sink', sink.name, first.id] : ['batch', sink.name];
    await access.attempt(actor ?? reader, key, signal, (tools) => {
      const transaction: typeof tools.transaction = (run, name) => {
        if (actor === undefined) throw new Error(loop);
        if (batch !== undefined && name === undefined) throw new Error(unnamed);
        return tools.transaction(run, name);
      };
      return handle(batch === undefined ? first : events, { ...tools, transaction });
    });
    return undefined;
  };
}

const loop = `${sinkLimits.chain} writes of handlers have led to this event, one causing the next: end the loop, with a filter for example`;
const unnamed = 'a transaction of handleBatch needs a name, by which it counts once: transaction(run, event.id)';
