/** Starts the migrations of clients/migrations/ that are due. A device without old data never loads their chunk. */
import { ignore } from '../../../common/ignore.ts';
import type { Connection } from '../../connection/connection.ts';
import { loadErrorOf, RequestError } from '../../connection/request-error.ts';
import { Retry } from '../../connection/retry.ts';
import { statusOf } from '../../connection/status.ts';
import { idsIn } from '../../connection/token-claims.ts';
import { subjectOf, type User, userOf } from '../../connection/users.ts';
import type { inheritMisnamed } from '../../migrations/device/misnamed-store.ts';
import type { migrateOperations, migrateRefusals } from '../../migrations/device/operations.ts';
import { hasTanStackWrites, isOldOperation } from '../../migrations/old-data.ts';
import type { migrateTanStackWrites } from '../../migrations/tanstack-writes.ts';
import { Outbox } from '../../outbox/outbox.ts';
import { storedWritesOf } from '../../outbox/stored-writes.ts';
import type { WriteStore } from '../../outbox/write-store.ts';
import { Database, databaseNames } from '../../storage/database.ts';
import type { DeviceStorage } from '../../storage/storage.ts';
import { layout } from '../../tanstack-db/stored-copy.ts';
import { storedManifest } from '../rows/confirmed-copy.ts';
import { devicePrefix, partOf } from '../storage/user-storage.ts';

export interface MigrationCode {
  readonly inheritMisnamed: typeof inheritMisnamed;
  readonly migrateOperations: typeof migrateOperations;
  readonly migrateRefusals: typeof migrateRefusals;
  readonly migrateTanStackWrites: typeof migrateTanStackWrites;
}

export interface MigrationParts {
  readonly connection: Connection;
  /** `load` throws a RequestError while the chunk cannot be had. */
  readonly chunk: { load(): Promise<MigrationCode> };
  readonly signal: AbortSignal;
}

interface StoresParts extends Omit<MigrationParts, 'signal'> {
  readonly storage: DeviceStorage;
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
export function migrateStoredOperations(parts: MigrationParts, store: WriteStore, part: DeviceStorage): void {
  let isDue = false;
  store.subscribe((changes) => {
    if (isDue || parts.signal.aborted || ![...changes.values()].some((write) => write && isOldOperation(write))) return;
    isDue = true;
    const lastToken = store.answer?.token;
    // The sync may replace the manifest while the chunk loads.
    const stored = storedManifest(part).catch(ignore);
    const release = Outbox.of(parts.connection).hold();
    parts.signal.addEventListener('abort', release);
    void withCode(parts, async (code) => {
      await code.migrateOperations(store, { lastToken, manifest: (await stored)?.manifest });
      isDue = false;
      release();
    });
  });
}

/**
 * Migrates the stores of other names than the user's. What fails is due again at the next start.
 * @returns when the user's session may open
 */
export async function migrateOtherStores(parts: StoresParts, user: User): Promise<void> {
  await inheritIfMisnamed(parts, user).catch(ignore);
  migrateRefusalsOfOthers(parts, user).catch(ignore);
}

async function inheritIfMisnamed({ connection, chunk, storage }: StoresParts, user: User): Promise<void> {
  const { latest } = connection.bulkParts.users;
  const sub = latest?.user === user ? idsIn(latest.accessToken ?? '').get('sub') : undefined;
  if (sub === undefined || subjectOf(user) === undefined || sub === subjectOf(user)) return;
  const stored = await storedManifest(partOf(storage, userOf(sub)));
  if (userOf(stored?.manifest.subject) === user) await (await chunk.load()).inheritMisnamed(storage, userOf(sub), user);
}

async function migrateRefusalsOfOthers({ connection, chunk, storage }: StoresParts, user: User): Promise<void> {
  const { lifetime } = connection;
  if (lifetime.aborted) return;
  for (const key of (await storage.read(devicePrefix)).keys()) {
    if (key === devicePrefix + user || lifetime.aborted) continue;
    const part = partOf(storage, key.slice(devicePrefix.length));
    const isDue = (await storedWritesOf(part)).some((write) => write.state === 'refused' && isOldOperation(write));
    const code = isDue ? await chunk.load() : undefined;
    if (!lifetime.aborted) await code?.migrateRefusals(part);
  }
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
