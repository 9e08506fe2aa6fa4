/**
 * For an app that moves from TanStack DB to the client. Released adapters stored unsent writes beside the rows of each
 * collection, where the outbox does not look.
 */
import type { Connection } from '../../connection/connection.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { Database, databaseNames } from '../../storage/database.ts';
import { layout } from '../../tanstack-db/stored-copy.ts';
import type { OptionalChunks } from './optional-code.ts';

/**
 * The writes do not name their site. So a client takes only those to the collections of its `sync`, or with `autoSync`
 * to those of its manifest. Later writes wait meanwhile.
 */
export function formerWritesAdopter(
  connection: Connection,
  chunks: OptionalChunks,
): (names: readonly string[]) => void {
  const seen = new Set<string>();
  return (names) => {
    const added = names.filter((name) => !seen.has(name));
    for (const name of added) seen.add(name);
    if (added.length > 0) void adoptFormerWrites(connection, added, chunks).finally(Outbox.of(connection).hold());
  };
}

async function adoptFormerWrites(
  connection: Connection,
  collections: readonly string[],
  chunks: OptionalChunks,
): Promise<void> {
  const outbox = Outbox.of(connection);

  async function adopt(name: string): Promise<void> {
    const collection = collections.find((each) => name.startsWith(`${each} `));
    if (collection === undefined) return;
    const database = new Database(name, layout);
    // This throws if the app has given such a name to a database with other stores.
    await database.transact('readonly', () => undefined);
    const { adoptReleased } = await chunks.formerWrites.load();
    const { store, loaded } = outbox.open(name.slice(collection.length + 1));
    const common = { source: name, collection, counters: undefined, address: connection.lastAddress };
    await outbox.awaitStored(
      { name, waiting() {} },
      Promise.allSettled([loaded, adoptReleased(database, store, common)]),
    );
  }

  // A database that cannot be read keeps its writes for the next start.
  await Promise.allSettled((await databaseNames().catch(() => [])).map(adopt));
}
