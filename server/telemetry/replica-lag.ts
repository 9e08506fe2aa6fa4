/** How far each other replica is behind this one, by its last heartbeat. */
import { telemetryLimits } from '../../common/limits/telemetry.ts';
import type { PeerStatus, VersionEntry } from '../../replica/status.ts';

export interface Lag {
  readonly replica: string;
  readonly transactions: number;
  readonly seconds: number;
}

/** This replica had reached the position by that time. */
interface Sample extends VersionEntry {
  readonly milliseconds: number;
}

type Peer = Pick<PeerStatus, 'id' | 'version' | 'behindWhenSeen' | 'lastSeenAtMilliseconds'>;

/** What this needs of a replica. */
interface Watched {
  readonly status: { readonly version: readonly VersionEntry[]; readonly peers: readonly Peer[] };
  watchStatus(changed: () => void): Disposable;
}

export class ReplicaLag implements Disposable {
  readonly #replica: Watched;
  readonly #now: () => number;
  readonly #watch: Disposable;
  /** Of the present log, oldest first: about one for each second with writes. */
  #samples: Sample[] = [];

  constructor(replica: Watched, now: () => number) {
    this.#replica = replica;
    this.#now = now;
    this.#watch = replica.watchStatus(() => this.#sample());
  }

  /** A replica that has no log yet is starting, not lagging. */
  all(): readonly Lag[] {
    const peers = this.#replica.status.peers.filter(({ version }) => version.length > 0);
    return peers.map((peer) => ({
      replica: peer.id,
      transactions: peer.behindWhenSeen,
      seconds: this.#secondsOf(peer),
    }));
  }

  [Symbol.dispose](): void {
    this.#watch[Symbol.dispose]();
  }

  /** At its last heartbeat, for how long had this replica had something that the peer lacked? */
  #secondsOf({ version: [head], lastSeenAtMilliseconds }: Peer): number {
    const lacked = this.#samples.find(({ log, position }) => position > (log === head?.log ? head.position : 0));
    return lacked === undefined ? 0 : Math.max(0, lastSeenAtMilliseconds - lacked.milliseconds) / 1_000;
  }

  #sample(): void {
    const [head] = this.#replica.status.version;
    const last = this.#samples.at(-1);
    if (head === undefined || (head.log === last?.log && head.position === last.position)) return;
    if (head.log !== last?.log) this.#samples = [];
    this.#samples.push({ ...head, milliseconds: this.#now() });
    if (this.#samples.length > telemetryLimits.lagSamples) this.#samples.shift();
  }
}
