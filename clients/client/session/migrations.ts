/** Starts the migrations of clients/migrations/ that are due. A device without old data never loads their chunk. */
import { ignore } from '../../../common/ignore.ts';
import type { Connection } from '../../connection/connection.ts';
import { loadErrorOf, RequestError } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import { statusOf } from '../../connection/status.ts';
import { hasTanStackWrites, isOldOperation } from '../../migrations/old-data.ts';
import type { migrateOperations } from '../../migrations/operations.ts';
import type { migrateTanStackWrites } from '../../migrations/tanstack-writes.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { isJudged } from '../../outbox/outbox-write.ts';
import { toldClaims } from '../../outbox/write-claims.ts';
import type { WriteStore } from '../../outbox/write-store.ts';
import { Database, databaseNames } from '../../storage/database.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { layout } from '../../tanstack-db/stored-copy.ts';
import { storedManifest } from '../rows/confirmed-copy.ts';

export interface MigrationCode {
  readonly migrateOperations: typeof migrateOperations;
  readonly migrateTanStackWrites: typeof migrateTanStackWrites;
}

export interface MigrationParts {
  readonly connection: Connection;
  /** `load` throws a RequestError while the chunk cannot be had. */
  readonly chunk: { load(): Promise<MigrationCode> };
  readonly signal: AbortSignal;
}

/** Tries until the chunk has loaded, and shows its failure meanwhile. Resolves after the first attempt. */
async function withCode(
  { connection, chunk, signal }: MigrationParts,
  migrate: (code: MigrationCode) => Promise<unknown>,
) {
  const status = statusOf(connection).part();
  signal.addEventListener('abort', () => status.close());
  const attempt = async (): Promise<void> => {
    const code = await chunk.load().catch(loadErrorOf);
    if (code instanceof RequestError) {
      status.set({ error: code });
      return retry.schedule();
    }
    status.close();
    if (!signal.aborted) await migrate(code);
  };
  const retry = new Retry(attempt, { firstMilliseconds: 3_000, signal });
  await attempt();
}

/** Migrates each old mutation as soon as the store has read it. The device shows it meanwhile, but sends nothing. */
export function migrateStoredOperations(parts: MigrationParts, store: WriteStore): void {
  let isDue = false;
  store.subscribe((changes) => {
    if (isDue || parts.signal.aborted || ![...changes.values()].some((write) => write && isOldOperation(write))) return;
    isDue = true;
    const lastToken = store.answer?.token;
    const release = Outbox.of(parts.connection).hold();
    parts.signal.addEventListener('abort', release);
    void withCode(parts, async (code) => {
      await code.migrateOperations(store, lastToken);
      isDue = false;
      release();
    });
  });
}

/**
 * Gives the mutations of 0.4.0 the claims with which the device has shown them. Call it before the sync replaces the
 * manifest.
 */
export async function addClaims(store: WriteStore, storage: DeviceStorage): Promise<void> {
  const keys = [...store.writes.values()].flatMap((write) => (write.claims || isJudged(write) ? [] : write.key));
  const stored = keys.length > 0 ? await storedManifest(storage).catch(ignore) : undefined;
  const claims = stored && toldClaims(stored.manifest);
  if (claims) await store.update(keys, (writes) => new Map(writes.map((write) => [write.key, { ...write, claims }])));
}

/**
 * For an app that moves from TanStack DB to the client. The adapter's writes do not name their site. So a client takes
 * only those to the collections of its `sync`, or with `autoSync` to those of its manifest. Later writes wait for the
 * first attempt, so that a missing chunk does not hold them back for ever.
 */
export function formerWritesAdopter(
  connection: Connection,
  chunk: MigrationParts['chunk'],
): (names: readonly string[]) => void {
  const seen = new Set<string>();
  return (names) => {
    const added = names.filter((name) => !seen.has(name));
    for (const name of added) seen.add(name);
    const parts = { connection, chunk, signal: connection.lifetime };
    if (added.length > 0) void adoptFormerWrites(parts, added).finally(Outbox.of(connection).hold());
  };
}

interface FormerDatabase {
  readonly name: string;
  readonly collection: string;
  readonly database: Database;
  /** Otherwise its writes are in the outbox's own store. */
  readonly hasWrites: boolean;
}

async function adoptFormerWrites(parts: MigrationParts, collections: readonly string[]): Promise<void> {
  const databases = await formerDatabasesOf(collections);
  const adoptAll = (code?: MigrationCode) =>
    Promise.allSettled(databases.map((former) => adopt(parts.connection, former, code)));
  await (databases.some(({ hasWrites }) => hasWrites) ? withCode(parts, adoptAll) : adoptAll());
}

/** A database that cannot be read is left out, and keeps its writes for the next start. */
async function formerDatabasesOf(collections: readonly string[]): Promise<readonly FormerDatabase[]> {
  const open = async (name: string): Promise<readonly FormerDatabase[]> => {
    const collection = collections.find((each) => name.startsWith(`${each} `));
    if (collection === undefined) return [];
    const database = new Database(name, layout);
    // This throws if the app has given such a name to a database with other stores.
    return [{ name, collection, database, hasWrites: await hasTanStackWrites(database) }];
  };
  const names = await databaseNames().catch(() => []);
  const found = await Promise.all(names.map((name) => open(name).catch(() => [])));
  return found.flat();
}

async function adopt(
  connection: Connection,
  { name, collection, database }: FormerDatabase,
  code: MigrationCode | undefined,
): Promise<void> {
  const outbox = Outbox.of(connection);
  const { store, loaded } = outbox.open(name.slice(collection.length + 1));
  const common = { source: name, collection, counters: undefined, address: connection.lastAddress };
  const adopted = Promise.allSettled([loaded, code?.migrateTanStackWrites(database, store, common)]);
  await outbox.awaitStored({ name, waiting() {} }, adopted);
}
