/**
 * For an app that moves from TanStack DB to the client. Released adapters stored unsent writes beside the rows of each
 * collection, where the outbox does not look.
 */
import type { Connection } from '../connection/connection.ts';
import { Outbox } from '../outbox/outbox.ts';
import { Database, databaseNames } from '../storage/database.ts';
import { layout } from '../tanstack-db/stored-copy.ts';
import type { ChunkLoader } from './chunk-loader.ts';

/** @param collections those that the client syncs. The writes do not name their site, so others may be for another. */
export async function adoptFormerWrites(
  connection: Connection,
  collections: readonly string[],
  chunk: ChunkLoader,
): Promise<void> {
  const outbox = Outbox.of(connection);

  async function adopt(name: string): Promise<void> {
    const collection = collections.find((each) => name.startsWith(`${each} `));
    if (collection === undefined) return;
    const database = new Database(name, layout);
    // This throws if the app has given such a name to a database with other stores.
    await database.transact('readonly', () => undefined);
    const { adoptReleased } = await chunk.load();
    const { store, loaded } = outbox.open(name.slice(collection.length + 1));
    const common = { source: name, collection, counters: undefined, address: connection.lastAddress };
    await outbox.awaitStored(
      { name, waiting() {} },
      Promise.allSettled([loaded, adoptReleased(database, store, common)]),
    );
  }

  // What cannot be read stays for the next start.
  await Promise.allSettled((await databaseNames().catch(() => [])).map(adopt));
}
