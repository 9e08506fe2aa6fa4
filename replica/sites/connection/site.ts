/** What both ends of a link need of their own site. */

import { LogUnavailableError } from '../../../common/errors.ts';
import type { Logger } from '../../../common/logger.ts';
import type { HybridClock } from '../../crdt/clock.ts';
import type { Delta } from '../../crdt/delta.ts';
import type { Origin } from '../../crdt/version.ts';
import type { Timers } from '../../environment/timers.ts';
import type { Turns } from '../../environment/turns.ts';
import { batchOf, offeredIn } from '../../log/batch.ts';
import type { Log } from '../../log/log.ts';
import type { Selection } from '../../query/filters/selection.ts';
import { asStored, type StoredDocument } from '../../query/stored-document.ts';
import type { TokenWaits } from '../../readers/token-waits.ts';
import type { HubCollections } from '../../sites.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { IdRange } from '../../state/prefix/states.ts';
import type { ReplicaState } from '../../state/state.ts';
import type { Follower } from '../../sync/follower.ts';
import type { Link } from '../../sync/link.ts';
import type { SiteFormat } from '../../sync/site-format.ts';
import { compareStrings } from '../../values/value.ts';

export interface OwnSite {
  readonly state: ReplicaState;
  readonly log: Log;
  readonly link: Link;
  readonly follower: Pick<Follower, 'offer' | 'catchUp'>;
  readonly format: Pick<SiteFormat, 'written' | 'ensure'>;
  readonly waits: Pick<TokenWaits, 'until'>;
  readonly secret: string;
  readonly clock: HybridClock;
  readonly timers: Timers;
  readonly turns: Turns;
  readonly logger: Logger;
}

export interface HubSite extends OwnSite {
  readonly hubCollections: () => HubCollections | undefined;
  readonly newOrigin: () => Origin;
}

/**
 * Appends to the log directly, so that nothing is journaled, and applies what the log took (S12).
 * @param prefix the one that the deltas were made for
 * @returns whether the log has all of them
 * @throws {LogUnavailableError} @throws {LogReplacedError} @throws {StoreUnavailableError}
 */
export async function appendDirectly(site: OwnSite, prefix: Prefix, deltas: readonly Delta[], isOverdue = false) {
  const { state, log, link, follower, format, secret, turns } = site;
  await format.ensure(prefix.head.log);
  const offers = deltas.map((delta) => ({ delta, isOverdue }));
  const batch = await turns.inBackground(batchOf(prefix.head.log, offers, format.written));
  if (link.kind !== 'attached' || state.prefix !== prefix)
    throw new LogUnavailableError('the log takes no writes now', true);
  for (const [entry, offered] of offeredIn(await log.append(batch, prefix.head, secret), offers))
    follower.offer(entry, offered);
  const hasAll = () => deltas.every(({ origin, number }) => number <= (prefix.origins.get(origin) ?? 0));
  if (!hasAll()) await follower.catchUp();
  return hasAll();
}

/** The matches of a range in the log's state, in the order of their ids. Each list is read when it is asked for. */
export function* matchesIn(prefix: Prefix, range: IdRange, selection: Selection): Generator<readonly StoredDocument[]> {
  for (let { after } = range; ;) {
    const { matches, last } = prefix.documents.range({ ...range, after }, selection);
    // D14. Two sites may have different defaults, so they compare what they store.
    yield matches.map(asStored).sort((a, b) => compareStrings(a.id, b.id));
    if (last === undefined || last === range.upTo) return;
    after = last;
  }
}
