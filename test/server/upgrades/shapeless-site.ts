/**
 * A start refuses definitions that would hide stored data, unless the site has recorded no shapes, as those of release
 * 0.4.0. Tests use that to get the documents which replicas with older definitions can also leave behind.
 */
import type { Replica } from '../../../replica/replica.ts';
import { writeEach } from '../../../server/deciders/records.ts';

export async function forgetShapes(replica: Replica): Promise<void> {
  const ids = Array.from(replica.watches.reader.all('__shapes'), ({ id }) => id);
  await writeEach(replica, ids, (writer, id) => writer.remove('__shapes', id));
}
