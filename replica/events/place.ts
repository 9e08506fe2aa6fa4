/**
 * Places among the events of a sink.
 * Why a chain hash beside the count: healing may put other events before one, so a count alone could skip them.
 */
import { BadUserInputError } from '../../common/errors.ts';
import type { EventCursor } from '../events.ts';
import { sha1 } from '../log/sealed.ts';

export interface Place {
  /** How many events of the sink are before it. */
  readonly count: number;
  /** A hash of the names of their transactions, in their order. */
  readonly chain: string;
}

const chainDigits = 16;
const cursorPattern = /^(0|[1-9]\d{0,14})-([0-9a-f]{16})$/;

const linked = (before: string, transaction: string): string => sha1(`${before} ${transaction}`).slice(0, chainDigits);

/** @param transaction the name of the one that began the sink */
export const placeAtStart = (sink: string, transaction: string): Place => ({
  count: 0,
  chain: linked(sink, transaction),
});

/** @param transaction the name of the one whose event follows the place */
export const placeAfter = ({ count, chain }: Place, transaction: string): Place => ({
  count: count + 1,
  chain: linked(chain, transaction),
});

export const cursorOf = ({ count, chain }: Place): EventCursor => `${count}-${chain}`;

/** @throws {BadUserInputError} */
export function placeOf(cursor: EventCursor): Place {
  const [, count, chain] = cursorPattern.exec(cursor) ?? [];
  if (chain === undefined) throw new BadUserInputError('after', 'this is not a cursor: give that of an event');
  return { count: Number(count), chain };
}
