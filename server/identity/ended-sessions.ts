/** Passes ended sessions to the identity, whichever replica ended them. */

import { endedAtMilliseconds, endedAtSpokeCollection } from '../../access/ended-sessions.ts';
import { siteLimits } from '../../common/limits/linked-sites.ts';
import { spokeOf } from '../../replica/names/spoke-names.ts';
import type { LiveEvent, Replica } from '../../replica/replica.ts';
import { endedSessionsCollection } from '../../replica/values/collections.ts';
import type { Identity } from './identity.ts';

/** @param replica must be ready */
export function watchEndedSessions(replica: Pick<Replica, 'id' | 'hub' | 'live' | 'read'>, identity: Identity): void {
  using view = replica.read();
  const isSpoke = spokeOf(replica.id) !== undefined || replica.hub.status !== undefined;
  const hasOwn = isSpoke || view.count(endedAtSpokeCollection) > 0;
  const lists = [endedSessionsCollection, ...(hasOwn ? [endedAtSpokeCollection] : [])].map((collection) => ({
    collection,
    endedAt: new Map<string, number>(),
  }));
  const latest = new Map<string, number>();
  for (const { collection, endedAt } of lists) {
    const update = ({ change: { inserted, updated, removed } }: LiveEvent) => {
      const written = [...inserted, ...updated].map(({ document }) => document);
      for (const { id } of removed) endedAt.delete(id);
      for (const document of written) endedAt.set(document.id, endedAtMilliseconds(document));
      for (const { id } of [...removed, ...written]) {
        const times = lists.flatMap((list) => list.endedAt.get(id) ?? []);
        if (times.length === 0) latest.delete(id);
        else latest.set(id, Math.max(...times));
      }
      identity.endSessions(latest);
    };
    update(replica.live({ collection, filter: undefined, order: [], first: undefined }, update).first());
  }
}

/**
 * Before a site becomes a spoke, it copies the sessions that it has ended into its own list, because the hub's list
 * takes the place of the shared one (S22).
 */
export async function keepEndedSessions(replica: Pick<Replica, 'hub' | 'read' | 'begin' | 'commit'>): Promise<void> {
  if (replica.hub.status !== undefined) return;
  using view = replica.read();
  const subjects = Array.from(view.all(endedSessionsCollection), ({ id }) => id);
  while (subjects.length > 0) {
    const some = subjects.splice(0, siteLimits.pageDocuments);
    const transaction = replica.begin();
    try {
      transaction.request((writer) => {
        for (const subject of some) {
          writer.upsert(endedAtSpokeCollection, subject, {}, 'MERGE', () => false);
          writer.remove(endedSessionsCollection, subject);
        }
        return some;
      });
      await replica.commit(transaction);
    } finally {
      transaction.close();
    }
  }
}
