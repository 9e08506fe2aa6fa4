/**
 * Brings a running replica back to its log if the log does not continue at its head: the log was trimmed past it,
 * rolled back, or replaced. The same is done if the next entry does not decode, but there is a snapshot past it.
 * Meanwhile the replica follows and appends nothing, and still shows its documents. It loads a state beside its own and
 * swaps them in one turn, or heals the log (P44, P48).
 */

import { isUndecodable, LogReplacedError, LogUnavailableError } from '../../../common/errors.ts';
import { bucketLimits } from '../../../common/limits/snapshots.ts';
import { showsSame } from '../../crdt/document.ts';
import { type Head, isWithin } from '../../crdt/version.ts';
import { pause } from '../../environment/timers.ts';
import type { Steps } from '../../environment/turns.ts';
import type { KeptTransaction } from '../../history/kept-entries.ts';
import { checkFormat, type FormatRange } from '../../log/formats.ts';
import { noGeneration } from '../../log/ids.ts';
import type { LogEntry } from '../../log/log.ts';
import type { GenerationName, Manifest } from '../../log/snapshots.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { isFurthest } from '../candidate.ts';
import { requestsIn } from '../forgetting-records.ts';
import type { Peers } from '../peers.ts';
import { LoadInterrupted, type LoadParts, loadStored, readManifest } from '../snapshots/load.ts';
import { LogAhead } from '../snapshots/log-ahead.ts';
import { PagesInMemory } from '../snapshots/saved-pages.ts';
import { type HealParts, heal } from './heal.ts';
import { type Beginning, beginningsOf, decideRejoin, type Found } from './rejoin-decision.ts';

type Key = readonly [collection: string, id: string];

export interface RejoinOptions
  extends Omit<HealParts, 'snapshots' | 'bucket' | 'redisBytes'>,
    Omit<LoadParts, 'snapshots'> {
  readonly snapshots: HealParts['snapshots'] | undefined;
  /** Where the first generation of a new log goes; undefined for Redis. */
  readonly bucketToHeal?: () => HealParts['bucket'];
  readonly heartbeatMilliseconds: number;
  /** The most documents that a swap lists as changes. */
  readonly swappedDocuments: number;
  readonly state: { readonly prefix: Prefix };
  readonly peers: Pick<Peers, 'ownCandidate' | 'healers'>;
  readonly host: RejoinHost;
  /** The formats of a site that this version reads. */
  readonly reads: FormatRange;
  /** Aborted once the replica is closed. */
  readonly signal: AbortSignal;
}

/** Carries out the decisions of a rejoining replica. */
export interface RejoinHost {
  /** Stops following and appending. */
  pause(problem: string): void;
  /** The log continues at this replica's head after all. */
  goOn(): void;
  /** Settles once another state may be loaded beside the present one. */
  makeRoom(): Promise<void>;
  /** Prepares a swap without a list of the documents that differ. */
  prepareSwap(prefix: Prefix): Steps<void>;
  /**
   * Replaces the prefix, and follows the log again.
   * @param changed documents that differ; undefined after `prepareSwap`
   * @param following entries after the new prefix, which the site may have trimmed
   */
  swap(
    prefix: Prefix,
    changed: readonly Key[] | undefined,
    lacking: readonly KeptTransaction[],
    following: readonly LogEntry[],
  ): void;
  /** The replica can neither load nor heal now. It keeps looking. */
  stopped(problem: string): void;
  learned(manifest: Manifest | undefined): void;
  /** This replica cannot load a generation, or cannot continue from it. */
  missing(generation: GenerationName): void;
}

/** Heartbeats to wait for other candidates; then heartbeats to let a better candidate heal first. */
const heartbeatsToNotice = 2;
const heartbeatsToHeal = 10;

export class Rejoin {
  readonly #options: RejoinOptions;
  #working: Promise<void> | undefined;
  /**
   * Whether the stored state, when it was last loaded, lacked a transaction that this replica has but cannot append
   * again.
   */
  #lacks = false;
  /** Whether this replica has found its state too large to heal the log without the bucket. */
  #exceedsRedis = false;
  /** This replica's heartbeat says it. */
  mayHeal = false;

  constructor(options: RejoinOptions) {
    this.#options = options;
  }

  /** The log does not continue at this replica's head. */
  begin(problem: string): void {
    this.#start(() => this.#rejoin(problem));
  }

  /**
   * The next entry of the log does not decode: loads a snapshot past it, if there is one. Call it at each heartbeat.
   */
  passBlock(): void {
    const { log, reads } = this.#options;
    // If the site is in a newer format, no snapshot helps: the replica needs another version.
    if (log.format > reads[1]) return;
    this.#start(async () => {
      const manifest = await readManifest(this.#options);
      const { host, state } = this.#options;
      host.learned(manifest);
      const { head } = state.prefix;
      const begin = manifest?.generation.begin;
      if (begin?.log !== head.log || begin.position <= head.position) {
        host.missing(manifest?.generation.name ?? noGeneration);
        return;
      }
      await this.#rejoin('the log has an entry that does not decode');
    });
  }

  #start(work: () => Promise<void>): void {
    if (this.#working || this.#options.signal.aborted) return;
    this.#working = work()
      .catch((error: unknown) => {
        if (!(error instanceof LogUnavailableError))
          this.#options.logger.error({ err: error }, 'the log cannot be loaded');
      })
      .finally(() => {
        this.#working = undefined;
      });
  }

  async #rejoin(problem: string): Promise<void> {
    this.#lacks = false;
    this.#options.host.pause(`${problem}: loading the stored state`);
    await this.#untilDone((round) => this.#goOn(problem, round));
    this.mayHeal = false;
  }

  /** Calls `attempt` about once a heartbeat until it returns true. */
  async #untilDone(attempt: (round: number) => Promise<boolean>): Promise<void> {
    const { timers, heartbeatMilliseconds, signal, host, logger } = this.#options;
    for (let round = 0; !signal.aborted; round += 1) {
      try {
        if (await attempt(round)) return;
      } catch (error) {
        if (error instanceof LoadInterrupted && error.missing !== undefined) host.missing(error.missing);
        if (isUndecodable(error)) logger.error({ err: error }, 'the current log does not decode');
        // Try again after any error: a replica that gave up would never rejoin its site.
        else if (!isPassing(error)) logger.error({ err: error }, 'the log cannot be loaded: trying again');
      }
      await pause(timers, heartbeatMilliseconds);
    }
  }

  /** @returns whether the replica is back in the log, and stops looking */
  async #goOn(problem: string, round: number): Promise<boolean> {
    const { log, state, host } = this.#options;
    const own = state.prefix;
    const head = await log.head();
    checkFormat(log.format, this.#options.reads);
    const manifest = await readManifest(this.#options);
    // Head and manifest were read one after the other, and the log was replaced in between.
    if (manifest && manifest.generation.begin.log !== head?.log) return false;
    const isPast =
      manifest?.generation.begin.log === own.head.log && manifest.generation.begin.position > own.head.position;
    const next = head && (await this.#next(own.head));
    if (head && next === 'undecodable' && isPast) return this.#loadAndSwap(head);
    if (next === 'follows' || next === 'undecodable') {
      host.goOn();
      return true;
    }
    const shared = head && ((await this.#sharedBeginning(own, head, manifest)) ?? (await this.#sharedEnd(own, head)));
    const found = head && { head, manifest, shared };
    // An erasure has made this replica drop entries that the log lacks. Only its state still has those transactions, so
    // it must heal.
    const mustHeal = shared && requestsIn(own) > 0 && !own.kept.lackingFrom(await log.origins());
    const decision = mustHeal ? 'heal' : decideRejoin(own, found);
    this.mayHeal = decision === 'heal';
    if (decision === 'load' && head) return this.#loadAndSwap(head);
    if (decision === 'heal') return this.#heal(own, found, round);
    host.stopped(problem);
    return false;
  }

  async #sharedBeginning(own: Prefix, head: Head, manifest: Manifest | undefined): Promise<Beginning | undefined> {
    for (const beginning of beginningsOf(head, manifest))
      if (isWithin(beginning.origins, own.origins) && (await this.#next(beginning.head)) === 'follows')
        return beginning;
    return undefined;
  }

  /** The end of the log, if this replica's history contains it. Then the log's snapshot does not matter. */
  async #sharedEnd(own: Prefix, head: Head): Promise<Beginning | undefined> {
    const { log } = this.#options;
    if (!own.history.has(head.log, head.position, head.mark)) return undefined;
    const origins = await log.origins();
    // Head and origins were read one after the other. If the log grew in between, they do not match.
    return (await log.head())?.mark === head.mark ? { head, origins } : undefined;
  }

  /**
   * Whether the log continues at a head: the next entry `follows`, or is `undecodable`; `none` if the log is another
   * one.
   */
  async #next({ log: id, position, mark }: Head): Promise<'follows' | 'undecodable' | 'none'> {
    const { log } = this.#options;
    try {
      const [next] = await log.read(id, position, 1);
      if (next) return next.first === position + 1 && next.before === mark ? 'follows' : 'none';
      const head = await log.head();
      return head?.log === id && head.position === position && head.mark === mark ? 'follows' : 'none';
    } catch (error) {
      if (error instanceof LogReplacedError) return 'none';
      if (isUndecodable(error)) return 'undecodable';
      throw error;
    }
  }

  /**
   * Heals the log if it is this replica's turn.
   * @returns true only if it has loaded the log instead; after a healing, the next round loads the new log
   */
  async #heal(prefix: Prefix, found: Found | undefined, round: number): Promise<boolean> {
    const { log, snapshots, peers, logger } = this.#options;
    const isTurn = isFurthest(peers.ownCandidate, peers.healers()) || round > heartbeatsToNotice + heartbeatsToHeal;
    if (!snapshots || round < heartbeatsToNotice || !isTurn) return false;
    const bucket = this.#options.bucketToHeal?.();
    const redisBytes = this.#exceedsRedis ? 0 : bucketLimits.healedInRedisBytes;
    const outcome = await heal({ ...this.#options, snapshots, bucket, redisBytes }, prefix, found);
    if (outcome === 'too large') this.#exceedsRedis = true;
    if (outcome !== 'outrun') return false;
    logger.warn({}, 'the log was rolled back, and others write to it too often for this replica to begin another');
    // Busy writers could keep a healer from finishing for ever, and all their conditional writes would be decided again
    // at the end. So it loads their log if it can (P47).
    const mayLoad = found?.head.log === prefix.head.log && prefix.kept.lackingFrom(await log.origins()) !== undefined;
    return mayLoad && this.#loadAndSwap(found.head);
  }

  /** @returns whether the state was swapped */
  async #loadAndSwap(head: Head): Promise<boolean> {
    const { log, state, host } = this.#options;
    const own = state.prefix;
    // Do not load everything again until this replica can append what the log lacks.
    if (this.#lacks && !own.kept.lackingFrom(await log.origins())) return false;
    await host.makeRoom();
    const loaded = await loadStored(this.#options, head);
    host.learned(loaded.manifest);
    if (loaded.missing !== undefined) host.missing(loaded.missing);
    const lacking = own.kept.lackingFrom(loaded.prefix.origins);
    this.#lacks = lacking === undefined;
    if (!lacking) {
      host.stopped('the current log lacks transactions that this replica no longer keeps one by one');
      return false;
    }
    await this.#swap(own, loaded.prefix, lacking);
    return true;
  }

  /**
   * Preparing a swap reads every document, and may take longer than the site keeps its log. So the log is saved
   * meanwhile: otherwise the new state would be out of date too, and the replica would load for ever.
   */
  async #swap(own: Prefix, loaded: Prefix, lacking: readonly KeptTransaction[]): Promise<void> {
    const { turns, host, signal, swappedDocuments } = this.#options;
    await using ahead = new LogAhead({ ...this.#options, pages: new PagesInMemory() }, loaded.head);
    const changed = await turns.inBackground(differences(own, loaded, swappedDocuments));
    if (changed === undefined)
      for (const _ of host.prepareSwap(loaded)) {
        await turns.pause('background');
        if (signal.aborted) break;
      }
    const following = await ahead.takeAll();
    if (!signal.aborted) host.swap(loaded, changed, lacking, following);
  }
}

/** Whether the site was away or changed meanwhile: then the next try may succeed. */
const isPassing = (error: unknown): boolean =>
  error instanceof LoadInterrupted || error instanceof LogUnavailableError || error instanceof LogReplacedError;

/**
 * Documents that differ between two prefixes; undefined if they are more than `most`. Neither prefix changes meanwhile,
 * so the search may take many turns.
 */
function* differences(before: Prefix, after: Prefix, most: number): Steps<readonly Key[] | undefined> {
  const changed: Key[] = [];
  for (const [collection, id] of keysOfBoth(before, after)) {
    const [one, other] = [before.state(collection, id), after.state(collection, id)];
    const isSame =
      one &&
      other &&
      one.lastWriter.origin === other.lastWriter.origin &&
      one.lastWriter.number === other.lastWriter.number &&
      showsSame(one, other);
    if (!isSame) changed.push([collection, id]);
    if (changed.length > most) return undefined;
    yield;
  }
  return changed;
}

function* keysOfBoth(before: Prefix, after: Prefix): Generator<Key> {
  yield* after.keys();
  for (const key of before.keys()) if (!after.state(...key)) yield key;
}
