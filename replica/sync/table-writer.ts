/**
 * Writes the checkpoint (P33), in the background and always a little behind. The documents that changed since the last
 * time go to the table in one step with their head, after the entries of the log that lead to it. A prefix that was
 * loaded from the site is written in parts. It counts only with the last of them, and until then the previous one does.
 */
import { StoreUnavailableError } from '../../common/errors.ts';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import { turnLimits } from '../../common/limits/turns.ts';
import type { Logger } from '../../common/logger.ts';
import { newestDocumentFormat } from '../codec/document-codec.ts';
import { isWithin, type Origin, type Position } from '../crdt/version.ts';
import type { Timers } from '../environment/timers.ts';
import { mapped, type Steps, type Turns } from '../environment/turns.ts';
import type { ChangedRecord } from '../state/indexes/index-records.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { KeptRecord } from '../state/prefix/prefix-documents.ts';
import type { TableChange, TableDocument, TableKeys, Tables } from '../table/table.ts';
import { Bursts } from './bursts.ts';
import { EntryWriter } from './entry-writer.ts';
import { IndexBuilder } from './index-builder.ts';
import { tableDocument, tableIndexRecord } from './table-records.ts';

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
  /** Undefined if the tables keep no entries. */
  #entries: EntryWriter | undefined;
  /** The last numbers of the previous table, while the prefix lacks some of them and is therefore not written. */
  #awaited: ReadonlyMap<Origin, number> | undefined;
  /** The first block of idempotency keys that may have changed since it was written. */
  #keysFrom = 0;
  /** Whether all else of the prefix is in the table. */
  #isWhole = false;
  /** Whether a document in the table turned out to be damaged. */
  #isDamaged = false;
  /** Each runs once the table has everything that was applied when it was given. */
  #onceKept: (() => void)[] = [];
  /** Each tells a caller of `store` that the checkpoint for which it waits has failed. */
  readonly #onFailure = new Set<(error: unknown) => void>();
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
   * @param entriesUpTo the end of the last entry in a whole table
   */
  begin(prefix: Prefix, isWhole: boolean, entriesUpTo = prefix.head.position): void {
    this.#follow(prefix, isWhole, isWhole ? entriesUpTo : prefix.kept.keptFrom);
    if (!isWhole) this.#writeAllInTurn(prefix);
    // An embedded site looks for damage in the background. A replica with Redis has done so at its start.
    else if (!this.#options.tables.keepEntries) void this.#check(prefix);
    else this.#entries?.checkpointed(prefix.head.position);
    this.indexBuilder.begin(prefix.documents);
    this.#schedule();
  }

  /**
   * Writes a loaded prefix in place of the present one, once it has all transactions of that one again (P48). Until
   * then, the previous table may be their only copy on a disk. The wait is bounded, as changes pile up in memory.
   */
  replace(prefix: Prefix): void {
    const { timers, intervalMilliseconds, tables } = this.#options;
    const former = this.#prefix?.origins;
    if (!tables.keepEntries || former === undefined || isWithin(former, prefix.origins)) {
      this.begin(prefix, false);
      return;
    }
    this.#follow(prefix, false, prefix.kept.keptFrom);
    this.#awaited = former;
    this.#again = timers.after(intervalsUntilAgain * intervalMilliseconds, () => this.#stopAwaiting());
    this.indexBuilder.begin(prefix.documents);
    this.#schedule();
  }

  /** Settles once the table is whole, unless the disk fails. A load would take the place of one that is not. */
  finish(): Promise<void> {
    this.#stopAwaiting();
    return this.rest();
  }

  #stopAwaiting(): void {
    if (this.#awaited === undefined || this.#prefix === undefined) return;
    this.#awaited = undefined;
    this.#again?.[Symbol.dispose]();
    this.#writeAllInTurn(this.#prefix);
  }

  #follow(prefix: Prefix, isWhole: boolean, entriesUpTo: Position): void {
    this.#watch?.[Symbol.dispose]();
    this.#again?.[Symbol.dispose]();
    this.#prefix = prefix;
    this.#changedOrigins = new Map();
    this.#isWhole = isWhole;
    this.#isDamaged = false;
    this.#awaited = undefined;
    const { tables, turns } = this.#options;
    this.#entries = tables.keepEntries ? new EntryWriter(prefix, turns, entriesUpTo) : undefined;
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
      raised: (origin, number) => {
        this.#changedOrigins.set(origin, number);
        if (this.#awaited && isWithin(this.#awaited, prefix.origins)) this.#stopAwaiting();
      },
    });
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

  /**
   * P34. Settles once a start from the table would have all that is applied now; undefined if that is so already.
   * @throws {StoreUnavailableError} the disk takes nothing, or the replica stops
   */
  store(): Promise<void> | undefined {
    const entries = this.#entries;
    const position = this.#prefix?.head.position ?? 0;
    if (entries === undefined || entries.has(position)) return undefined;
    if (!entries.followsCheckpoint) return this.#nextCheckpoint();
    return entries.flush().then(
      () => (entries.has(position) ? undefined : this.#nextCheckpoint()),
      (error: unknown) => {
        this.#warn(error);
        throw error;
      },
    );
  }

  #nextCheckpoint(): Promise<void> {
    if (this.#stopped) return Promise.reject(stopping());
    return new Promise((resolve, reject) => {
      this.#onFailure.add(reject);
      this.onceKept(() => {
        this.#onFailure.delete(reject);
        resolve();
      });
      void this.flush();
    });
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
    await this.#entries?.rest();
    this.#fail(stopping());
  }

  #fail(error: unknown): void {
    for (const reject of this.#onFailure) reject(error);
    this.#onFailure.clear();
  }

  #warn(error: unknown): void {
    if (error instanceof StoreUnavailableError)
      this.problem = 'the disk of DATA_DIR is full or failing, so changes pile up in memory: make room';
    this.#options.logger.warn({ err: error }, 'the state could not be written to the data folder');
    this.#fail(error);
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
    if (!isOver()) await this.#entries?.flush();
    if (isOver()) return;
    for (const [origin, number] of prefix.origins) this.#changedOrigins.set(origin, number);
    await this.#writeChanged();
    if (this.#prefix !== prefix) return;
    this.#isWhole = true;
    if (this.#onFailure.size > 0) void this.flush();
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
    const entries = this.#entries;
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
      entries?.checkpointed(head.position);
      if (this.#prefix === prefix) this.#keysFrom = newest;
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
}

const stopping = () => new StoreUnavailableError('this replica is stopping');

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
  await writeGiven(prefix, turns, given, nothingBeside);
}

type Loaded = readonly TableDocument[];

/** What a prefix gave to its table. */
interface Given {
  readonly documents: readonly KeptRecord[];
  readonly indexRecords: readonly ChangedRecord[];
  readonly loaded?: Loaded;
}

/** @param beside what is written with it @param entries writes the entries of the log, which go first */
async function writeGiven(
  { documents }: Prefix,
  turns: Turns,
  given: Given,
  beside: Omit<TableChange, 'documents' | 'runs'>,
  entries?: EntryWriter,
): Promise<void> {
  try {
    const [records] = await Promise.all([turns.inBackground(encoded(given)), entries?.flush()]);
    await documents.table.write({ ...beside, ...records, runs: [] });
  } catch (error) {
    documents.notWritten();
    documents.indexes.store.notWritten();
    throw error;
  }
  documents.indexes.store.written();
  await turns.inBackground(documents.written());
}

function* encoded(given: Given): Steps<Pick<TableChange, 'documents' | 'indexRecords'>> {
  const documents = (yield* mapped(given.documents, tableDocument, 1)).concat(given.loaded ?? []);
  const indexRecords = yield* mapped(given.indexRecords, tableIndexRecord, 1);
  return { documents, indexRecords };
}
