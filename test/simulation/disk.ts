/**
 * A machine's disk with its journal and checkpoint. Changes are flushed one after the other, each as a
 * whole or not at all.
 */
import { MalformedBytesError, StoreUnavailableError } from '../../common/errors.ts';
import type { StoredKeyBlock } from '../../replica/codec/idempotency-codec.ts';
import type { Origin } from '../../replica/crdt/version.ts';
import type { CleanMark, Eviction, Journal, JournaledTransaction, KnownHistory } from '../../replica/log/journal.ts';
import type {
  DocumentTable,
  LoadedTable,
  StoredState,
  TableChange,
  TableDocument,
  TableRun,
  Tables,
} from '../../replica/table/table.ts';
import { compareStrings, sortStrings } from '../../replica/values/value.ts';
import { never } from './connection.ts';
import type { Process } from './process.ts';
import type { Random, Span } from './random.ts';
import type { Scheduler } from './scheduler.ts';

export interface DiskContents {
  /** Oldest first. */
  readonly transactions: readonly JournaledTransaction[];
  readonly known: KnownHistory;
  readonly evictions: ReadonlyMap<string, Eviction>;
  readonly cleanMark: CleanMark | undefined;
  /** Transactions that were set aside for people to find. */
  readonly tooLate: readonly JournaledTransaction[];
  readonly kept: KeptContents;
  /** The next checkpoint while it is being written. It replaces `kept` once it is complete. */
  readonly keptAnew: KeptContents | undefined;
}

/** A checkpoint. It is complete if `whole` says at which head it was taken. */
export interface KeptContents {
  /** Of all tables that there ever were on this disk. */
  readonly number: number;
  readonly whole: TableChange['whole'];
  readonly documents: ReadonlyMap<string, TableDocument>;
  readonly origins: ReadonlyMap<Origin, number>;
  readonly runs: readonly TableRun[];
  readonly keys: readonly StoredKeyBlock[];
  /** By number. */
  readonly indexRecords: ReadonlyMap<number, Uint8Array>;
}

const nothingKept: KeptContents = {
  number: 0,
  whole: undefined,
  documents: new Map(),
  origins: new Map(),
  runs: [],
  keys: [],
  indexRecords: new Map(),
};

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
    const tableOf = (number: number): DocumentTable =>
      new SimulatedTable(
        () => this.#shown,
        number,
        (of) => this.#change(of),
      );
    let newest = disk.contents.kept.number;
    this.tables = {
      keepEntries: true,
      load: () => this.#read(({ kept }) => loadedTable(kept, tableOf(kept.number))),
      begin() {
        newest += 1;
        return tableOf(newest);
      },
    };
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

class SimulatedTable implements DocumentTable {
  readonly removals: DocumentTable['removals'] = {
    get: (collection, id) => this.#contents?.documents.get(`${collection} ${id}`)?.removed,
    ids: (collection, after, limit) => idsIn(this.#having('removed'), collection, after, limit),
    collections: () => collectionsIn(this.#having('removed')),
  };
  readonly #shown: () => DiskContents;
  readonly #number: number;
  readonly #change: (of: Change['of']) => Promise<void>;

  constructor(shown: () => DiskContents, number: number, change: (of: Change['of']) => Promise<void>) {
    this.#shown = shown;
    this.#number = number;
    this.#change = change;
  }

  get(collection: string, id: string): Uint8Array | undefined {
    const state = this.#contents?.documents.get(`${collection} ${id}`)?.state;
    // P86. As a checksum shows it.
    if (state?.length === 0) throw new MalformedBytesError(`the state of document ${id} is damaged`);
    return state;
  }

  ids(collection: string, after: string, limit: number): readonly string[] {
    return idsIn(this.#having('state'), collection, after, limit);
  }

  states(collection: string, after: string): readonly StoredState[] {
    return this.ids(collection, after, Number.POSITIVE_INFINITY).flatMap((id) => {
      const state = this.get(collection, id);
      return state === undefined ? [] : [[id, state] as const];
    });
  }

  collections(): readonly string[] {
    return collectionsIn(this.#having('state'));
  }

  indexRecord(number: number): Uint8Array | undefined {
    return this.#contents?.indexRecords.get(number);
  }

  indexRecords(from: number, limit: number): readonly number[] {
    const numbers = [...(this.#contents?.indexRecords.keys() ?? [])].filter((number) => number >= from);
    return numbers.sort((a, b) => a - b).slice(0, limit);
  }

  write(change: TableChange): Promise<void> {
    return this.#change((contents) => withChange(contents, this.#number, change));
  }

  get #contents(): KeptContents | undefined {
    const { kept, keptAnew } = this.#shown();
    return [kept, keptAnew].find((one) => one?.number === this.#number);
  }

  #having(part: 'state' | 'removed'): readonly TableDocument[] {
    return [...(this.#contents?.documents.values() ?? [])].filter((document) => document[part] !== undefined);
  }
}

function idsIn(
  documents: readonly TableDocument[],
  collection: string,
  after: string,
  limit: number,
): readonly string[] {
  const ids = documents.filter((document) => document.collection === collection).map(({ id }) => id);
  return sortStrings(ids.filter((id) => compareStrings(id, after) > 0)).slice(0, limit);
}

const collectionsIn = (documents: readonly TableDocument[]) => [
  ...new Set(documents.map(({ collection }) => collection)),
];

function withChange(contents: DiskContents, number: number, change: TableChange): DiskContents {
  const { kept, keptAnew } = contents;
  if (kept.number === number) return { ...contents, kept: changed(kept, change) };
  // A table that was begun before is nobody's any more.
  if (number < (keptAnew?.number ?? kept.number)) return contents;
  const next = changed(keptAnew?.number === number ? keptAnew : { ...nothingKept, number }, change);
  return change.whole ? { ...contents, kept: next, keptAnew: undefined } : { ...contents, keptAnew: next };
}

function changed(before: KeptContents, change: TableChange): KeptContents {
  const { number, whole, documents, origins, runs, keys } = before;
  const indexRecords = new Map(change.whole && !change.indexRecords ? [] : before.indexRecords);
  for (const record of change.indexRecords ?? [])
    if (record.bytes) indexRecords.set(record.number, record.bytes);
    else indexRecords.delete(record.number);
  const kept = new Map(documents);
  for (const document of change.documents) kept.set(`${document.collection} ${document.id}`, document);
  const { keptFrom = 0 } = change.whole ?? {};
  const blocks = new Map([...keys, ...(change.keys?.blocks ?? [])].map((block) => [block.number, block]));
  return {
    number,
    whole: change.whole ?? whole,
    documents: kept,
    origins: new Map([...origins, ...change.origins]),
    runs: [...runs.filter(({ last }) => last > keptFrom), ...change.runs],
    keys: [...blocks.values()].filter((block) => block.number >= (change.keys?.keptFrom ?? 0)),
    indexRecords,
  };
}

function loadedTable(kept: KeptContents, table: DocumentTable): LoadedTable | undefined {
  const { whole, origins, runs, keys } = kept;
  if (!whole) return undefined;
  return { ...whole, table, origins, runs, keys };
}
