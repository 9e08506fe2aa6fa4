/** Finds the writes that a spoke has received, and that its hub has lost in a rollback (S15). */
import { siteLimits } from '../../../common/limits/linked-sites.ts';
import type { Numbers } from '../../crdt/delta.ts';
import type { Origin } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import type { Message } from '../messages.ts';
import type { HubRecords } from '../records.ts';

/**
 * By origin, the number that the hub must have: all that the spoke has seen, and those of its own writes that the
 * backlog cannot bring back.
 * @param confirmed the hub's numbers of the spoke's origins
 */
export function* neededNumbers(hub: HubRecords, confirmed: Numbers): Steps<Numbers> {
  const own = new Map([...hub.numbers('confirmed')].filter(([origin, at]) => at > (confirmed.get(origin) ?? 0)));
  // A spoke that was restored lacks the last records of an origin.
  const sought = new Set([...own].filter(([origin, at]) => at <= hub.number('previous', origin)).map(([one]) => one));
  for (let count = hub.settings.dropped + 1; sought.size > 0 && count <= hub.newest; count += 1) {
    const delta = hub.record(count)?.delta;
    if (delta && sought.delete(delta.origin)) own.set(delta.origin, delta.context.numberBefore);
    yield;
  }
  return new Map([...hub.numbers('seen'), ...own]);
}

/** The hub's numbers, as far as they are lower. */
export async function lowerNumbers(needed: Numbers, check: (seen: Numbers) => Promise<Message<'checked'>>) {
  const all = [...needed];
  const lower = new Map<Origin, number>();
  for (let from = 0; from < all.length; from += siteLimits.messageItems)
    for (const [origin, number] of (await check(new Map(all.slice(from, from + siteLimits.messageItems)))).lower)
      lower.set(origin, number);
  return lower;
}
