/**
 * Where a replication keeps its progress. RxDB has a checkpoint for each `where`, but all share the documents. So a
 * replication takes over the latest one, with its unanswered pushes and without its tokens, and removes the others.
 */

import {
  getAllCollectionDocuments,
  getLastCheckpointDoc,
  getSingleDocument,
  type RxCollection,
  removeConnectedStorageFromCollection,
  setCheckpoint,
} from 'rxdb';
import { REPLICATION_STATE_BY_COLLECTION, type RxReplicationState } from 'rxdb/plugins/replication';
import { ignore } from '../../common/ignore.ts';
import { isProgress, type StoredProgress } from '../migrations/rxdb-progress.ts';
import type { LedgerOptions } from './ledger.ts';
import { newRound } from './progress.ts';
import { openStorage } from './storages.ts';

type State = RxReplicationState<unknown, unknown>;
type Checkpoint = Pick<LedgerOptions, 'load' | 'save'>;

export interface CheckpointDocument {
  readonly checkpointData?: StoredProgress;
}

export const checkpointId = 'down|1';

/** It keeps its pushes, and loads all documents again. */
export const withoutTokens = (stored: StoredProgress): StoredProgress => ({
  ...stored,
  tokens: null,
  isLoading: true,
  round: newRound(),
});

export function checkpoint(collection: RxCollection, replication: () => State, closed: AbortSignal): Checkpoint {
  const own: Checkpoint = {
    async load() {
      const state = replication().internalReplicationState;
      const stored = state && (await getLastCheckpointDoc<unknown, StoredProgress>(state, 'down'));
      return stored && { stored, savedAt: state?.lastCheckpointDoc.down?._meta.lwt ?? 0 };
    },
    async save(stored) {
      const state = replication().internalReplicationState;
      if (state !== undefined) {
        const saved = setCheckpoint(state, 'down', stored);
        // RxDB chains its saves, so one failure would fail all later ones.
        state.checkpointQueue = state.checkpointQueue.catch(ignore);
        await saved;
      }
      closed.throwIfAborted();
    },
  };
  let isOnly = false;
  const load = async () => {
    if (!isOnly) await takeOver(collection, replication(), own);
    isOnly = true;
    return await own.load();
  };
  return { ...own, load };
}

async function takeOver(collection: RxCollection, replication: State, own: Checkpoint): Promise<void> {
  const others = await otherCheckpoints(collection, replication);
  const [other] = others.sort((a, b) => b.savedAt - a.savedAt);
  if (other === undefined) return;
  const found = await own.load();
  const { stored } = found && found.savedAt > other.savedAt ? found : other;
  await own.save(withoutTokens(stored));
  for (const { remove } of others) await remove();
}

/** Those of this adapter that no running replication uses. */
async function otherCheckpoints(collection: RxCollection, replication: State) {
  const host = collection.database;
  const running = REPLICATION_STATE_BY_COLLECTION.get(collection)?.filter((one) => !one.isStopped()) ?? [];
  const used = await Promise.all([replication, ...running].map(({ metaInfoPromise }) => metaInfoPromise));
  const connected = (await getAllCollectionDocuments(host.internalStore))
    .filter(({ data }) => data.name === collection.name && data.version === collection.schema.version)
    .flatMap(({ data }) => data.connectedStorages);
  const found = [];
  for (const { collectionName, schema } of connected) {
    if (used.some((one) => one.collectionName === collectionName)) continue;
    const instance = await openStorage<CheckpointDocument>({ host, databaseName: host.name }, collectionName, schema);
    const document = await getSingleDocument(instance, checkpointId);
    const stored = document?.checkpointData;
    const remove = async () => {
      await instance.remove();
      await removeConnectedStorageFromCollection(collection, collectionName, schema);
    };
    if (document && isProgress(stored)) found.push({ stored, savedAt: document._meta.lwt, remove });
    else await instance.close();
  }
  return found;
}
