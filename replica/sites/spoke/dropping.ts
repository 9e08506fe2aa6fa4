/**
 * Decides which confirmed records leave the backlog.
 *
 * A confirmed record stays for a week, so that it can be sent again to a hub that was restored from a backup.
 */

import { siteLimits } from '../../../common/limits/linked-sites.ts';
import { logLimits } from '../../../common/limits/log.ts';
import type { Numbers } from '../../crdt/delta.ts';
import type { ListedDocument } from '../messages.ts';
import { backlogKey, type HubRecords, type Settings } from '../records.ts';

/** A record may stay longer than it must by this share of the time. */
const notes = 28;

interface Drops {
  readonly documents: readonly ListedDocument[];
  readonly settings: Partial<Settings>;
}

/** @param confirmed the numbers that the refresh changes */
export function dropsOf(hub: HubRecords, now: number, confirmed: Numbers): Drops {
  const { confirmedMilliseconds, backlogBytes, pageDocuments } = siteLimits;
  // The hub went back, so nothing is known about the age of its confirmations.
  if (hub.goesBack(confirmed)) return { documents: [], settings: { confirmedAt: [] } };
  const { settled, settings } = hub;
  const former = settings.dropped;
  // A time from a clock that was ahead is ignored, or the records would stay until it comes.
  const noted = settings.confirmedAt.filter(([time]) => time <= now + logLimits.clockDriftMilliseconds);
  const [lastTime = Number.NEGATIVE_INFINITY, lastCount = former] = noted.at(-1) ?? [];
  const isNoteDue = settled > lastCount && now - lastTime > confirmedMilliseconds / notes;
  const [, old = 0] = noted.findLast(([time]) => now - time > confirmedMilliseconds) ?? [];
  const isFull = hub.bytes > backlogBytes && hub.bytes - (hub.record(former + 1)?.bytesBefore ?? 0) > backlogBytes;
  const dropped = Math.max(former, Math.min(isFull ? settled : old, settled, former + pageDocuments));
  if (dropped === former && !isNoteDue) return { documents: [], settings: {} };
  const all = isNoteDue ? [...noted, [Math.floor(now), settled] as const] : noted;
  return {
    documents: Array.from({ length: dropped - former }, (_, at) => ({
      ...backlogKey(former + at + 1),
      listed: 'REMOVED',
    })),
    settings: { dropped, confirmedAt: all.filter(([, count]) => count > dropped) },
  };
}
