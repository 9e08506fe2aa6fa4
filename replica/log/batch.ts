/** Prepares transactions for a log: encodes their deltas together, and adds what admission needs. */

import { invariant } from '../../common/invariant.ts';
import { encodeBatch, fieldsFormat } from '../codec/delta-codec.ts';
import type { Delta } from '../crdt/delta.ts';
import type { LogId, Origin } from '../crdt/version.ts';
import type { Steps } from '../environment/turns.ts';
import { baseFormat } from './formats.ts';
import type { Batch, LogEntry, OfferedTransaction } from './log.ts';

export interface Offer {
  readonly delta: Delta;
  readonly isOverdue: boolean;
}

/** @param log the log to append to @param format the site's format */
export function* batchOf(log: LogId, offers: readonly Offer[], format = baseFormat): Steps<Batch> {
  const deltas = offers.map(({ delta }) => delta);
  const { shared, frames } = yield* encodeBatch(log, deltas, fieldsFormat);
  const transactions = offers.map(({ delta, isOverdue }, index): OfferedTransaction => {
    const { origin, number, context } = delta;
    const frame = frames[index];
    invariant(frame !== undefined, 'a batch has a frame for each delta');
    return {
      origin,
      number,
      numberBefore: context.numberBefore,
      frame,
      seen: context.others,
      isOverdue,
    };
  });
  return { format, shared, transactions };
}

/**
 * Pairs each entry of an append with the offered deltas that it holds, so that nobody has to decode them. Undefined if
 * an entry holds others.
 * @param entries of one append, in order
 */
export function* offeredIn(
  entries: readonly LogEntry[],
  offers: readonly Offer[],
): Generator<readonly [LogEntry, readonly Delta[] | undefined]> {
  let from = 0;
  for (const entry of entries) {
    const { origin, firstNumber } = entry;
    while (from < offers.length && !isOf(offers[from], origin, firstNumber)) from += 1;
    const deltas = offers.slice(from, from + entry.count).map(({ delta }) => delta);
    yield [entry, deltas.length === entry.count ? deltas : undefined];
    from += entry.count;
  }
}

const isOf = (offer: Offer | undefined, origin: Origin, number: number): boolean =>
  offer?.delta.number === number && offer.delta.origin === origin;
