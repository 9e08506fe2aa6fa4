/** A machine: the clock, disk and network that outlive the processes of its replica. */

import { type FormatRange, readableFormats } from '../../replica/log/formats.ts';
import type { Eviction } from '../../replica/log/journal.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Connection, Link } from './connection.ts';
import { Disk, type DiskContents, type SimulatedJournal } from './disk.ts';
import type { Observer } from './observer.ts';
import type { Clock, Process } from './process.ts';
import type { Scheduler } from './scheduler.ts';

/** Some day in 2026. */
export const beginningMilliseconds = 1_790_000_000_000;

export class MachineClock implements Clock {
  readonly rate: number;
  readonly #scheduler: Scheduler;
  #offset = 0;
  /** Whether the clock ever jumped. A new view may then count as expired. */
  hasJumped = false;

  constructor(scheduler: Scheduler, rate: number) {
    this.#scheduler = scheduler;
    this.rate = rate;
  }

  now(): number {
    return Math.floor(beginningMilliseconds + this.#scheduler.now * this.rate + this.#offset);
  }

  jump(milliseconds: number): void {
    this.#offset += milliseconds;
    this.hasJumped = true;
  }
}

/** A process with its open resources. */
export interface Running {
  readonly process: Process;
  readonly connection: Connection;
  readonly journal: SimulatedJournal | undefined;
  readonly replica: Replica;
  readonly observer: Observer;
  isReady: boolean;
  isStopping: boolean;
}

export class Machine {
  readonly name: string;
  readonly replicaName: string;
  readonly clock: MachineClock;
  readonly link: Link;
  /** Undefined if the machine has no disk. */
  disk: Disk | undefined;
  running: Running | undefined;
  /** P83. The formats that the version of the next process reads. */
  reads: FormatRange = readableFormats;
  /** The reason why this version does not start in the site. */
  refusal: string | undefined;
  /** Events that replicas on this machine have shown, and must show again after a restart. */
  shown = new Set<string>();
  #evictions = new Map<string, 'sure' | 'perhaps'>();
  /** Evictions of documents that had another last writer since. They may be gone after the log is rolled back. */
  readonly #overtaken = new Set<string>();
  /** Counts faults and starts, so that the end of an earlier fault does not undo a later one. */
  generation = 0;

  constructor(name: string, replicaName: string, clock: MachineClock, link: Link, disk: Disk | undefined) {
    this.name = name;
    this.replicaName = replicaName;
    this.clock = clock;
    this.link = link;
    this.disk = disk;
  }

  /** The process, if it can serve clients now. */
  get serving(): Running | undefined {
    return this.running?.isReady && !this.running.isStopping && !this.running.process.isFrozen
      ? this.running
      : undefined;
  }

  evicts(eviction: Eviction, certainty: 'sure' | 'perhaps'): void {
    const name = nameOf(eviction);
    this.#overtake(eviction, name);
    if (this.#evictions.get(name) !== 'sure') this.#evictions.set(name, certainty);
  }

  /** @param wasRolledBack whether the log was ever rolled back */
  eviction(eviction: Eviction, wasRolledBack: boolean): 'sure' | 'perhaps' | 'none' {
    const name = nameOf(eviction);
    const known = this.#evictions.get(name) ?? 'none';
    return known === 'sure' && wasRolledBack && this.#overtaken.has(name) ? 'perhaps' : known;
  }

  /**
   * Prepares for a log that is rolled back now, or while this machine is down.
   * @param shown the documents that it shows now
   */
  mayRollBack(shown: Iterable<StoredDocument>): void {
    for (const { collection, id, state } of shown) {
      const last = { collection, id, lastWriter: state.lastWriter };
      this.#overtake(last, nameOf(last));
    }
  }

  #overtake({ collection, id }: Eviction, last: string): void {
    for (const name of this.#evictions.keys())
      if (name.startsWith(`${collection} ${id} `) && name !== last) this.#overtaken.add(name);
  }

  /** Gives the machine a disk with contents. */
  useDisk(contents: DiskContents): void {
    this.disk = new Disk();
    this.disk.contents = contents;
    this.forgetEvictions();
    for (const eviction of contents.evictions.values()) this.evicts(eviction, 'perhaps');
  }

  forgetEvictions(): void {
    this.#evictions = new Map();
  }
}

const nameOf = ({ collection, id, lastWriter }: Eviction): string =>
  `${collection} ${id} ${lastWriter.origin} ${lastWriter.number}`;
