/**
 * How a replica takes part in its site: it sends heartbeats and acts on each event of its link. If it is cut off, it
 * journals its writes. If the log was trimmed past its position, it loads a new state beside its own. If the log was
 * replaced, it stops taking part until it has rejoined.
 */

import type { Origin } from '../crdt/version.ts';
import type { Steps } from '../environment/turns.ts';
import type { KeptTransaction } from '../history/kept-entries.ts';
import { type FormatRange, readableFormats } from '../log/formats.ts';
import { noGeneration } from '../log/ids.ts';
import type { LogEntry } from '../log/log.ts';
import type { GenerationName, Manifest } from '../log/snapshots.ts';
import type { ReplicaTiming, RunningOptions } from '../options.ts';
import type { StatusWatch } from '../readers/status-watch.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { LogObserver } from '../sync/follower.ts';
import { requestsIn } from '../sync/forgetting-records.ts';
import { Rejoin, type RejoinHost } from '../sync/healing/rejoin.ts';
import type { Heartbeat } from '../sync/heartbeat.ts';
import type { Link } from '../sync/link.ts';
import { Peers, type PeersHost } from '../sync/peers.ts';
import { BucketLoads } from '../sync/snapshots/bucket-loads.ts';
import { LoadProgress } from '../sync/snapshots/load-progress.ts';
import type { StartHost } from '../sync/start/start-from-disk.ts';
import type { TableWriter } from '../sync/table-writer.ts';
import { prepareSwap, swapPrefix } from './swap.ts';
import type { Parts } from './wiring.ts';

export interface ParticipationOptions {
  readonly options: RunningOptions;
  readonly timing: ReplicaTiming;
  readonly link: Link;
  readonly statusWatch: StatusWatch;
  readonly tableWriter: TableWriter;
  readonly origin: Origin;
  /** Aborted once the replica is closed. */
  readonly signal: AbortSignal;
}

export class Participation implements PeersHost, LogObserver, RejoinHost, StartHost {
  readonly peers: Peers;
  readonly progress: LoadProgress;
  readonly bucketLoads: BucketLoads;
  readonly #options: ParticipationOptions;
  readonly #link: Link;
  #open: { readonly parts: Parts; readonly rejoin: Rejoin } | undefined;
  /** A generation that this replica cannot load, or whose log it cannot continue. */
  #missingGeneration: GenerationName | undefined;
  origin: Origin;
  /** Transactions that the journal held when the process began. They count as unsent until the replica has a prefix. */
  unsentAtStart = 0;
  malformedMessages = 0;

  constructor(options: ParticipationOptions) {
    this.#options = options;
    this.#link = options.link;
    this.origin = options.origin;
    const { gossip, log, tables, timers, logger } = options.options;
    const { heartbeatMilliseconds } = options.timing;
    this.peers = new Peers({ gossip, timers, heartbeatMilliseconds, host: this });
    const waitsFor = (line: string) => this.waitsFor(line);
    this.progress = new LoadProgress(timers, logger, waitsFor);
    const { signal } = options;
    this.bucketLoads = new BucketLoads({ log, tables, timers, heartbeatMilliseconds, signal, waitsFor });
  }

  /** The number of transactions that are journaled and not yet in the log. */
  get unsent(): number {
    return this.#open?.parts.unsent.journaledCount ?? this.unsentAtStart;
  }

  get #reads(): FormatRange {
    return this.#options.options.reads ?? readableFormats;
  }

  get heartbeat(): Omit<Heartbeat, 'leaving'> {
    const prefix = this.#open?.parts.state.prefix;
    return {
      origin: this.origin,
      head: prefix?.head,
      closedLogs: prefix?.closedLogs.length ?? 0,
      mayHeal: this.#open?.rejoin.mayHeal ?? false,
      keptFrom: prefix?.kept.keptFrom ?? 0,
      unsent: this.unsent,
      missingGeneration: this.#missingGeneration,
      loadingGeneration: this.bucketLoads.generation,
      reads: this.#reads,
      release: this.#options.options.release,
      snapshotStore: this.#options.options.snapshotBucket?.address,
      ...this.#open?.parts.forgetter.heartbeat,
    };
  }

  waitsFor(problem: string): void {
    this.#link.dispatch({ kind: 'startWaits', problem });
  }

  /**
   * The replica has a prefix and begins to follow the log.
   * @param isReached whether the prefix was read to the log's end
   */
  open(parts: Parts, manifest: Manifest | undefined, isReached: boolean): void {
    const { options, timing, signal } = this.#options;
    const rejoin = new Rejoin({
      ...options,
      ...timing,
      state: parts.state,
      bucketToHeal: () => parts.snapshotWriter?.bucketToHeal,
      peers: this.peers,
      progress: this.progress,
      bucketLoads: this.bucketLoads,
      host: this,
      reads: this.#reads,
      signal,
    });
    this.#open = { parts, rejoin };
    this.#link.dispatch({ kind: isReached ? 'opened' : 'openedAlone' });
    this.learned(manifest);
  }

  connectionChanged(isConnected: boolean): void {
    if (!isConnected) this.#link.dispatch({ kind: 'connectionLost' });
    else {
      this.#open?.parts.follower.readInBackground();
      this.#open?.parts.outbox.reconnect();
    }
  }

  logReplaced(problem: string): void {
    this.#open?.rejoin.begin(problem);
  }

  logBlocked(problem: string): void {
    if (this.#link.dispatch({ kind: 'entryUndecodable', problem }))
      this.#options.options.logger.error({ problem }, 'the log cannot be followed');
  }

  logUnblocked(): void {
    this.#link.dispatch({ kind: 'entryDecoded' });
    this.#open?.parts.outbox.reconnect();
  }

  peersChanged(): void {
    this.#options.statusWatch.now();
  }

  malformed(problem: string): void {
    this.malformedMessages += 1;
    this.#options.options.logger.warn({ problem }, 'a malformed message was dropped');
  }

  beat(): void {
    if (!this.#open) return;
    const { parts, rejoin } = this.#open;
    // Gossip may lose messages, so read the log at each heartbeat: it may have grown, or been rolled back.
    parts.follower.readInBackground();
    if (this.#link.kind === 'blocked') rejoin.passBlock();
    else if (this.#link.kind === 'attached') parts.snapshotWriter?.consider();
    parts.format.consider(this.#link.kind === 'attached' ? parts.state.head.log : undefined);
    parts.forgetter.beat();
  }

  heard(heartbeat: Heartbeat): void {
    if (!this.#open) return;
    const { state, follower, snapshotWriter, forgetter } = this.#open.parts;
    const { head, missingGeneration } = heartbeat;
    forgetter.roster.heard(heartbeat);
    if (head) follower.hint(head);
    const isAhead = head === undefined || (head.log === state.head.log && head.position < state.head.position);
    if (missingGeneration !== undefined && isAhead && this.#link.kind === 'attached')
      snapshotWriter?.request(missingGeneration);
  }

  /** This replica cannot load a generation. A replica that has a state without it writes another one. */
  missing(generation: GenerationName): void {
    this.#missingGeneration = generation;
    if (this.#link.kind === 'attached') this.#open?.parts.snapshotWriter?.request(generation);
  }

  learned(manifest: Manifest | undefined): void {
    if (this.#missingGeneration !== (manifest?.generation.name ?? noGeneration)) this.#missingGeneration = undefined;
    this.#open?.parts.snapshotWriter?.learn(manifest);
  }

  pause(problem: string): void {
    this.#link.dispatch({ kind: 'logReplaced', problem });
    this.#options.options.logger.warn({ problem }, 'the log does not continue at the head of this replica');
  }

  goOn(): void {
    this.#link.dispatch({ kind: 'rejoined' });
    this.#open?.parts.follower.resume();
    this.#open?.parts.outbox.reconnect();
  }

  makeRoom(): Promise<void> {
    return this.#options.tableWriter.finish();
  }

  *prepareSwap(prefix: Prefix): Steps<void> {
    if (this.#open) yield* prepareSwap(this.#open.parts, prefix);
  }

  swap(
    prefix: Prefix,
    changed: readonly (readonly [collection: string, id: string])[] | undefined,
    lacking: readonly KeptTransaction[],
    following: readonly LogEntry[],
  ): void {
    if (!this.#open) return;
    this.#link.dispatch({ kind: 'rejoined' });
    swapPrefix(this.#open.parts, prefix, changed, lacking);
    this.#open.parts.follower.resume(following);
    this.#options.tableWriter.replace(prefix);
    this.#open.parts.outbox.reconnect();
  }

  /** The replica can neither load nor heal. It appends and applies nothing; it still journals and shows its writes. */
  stopped(reason: string): void {
    // An export lists no erasures, so importing it could bring erased documents back.
    const erasing = '. After the import, repeat the erasures that only this replica or only the site had';
    const more = this.#open && requestsIn(this.#open.parts.state.prefix) > 0 ? erasing : '';
    const problem = `this replica has stopped taking part: ${reason}. Export its documents, and start it with an empty DATA_DIR${more}`;
    if (this.#link.dispatch({ kind: 'noWayFound', problem }))
      this.#options.options.logger.error({ problem: reason }, 'this replica has stopped taking part');
  }
}
