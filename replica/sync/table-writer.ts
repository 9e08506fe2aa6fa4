/**
 * Writes the checkpoint (P33), in the background and always a little behind. The documents that changed since the last
 * time go to the table in one step, with their head and the newest entries of the log, so that these can still be
 * appended again after a restart. A prefix that was loaded from the site is written in parts. It counts only with the
 * last of them, and until then the previous table does.
 */
import { StoreUnavailableError } from '../../common/errors.ts';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import { turnLimits } from '../../common/limits/turns.ts';
import type { Logger } from '../../common/logger.ts';
import { newestDocumentFormat } from '../codec/document-codec.ts';
import type { Origin, Position } from '../crdt/version.ts';
import type { Timers } from '../environment/timers.ts';
import { mapped, type Steps, type Turns } from '../environment/turns.ts';
import type { LogEntry } from '../log/log.ts';
import type { ChangedRecord } from '../state/indexes/index-records.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { KeptRecord } from '../state/prefix/prefix-documents.ts';
import type { TableChange, TableDocument, TableKeys, TableRun, Tables } from '../table/table.ts';
import { Bursts } from './bursts.ts';
import { IndexBuilder } from './index-builder.ts';
import { runsOf, tableDocument, tableIndexRecord } from './table-records.ts';

export interface TableWriterOptions {
  readonly timers: Timers;
  readonly turns: Turns;
  readonly logger: Logger;
  /** Between two writes. */
  readonly intervalMilliseconds: number;
  readonly tables: Pick<Tables, 'keepEntries'>;
  /** Called when the build of an index has advanced. */
  readonly indexed?: () => void;
}

/** Between two tries to write all of a prefix to a disk that did not take it. */
const intervalsUntilAgain = 60;
/** Writes go on while indexes are settled, but each round leaves less than the one before. */
const settlingRounds = 3;
/** Turns of a tenth of a second: longer than the largest batch of an import takes. */
const mostHaste = 20;
/** Blocks of idempotency keys that are written at a time: half a mebibyte. */
export const keyBlocksAtOnce = 32;

export class TableWriter {
  readonly #options: TableWriterOptions;
  #prefix: Prefix | undefined;
  #watch: Disposable | undefined;
  #bursts: Bursts | undefined;
  #changedOrigins = new Map<Origin, number>();
  /** Up to where entries of the log are in the table. */
  #entriesUpTo: Position = 0;
  /** The first block of idempotency keys that may have changed since it was written. */
  #keysFrom = 0;
  /** Whether all else of the prefix is in the table. */
  #isWhole = false;
  /** Whether a document in the table turned out to be damaged. */
  #isDamaged = false;
  /** Each runs once the table has everything that was applied when it was given. */
  #onceKept: (() => void)[] = [];
  /** The number of documents in the checkpoint that is being written. */
  #writing = 0;
  #working: Promise<void> = Promise.resolve();
  #timer: Disposable | undefined;
  #again: Disposable | undefined;
  readonly indexBuilder: IndexBuilder;
  #stopped = false;
  /** Why the last write failed; undefined once one has succeeded. */
  problem: string | undefined;

  constructor(options: TableWriterOptions) {
    this.#options = options;
    this.indexBuilder = new IndexBuilder(options, () => this.flush());
  }

  /**
   * Writes this prefix from now on.
   * @param isWhole whether its table is whole, and lacks only what changed in it since
   */
  begin(prefix: Prefix, isWhole: boolean): void {
    this.#watch?.[Symbol.dispose]();
    this.#again?.[Symbol.dispose]();
    this.#prefix = prefix;
    this.#changedOrigins = new Map();
    this.#isWhole = isWhole;
    this.#isDamaged = false;
    this.#entriesUpTo = isWhole ? prefix.head.position : prefix.kept.keptFrom;
    this.#keysFrom = isWhole ? prefix.idempotencyKeys.newest : 0;
    this.#bursts?.endAll();
    this.#bursts = new Bursts(prefix.documents.indexes);
    this.#watch = prefix.watch({
      put: ({ collection }, isNew) => {
        if (isNew) this.#bursts?.add(collection);
        // A smaller checkpoint blocks other work for a shorter time. This turn has enough to do with applying.
        if (prefix.documents.changedCount === snapshotLimits.checkpointDocuments)
          void this.#options.turns.later('background').then(() => this.flush());
        this.indexBuilder.keepSettled(prefix.documents);
        this.#hurry();
      },
      raised: (origin, number) => this.#changedOrigins.set(origin, number),
    });
    if (!isWhole) this.#writeAllInTurn(prefix);
    // An embedded site looks for damage in the background. A replica with Redis has done so at its start.
    else if (!this.#options.tables.keepEntries) void this.#check(prefix);
    this.indexBuilder.begin(prefix.documents);
    this.#schedule();
  }

  /**
   * Gives the checkpoint longer turns the further it is behind. Large writes would otherwise leave it too little time,
   * and fill the memory.
   */
  #hurry(): void {
    const behind = (this.#prefix?.documents.changedCount ?? 0) + this.#writing;
    this.#options.turns.haste = Math.min(
      mostHaste,
      Math.max(1, behind / (2 * snapshotLimits.checkpointDocuments)) ** 2,
    );
  }

  /** Has something done once what is applied now is in the table, as a whole; never if the process ends before. */
  onceKept(work: () => void): void {
    this.#onceKept.push(work);
  }

  /**
   * Settles once what is applied now is in the table, if all before it is. Never rejects: the disk may take nothing.
   */
  async flush(): Promise<void> {
    if (this.#isWhole) await this.#inTurn(() => this.#writeChanged());
  }

  /** Settles once no work is under way that was begun before this call. */
  rest(): Promise<void> {
    return this.#working;
  }

  /** Writes what is left, and nothing more. */
  async stop(): Promise<void> {
    const isUnfinished = !this.#stopped && !this.#isWhole;
    if (!this.#stopped) await this.flush();
    this.#stopped = true;
    this.indexBuilder.stop();
    for (const disposable of [this.#timer, this.#again, this.#watch]) disposable?.[Symbol.dispose]();
    await this.#working;
    // The write that made the table whole was under way, and lacks what was applied since it began.
    if (isUnfinished && this.#isWhole) await this.#writeChanged().catch((error: unknown) => this.#warn(error));
  }

  #warn(error: unknown): void {
    if (error instanceof StoreUnavailableError)
      this.problem = 'the disk of DATA_DIR is full or failing, so changes pile up in memory: make room';
    this.#options.logger.warn({ err: error }, 'the state could not be written to the data folder');
  }

  #schedule(): void {
    this.#timer?.[Symbol.dispose]();
    if (this.#stopped) return;
    this.#timer = this.#options.timers.after(this.#options.intervalMilliseconds, () => {
      this.#bursts?.tick();
      void this.indexBuilder.build();
      void this.#sweep();
      void this.flush().then(() => this.#schedule());
    });
  }

  /** Deletes old removals, in short turns. */
  async #sweep(): Promise<void> {
    const prefix = this.#prefix;
    if (prefix === undefined || !this.#isWhole) return;
    try {
      for (const _ of prefix.removed.sweep()) {
        if (prefix.documents.changedCount >= snapshotLimits.checkpointDocuments) await this.flush();
        await this.#options.turns.pause('background');
        if (this.#prefix !== prefix || this.#stopped) return;
      }
    } catch (error) {
      this.#options.logger.error({ err: error }, 'old records of removed documents could not be deleted');
    }
  }

  /** Looks for damage in the records that earlier processes wrote, in short turns. */
  async #check(prefix: Prefix): Promise<void> {
    const { turns, logger } = this.#options;
    const steps = prefix.documents.check();
    try {
      do {
        await turns.pause('background');
        if (this.#prefix !== prefix || this.#stopped) return;
      } while (!steps.next().done);
    } catch (error) {
      logger.error({ err: error }, 'the state in the data folder is damaged: the next start loads it from the site');
      this.#isDamaged = true;
      // The next write says so, even if nothing else changes.
      for (const [origin, number] of prefix.origins) this.#changedOrigins.set(origin, number);
    }
  }

  /** One piece of work after the other. */
  #inTurn(work: () => Promise<void>): Promise<void> {
    this.#working = this.#working
      .then(() => (this.#stopped ? undefined : work()))
      .catch((error: unknown) => this.#warn(error));
    return this.#working;
  }

  #writeAllInTurn(prefix: Prefix): void {
    const { timers, intervalMilliseconds } = this.#options;
    this.#inTurn(async () => {
      try {
        await this.#writeAll(prefix);
      } catch (error) {
        this.#again = timers.after(intervalsUntilAgain * intervalMilliseconds, () => {
          if (this.#prefix === prefix) this.#writeAllInTurn(prefix);
        });
        throw error;
      }
    });
  }

  async #writeAll(prefix: Prefix): Promise<void> {
    const isOver = () => this.#prefix !== prefix || this.#stopped;
    const { documents } = prefix;
    while (!isOver() && documents.changedCount > snapshotLimits.chunkDocuments)
      await writePart(prefix, this.#options.turns);
    await this.#settleIndexes(prefix);
    while (!isOver() && documents.indexes.store.changedCount > turnLimits.keysPerTurn)
      await writePart(prefix, this.#options.turns, turnLimits.keysPerTurn);
    await this.#writeKeys(prefix);
    await this.#writeEntries(prefix);
    if (isOver()) return;
    for (const [origin, number] of prefix.origins) this.#changedOrigins.set(origin, number);
    await this.#writeChanged();
    if (this.#prefix === prefix) this.#isWhole = true;
  }

  /** All but the newest blocks, which still change. */
  async #writeKeys(prefix: Prefix): Promise<void> {
    const { idempotencyKeys, documents } = prefix;
    while (this.#prefix === prefix && !this.#stopped && this.#keysFrom + keyBlocksAtOnce < idempotencyKeys.newest) {
      const keys = keysIn(prefix, this.#keysFrom, keyBlocksAtOnce);
      await documents.table.write({ ...nothingBeside, documents: [], keys });
      if (this.#prefix === prefix) this.#keysFrom += keyBlocksAtOnce;
    }
  }

  /** They are far too many for one turn, or one transaction of the disk. */
  async #writeEntries(prefix: Prefix): Promise<void> {
    for (const run of runsOf(this.#entriesAfter(prefix))) {
      if (this.#prefix !== prefix || this.#stopped) return;
      await prefix.documents.table.write({ documents: [], origins: new Map(), runs: [run], whole: undefined });
      if (this.#prefix === prefix) this.#entriesUpTo = run.last;
    }
  }

  async #writeChanged(): Promise<void> {
    const prefix = this.#prefix;
    if (!prefix) return;
    await this.#settleIndexes(prefix);
    if (this.#prefix !== prefix) return;
    prefix.storedMarks.save();
    const origins = this.#changedOrigins;
    const onceKept = this.#onceKept.splice(0);
    if (origins.size + prefix.documents.changedCount === 0 && !prefix.documents.indexes.store.hasChanged) {
      for (const work of onceKept) work();
      return;
    }
    this.#changedOrigins = new Map();
    // In one turn: all that is written is as of the head.
    const { head, closedLogs, skipped } = prefix;
    const entries = this.#entriesAfter(prefix);
    const documentFormat = this.#isDamaged ? undefined : newestDocumentFormat;
    const whole = {
      head,
      closedLogs,
      skipped,
      keptFrom: prefix.kept.keptFrom,
      documentFormat,
      newestTime: prefix.removed.newest,
    };
    const keys = keysIn(prefix, this.#keysFrom);
    const { newest } = prefix.idempotencyKeys;
    try {
      const given = { documents: prefix.documents.give(), indexRecords: prefix.documents.indexes.store.give() };
      this.#writing = given.documents.length;
      await writeGiven(prefix, this.#options.turns, given, { origins, keys, whole }, entries);
      this.problem = undefined;
      if (this.#prefix === prefix) [this.#entriesUpTo, this.#keysFrom] = [head.position, newest];
    } catch (error) {
      if (this.#prefix === prefix) this.#takeBack(origins);
      this.#onceKept.unshift(...onceKept);
      throw error;
    } finally {
      this.#writing = 0;
      this.#hurry();
    }
    for (const work of onceKept) work();
  }

  /** Applies the pending index changes in steps. Any that are still pending afterwards are applied in one turn. */
  async #settleIndexes({ documents }: Prefix): Promise<void> {
    const { store } = documents.indexes;
    for (let round = 0; round < settlingRounds && store.pendingCount > turnLimits.keysPerTurn; round += 1)
      await this.#options.turns.inBackground(store.settle());
  }

  #takeBack(origins: ReadonlyMap<Origin, number>): void {
    for (const [origin, number] of origins)
      if (!this.#changedOrigins.has(origin)) this.#changedOrigins.set(origin, number);
  }

  #entriesAfter(prefix: Prefix): readonly LogEntry[] {
    return this.#options.tables.keepEntries ? prefix.kept.after(this.#entriesUpTo) : [];
  }
}

const keysIn = ({ idempotencyKeys: keys }: Prefix, from: number, limit?: number): TableKeys => ({
  blocks: keys.blocksFrom(from, limit),
  keptFrom: keys.oldest,
});

const nothingBeside: Omit<TableChange, 'documents'> = { origins: new Map(), runs: [], whole: undefined };

/**
 * Writes some of the documents that changed, to a table that is not whole. Their indexes change all over with each: the
 * more of a page has changed before it is written, the better.
 * @param records the records of indexes that are written, too; as many as there are too many in memory, unless given
 * @param loaded documents that go to the table without having been in the prefix's memory
 * @throws {StoreUnavailableError}
 */
export async function writePart(prefix: Prefix, turns: Turns, records?: number, loaded: Loaded = []): Promise<void> {
  const { documents } = prefix;
  const { store } = documents.indexes;
  if (store.isCrowded) await turns.inBackground(store.settle());
  const given = {
    documents: documents.give(snapshotLimits.chunkDocuments),
    indexRecords: store.give(records ?? store.excess),
    loaded,
  };
  await writeGiven(prefix, turns, given, nothingBeside, []);
}

type Loaded = readonly TableDocument[];

/** What a prefix gave to its table. */
interface Given {
  readonly documents: readonly KeptRecord[];
  readonly indexRecords: readonly ChangedRecord[];
  readonly loaded?: Loaded;
}

/** @param beside what is written with it, besides the entries of the log */
async function writeGiven(
  { documents }: Prefix,
  turns: Turns,
  given: Given,
  beside: Omit<TableChange, 'documents' | 'runs'>,
  entries: readonly LogEntry[],
): Promise<void> {
  try {
    await documents.table.write({ ...beside, ...(await turns.inBackground(encoded(given, entries))) });
  } catch (error) {
    documents.notWritten();
    documents.indexes.store.notWritten();
    throw error;
  }
  documents.indexes.store.written();
  await turns.inBackground(documents.written());
}

function* encoded(given: Given, entries: readonly LogEntry[]): Steps<Omit<TableChange, 'origins' | 'whole'>> {
  const documents = (yield* mapped(given.documents, tableDocument, 1)).concat(given.loaded ?? []);
  const indexRecords = yield* mapped(given.indexRecords, tableIndexRecord, 1);
  const runs: TableRun[] = [];
  for (const run of runsOf(entries)) {
    runs.push(run);
    yield;
  }
  return { documents, indexRecords, runs };
}
