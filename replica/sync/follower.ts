/**
 * Follows the log: applies each entry once, in order, and as a whole. Gossip only says when to read; the log decides.
 *
 * Invariant: the head only moves to an entry whose `before` is the head's mark, so the applied entries are a prefix of
 * one history. If an entry from gossip does not fit, the follower reads the log. It stops only because of what it reads
 * there.
 */

import { isUndecodable, LogReplacedError, LogUnavailableError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import type { Logger } from '../../common/logger.ts';
import type { Delta } from '../crdt/delta.ts';
import type { Head, Position } from '../crdt/version.ts';
import type { Turns } from '../environment/turns.ts';
import { deltasOf } from '../log/entry.ts';
import { checkFormat, type FormatRange } from '../log/formats.ts';
import type { Log, LogEntry } from '../log/log.ts';
import type { LogPlace } from '../state/roles.ts';
import type { Applier } from './applier.ts';
import type { Link } from './link.ts';
import { MovingEnd } from './moving-end.ts';

/** An entry that cannot be applied in this turn, with its decoded body if that is known. */
interface Waiting {
  readonly entry: LogEntry;
  readonly deltas: readonly Delta[] | undefined;
}

/** Acts on the follower's findings in the log. */
export interface LogObserver {
  /** The log was replaced, rolled back, or trimmed past this replica. */
  logReplaced(problem: string): void;
  /** The next entry does not decode. */
  logBlocked(problem: string): void;
  /** The next entry decodes now, or a snapshot past it was loaded. */
  logUnblocked(): void;
}

export interface FollowerOptions {
  readonly log: Log;
  readonly logger: Logger;
  readonly turns: Turns;
  readonly place: LogPlace;
  readonly applier: Applier;
  readonly link: Link;
  readonly observer: LogObserver;
  /** The formats of a site that this version reads. */
  readonly reads: FormatRange;
  /** The most documents of an entry that is applied without a pause. */
  readonly appliedDocuments: number;
}

export class Follower {
  readonly #options: FollowerOptions;
  /**
   * Entries that arrived before their predecessors, by the position of their first transaction. The one after the head
   * waits only if it is too large for one turn.
   */
  readonly #early = new Map<Position, Waiting>();
  #reading: Promise<void> | undefined;
  /** Begins after `#reading`, for all who have asked meanwhile. */
  #nextReading: Promise<void> | undefined;
  gapsRepaired = 0;

  constructor(options: FollowerOptions) {
    this.#options = options;
  }

  /** The number of entries that wait for their predecessors. */
  get early(): number {
    return this.#early.size;
  }

  /**
   * Continues from the replica's present head, after the replica rejoined the log.
   * @param following entries after that head, which the log may not have any more
   */
  resume(following: readonly LogEntry[] = []): void {
    this.#early.clear();
    for (const entry of following) this.#early.set(entry.first, { entry, deltas: undefined });
    this.readInBackground();
  }

  /**
   * Takes an entry from gossip or from an append's answer. Applies it in this turn if it is the next one.
   * @param deltas the decoded body, if the caller has it
   */
  offer(entry: LogEntry, deltas?: readonly Delta[]): void {
    if (!this.#isFollowing) return;
    const { head } = this.#options.place;
    if (entry.log !== head.log) this.readInBackground();
    else if (entry.last <= head.position) {
      const known = this.#options.place.markAt(entry.last);
      if (known !== undefined && known !== entry.mark) this.readInBackground();
    } else if (entry.first > head.position + 1) {
      if (this.#early.size < logLimits.waitingEntries) this.#early.set(entry.first, { entry, deltas });
      this.gapsRepaired += this.#reading ? 0 : 1;
      this.readInBackground();
    } else if (entry.first !== head.position + 1 || entry.before !== head.mark) this.readInBackground();
    else if (this.#early.has(entry.first)) this.readInBackground();
    else if (this.#apply({ entry, deltas })) this.#applyEarly();
  }

  /** Takes the head that a peer reports. If this replica does not know it, the follower reads the log. */
  hint(theirs: Head): void {
    const head = this.#options.place.head;
    const known = theirs.position <= head.position ? this.#options.place.markAt(theirs.position) : undefined;
    const isKnown = theirs.position <= head.position && (known === undefined || known === theirs.mark);
    if (theirs.log !== head.log || !isKnown || this.#isBlocked) this.readInBackground();
  }

  /** Whether deltas write to more documents, or longer texts, than one turn should deal with. */
  isLarge(deltas: readonly Delta[]): boolean {
    let documents = 0;
    for (const { operations, conditions } of deltas) documents += Math.max(operations.length, conditions?.length ?? 0);
    return documents > this.#options.appliedDocuments || this.#options.applier.hasLongTexts(deltas);
  }

  readInBackground(): void {
    if (this.#nextReading) return;
    this.catchUp().catch((error: unknown) => {
      if (!(error instanceof LogUnavailableError)) this.#options.logger.warn({ err: error }, 'reading the log failed');
    });
  }

  /**
   * P29. Applies the log up to a point where it has ended since this call.
   * @throws {LogUnavailableError} the log cannot be read now
   */
  catchUp(): Promise<void> {
    if (!this.#isFollowing) return Promise.reject(new LogUnavailableError('the log is not followed now', true));
    if (this.#reading) {
      // The end that the reading under way finds may be older than this call.
      this.#nextReading ??= this.#reading
        .finally(() => {
          this.#nextReading = undefined;
        })
        .then(() => this.catchUp());
      return this.#nextReading;
    }
    this.#reading = this.#readToEnd().finally(() => {
      this.#reading = undefined;
    });
    return this.#reading;
  }

  async #readToEnd(): Promise<void> {
    const { log, place } = this.#options;
    const end = new MovingEnd(log);
    try {
      while (await this.#readSome()) {
        if (!(await end.isReachedAt(place.head))) continue;
        // The log may have grown since.
        this.readInBackground();
        break;
      }
    } catch (error) {
      if (this.#isFollowing) this.#stopAt(error);
    }
    if (!this.#isFollowing) throw new LogUnavailableError('the log is not followed now', true);
    if (this.#isBlocked)
      throw new LogUnavailableError('the log cannot be read past an entry that does not decode', true);
  }

  /** @throws the error, unless it is a finding in the log */
  #stopAt(error: unknown): void {
    if (error instanceof LogReplacedError) this.#replaced(error.message);
    else if (isUndecodable(error)) this.#block(error);
    else throw error;
  }

  /** @returns whether there may be more entries */
  async #readSome(): Promise<boolean> {
    const from = this.#options.place.head;
    const waiting = this.#early.get(from.position + 1);
    if (waiting?.entry.before === from.mark) {
      if (await this.#applyInTurns(waiting)) this.#applyEarly();
      return this.#isFollowing;
    }
    let entries: readonly LogEntry[];
    try {
      entries = await this.#options.log.read(from.log, from.position, logLimits.readEntries);
      checkFormat(this.#options.log.format, this.#options.reads);
      if (entries.length === 0) await this.#checkEnd(from);
    } catch (error) {
      // The position we read from was trimmed, but we have advanced past it since: read from the new head.
      if (error instanceof LogReplacedError && this.#options.place.head !== from) return true;
      throw error;
    }
    if (!this.#isFollowing) return false;
    const { turns } = this.#options;
    for (const entry of entries) {
      // Catching up pauses between entries, so that the process can answer requests meanwhile.
      if (turns.isOver) {
        await turns.later('background');
        if (!this.#isFollowing) return false;
      }
      const head = this.#options.place.head;
      if (entry.last <= head.position) {
        const known = this.#options.place.markAt(entry.last);
        if (known !== undefined && known !== entry.mark)
          throw new LogReplacedError(`position ${entry.last} has another chain hash now`);
        continue;
      }
      if (entry.first !== head.position + 1) throw new LogReplacedError(`nothing follows position ${head.position}`);
      if (entry.before !== head.mark)
        throw new LogReplacedError(`position ${head.position} has another chain hash now`);
      if (this.#apply({ entry, deltas: undefined })) continue;
      const waiting = this.#early.get(entry.first);
      // An entry that does not decode does not wait, but another one may in its place.
      if (waiting?.entry !== entry) return false;
      if (!(await this.#applyInTurns(waiting))) return this.#isFollowing;
    }
    this.#applyEarly();
    return entries.length > 0;
  }

  async #checkEnd(from: Head): Promise<void> {
    const end = await this.#options.log.head();
    if (end === undefined) throw new LogReplacedError('the log is gone');
    if (end.log !== from.log) throw new LogReplacedError(`the log is another one now: ${end.log}`);
    if (end.position < from.position)
      throw new LogReplacedError(`the log ends at ${end.position}, before ${from.position}`);
    if (end.position === from.position && end.mark !== from.mark)
      throw new LogReplacedError(`position ${from.position} has another chain hash now`);
  }

  #applyEarly(): void {
    for (;;) {
      const head = this.#options.place.head;
      const next = this.#early.get(head.position + 1);
      if (next && this.#options.turns.isOver) {
        this.readInBackground();
        break;
      }
      this.#early.delete(head.position + 1);
      if (!next || !this.#isFollowing) break;
      if (next.entry.before !== head.mark) {
        this.readInBackground();
        break;
      }
      if (!this.#apply(next)) break;
    }
    for (const first of this.#early.keys()) if (first <= this.#options.place.head.position) this.#early.delete(first);
  }

  /** @returns false if the entry does not decode, or is too large for one turn: then nothing of it was applied */
  #apply({ entry, deltas }: Waiting): boolean {
    try {
      const decoded = deltas ?? deltasOf(entry);
      if (this.isLarge(decoded)) {
        this.#early.set(entry.first, { entry, deltas: decoded });
        this.readInBackground();
        return false;
      }
      this.#options.applier.apply(entry, decoded);
    } catch (error) {
      if (!isUndecodable(error)) throw error;
      this.#block(error);
      return false;
    }
    if (this.#isBlocked) this.#options.observer.logUnblocked();
    return true;
  }

  /**
   * Applies an entry that is too large for one turn. Readers see it in the last one, as a whole.
   * @returns false if the replica does not follow this history any more, and nothing of it was applied
   * @throws {MalformedBytesError} @throws {UnknownFormatError} it does not decode, and nothing of it was applied
   */
  async #applyInTurns({ entry, deltas }: Waiting): Promise<boolean> {
    const { applier, place, turns, observer } = this.#options;
    const { head } = place;
    try {
      const steps = applier.prepare(entry, deltas ?? deltasOf(entry));
      for (let step = steps.next(); ; step = steps.next()) {
        // To show it is the longest step, and begins a turn.
        if (!step.done && !turns.isOver) continue;
        await turns.later('background');
        if (!this.#isFollowing || place.head !== head) return false;
        if (!step.done) continue;
        applier.show(step.value);
        break;
      }
    } finally {
      this.#early.delete(entry.first);
    }
    if (this.#isBlocked) observer.logUnblocked();
    return true;
  }

  get #isFollowing(): boolean {
    return this.#options.link.isFollowed;
  }

  get #isBlocked(): boolean {
    return this.#options.link.kind === 'blocked';
  }

  #block(error: Error): void {
    if (this.#isBlocked) return;
    const { observer, place } = this.#options;
    observer.logBlocked(`the log cannot be read past position ${place.head.position}: ${error.message}`);
  }

  #replaced(problem: string): void {
    this.#early.clear();
    this.#options.observer.logReplaced(problem);
  }
}
