/**
 * Subjects whose sessions were ended: tokens that were issued to them before are refused. Each subject has a document
 * in a system collection, so that every replica learns of it from the log. Its sessions ended when the document was
 * last written.
 */

import { millisecondsOf } from '../replica/crdt/clock.ts';
import { updatedAt } from '../replica/crdt/document.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';

/**
 * The sessions that a spoke's own admin has ended, which holds only at that spoke. It may not write to the hub's
 * `__endedSessions`, or it could revoke other spokes (S22).
 */
export const endedAtSpokeCollection = '__endedAtSpoke';

/** In milliseconds since 1970. */
export const endedAtMilliseconds = ({ state }: StoredDocument): number => millisecondsOf(updatedAt(state));
