/**
 * No rule can judge an erased document, and the site does not know who has read it. So each change comes with a
 * mark, and an erasure names only marks. These say nothing to a reader who never got the document.
 */
import { createHmac } from 'node:crypto';
import { putRecord } from '../../access/erasure.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { ChangeEvent } from '../../replica/events.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { writeEach } from '../deciders/records.ts';
import { erasureActor } from '../jobs/tools.ts';

/** The key never changes, as a reader may keep a copy for any time. */
const key = { collection: '__feedMarks', id: 'key' } as const;

const secretIn = (record: StoredDocument | undefined) => record && valueAt(record.state, ['secret']);

export type MarkOf = (name: DocumentName) => string;

/** Makes the site's key, unless it has one. @throws {StoreUnavailableError} */
export async function openMarks(replica: Replica, random: (bytes: number) => Uint8Array): Promise<MarkOf> {
  let secret = secretIn(replica.watches.reader.get(key.collection, key.id));
  if (secret === undefined)
    await writeEach(replica, [key], (writer, { collection, id }) => {
      // Two replicas must not each make a key.
      writer.require(collection, id);
      secret = secretIn(writer.stored(collection, id)) ?? Buffer.from(random(32)).toString('base64url');
      putRecord(writer, collection, id, { secret });
    });
  return ({ collection, id }) =>
    createHmac('sha256', String(secret)).update(`${collection}\0${id}`).digest('base64url').slice(0, 22);
}

/** Leaves out the earlier changes that an erasure has emptied: they would tell when a hidden document was written. */
export const erasedIn = ({ author, changes }: ChangeEvent): readonly DocumentName[] =>
  author === erasureActor.author ? changes.filter(({ isErased, kind }) => isErased && kind === 'removed') : [];
