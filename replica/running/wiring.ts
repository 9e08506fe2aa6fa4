/**
 * Puts the parts of a replica together once it has a prefix. Each part gets other parts, never functions: see
 * state/roles.ts.
 */

import { liveLimits } from '../../common/limits/live-queries.ts';
import type { HybridClock } from '../crdt/clock.ts';
import type { Origin } from '../crdt/version.ts';
import { pause } from '../environment/timers.ts';
import type { Steps } from '../environment/turns.ts';
import { ReplicaEvents } from '../events/replica-events.ts';
import type { SeenHistories } from '../history/contexts.ts';
import { readableFormats } from '../log/formats.ts';
import { newOrigin } from '../log/ids.ts';
import type { LateRemovals } from '../migration/late-removals.ts';
import type { ReplicaTiming, RunningOptions } from '../options.ts';
import { Changes } from '../readers/changes.ts';
import { Readers } from '../readers/readers.ts';
import { Standing } from '../readers/standing.ts';
import type { StatusWatch } from '../readers/status-watch.ts';
import { TokenWaits } from '../readers/token-waits.ts';
import type { Waiters } from '../readers/waiters.ts';
import type { Replica } from '../replica.ts';
import { ConnectedSpokes } from '../sites/hub/spokes.ts';
import { Asking } from '../sites/spoke/asking.ts';
import { ReplicaHub } from '../sites/spoke/hub.ts';
import type { Numbering } from '../sites/spoke/refreshes.ts';
import { LateWrites } from '../state/late-writes.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import { ReplicaState } from '../state/state.ts';
import { Applier } from '../sync/applier.ts';
import type { Durability } from '../sync/durability.ts';
import { Follower, type LogObserver } from '../sync/follower.ts';
import { Forgetter } from '../sync/forgetting/forgetter.ts';
import { Scrubbing } from '../sync/forgetting/scrubbing.ts';
import type { Link } from '../sync/link.ts';
import { Outbox } from '../sync/outbox/outbox.ts';
import { Unsent } from '../sync/outbox/unsent.ts';
import type { Peers } from '../sync/peers.ts';
import type { SiteFormat } from '../sync/site-format.ts';
import { SnapshotWriter } from '../sync/snapshots/snapshot-writer.ts';
import { evictionMarks } from '../sync/start/eviction-marks.ts';
import type { TableWriter } from '../sync/table-writer.ts';
import { IdempotentRequests } from '../transactions/idempotent-requests.ts';
import { KeyWatches } from '../transactions/key-watches.ts';
import { SiteOrder } from '../transactions/site-order.ts';
import { Transactions } from '../transactions/transactions.ts';

export interface Parts {
  readonly state: ReplicaState;
  readonly standing: Standing;
  readonly waits: TokenWaits;
  readonly unsent: Unsent;
  readonly applier: Applier;
  readonly follower: Follower;
  readonly outbox: Outbox;
  readonly format: SiteFormat;
  readonly transactions: Transactions;
  readonly readers: Readers;
  readonly changes: Changes;
  readonly erasures: LateWrites;
  readonly keys: KeyWatches;
  readonly events: ReplicaEvents;
  readonly spokes: ConnectedSpokes;
  readonly hub: ReplicaHub;
  readonly forgetter: Forgetter;
  /** Undefined if the log stores document states itself. */
  readonly snapshotWriter: SnapshotWriter | undefined;
  /** The histories in which unsent transactions were made. */
  readonly seen: SeenHistories;
}

export interface WiringOptions {
  readonly options: RunningOptions;
  readonly timing: ReplicaTiming;
  readonly clock: HybridClock;
  readonly waiters: Waiters;
  readonly statusWatch: StatusWatch;
  readonly tableWriter: TableWriter;
  readonly durability: Durability;
  readonly link: Link;
  readonly observer: LogObserver;
  readonly peers: Peers;
  readonly format: SiteFormat;
  readonly prefix: Prefix;
  readonly seen: SeenHistories;
  readonly origin: Origin;
  readonly secret: string;
  /** The highest number of this origin that may be in use. */
  readonly lastNumber: number;
  readonly replica: Replica;
  /** Aborted once the replica is closed. */
  readonly signal: AbortSignal;
}

export function putTogether(given: WiringOptions): Parts {
  const { options, timing, clock, waiters, statusWatch, tableWriter, link, observer, prefix, seen } = given;
  const { origin, secret, lastNumber, peers, format, replica, signal } = given;
  const { log, snapshots, journal, logger, timers, turns, random, reads = readableFormats } = options;
  const { writeObserver, lateRemovals } = options;
  const { viewMilliseconds, retryMilliseconds, contextMilliseconds, appliedDocuments } = timing;

  const state = new ReplicaState({
    prefix,
    now: () => timers.now(),
    viewMilliseconds,
    builds: tableWriter.indexBuilder,
  });
  const readers = new Readers(state, log, waiters, statusWatch);
  if (journal) state.watch(evictionMarks(journal, tableWriter, logger));
  if (lateRemovals) connect(lateRemovals, state);

  // A write goes down this list, and its answer comes back up from the log: applier, unsent, the client.
  const unsent = new Unsent(journal, logger, given.durability);
  const applier = new Applier({ state, own: unsent, clock, logger, writeObserver });
  const follower = new Follower({ log, logger, turns, place: state, applier, link, observer, reads, appliedDocuments });
  const outbox = new Outbox({
    ...{ log, journal, logger, timers, turns, secret, retryMilliseconds, contextMilliseconds },
    ...{ link, unsent, state, follower, tableWriter, format, writeObserver },
  });
  link.watch(outbox);
  const order = new SiteOrder({ state, link, timers, newOrigin: () => newOrigin(options.name, random) });
  const idempotent = new IdempotentRequests({ state, waiters, hidden: unsent });
  const standing = new Standing(state, link);
  const hubCollections = () => spokes.collections;
  const transactions = new Transactions({
    hubCollections,
    ...{
      state,
      journal,
      clock,
      random,
      origin,
      lastNumber,
      idempotent,
      order,
      format,
      standing,
      timers,
      turns,
      appliedDocuments,
    },
    queue: outbox,
    ownersOf: options.ownersOf,
    newCounterGuard: options.newCounterGuard,
  });

  const changes = new Changes(state, standing, random, (steps) => {
    const built = pause(timers, liveLimits.changesOrderDelayMilliseconds).then(() =>
      turns.inBackground(untilAborted(signal, steps)),
    );
    built.catch((error: unknown) => logger.error({ err: error }, 'the order of changes cannot be built'));
  });
  const events = new ReplicaEvents({ replica, state, timers, logger, signal });
  state.watch(events);
  const scrubbing = new Scrubbing({ ...options, state, tableWriter, signal });
  const upkeep = { ...options, ...timing, state, peers, scrubbing };
  const snapshotWriter = snapshots && new SnapshotWriter({ ...upkeep, snapshots });
  const forgetter = new Forgetter({ ...upkeep, replica, origin, link, tableWriter, snapshotWriter, signal });
  const questions = new Asking({ link, timers, logger, replica });
  const waits = new TokenWaits({ state, log, standing, follower, waiters, questions });
  const site = { state, log, link, follower, format, waits, secret, clock, timers, turns, logger };
  const spokes: ConnectedSpokes = new ConnectedSpokes({
    ...site,
    hubCollections,
    newOrigin: () => newOrigin(options.name, random),
  });
  let numbering: Numbering | undefined;
  const hub = new ReplicaHub({
    ...{ ...site, ...timing, replica },
    numbering: () => {
      numbering ??= { origin: newOrigin(options.name, random), last: 0 };
      return numbering;
    },
    isRestless: () =>
      unsent.journaledCount > 0 ||
      peers
        .status(state.head)
        .some(
          ({ unsent, version: [at] }) =>
            unsent > 0 || (at && (at.log !== state.head.log || at.position > state.head.position)),
        ),
  });
  return {
    ...{ state, standing, waits, unsent, applier, follower, outbox, format, transactions },
    erasures: new LateWrites(state, options.ownersOf),
    keys: new KeyWatches(state, idempotent, given.durability),
    ...{ readers, changes, events, snapshotWriter, forgetter, seen, spokes, hub },
  };
}

/**
 * Wakes the job for late removals whenever the present prefix has a new note, or is replaced by one with its own notes.
 */
function connect(lateRemovals: LateRemovals, state: ReplicaState): void {
  const wake = () => lateRemovals.wake();
  state.watch({ rebased: wake });
  lateRemovals.pending = () => {
    const { removalNotes } = state.prefix;
    removalNotes.onNoted = wake;
    return removalNotes.pending();
  };
}

function* untilAborted(signal: AbortSignal, steps: Steps<void>): Steps<void> {
  while (!signal.aborted && !steps.next().done) yield;
}
