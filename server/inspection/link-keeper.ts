/** Stores what this replica sees of its links, so that every replica can show it. At most one transaction a look. */
import { jobLimits } from '../../common/limits/jobs.ts';
import { linkStatusLimits } from '../../common/limits/linked-sites.ts';
import type { Logger } from '../../common/logger.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Bridge, SpokeStatus } from '../../replica/sites.ts';
import { hubLinkCollection, spokeLinksCollection } from '../../resolvers/link-status.ts';
import type { SpokeToken } from '../identity/spoke-tokens.ts';
import { shortened } from '../jobs/problems.ts';
import { wait } from '../jobs/waiting.ts';
import type { LinkObserver } from '../sites/link-observer.ts';
import type { LinkEnd } from '../sites/link-socket.ts';
import { withinTime } from '../traffic/within-time.ts';
import { changeOf, type LinkRecord, neverLinked, noFigures, type Sighting, type TokenFacts } from './link-records.ts';
import { recordIn } from './site-links.ts';

export interface LinkKeeperOptions {
  readonly replica: Replica;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly isSpoke: boolean;
}

/** A link that is open at this replica, or whose end is not stored yet. */
interface Known {
  token: TokenFacts;
  openings: number;
  endedAt?: number | undefined;
  problem: string | undefined;
  /** Whether the next look gives it a record if it has none. */
  isListed: boolean;
}

export class LinkKeeper implements LinkObserver {
  readonly #options: LinkKeeperOptions;
  readonly #known = new Map<string, Known>();
  /** By name, the records that the site did not take, such as on a full disk. */
  readonly unstored = new Map<string, LinkRecord>();
  readonly #stop = new AbortController();
  #bridge: { readonly bridge: Bridge; readonly connectedAt: number } | undefined;
  #running: Promise<void> | undefined;

  constructor(options: LinkKeeperOptions) {
    this.#options = options;
  }

  opened(token: SpokeToken, ended: Promise<LinkEnd>, bridge?: Bridge): void {
    const known: Known = Object.assign(this.#knownBy(token), {
      token: factsOf(token),
      isListed: true,
      endedAt: undefined,
    });
    known.openings += 1;
    this.#bridge = bridge && { bridge, connectedAt: this.#options.timers.now() };
    void ended.then(({ problem }) => {
      known.openings -= 1;
      if (known.openings === 0) known.endedAt = Math.floor(this.#options.timers.now());
      known.problem = problem ?? known.problem;
      if (this.#bridge?.bridge === bridge) this.#bridge = undefined;
    });
  }

  failed(token: SpokeToken, problem: string, isListed = true): void {
    const known = this.#knownBy(token);
    known.problem = problem;
    known.isListed ||= isListed;
  }

  /** Call it while the replica still takes writes: the last look stores that its connections have ended. */
  async close(): Promise<void> {
    this.#stop.abort();
    if (this.#running) await withinTime(this.#running, jobLimits.jobStopMilliseconds);
  }

  /** The first link starts the looks, so a site without links has none. */
  #knownBy(token: SpokeToken): Known {
    const known = this.#known.get(token.name) ?? {
      token: factsOf(token),
      openings: 0,
      problem: undefined,
      isListed: false,
    };
    this.#known.set(token.name, known);
    this.#running ??= this.#run();
    return known;
  }

  async #run(): Promise<void> {
    const { timers, logger } = this.#options;
    let hasFailed = false;
    for (let goesOn = true; goesOn;) {
      goesOn = await wait(timers, linkStatusLimits.lookMilliseconds, this.#stop.signal);
      try {
        await this.#look(goesOn);
        hasFailed = false;
      } catch (err) {
        if (goesOn && !hasFailed) logger.warn({ err }, 'the status of a link could not be stored');
        hasFailed = true;
      }
    }
  }

  async #look(goesOn: boolean): Promise<void> {
    const { replica, timers, isSpoke } = this.#options;
    const own = replica.status;
    // Another replica may take the link over meanwhile.
    if (!own.connected) this.unstored.clear();
    if (this.#known.size === 0 || !own.ready || !own.connected) return;
    const collection = isSpoke ? hubLinkCollection : spokeLinksCollection;
    const sightingOf = goesOn ? this.#sightings() : () => undefined;
    const now = Math.floor(timers.now());
    const looked = Array.from(this.#known, ([name, known]) => ({ name, known, ...known }));
    const changes = new Map<string, Partial<LinkRecord>>();
    const records = new Map<string, LinkRecord>();
    {
      using view = replica.read();
      for (const { name, token, endedAt, problem, isListed } of looked) {
        const stored = view.get(collection, name);
        const [sighting, short] = [sightingOf(name), problem && shortened(problem)];
        const look = { replica: own.id, now, token, endedAt, sighting, problem: short };
        const unstored = this.unstored.get(name);
        const record = unstored ?? (stored && recordIn(stored, own));
        const change = record || isListed || sighting ? changeOf(record, look) : undefined;
        if (!change && !unstored) continue;
        changes.set(name, { ...unstored, ...change });
        records.set(name, { ...(record ?? neverLinked(now)), ...change });
      }
    }
    try {
      if (changes.size > 0) await this.#store(collection, changes);
      this.unstored.clear();
    } catch (error) {
      for (const [name, record] of records) this.unstored.set(name, record);
      throw error;
    }
    for (const { name, known, problem, openings, isListed } of looked) {
      // It has its record now: if that is gone at a later look, an operator has removed it.
      if (isListed) known.isListed = false;
      if (known.problem === problem) known.problem = undefined;
      if (openings === 0 && known.openings === 0 && known.problem === undefined) this.#known.delete(name);
    }
  }

  #sightings(): (name: string) => Sighting | undefined {
    const { replica, isSpoke } = this.#options;
    if (isSpoke) return () => this.#bridge && sightingAtSpoke(this.#bridge.bridge, this.#bridge.connectedAt);
    replica.spokes.probe();
    // Of two connections of one spoke, the later one counts.
    const byName = new Map(replica.spokes.connected.map((spoke) => [spoke.name, sightingAtHub(spoke)]));
    return (name) => byName.get(name);
  }

  async #store(collection: string, changes: ReadonlyMap<string, Partial<LinkRecord>>): Promise<void> {
    const { replica } = this.#options;
    const transaction = replica.begin();
    try {
      for (const [name, change] of changes)
        transaction.request((writer) => writer.upsert(collection, name, change, 'MERGE', () => false));
      (await replica.commit(transaction)).again?.close();
    } finally {
      transaction.close();
    }
  }
}

const factsOf = ({ kind, expiresAtMilliseconds }: SpokeToken): TokenFacts => ({
  kind,
  tokenExpiresAt: expiresAtMilliseconds ?? null,
});

/** The other figures are in the log of a spoke. */
function sightingAtSpoke(bridge: Bridge, connectedAt: number): Sighting | undefined {
  const { state, clockAheadSeconds, problem, isCatchingUp } = bridge;
  if (state === 'CONNECTING') return undefined;
  const figures = { ...noFigures, clockAheadSeconds };
  return { state, connectedAt, isCatchingUp, problem: problem && shortened(problem), figures };
}

function sightingAtHub({ isFollowing, report, waitingDocuments, connectedAtMilliseconds }: SpokeStatus) {
  const state = isFollowing && report?.state !== 'PAUSED' ? 'FOLLOWING' : report?.state;
  if (state === undefined || state === 'CONNECTING') return undefined;
  const figures = {
    waitingDocuments,
    backlog: report?.backlog ?? null,
    // Whole seconds, or an idle link would never look the same twice.
    lagSeconds: report ? Math.floor(report.lagMilliseconds / 1_000) : null,
    clockAheadSeconds: report?.clockAheadSeconds ?? null,
  };
  return { state, connectedAt: connectedAtMilliseconds, figures } satisfies Sighting;
}
