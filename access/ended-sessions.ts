/**
 * Subjects whose sessions were ended: tokens that were issued to them before are refused. Each subject has a document
 * in a system collection, so that every replica learns of it from the log. Its sessions ended when the document was
 * last written. A write that repeats an earlier end, as after a restore, states that time in the field `endedAt`.
 */

import { millisecondsOf } from '../replica/crdt/clock.ts';
import { stampsInNode } from '../replica/crdt/document.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';

/**
 * The sessions that a spoke's own admin has ended, which holds only at that spoke. It may not write to the hub's
 * `__endedSessions`, or it could revoke other spokes (S22).
 */
export const endedAtSpokeCollection = '__endedAtSpoke';

/** In milliseconds since 1970. */
export function endedAtMilliseconds({ state }: Pick<StoredDocument, 'state'>): number {
  const stated = state.root.map?.get('endedAt')?.registers ?? [];
  const times = stampsInNode(state.root).map(({ origin, number, time }) => {
    const own = stated.find(({ stamp }) => stamp.origin === origin && stamp.number === number);
    return own ? Number(own.value) : millisecondsOf(time);
  });
  return Math.max(0, ...times);
}
