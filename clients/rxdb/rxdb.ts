/** Replicates a collection of RxDB with one of Tideline, in both directions. */

import { hasEncryption, type RxCollection, type RxSchema } from 'rxdb';
import {
  REPLICATION_STATE_BY_COLLECTION,
  type RxReplicationState,
  replicateRxCollection,
} from 'rxdb/plugins/replication';
import { Subject } from 'rxjs';
import type { Connection } from '../connection/connection.ts';
import { Lock } from '../connection/lock.ts';
import type { Renamed } from '../connection/renamed.ts';
import { RequestError } from '../connection/request-error.ts';
import { type Synced, statusOf } from '../connection/status.ts';
import { onEndedSessions } from '../connection/token-sessions.ts';
import { Outbox } from '../outbox/outbox.ts';
import { storageErrorOf } from '../storage/storage.ts';
import { exclusively } from '../storage/tabs.ts';
import { checkpoint } from './checkpoint.ts';
import { countersIn } from './counters.ts';
import { forgetterOf, lockNameOf } from './ended-copies.ts';
import { Ledger } from './ledger.ts';
import { LocalCopy } from './local-copy.ts';
import { Owner, storeNameOf } from './owner.ts';
import { Placeholders } from './placeholders.ts';
import { Receiving } from './receiving.ts';
import { Refusals } from './refusals.ts';
import { type PushedRow, Remote } from './remote.ts';
import { report } from './report.ts';
import { Sending } from './sending.ts';
import { shareStatus } from './shared-status.ts';
import { Survey } from './survey.ts';
import { synchronize } from './synchronization.ts';

export { Connection, type ConnectionOptions } from '../connection/connection.ts';
export { newKey as newId } from '../connection/random.ts';
export { RequestError } from '../connection/request-error.ts';
export { membersOf, type StoredSet, withMembers, withoutMembers } from '../connection/sets.ts';
export type { Conflict, RefusedRow, RefusedWrite, Synced, SyncStatus, Variant } from '../connection/status.ts';
export type { Store } from '../connection/store.ts';

export interface TidelineReplicationOptions<Collection extends RxCollection = RxCollection> {
  readonly connection: Connection;
  /** Its primary key is `_id`. */
  readonly collection: Collection;
  /** The name of the collection on the server, if it has another one. */
  readonly name?: string | undefined;
  /** Only documents that match are replicated: a `Filter` of the GraphQL schema. */
  readonly where?: object | undefined;
  /** Shows fields that were renamed with `was` under their new names: `{ notes: 'remarks' }`. */
  readonly renamed?: Renamed | undefined;
  /** Milliseconds after which RxDB tries again what failed. */
  readonly retryTime?: number | undefined;
}

type State = RxReplicationState<unknown, unknown>;

/** RxDB's replication state, with the status and the conflicts of the collection. */
export type TidelineReplication<Row = unknown> = State & Synced<Row>;

type RowIn<Collection> = Collection extends { readonly schema: RxSchema<infer Row> } ? Row : never;

/**
 * The replication is a pull for RxDB: each pull sends the edits of the app, and stores what the server has. RxDB gives
 * it leadership among tabs, retries and its state. RxDB's own way of storing what was pulled would not do, as it stores
 * a document and the state that edits are based on one after the other: a tab that is closed in between would send
 * increments twice.
 */
export function replicateTideline<Collection extends RxCollection>(
  options: TidelineReplicationOptions<Collection>,
): TidelineReplication<RowIn<Collection>> {
  const { collection, connection, name = collection.name, where, renamed, retryTime = 5_000 } = options;
  checkSchema(collection);
  const { database } = collection;
  const ending = new AbortController();
  const closed = ending.signal;
  const copy = new LocalCopy(collection, () => Outbox.of(connection).moment(), renamed);
  copy.convertEdits(closed);
  copy.recordEdits();
  const lock = new Lock();
  const betweenSteps = (work: () => Promise<void>) =>
    lock.run(() => exclusively(lockNameOf(database.name, collection.name), work));
  const keepEdits = (): void => placeholders.serveOwner();
  const owner = new Owner({ collection, connection, copy, closed, betweenSteps, keepEdits });
  const user = () => owner.user;
  const place = `rxdb ${database.name} ${collection.name}`;

  const status = statusOf(connection).part<RowIn<Collection>>();
  const failed = (error: unknown) => {
    if (!closed.aborted) report(replication, name, error);
  };
  const waiting = (error: RequestError) => {
    status.set({ error });
    failed(error);
  };
  const survey = new Survey({ copy, status, closed, failed });
  const refusals = new Refusals({ collection, name, owner, status, closed, failed });
  const refused = async (id: string, row: PushedRow, error: RequestError) => {
    await refusals.add(id, row, error);
    report(replication, name, error, row);
  };

  const steps = new Subject<'RESYNC'>();
  const changed = () => steps.next('RESYNC');
  const source = { connection, collection: name, where, renamed };
  const { counters, isCounter } = countersIn(collection.schema.jsonSchema);
  const ledger = new Ledger({
    copy,
    schemaVersion: collection.schema.version,
    ...checkpoint(collection, () => replication, closed),
  });
  const remote = new Remote(source, { closed, user, waiting });
  const receiving = new Receiving({
    source,
    copy,
    ledger,
    remote,
    isCounter,
    user,
    status,
    closed,
    changed,
    waiting: failed,
  });
  const placeholders = new Placeholders({
    connection,
    collection: name,
    name: place,
    store: storeNameOf(collection),
    owner,
    copy,
    closed,
    failed,
    status: status.part(),
    changed() {
      receiving.wake();
      changed();
    },
  });
  const edits = copy.edits.subscribe((documents) => placeholders.add(documents));
  closed.addEventListener('abort', () => edits.unsubscribe());
  collection.onRemove.push(() => placeholders.clear());
  const sending = new Sending({ copy, ledger, receiving, placeholders, counters, user, refused });
  const isPaused = () => replication.isPaused();

  let isFirst = true;
  let isAsked = false;
  const step = async () => {
    await owner.load();
    await ledger.load(owner.takeovers);
    if (isAsked) receiving.restart();
    isAsked = false;
    await synchronize({ sending, receiving, placeholders, isPaused });
    const { push, postponed } = ledger.progress;
    // Another replication of the collection may still have to send a removal.
    const running = REPLICATION_STATE_BY_COLLECTION.get(collection)?.filter((one) => !one.isStopped());
    if (push === null && postponed.length === 0 && running?.length === 1) await copy.purge();
  };
  const replicationIdentifier = `tideline ${name} ${JSON.stringify(where ?? {})}`;
  const replication: State = replicateRxCollection<unknown, unknown>({
    collection,
    replicationIdentifier,
    retryTime,
    // Otherwise every visible tab would replicate.
    toggleOnDocumentVisible: false,
    pull: {
      stream$: steps,
      async handler() {
        // Only the leader among the tabs comes here. Without its user, it would read the first page twice.
        if (isFirst) await connection.user();
        isFirst = false;
        await betweenSteps(step).catch((error: unknown) => {
          placeholders.foundEdits();
          // Requests wait for the network, so all other failures are those of the storage.
          status.set({ error: error instanceof RequestError ? error : storageErrorOf(error) });
          throw error;
        });
        status.set({ error: undefined });
        await survey.isCurrent;
        return { documents: [], checkpoint: undefined };
      },
    },
  });
  shareStatus({ database, connection, name: `tideline ${place}`, identifier: replicationIdentifier, status, closed });
  const forget = forgetterOf(collection, betweenSteps, closed);
  onEndedSessions(connection, (hasEnded) => void forget(hasEnded).catch(failed), closed);
  void database.waitForLeadership().then(() => placeholders.awaitEdits());
  replication.onCancel.push(() => {
    ending.abort();
    status.close();
  });
  const nextStep = replication.reSync.bind(replication);
  const start = replication.start.bind(replication);
  return Object.assign(replication, {
    // The first start of a filter writes to the storage, and RxDB does not try that again.
    start: () =>
      start().catch((error: unknown) => {
        placeholders.foundEdits();
        waiting(storageErrorOf(error));
        throw error;
      }),
    status,
    conflicts: survey.conflicts,
    async settle(id: string, path: string, value: unknown) {
      await copy.settle(id, path, value);
      await survey.isCurrent;
    },
    // Whoever calls this expects the server to be asked, even if no change has arrived.
    reSync() {
      isAsked = true;
      nextStep();
    },
  });
}

function checkSchema({ schema }: RxCollection): void {
  if (schema.primaryPath !== '_id') throw new Error('the primary key of a replicated collection must be _id');
  if (hasEncryption(schema.jsonSchema)) {
    throw new Error(
      'a collection with encrypted fields cannot be replicated: what the server knows would be stored in plain text',
    );
  }
}
