/** A random secret in the site's log. All replicas share it, and it never changes. */
import { putRecord } from '../../access/erasure.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { writeEach } from './records.ts';

const id = 'key';

export function secretIn(record: StoredDocument | undefined): string | undefined {
  const secret = record && valueAt(record.state, ['secret']);
  return typeof secret === 'string' ? secret : undefined;
}

export const lastingKeyIn = (replica: Replica, collection: string): string | undefined =>
  secretIn(replica.watches.reader.get(collection, id));

/** Makes the key, unless the site has it. @throws {StoreUnavailableError} */
export async function openLastingKey(
  replica: Replica,
  collection: string,
  random: (bytes: number) => Uint8Array,
): Promise<string> {
  const known = lastingKeyIn(replica, collection);
  if (known !== undefined) return known;
  let secret = '';
  await writeEach(replica, [id], (writer) => {
    // Two replicas must not each make a key.
    writer.require(collection, id);
    secret = secretIn(writer.stored(collection, id)) ?? Buffer.from(random(32)).toString('base64url');
    putRecord(writer, collection, id, { secret });
  });
  return secret;
}
