/** Replicates a collection of RxDB with one of Tideline, in both directions. */

import { getLastCheckpointDoc, hasEncryption, type RxCollection, type RxSchema, setCheckpoint } from 'rxdb';
import { type RxReplicationState, replicateRxCollection } from 'rxdb/plugins/replication';
import { Subject } from 'rxjs';
import type { Connection } from '../connection/connection.ts';
import { announce, Lane } from '../connection/lane.ts';
import type { Renamed } from '../connection/renamed.ts';
import { RequestError } from '../connection/request-error.ts';
import { type Synced, statusOf } from '../connection/status.ts';
import { countersIn } from './counters.ts';
import { exclusively } from './exclusively.ts';
import { LocalCopy } from './local-copy.ts';
import { Owner } from './owner.ts';
import { Ledger, type LedgerOptions, type Stored } from './progress.ts';
import { Receiving } from './receiving.ts';
import { Refusals } from './refusals.ts';
import { type PushedRow, Remote } from './remote.ts';
import { report } from './report.ts';
import { Sending } from './sending.ts';
import { Survey } from './survey.ts';
import { synchronize } from './synchronization.ts';
import { shareStatus } from './tabs.ts';

export { Connection, type ConnectionOptions } from '../connection/connection.ts';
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
  const copy = new LocalCopy(collection, renamed);
  copy.convertEdits(closed);
  copy.recordEdits();
  let turn: Promise<unknown> = Promise.resolve();
  const betweenSteps = (work: () => Promise<void>) => {
    const done = turn.then(() => exclusively(`${database.name} tideline ${collection.name}`, work));
    turn = done.catch(() => undefined);
    return done;
  };
  const owner = new Owner({ collection, connection, copy, closed, betweenSteps });
  const user = () => owner.user;
  const place = `rxdb ${database.name} ${collection.name}`;
  const lane = new Lane({ connection, collection: name, place, user, isRunning: () => !closed.aborted });
  collection.onRemove.push(() => lane.clear());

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
    ...checkpoint(() => replication, closed),
  });
  const remote = new Remote(source, { closed, user, waiting, lane, counters });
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
  const taken = () => status.set({ error: sending.obstacle });
  const sending: Sending = new Sending({ copy, ledger, remote, receiving, lane, refused, taken });
  const isPaused = () => replication.isPaused();

  let isFollowing = false;
  const follow = async () => {
    isFollowing = true;
    const edits = copy.edits.subscribe((documents) => {
      for (const [id, made] of documents) lane.add(id, made);
      receiving.wake();
      changed();
    });
    closed.addEventListener('abort', () => edits.unsubscribe());
    // Otherwise the first page would be read twice: for nobody, and for the user.
    await connection.user();
  };
  let isAsked = false;
  const step = async () => {
    await owner.load();
    // Tabs that still run a former release know only this lock.
    await exclusively(`${database.name} ${replicationIdentifier}`, async () => {
      await ledger.load(owner.takeovers);
      if (isAsked) receiving.restart();
      isAsked = false;
      await synchronize({ sending, receiving, lane, retryTime, isPaused, waiting });
    });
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
        // Only the leader among the tabs comes here.
        if (!isFollowing) await follow();
        await betweenSteps(step).catch((error: unknown) => {
          if (error instanceof RequestError) status.set({ error });
          throw error;
        });
        status.set({ error: undefined });
        await survey.isCurrent;
        return { documents: [], checkpoint: undefined };
      },
    },
  });
  shareStatus({ database, connection, name: `tideline ${place}`, status, closed });
  // Other collections wait until the tab that replicates knows how old its edits are.
  void database.waitForLeadership().then(async () => {
    if (closed.aborted) return;
    const found = announce(connection, name);
    closed.addEventListener('abort', found);
    await sending.hasFoundEdits;
    found();
  });
  replication.onCancel.push(() => {
    ending.abort();
    lane.publish();
    status.close();
  });
  const nextStep = replication.reSync.bind(replication);
  return Object.assign(replication, {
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

const checkpoint = (replication: () => State, closed: AbortSignal): Pick<LedgerOptions, 'load' | 'save'> => ({
  async load() {
    const state = replication().internalReplicationState;
    const stored = state && (await getLastCheckpointDoc<unknown, Stored>(state, 'down'));
    return stored && { stored, savedAt: state?.lastCheckpointDoc.down?._meta.lwt ?? 0 };
  },
  async save(stored) {
    const state = replication().internalReplicationState;
    if (state !== undefined) await setCheckpoint(state, 'down', stored);
    closed.throwIfAborted();
  },
});
