/**
 * Subjects whose sessions were ended: tokens that were issued to them before are refused. Each subject has a document
 * in a system collection, so that every replica learns of it from the log. Its sessions ended when the document was
 * last written.
 */

import { millisecondsOf } from '../replica/crdt/clock.ts';
import { updatedAt } from '../replica/crdt/document.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';

/** S22. At a spoke, `__endedSessions` is the hub's. What the spoke's own admin ends stays here, and holds only here. */
export const endedAtSpokeCollection = '__endedAtSpoke';

/** In milliseconds since 1970. */
export const endedAtMilliseconds = ({ state }: StoredDocument): number => millisecondsOf(updatedAt(state));
