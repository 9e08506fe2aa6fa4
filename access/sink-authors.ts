/**
 * The authors of the writes that the handlers of sinks make.
 *
 * An author is a hash of the sink's name and of the number of handlers' writes that led to this one. So the next
 * handler knows the length of that chain, and handlers cannot trigger each other for ever.
 */
import { sinkLimits } from '../common/limits/sinks.ts';
import { memoized } from '../common/memoized.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { authorOfJob } from './author.ts';

/** How many writes of handlers can lead to a write, itself included. */
export const chains: readonly number[] = Array.from({ length: sinkLimits.chain }, (_, index) => index + 1);

export const authorOfSink = (name: string, chain: number): string => authorOfJob(`sink:${name}:${chain}`);

export const authorsOfSinks = memoized(
  ({ sinks = [] }: Definitions): ReadonlySet<string | undefined> =>
    new Set(sinks.flatMap(({ name }) => chains.map((chain) => authorOfSink(name, chain)))),
);
