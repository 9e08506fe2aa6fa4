/** Replaces the state by a prefix that was loaded beside it (P48). */
import { HistoryUnavailableError } from '../../common/errors.ts';
import type { Steps } from '../environment/turns.ts';
import type { KeptTransaction } from '../history/kept-entries.ts';
import { recut, stagedAgain } from '../history/staged.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import { ReplicaState } from '../state/state.ts';
import { voidedSince, withoutVoid } from '../sync/healing/lost-rulings.ts';
import type { Parts } from './wiring.ts';

/** Reads the results of all live queries from a prefix that differs too much for a list of changes. */
export function prepareSwap({ readers }: Parts, prefix: Prefix): Steps<void> {
  // Nobody opens a view of it, so it needs no clock.
  const { durable } = new ReplicaState({ prefix, now: () => 0, viewMilliseconds: 0 });
  return readers.live.readSuccessors(durable);
}

/**
 * P48. Replaces the state in one turn. Transactions that were applied, journaled or staged here and that the new prefix
 * lacks are sent again. They stay visible if everything that they saw is here.
 * @param changed documents that differ between the two prefixes; undefined after `prepareSwap`
 * @param lacking transactions that were applied here and that the new prefix lacks
 */
export function swapPrefix(
  { state, applier, unsent, outbox, readers, seen }: Parts,
  prefix: Prefix,
  changed: readonly (readonly [collection: string, id: string])[] | undefined,
  lacking: readonly KeptTransaction[],
): void {
  const { prefix: former } = state;
  if (unsent.isEmpty) seen.clear();
  for (const { marks } of former.kept.histories()) seen.addPrefix(marks);
  seen.addPrefix(former.marks);
  for (const { origin, number } of unsent.within(prefix.origins))
    if (!prefix.wentOnWithout(origin, number)) unsent.cameBack(origin, number, state);
  // The prefix counts these numbers as applied, but the log skipped them.
  applier.goOnWithout(new Map(prefix.skipped.map(({ origin, upTo }) => [origin, upTo])));
  applier.reportVoid(voidedSince(former, prefix).map((delta) => stagedAgain({ delta, context: undefined })));
  const resent = withoutVoid(lacking, former)
    .filter(({ delta }) => !unsent.get(delta.origin, delta.number))
    .map((transaction) => stagedAgain(transaction));
  const cut = seen.cutterFor(prefix.history);
  outbox.rebase(resent, (transaction) => recut(transaction, cut));
  prefix.kept.goOnFrom(former.kept);
  const pending = Array.from(unsent.pending(), ({ transaction }) => transaction);
  const next = { prefix, journaled: unsent.reveal(prefix.origins), pending };
  if (changed === undefined) state.replace(next);
  else state.swap(next, changed);
  readers.feed.end(new HistoryUnavailableError('the log does not continue where this replica stopped reading'));
}
