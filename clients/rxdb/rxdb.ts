/** Replicates a collection of RxDB with one of Tideline, in both directions. */
import {
  errorToPlainJson,
  getLastCheckpointDoc,
  hasEncryption,
  newRxError,
  type RxCollection,
  setCheckpoint,
} from 'rxdb';
import { type RxReplicationState, replicateRxCollection } from 'rxdb/plugins/replication';
import { Subject } from 'rxjs';
import { announce, Lane } from '../connection/lane.ts';
import { countersIn } from './counters.ts';
import { exclusively } from './exclusively.ts';
import { LocalCopy } from './local-copy.ts';
import { Owner } from './owner.ts';
import { type PushedRow, Remote, type RemoteOptions } from './remote.ts';
import { type Progress, Synchronization } from './synchronization.ts';

export { Connection, type ConnectionOptions } from '../connection/connection.ts';
export { membersOf, type StoredSet, withMembers, withoutMembers } from '../connection/sets.ts';

export interface TidelineReplicationOptions extends Omit<RemoteOptions, 'name'> {
  /** Its primary key is `_id`. */
  readonly collection: RxCollection;
  /** The name of the collection on the server, if it has another one. */
  readonly name?: string | undefined;
  /** Milliseconds after which RxDB tries again what failed. */
  readonly retryTime?: number | undefined;
}

/**
 * The replication is a pull for RxDB: each pull first sends the edits of the app, and then stores what the server has.
 * RxDB gives it leadership among tabs, retries and its state. RxDB's own way of storing what was pulled would not do,
 * as it stores a document and the state that edits are based on one after the other: a tab that is closed in between
 * would send increments twice.
 */
export function replicateTideline(options: TidelineReplicationOptions): RxReplicationState<unknown, unknown> {
  const { collection, connection, name = collection.name, where, retryTime = 5_000 } = options;
  if (collection.schema.primaryPath !== '_id')
    throw new Error('the primary key of a replicated collection must be _id');
  if (hasEncryption(collection.schema.jsonSchema)) {
    throw new Error(
      'a collection with encrypted fields cannot be replicated: what the server knows would be stored in plain text',
    );
  }
  const closed = new AbortController();
  const copy = new LocalCopy(collection);
  copy.convertEdits(closed.signal);
  copy.timeEdits();
  let turn: Promise<unknown> = Promise.resolve();
  const betweenSteps = (work: () => Promise<void>) => {
    const done = turn.then(() => exclusively(`${collection.database.name} tideline ${collection.name}`, work));
    turn = done.catch(() => undefined);
    return done;
  };
  const owner = new Owner({ collection, connection, copy, closed: closed.signal, betweenSteps });
  const failed = (error: unknown) => report('RC_PULL', error);
  const user = () => owner.user;
  const place = `rxdb ${collection.database.name} ${collection.name}`;
  const lane = new Lane({ connection, collection: name, place, user, isRunning: () => !closed.signal.aborted });
  collection.onRemove.push(() => lane.clear());
  const remote = new Remote({ ...options, name }, { closed: closed.signal, user, waiting: failed, lane });
  const changes = new Subject<'RESYNC'>();
  let isFollowing = false;
  const replicationIdentifier = `tideline ${name} ${JSON.stringify(where ?? {})}`;
  const replication: RxReplicationState<unknown, unknown> = replicateRxCollection<unknown, unknown>({
    collection,
    replicationIdentifier,
    retryTime,
    // Otherwise every visible tab would replicate.
    toggleOnDocumentVisible: false,
    pull: {
      stream$: changes,
      async handler() {
        // Only the leader among the tabs comes here.
        if (!isFollowing) follow();
        isFollowing = true;
        await betweenSteps(async () => {
          await owner.load();
          // Tabs that still run a former release know only this lock.
          await exclusively(`${collection.database.name} ${replicationIdentifier}`, () =>
            synchronization.run(owner.takeovers),
          );
        });
        return { documents: [], checkpoint: undefined };
      },
    },
  });
  const report = (code: 'RC_PULL' | 'RC_PUSH', error: unknown, row?: PushedRow): void => {
    const errors = error instanceof Error ? [errorToPlainJson(error)] : [];
    const pushRows = row && [{ ...row, assumedMasterState: row.assumedMasterState ?? undefined }];
    const reported = newRxError(code, { errors, ...(pushRows && { pushRows }) });
    if (replication.subjects.error.observed) replication.subjects.error.next(reported);
    else console.error(`the replication of ${name} reports:`, error, ...(pushRows ?? []));
  };
  const synchronization = new Synchronization({
    copy,
    remote,
    lane,
    ...countersIn(collection.schema.jsonSchema),
    schemaVersion: collection.schema.version,
    async load() {
      const state = replication.internalReplicationState;
      return state && (await getLastCheckpointDoc<unknown, Progress>(state, 'down'));
    },
    async save(progress) {
      const state = replication.internalReplicationState;
      if (state !== undefined) await setCheckpoint(state, 'down', progress);
      closed.signal.throwIfAborted();
    },
    refused: (error, row) => report('RC_PUSH', error, row),
  });
  const resync = () => changes.next('RESYNC');
  const follow = () => {
    const edits = copy.edits.subscribe((documents) => {
      for (const [id, made] of documents) lane.add(id, made);
      resync();
    });
    closed.signal.addEventListener('abort', () => edits.unsubscribe());
    void remote.follow(resync, failed);
  };
  // Other collections wait until the tab that replicates knows how old its edits are.
  void collection.database.waitForLeadership().then(async () => {
    if (closed.signal.aborted) return;
    const found = announce(connection, name);
    closed.signal.addEventListener('abort', found);
    await synchronization.hasFoundEdits;
    found();
  });
  replication.onCancel.push(() => {
    closed.abort();
    lane.publish();
  });
  return replication;
}
