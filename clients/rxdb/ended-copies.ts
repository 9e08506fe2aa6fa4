/**
 * V7. Deletes the documents of users whose sessions have ended, but for those with unsent edits. An app closes a user's
 * database at the sign-out, so this also opens the storage of databases that the page has not opened.
 */
import {
  createRevision,
  getAllCollectionDocuments,
  getSingleDocument,
  getWrappedStorageInstance,
  INTERNAL_STORAGE_NAME,
  INTERNAL_STORE_SCHEMA,
  type InternalStoreCollectionDocType,
  type InternalStoreDocType,
  type RxCollection,
  type RxDatabase,
  type RxStorageInstance,
} from 'rxdb';
import type { HasEnded } from '../connection/ended-sessions.ts';
import { isProgress } from '../migrations/rxdb-progress.ts';
import { storedUsers } from '../outbox/last-user.ts';
import { exclusively } from '../storage/tabs.ts';
import { type CheckpointDocument, checkpointId, withoutTokens } from './checkpoint.ts';
import { hasOwnerLeft, storePrefix } from './owner.ts';
import { idsOf } from './progress.ts';
import { type StoredPlace, withStorage } from './storages.ts';
import { StoredDocuments } from './stored-documents.ts';

type Description = InternalStoreCollectionDocType['data'];
type CheckpointStorage = RxStorageInstance<CheckpointDocument, unknown, unknown>;

export const lockNameOf = (database: string, collection: string): string => `${database} tideline ${collection}`;

/** The lock names of the collections that this page replicates. Each forgets between its own steps. */
const replicated = new Set<{ readonly lockName: string }>();

/** Makes a checkpoint load all documents again. @returns the documents of its unfinished pushes */
async function restartCheckpoint(storage: CheckpointStorage, token: string): Promise<readonly string[]> {
  const previous = await getSingleDocument(storage, checkpointId);
  const stored = previous?.checkpointData;
  if (!previous || !isProgress(stored)) return [];
  const document = { ...previous, _rev: createRevision(token, previous), checkpointData: withoutTokens(stored) };
  const [error] = (await storage.bulkWrite([{ previous, document }], 'tideline')).error;
  if (error) throw new Error(`cannot store the checkpoint of ${storage.collectionName}`, { cause: error });
  return [stored.push ?? [], stored.postponed ?? []].flat().flatMap((push) => [...idsOf(push)]);
}

async function restartCheckpoints(place: StoredPlace, { connectedStorages }: Description): Promise<Set<string>> {
  const pushed = new Set<string>();
  for (const { collectionName, schema } of connectedStorages)
    await withStorage<CheckpointDocument>(place, collectionName, schema, async (storage) => {
      for (const id of await restartCheckpoint(storage, place.host.token)) pushed.add(id);
    });
  return pushed;
}

/** The checkpoints come first, so that after a crash none claims a document that is gone. */
async function forget(place: StoredPlace, description: Description): Promise<void> {
  const { host, databaseName } = place;
  const { name, schema } = description;
  const pushed = await restartCheckpoints(place, description);
  // Only its own storage tells an open collection's queries.
  const open = databaseName === host.name ? host.collections[name] : undefined;
  if (open?.schema.version === description.version) return await new StoredDocuments(open).deleteSynced(pushed);
  await withStorage(place, name, schema, async (storage) => {
    const storageInstance = getWrappedStorageInstance(host, storage, schema);
    host.storageInstances.delete(storageInstance);
    await new StoredDocuments({ storageInstance, database: host }).deleteSynced(pushed);
  });
}

async function forgetUnreplicated(place: StoredPlace, hasEnded: HasEnded): Promise<void> {
  await withStorage<InternalStoreDocType>(place, INTERNAL_STORAGE_NAME, INTERNAL_STORE_SCHEMA, async (store) => {
    const isEnded = (name: string) => hasOwnerLeft({ internalStore: store, token: place.host.token }, name, hasEnded);
    for (const { data } of await getAllCollectionDocuments(store)) {
      const lockName = lockNameOf(place.databaseName, data.name);
      if ([...replicated].some((one) => one.lockName === lockName) || !(await isEnded(data.name))) continue;
      await exclusively(lockName, async () => void ((await isEnded(data.name)) && (await forget(place, data))));
    }
  });
}

/** The reports for which a replication of this page has looked into the other collections. */
const swept = new WeakSet<HasEnded>();

async function forgetElsewhere(host: RxDatabase, hasEnded: HasEnded): Promise<void> {
  if (swept.has(hasEnded)) return;
  swept.add(hasEnded);
  const ended = [...storedUsers(storePrefix)].flatMap(([name, user]) => (hasEnded(user) ? [name] : []));
  for (const databaseName of new Set([host.name, ...ended])) await forgetUnreplicated({ host, databaseName }, hasEnded);
}

/** @returns what a replication of the collection calls when sessions have ended */
export function forgetterOf(
  collection: RxCollection,
  betweenSteps: (work: () => Promise<void>) => Promise<void>,
  closed: AbortSignal,
): (hasEnded: HasEnded) => Promise<unknown> {
  const { database: host, name } = collection;
  const entry = { lockName: lockNameOf(host.name, name) };
  replicated.add(entry);
  closed.addEventListener('abort', () => replicated.delete(entry));
  const forgetOwn = async (hasEnded: HasEnded) => {
    const isEnded = () => hasOwnerLeft(host, name, hasEnded);
    if (!(await isEnded())) return;
    await betweenSteps(async () => {
      for (const { data } of await getAllCollectionDocuments(host.internalStore))
        if (data.name === name && (await isEnded())) await forget({ host, databaseName: host.name }, data);
    });
  };
  return (hasEnded) => Promise.all([forgetOwn(hasEnded), forgetElsewhere(host, hasEnded)]);
}
