/**
 * The code that a device does not need to read and write its stored documents. With lazy.ts, a bundler makes it a chunk
 * of its own. The sync is part of it, so a page that has synced has all its code for a later offline start (V98).
 */

import type { Steps } from '../../../replica/environment/turns.ts';
import { nobody, type User } from '../../connection/users.ts';
import type { FileSettings } from '../../files/user-files.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';
import type { SyncBatch } from '../../sync/batch.ts';
import { StoredLoad } from '../../sync/stored-load.ts';
import { SyncReader } from '../../sync/sync-reader.ts';
import type { ClientRequest } from '../api/requests.ts';
import { Derivation } from '../auto-sync/derivation.ts';
import { isBound } from '../auto-sync/eviction.ts';
import { awaitDeclared, evictedRow } from '../auto-sync/offline-calls.ts';
import type { OptionalChunks } from '../chunks/optional-chunks.ts';
import { SessionFiles } from '../files/session-files.ts';
import { LostList } from '../lost/lost-list.ts';
import { applyKeepingSuspects } from '../lost/suspects.ts';
import { KeptRows } from '../moves/kept-rows.ts';
import { Moves } from '../moves/moves.ts';
import { PostponedOperations } from '../moves/postponed-operations.ts';
import { RecentOperations } from '../moves/recent-operations.ts';
import { HeldNumbers } from '../mutations/held-numbers.ts';
import { Inclusions } from '../queue/inclusions.ts';
import { catchUpAsLeader } from '../rows/leader-catch-up.ts';
import type { OpenReader } from '../rows/open-reader.ts';
import { startSyncTimers } from '../rows/sync-timers.ts';
import { partOf } from '../storage/user-storage.ts';
import type { Absence } from '../users/absence.ts';
import { reportUnsentOf } from '../users/ended-session.ts';
import { HandBack } from '../users/hand-back.ts';
import type { KeptValues } from '../values/kept-values.ts';
import { ValueUpkeep } from '../values/value-upkeep.ts';
import { leaderSyncOf } from './leader-sync.ts';
import type { Session } from './session.ts';
import type { SitePort } from './site-port.ts';

export { Sockets } from '../../connection/sockets.ts';
export { engineExtension } from '../../device/extension.ts';

export interface PartsOptions {
  readonly optional: OptionalChunks;
  readonly storage: DeviceStorage;
  readonly absence: Absence;
  /** @see deviceNameOf */
  readonly device: string;
  readonly fileSettings: FileSettings;
  /** In a session without a token: who was signed in before. */
  readonly formerUser: User | undefined;
  /** Undefined without `autoSync`. */
  readonly keptValues: KeptValues | undefined;
  /** Only with a list of addresses. */
  readonly site?: SitePort | undefined;
}

export interface Parts {
  readonly files: SessionFiles;
  readonly lost: LostList;
  readonly numbers: HeldNumbers;
  /** Undefined in a session without a token. */
  readonly handBack: HandBack | undefined;
  /** Undefined without `autoSync`. */
  readonly derivation: Derivation | undefined;
  /** @returns false if something needs the row */
  evict(collection: unknown, id: unknown): Promise<boolean>;
  preload(request: ClientRequest): Promise<void>;
  /** @param queued resolves once the mutations under way are queued @returns false if more is to be done */
  syncOnce(queued: () => Promise<unknown>): Promise<boolean>;
}

/** Call it in a task of the session's store, so that no row changes meanwhile. */
export async function openParts(session: Session, options: PartsOptions): Promise<Parts> {
  const { storage, absence, device, fileSettings, formerUser, keptValues, site } = options;
  const files = new SessionFiles(session, storage, device, fileSettings);
  const lost = new LostList(session, files.operations, device);
  await files.open();
  if (formerUser !== undefined) await reportUnsentOf(formerUser, storage, session.status.part(), session.signal);
  const handBack = session.user === nobody ? undefined : new HandBack(session, files.userFiles.store, storage, absence);
  const derivation = session.autoSync && new Derivation(session, session.autoSync);
  const upkeep = session.autoSync && keptValues && new ValueUpkeep(session, session.autoSync, keptValues);
  session.queue.postponed = new PostponedOperations(session.queue, session.store.copy, session.signal);
  startSyncTimers(session);
  session.catchUps.asLeader = (own, after, signal) => catchUpAsLeader(session, own, after, signal);
  session.sync.codeLoaded(leaderSyncOf(session.sync, readerFor(session, site)));
  const parts: Parts = {
    files,
    lost,
    numbers: new HeldNumbers(session, partOf(storage, session.user), device),
    handBack,
    derivation,
    async evict(collection, id) {
      const row = evictedRow(session, collection, id);
      return derivation ? await derivation.evict(row) : !isBound(session, row);
    },
    preload: (request) => (derivation ? derivation.preload(request) : awaitDeclared(session, request)),
    syncOnce: (queued) => syncOnce(session, parts, { upkeep, site }, queued),
  };
  return parts;
}

async function syncOnce(
  session: Session,
  parts: Parts,
  { upkeep, site }: { readonly upkeep: ValueUpkeep | undefined; readonly site: SitePort | undefined },
  queued: () => Promise<unknown>,
): Promise<boolean> {
  const { files, lost, handBack } = parts;
  const isEmpty = () => !session.store.findPending();
  files.userFiles.hurry();
  await queued();
  await handBack?.settled();
  await session.catchUps.run(undefined);
  if (!isEmpty() && (await session.until(() => isEmpty() || session.refusal !== undefined)))
    await session.catchUps.run(undefined);
  if (session.refusal) throw session.refusal;
  if (site && !(await site.settled())) return false;
  await parts.derivation?.settled();
  // New values may name rows that have yet to load, and are stored only then.
  if (await upkeep?.refreshUnmounted()) await parts.derivation?.settled();
  await lost.settled();
  await parts.numbers.settled();
  if (!files.userFiles.isIdle) {
    await files.idle();
    return false;
  }
  if (session.signal.aborted || !isEmpty()) return false;
  await files.userFiles.settled();
  return true;
}

function readerFor(session: Session, site: SitePort | undefined): OpenReader {
  const { connection, user, status, store, queue, shown, autoSync, mayMove } = session;
  const kept = mayMove ? new KeptRows(store, queue, session.signal) : undefined;
  return (storage, leader, options) => {
    const { copy } = store;
    kept?.tookLead();
    const recent = mayMove ? new RecentOperations(storage, queue, copy) : undefined;
    function* apply(batch: SyncBatch): Steps<Entries> {
      const applying = applyKeepingSuspects(batch, copy, store.lost);
      if (recent && kept) return yield* recent.around(batch, kept.around(batch, recent, applying));
      yield* applying;
      return new Map();
    }
    const next = (batch: SyncBatch) => {
      const applying = site ? site.keeping(batch, apply) : () => apply(batch);
      const { included, awaited } = batch;
      return applying ? store.take({ included, awaited, apply: applying }) : Promise.resolve();
    };
    return new SyncReader({
      connection,
      user,
      status,
      copy,
      inclusions: new Inclusions(queue, new Moves(queue, recent, copy.basedOn)),
      storedLoad: new StoredLoad(storage, leader),
      inTurn: (task) => store.inTurn(task),
      matcherOf: (scope) => shown.engine?.matcherOf(scope),
      prepare: site && ((signal) => site.prepare(signal)),
      next,
      mostDerivedRows: autoSync?.mostRows,
      ...options,
    });
  };
}
