/** Opens the copy of a store as an embedded site, which reaches no Redis and runs no jobs. */

import { ConfigurationError } from '../../common/errors.ts';
import { restorerName } from '../../replica/forgetting.ts';
import { detachCopy, type FolderSummary } from '../../replica/lmdb/copy.ts';
import type { Replica } from '../../replica/replica.ts';
import { turns } from '../../replica/store/machine.ts';
import { openStore } from '../../replica/store/store.ts';

/** The copy of a replica's store is an embedded site afterwards. @throws {ConfigurationError} it does not open */
export async function openEmbedded<Result>(
  folder: string,
  { kind, namespace }: FolderSummary,
  use: (replica: Replica) => Promise<Result>,
): Promise<Result> {
  if (kind === 'REPLICA') await detachCopy(folder, turns);
  // A replica that cannot read its state logs that, and waits for a better one.
  const { promise: failed, reject: fail } = Promise.withResolvers<never>();
  failed.catch(() => {});
  const error = (_: object, problem: string) => fail(new ConfigurationError([`The backup does not open: ${problem}`]));
  const store = await openStore({ folder, namespace, name: restorerName, logger: { info() {}, warn() {}, error } });
  try {
    await Promise.race([store.replica.ready, failed]);
    return await use(store.replica);
  } finally {
    await store.close();
  }
}
