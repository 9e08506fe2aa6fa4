/**
 * The other replicas of the site, known by their heartbeats. Also sends this replica's own heartbeat about once a
 * second.
 */

import { logLimits } from '../../common/limits/log.ts';
import type { Head, Origin } from '../crdt/version.ts';
import type { Timers } from '../environment/timers.ts';
import type { Gossip } from '../gossip/gossip.ts';
import type { FormatRange } from '../log/formats.ts';
import type { GenerationName } from '../log/snapshots.ts';
import type { PeerStatus } from '../status.ts';
import type { Candidate } from './candidate.ts';
import { decodeHeartbeat, encodeHeartbeat, type Heartbeat } from './heartbeat.ts';

export interface PeersOptions {
  readonly gossip: Gossip;
  readonly timers: Timers;
  readonly heartbeatMilliseconds: number;
  readonly host: PeersHost;
}

/** The state of this replica that its heartbeats report. */
export interface PeersHost {
  /** This replica's heartbeat as of now. */
  readonly heartbeat: Omit<Heartbeat, 'leaving'>;
  heard(heartbeat: Heartbeat): void;
  /** Runs at each of this replica's own heartbeats. */
  beat(): void;
  /** A peer appeared or disappeared. */
  peersChanged(): void;
  /** A message is not a heartbeat. */
  malformed(problem: string): void;
}

interface Peer {
  readonly heartbeat: Heartbeat;
  readonly lastSeenAtMilliseconds: number;
  readonly behindWhenSeen: number;
}

/** A replica that missed more heartbeats than this does not get its turn to heal. */
const heartbeatsHeard = 3;

/** The most peers to remember. Real sites have fewer replicas; more names come from a fault. */
const maximumPeers = 1_000;

/** The status shows a silent replica long enough for an operator who was called. */
const silentPeerMilliseconds = 60 * 60 * 1_000;
const maximumSilentPeers = 20;

export class Peers {
  readonly #options: PeersOptions;
  readonly #peers = new Map<Origin, Peer>();
  /** Those that stopped sending without leaving, the longest silent first. Only the status shows them. */
  readonly #silent = new Map<Origin, Peer>();
  /** The formats that each replica reads, and #returned at its last heartbeat. Kept longer than a silent peer. */
  readonly #reads = new Map<Origin, { readonly reads: FormatRange; readonly at: number }>();
  /**
   * P83. Heartbeats of this replica that came back to it. They count the time in which it would have heard the others:
   * not while it was paused, or without Redis.
   */
  #returned = 0;
  #timer: Disposable | undefined;
  #closed = false;

  constructor(options: PeersOptions) {
    this.#options = options;
  }

  start(): void {
    this.#beat();
  }

  received(bytes: Uint8Array): void {
    let heartbeat: Heartbeat;
    try {
      heartbeat = decodeHeartbeat(bytes);
    } catch (error) {
      this.#options.host.malformed(error instanceof Error ? error.message : String(error));
      return;
    }
    if (this.#closed) return;
    const own = this.#options.host.heartbeat;
    if (heartbeat.origin === own.origin) {
      this.#returned += 1;
      return;
    }
    const peer = this.#peers.get(heartbeat.origin);
    const behindWhenSeen = own.head ? behindBy(heartbeat.head, own.head) : 0;
    const seen = { heartbeat, lastSeenAtMilliseconds: this.#options.timers.now(), behindWhenSeen };
    this.#noteReads(heartbeat);
    if (peer === undefined) this.#forgetSilent(heartbeat.origin);
    if (heartbeat.leaving) this.#peers.delete(heartbeat.origin);
    else if (peer || this.#peers.size < maximumPeers) this.#peers.set(heartbeat.origin, seen);
    if (!heartbeat.leaving) this.#options.host.heard(heartbeat);
    if ((peer === undefined) !== heartbeat.leaving) this.#options.host.peersChanged();
  }

  /** The last heartbeat of each running peer. */
  get heartbeats(): readonly Heartbeat[] {
    return Array.from(this.#peers.values(), ({ heartbeat }) => heartbeat);
  }

  /** Whether a peer knows a log. */
  get anyKnowsLog(): boolean {
    return [...this.#peers.values()].some(({ heartbeat }) => heartbeat.head !== undefined);
  }

  /** The peers whose last heartbeats say that they may heal. A silent peer may have stopped, so it does not count. */
  healers(): readonly Candidate[] {
    const oldest = this.#options.timers.now() - heartbeatsHeard * this.#options.heartbeatMilliseconds;
    return [...this.#peers.values()]
      .filter(({ heartbeat, lastSeenAtMilliseconds }) => heartbeat.mayHeal && lastSeenAtMilliseconds >= oldest)
      .map(({ heartbeat }) => candidateOf(heartbeat));
  }

  /** P83. Whether this replica has listened to the others for so many heartbeats. */
  hasListened(heartbeats: number): boolean {
    return this.#returned > heartbeats;
  }

  /** P83. The replicas that do not read a format, of those that were heard lately and did not leave. */
  notReading(format: number): readonly Origin[] {
    const oldest = this.#returned - logLimits.formatHeartbeats;
    for (const [origin, { at }] of this.#reads) if (at < oldest) this.#reads.delete(origin);
    return [...this.#reads].filter(([, { reads }]) => format < reads[0] || reads[1] < format).map(([origin]) => origin);
  }

  /** Whether all running replicas want the snapshots in a bucket; in Redis if the address is undefined. */
  allStoreIn(address: string | undefined): boolean {
    return [...this.#peers.values()].every(({ heartbeat }) => heartbeat.snapshotStore === address);
  }

  /** The generations that running replicas are loading. */
  get loadingGenerations(): readonly GenerationName[] {
    return [...this.#peers.values()].flatMap(({ heartbeat }) => heartbeat.loadingGeneration ?? []);
  }

  /** This replica as a candidate, as its heartbeat describes it to the others. */
  get ownCandidate(): Candidate {
    return candidateOf(this.#options.host.heartbeat);
  }

  status(own: Head): readonly PeerStatus[] {
    return Array.from(this.#peers.values(), (peer) => statusOf(peer, own));
  }

  silentStatus(own: Head): readonly PeerStatus[] {
    return Array.from(this.#silent.values(), (peer) => statusOf(peer, own));
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#timer?.[Symbol.dispose]();
    this.leave();
  }

  /** Announces to peers that this origin sends no more heartbeats. */
  leave(): void {
    this.#options.gossip.sendHeartbeat(encodeHeartbeat({ ...this.#options.host.heartbeat, leaving: true }));
  }

  #noteReads({ origin, reads, leaving }: Heartbeat): void {
    if (leaving) this.#reads.delete(origin);
    else if (this.#reads.has(origin) || this.#reads.size < maximumPeers)
      this.#reads.set(origin, { reads, at: this.#returned });
  }

  #beat(): void {
    this.#options.gossip.sendHeartbeat(encodeHeartbeat({ ...this.#options.host.heartbeat, leaving: false }));
    this.#dropSilent();
    this.#options.host.beat();
    this.#timer = this.#options.timers.after(this.#options.heartbeatMilliseconds, () => this.#beat());
  }

  #dropSilent(): void {
    const now = this.#options.timers.now();
    const oldest = now - logLimits.silentHeartbeats * this.#options.heartbeatMilliseconds;
    let gone = false;
    for (const [origin, peer] of this.#peers) {
      // A time from a clock that was ahead is corrected, or a dead peer would count as alive until then.
      if (peer.lastSeenAtMilliseconds > now) this.#peers.set(origin, { ...peer, lastSeenAtMilliseconds: now });
      if (peer.lastSeenAtMilliseconds >= oldest) continue;
      this.#peers.delete(origin);
      this.#silent.set(origin, peer);
      gone = true;
    }
    for (const [origin, { lastSeenAtMilliseconds }] of this.#silent) {
      const isOld = lastSeenAtMilliseconds < oldest - silentPeerMilliseconds;
      if (isOld || this.#silent.size > maximumSilentPeers) this.#silent.delete(origin);
    }
    if (gone) this.#options.host.peersChanged();
  }

  /** A silent replica is back, or a new process with its name has taken its place. */
  #forgetSilent(heard: Origin): void {
    const namesake = [...this.#silent.keys()].find((origin) => nameOf(origin) === nameOf(heard));
    if (!this.#silent.delete(heard) && namesake !== undefined) this.#silent.delete(namesake);
  }
}

export const nameOf = (origin: Origin): string => origin.slice(0, origin.lastIndexOf('.'));

const behindBy = (head: Head | undefined, own: Head): number =>
  head?.log === own.log ? Math.max(0, own.position - head.position) : own.position;

function statusOf({ heartbeat, lastSeenAtMilliseconds, behindWhenSeen }: Peer, own: Head): PeerStatus {
  const { origin, head, unsent, release, reads } = heartbeat;
  return {
    id: origin,
    lastSeenAtMilliseconds,
    version: head ? [{ log: head.log, position: head.position }] : [],
    behindBy: behindBy(head, own),
    behindWhenSeen,
    unsent,
    release,
    reads,
  };
}

function candidateOf({ origin, head, keptFrom, closedLogs }: Omit<Heartbeat, 'leaving'>): Candidate {
  return { origin, position: head?.position ?? 0, keptFrom, closedLogs };
}
