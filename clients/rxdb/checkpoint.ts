/**
 * Where a replication keeps its progress. RxDB has a checkpoint for each `where`, but all share the documents. So a
 * replication takes over the latest one, with its unanswered pushes and without its tokens, and removes the others.
 */

import {
  getAllCollectionDocuments,
  getLastCheckpointDoc,
  getSingleDocument,
  overwritable,
  type RxCollection,
  removeConnectedStorageFromCollection,
  setCheckpoint,
} from 'rxdb';
import { REPLICATION_STATE_BY_COLLECTION, type RxReplicationState } from 'rxdb/plugins/replication';
import { ignore } from '../../common/ignore.ts';
import { isProgress, type StoredProgress } from '../migrations/rxdb-progress.ts';
import type { LedgerOptions } from './ledger.ts';
import { newRound } from './progress.ts';

type State = RxReplicationState<unknown, unknown>;
type Checkpoint = Pick<LedgerOptions, 'load' | 'save'>;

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
  await own.save({ ...stored, tokens: null, isLoading: true, round: newRound() });
  for (const { remove } of others) await remove();
}

/** Those of this adapter that no running replication uses. */
async function otherCheckpoints(collection: RxCollection, replication: State) {
  const { storage, internalStore, name, token, multiInstance, password } = collection.database;
  const running = REPLICATION_STATE_BY_COLLECTION.get(collection)?.filter((one) => !one.isStopped()) ?? [];
  const used = await Promise.all([replication, ...running].map(({ metaInfoPromise }) => metaInfoPromise));
  const connected = (await getAllCollectionDocuments(internalStore))
    .filter(({ data }) => data.name === collection.name && data.version === collection.schema.version)
    .flatMap(({ data }) => data.connectedStorages);
  const found = [];
  for (const { collectionName, schema } of connected) {
    if (used.some((one) => one.collectionName === collectionName)) continue;
    const instance = await storage.createStorageInstance<{ checkpointData?: StoredProgress }>({
      ...{ databaseName: name, databaseInstanceToken: token, multiInstance, password },
      ...{ collectionName, schema, options: {}, devMode: overwritable.isDevMode() },
    });
    const document = await getSingleDocument(instance, 'down|1');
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
