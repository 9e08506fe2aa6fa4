/**
 * The code that a device does not need to read and write its stored documents. With early.ts, a bundler makes it a
 * chunk of its own. The sync is part of it, so a page that has synced has this code for a later offline start.
 */

import type { Steps } from '../../../replica/environment/turns.ts';
import { raise } from '../../connection/request-error.ts';
import { unlessAborted } from '../../connection/signals.ts';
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
import type { SessionFiles } from '../files/session-files.ts';
import type { LostList } from '../lost/lost-list.ts';
import { applyKeepingSuspects } from '../lost/suspects.ts';
import type { KeptRows } from '../moves/kept-rows.ts';
import { Moves } from '../moves/moves.ts';
import { PostponedOperations } from '../moves/postponed-operations.ts';
import type { RecentOperations } from '../moves/recent-operations.ts';
import type { HeldNumbers } from '../mutations/held-numbers.ts';
import { Inclusions } from '../queue/inclusions.ts';
import { catchUpAsLeader } from '../rows/leader-catch-up.ts';
import type { OpenReader } from '../rows/open-reader.ts';
import { startSyncTimers } from '../rows/sync-timers.ts';
import type { Absence } from '../users/absence.ts';
import { reportUnsentOf } from '../users/ended-session.ts';
import { HandBack } from '../users/hand-back.ts';
import type { KeptValues } from '../values/kept-values.ts';
import { ValueUpkeep } from '../values/value-upkeep.ts';
import * as diagnostics from '../watches/diagnostics.ts';
import { leaderSyncOf } from './leader-sync.ts';
import type { Session } from './session.ts';
import type { SessionPart } from './session-part.ts';
import type { SitePort } from './site-port.ts';

export { Sockets } from '../../connection/sockets.ts';
export { engineExtension } from '../../device/extension.ts';
// React Native's bundler does not support `export * as`.
export { diagnostics };

export interface PartsOptions {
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

export interface MovesCode {
  readonly KeptRows: typeof KeptRows;
  readonly RecentOperations: typeof RecentOperations;
}

/** The parts of a session that have optional chunks. */
export interface FeatureParts {
  readonly files: SessionPart<SessionFiles>;
  readonly lost: SessionPart<LostList>;
  readonly numbers: SessionPart<HeldNumbers>;
  /** Resolves once all parts that the session needs are open. @throws {RequestError} */
  opened(): Promise<void>;
}

/** What `LaterParts` adds to the options. */
export interface OpenOptions extends PartsOptions {
  readonly optionalParts: FeatureParts;
  /** Undefined if the address cannot change. */
  readonly movesCode: MovesCode | undefined;
}

export interface Parts {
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
export async function openParts(session: Session, options: OpenOptions): Promise<Parts> {
  const { storage, absence, formerUser, keptValues, optionalParts } = options;
  if (formerUser !== undefined) await reportUnsentOf(formerUser, storage, session.status.part(), session.signal);
  const openFiles = () => optionalParts.files.get();
  const handBack = session.user === nobody ? undefined : new HandBack(session, openFiles, storage, absence);
  const derivation = session.autoSync && new Derivation(session, session.autoSync);
  const upkeep = session.autoSync && keptValues && new ValueUpkeep(session, session.autoSync, keptValues);
  session.queue.postponed = new PostponedOperations(session.queue, session.store.copy, session.signal);
  startSyncTimers(session);
  session.catchUps.asLeader = (own, after, signal) => catchUpAsLeader(session, own, after, signal);
  session.sync.codeLoaded(leaderSyncOf(session.sync, readerFor(session, options)));
  const parts: Parts = {
    handBack,
    derivation,
    async evict(collection, id) {
      const row = evictedRow(session, collection, id);
      return derivation ? await derivation.evict(row) : !isBound(session, row);
    },
    preload: (request) => (derivation ? derivation.preload(request) : awaitDeclared(session, request)),
    syncOnce: (queued) => syncOnce(session, { ...options, handBack, derivation, upkeep }, queued),
  };
  return parts;
}

interface SyncedParts extends OpenOptions, Pick<Parts, 'handBack' | 'derivation'> {
  readonly upkeep: ValueUpkeep | undefined;
}

async function syncOnce(session: Session, parts: SyncedParts, queued: () => Promise<unknown>): Promise<boolean> {
  const { optionalParts, handBack, derivation, upkeep, site } = parts;
  const isEmpty = () => !session.store.findPending();
  optionalParts.files.present?.userFiles.hurry();
  await queued();
  await handBack?.settled();
  await session.catchUps.run(undefined);
  // Operations that name files wait for the code for files, so a failure of its download must end this wait.
  if (!(await isOpen(session, optionalParts))) return false;
  if (!isEmpty() && (await session.until(() => isEmpty() || session.refusal !== undefined)))
    await session.catchUps.run(undefined);
  if (session.refusal) throw session.refusal;
  if (site && !(await site.settled())) return false;
  await derivation?.settled();
  // New values may name rows that have yet to load, and are stored only then.
  if (await upkeep?.refreshUnmounted()) await derivation?.settled();
  // The leading tab stores rows that a restore may have lost, and tells no other tab until the server has judged
  // them. So a following tab reads them from the storage.
  if (!session.queue.isReady()) await session.store.inTurn(() => session.store.lost.load());
  if (!(await isOpen(session, optionalParts))) return false;
  await optionalParts.lost.present?.settled();
  await optionalParts.numbers.present?.settled();
  const files = optionalParts.files.present;
  if (files && !files.userFiles.isIdle) {
    await files.idle();
    return false;
  }
  if (session.signal.aborted || !isEmpty()) return false;
  await files?.userFiles.settled();
  return true;
}

/** Waits for the optional parts that the session needs. @returns false if it ends first @throws {RequestError} */
function isOpen({ signal }: Session, optionalParts: FeatureParts): Promise<boolean> {
  return unlessAborted(optionalParts.opened(), signal).then(
    () => true,
    (error: unknown) => !signal.aborted && raise(error),
  );
}

function readerFor(session: Session, { site, movesCode }: OpenOptions): OpenReader {
  const { connection, user, status, store, queue, shown, autoSync } = session;
  const kept = movesCode && new movesCode.KeptRows(store, queue, session.signal);
  return (storage, leader, options) => {
    const { copy } = store;
    kept?.tookLead();
    const recent = movesCode && new movesCode.RecentOperations(storage, queue, copy);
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
