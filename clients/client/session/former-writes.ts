/**
 * For an app that moves from TanStack DB to the client. Released adapters stored unsent writes beside the rows of each
 * collection, where the outbox does not look.
 */
import type { Connection } from '../../connection/connection.ts';
import { loadErrorOf, RequestError } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import { statusOf } from '../../connection/status.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { Database, databaseNames } from '../../storage/database.ts';
import { layout } from '../../tanstack-db/stored-copy.ts';
import type { OptionalChunks, OptionalCode } from './optional-code.ts';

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

interface FormerDatabase {
  readonly name: string;
  readonly collection: string;
  readonly database: Database;
}

/** Resolves after the first attempt, so that a missing chunk does not hold back all writes. */
async function adoptFormerWrites(
  connection: Connection,
  collections: readonly string[],
  chunks: OptionalChunks,
): Promise<void> {
  const { lifetime } = connection;
  const databases = await formerDatabasesOf(collections);
  if (databases.length === 0) return;
  const status = statusOf(connection).part();
  const attempt = async (): Promise<void> => {
    const code = await chunks.formerWrites.load().catch(loadErrorOf);
    if (code instanceof RequestError) {
      status.set({ error: code });
      return retry.schedule();
    }
    status.close();
    await Promise.allSettled(databases.map((former) => adopt(connection, former, code)));
  };
  const retry = new Retry(attempt, { firstMilliseconds: 3_000, signal: lifetime });
  await attempt();
}

/** A database that cannot be read is left out, and keeps its writes for the next start. */
async function formerDatabasesOf(collections: readonly string[]): Promise<readonly FormerDatabase[]> {
  const open = async (name: string): Promise<readonly FormerDatabase[]> => {
    const collection = collections.find((each) => name.startsWith(`${each} `));
    if (collection === undefined) return [];
    const database = new Database(name, layout);
    // This throws if the app has given such a name to a database with other stores.
    await database.transact('readonly', () => undefined);
    return [{ name, collection, database }];
  };
  const names = await databaseNames().catch(() => []);
  const found = await Promise.all(names.map((name) => open(name).catch(() => [])));
  return found.flat();
}

async function adopt(
  connection: Connection,
  { name, collection, database }: FormerDatabase,
  { adoptReleased }: OptionalCode['formerWrites'],
): Promise<void> {
  const outbox = Outbox.of(connection);
  const { store, loaded } = outbox.open(name.slice(collection.length + 1));
  const common = { source: name, collection, counters: undefined, address: connection.lastAddress };
  const adopted = Promise.allSettled([loaded, adoptReleased(database, store, common)]);
  await outbox.awaitStored({ name, waiting() {} }, adopted);
}
