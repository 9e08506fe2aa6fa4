/**
 * A machine's disk with its journal and checkpoint. Changes are flushed one after the other, each as a
 * whole or not at all.
 */
import { StoreUnavailableError } from '../../common/errors.ts';
import type { Origin } from '../../replica/crdt/version.ts';
import type { CleanMark, Eviction, Journal, JournaledTransaction, KnownHistory } from '../../replica/log/journal.ts';
import type { Tables } from '../../replica/table/table.ts';
import { never } from './connection.ts';
import type { Process } from './process.ts';
import type { Random, Span } from './random.ts';
import type { Scheduler } from './scheduler.ts';
import { type Checkpoints, nothingKept, SimulatedTables } from './tables.ts';

export interface DiskContents extends Checkpoints {
  /** Oldest first. */
  readonly transactions: readonly JournaledTransaction[];
  readonly known: KnownHistory;
  readonly evictions: ReadonlyMap<string, Eviction>;
  readonly cleanMark: CleanMark | undefined;
  /** Transactions that were set aside for people to find. */
  readonly tooLate: readonly JournaledTransaction[];
}

const nothingKnown: KnownHistory = { bases: [], entries: [] };

export const emptyDisk: DiskContents = {
  transactions: [],
  known: nothingKnown,
  evictions: new Map(),
  cleanMark: undefined,
  tooLate: [],
  kept: nothingKept,
  keptAnew: undefined,
};

/** @param choose returns a number below the given one */
export function withTornRecord(contents: DiskContents, choose: (count: number) => number): DiskContents {
  const documents = new Map(contents.kept.documents);
  const names = [...documents].flatMap(([name, { state }]) => (state ? [name] : []));
  const name = names.length === 0 ? undefined : names[choose(names.length)];
  const torn = name === undefined ? undefined : documents.get(name);
  if (name === undefined || torn === undefined) return contents;
  documents.set(name, { ...torn, state: new Uint8Array(0) });
  return { ...contents, kept: { ...contents.kept, documents } };
}

export class Disk {
  /** The flushed contents. They are immutable, so a reference to them is a copy of the disk. */
  contents: DiskContents = emptyDisk;
  /** Whether the disk is full or broken: it then refuses every change. */
  isFailing = false;
  /**
   * Whether it ever refused a change. Transactions that the log has by now may then remain on it until the next start.
   */
  hasFailed = false;
  flushMilliseconds: Span = [0.2, 4];
}

interface Change {
  readonly of: (contents: DiskContents) => DiskContents;
  readonly settle: (error: Error | undefined) => void;
  isFlushed: boolean;
}

/** Between the flush of a change and the moment in which readers see it, in milliseconds. */
const untilShown: Span = [0, 1];

export class SimulatedJournal implements Journal {
  readonly tables: Tables;
  readonly #disk: Disk;
  readonly #process: Process;
  readonly #scheduler: Scheduler;
  readonly #random: Random;
  readonly #flushed: () => void;
  /** Waiting changes in order. The first is being flushed. */
  #changes: Change[] = [];
  /** The contents that the process reads. They change with the answer to a change, some time after that was flushed. */
  #shown: DiskContents;

  /** @param flushed called after the contents of the disk have changed */
  constructor(disk: Disk, process: Process, scheduler: Scheduler, random: Random, flushed: () => void) {
    // The former process did not finish this checkpoint, and no other can.
    disk.contents = { ...disk.contents, keptAnew: undefined };
    this.#disk = disk;
    this.#shown = disk.contents;
    this.#process = process;
    this.#scheduler = scheduler;
    this.#random = random;
    this.#flushed = flushed;
    this.tables = new SimulatedTables({
      shown: () => this.#shown,
      read: (of) => this.#read(of),
      change: (of) => this.#change((contents) => ({ ...contents, ...of(contents) })),
    });
  }

  load(): Promise<readonly JournaledTransaction[]> {
    return this.#read(({ transactions }) => transactions);
  }

  add(transactions: readonly JournaledTransaction[], known: KnownHistory): Promise<void> {
    return this.#change((contents) => {
      const held = new Set(contents.transactions.map(({ origin, number }) => `${origin} ${number}`));
      const added = transactions.filter(({ origin, number }) => !held.has(`${origin} ${number}`));
      const { bases, entries } = contents.known;
      return {
        ...contents,
        transactions: [...contents.transactions, ...added],
        known: { bases: [...bases, ...known.bases], entries: [...entries, ...known.entries] },
      };
    });
  }

  known(): Promise<KnownHistory> {
    return this.#read(({ known }) => known);
  }

  removeUpTo(origin: Origin, number: number): Promise<void> {
    return this.#change((contents) => {
      const transactions = contents.transactions.filter((one) => one.origin !== origin || one.number > number);
      return { ...contents, transactions, known: transactions.length === 0 ? nothingKnown : contents.known };
    });
  }

  setAside(late: readonly JournaledTransaction[]): Promise<void> {
    const names = new Set(late.map(({ origin, number }) => `${origin} ${number}`));
    return this.#change((contents) => {
      const transactions = contents.transactions.filter(({ origin, number }) => !names.has(`${origin} ${number}`));
      const known = transactions.length === 0 ? nothingKnown : contents.known;
      return { ...contents, transactions, known, tooLate: [...contents.tooLate, ...late] };
    });
  }

  async takeCleanMark(): Promise<CleanMark | undefined> {
    let taken: CleanMark | undefined;
    await this.#change((contents) => {
      taken = contents.cleanMark;
      return { ...contents, cleanMark: undefined };
    });
    return taken;
  }

  leaveCleanMark(cleanMark: CleanMark): Promise<void> {
    return this.#change((contents) => ({ ...contents, cleanMark }));
  }

  loadEvictions(): Promise<readonly Eviction[]> {
    return this.#read(({ evictions }) => [...evictions.values()]);
  }

  saveEvictions(added: readonly Eviction[], removed: readonly Eviction[]): Promise<void> {
    return this.#change((contents) => {
      const evictions = new Map(contents.evictions);
      for (const { collection, id, lastWriter } of removed) {
        const there = evictions.get(`${collection} ${id}`)?.lastWriter;
        if (there?.origin === lastWriter.origin && there.number === lastWriter.number)
          evictions.delete(`${collection} ${id}`);
      }
      for (const eviction of added) evictions.set(`${eviction.collection} ${eviction.id}`, eviction);
      return { ...contents, evictions };
    });
  }

  async close(): Promise<void> {}

  /** The process died. The change that was being flushed may be on the disk; the changes behind it are lost. */
  lose(): void {
    const [flushing] = this.#changes;
    this.#changes = [];
    if (flushing && !flushing.isFlushed && !this.#disk.isFailing && this.#random.chance(0.5))
      this.#disk.contents = flushing.of(this.#disk.contents);
  }

  #read<Answer>(of: (contents: DiskContents) => Answer): Promise<Answer> {
    if (!this.#process.calls()) return never();
    return new Promise((resolve) => {
      this.#scheduler.after(this.#random.within(this.#disk.flushMilliseconds), () => {
        const answer = of(this.#disk.contents);
        this.#process.deliver(() => resolve(answer));
      });
    });
  }

  #change(of: (contents: DiskContents) => DiskContents): Promise<void> {
    // If the process dies with this call, the disk may still have got the change: `lose` decides.
    if (!this.#process.isAlive) return never();
    const flushed = new Promise<void>((resolve, reject) => {
      const settle = (error: Error | undefined) => this.#process.deliver(() => (error ? reject(error) : resolve()));
      this.#changes.push({ of, settle, isFlushed: false });
      if (this.#changes.length === 1) this.#flush();
    });
    this.#process.calls();
    return flushed;
  }

  #flush(): void {
    const [change] = this.#changes;
    if (!change) return;
    this.#scheduler.after(this.#random.within(this.#disk.flushMilliseconds), () => {
      if (this.#changes[0] !== change) return;
      if (this.#disk.isFailing) {
        this.#disk.hasFailed = true;
        this.#answer(change, new StoreUnavailableError('the disk is full'));
        return;
      }
      this.#disk.contents = change.of(this.#disk.contents);
      change.isFlushed = true;
      this.#flushed();
      this.#scheduler.after(this.#random.within(untilShown), () => {
        if (this.#changes[0] === change) this.#answer(change, undefined);
      });
    });
  }

  #answer(change: Change, error: Error | undefined): void {
    this.#shown = this.#disk.contents;
    change.settle(error);
    this.#changes.shift();
    this.#flush();
  }
}
