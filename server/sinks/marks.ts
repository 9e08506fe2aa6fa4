/**
 * No rule can judge an erased document, and the site does not know who has read it. So each change comes with a
 * mark, and an erasure names only marks. These say nothing to a reader who never got the document.
 */
import { createHmac } from 'node:crypto';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import type { ChangeEvent } from '../../replica/events.ts';
import type { Replica } from '../../replica/replica.ts';
import { openLastingKey } from '../deciders/lasting-key.ts';
import { erasureActor } from '../jobs/tools.ts';

export type MarkOf = (name: DocumentName) => string;

/** Makes the site's key, unless it has one. @throws {StoreUnavailableError} */
export async function openMarks(replica: Replica, random: (bytes: number) => Uint8Array): Promise<MarkOf> {
  // The key never changes, as a reader may keep a copy for any time.
  const secret = await openLastingKey(replica, '__feedMarks', random);
  return ({ collection, id }) =>
    createHmac('sha256', secret).update(`${collection}\0${id}`).digest('base64url').slice(0, 22);
}

/** Leaves out the earlier changes that an erasure has emptied: they would tell when a hidden document was written. */
export const erasedIn = ({ author, changes }: ChangeEvent): readonly DocumentName[] =>
  author === erasureActor.author ? changes.filter(({ isErased, kind }) => isErased && kind === 'removed') : [];
