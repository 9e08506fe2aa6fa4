/**
 * Takes the chunks of a generation into a new table. Each document is new there, and nobody reads it yet: so it is not
 * looked up, and waits as bytes instead of entering the prefix's memory. One batch is written while the next is made.
 */
import { StoreUnavailableError } from '../../../common/errors.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { Logger } from '../../../common/logger.ts';
import { decodeDocument, encodeDocument } from '../../codec/document-codec.ts';
import type { Turns } from '../../environment/turns.ts';
import type { Chunk } from '../../log/chunk.ts';
import type { RemovedDocument } from '../../log/log.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { isRuling } from '../../state/prefix/rulings.ts';
import type { TableDocument } from '../../table/table.ts';
import { isDerivedCollection } from '../../values/collections.ts';
import { Bursts } from '../bursts.ts';
import { writePart } from '../table-writer.ts';

interface Batch {
  readonly documents: TableDocument[];
  readonly removed: RemovedDocument[];
  bytes: number;
}

const emptyBatch = (): Batch => ({ documents: [], removed: [], bytes: 0 });

export class TableLoader implements AsyncDisposable {
  readonly #prefix: Prefix;
  readonly #turns: Turns;
  readonly #logger: Logger;
  readonly #bursts: Bursts;
  #batch = emptyBatch();
  #writing: Promise<void> = Promise.resolve();
  /** The documents that were taken, by collection. */
  readonly counts = new Map<string, number>();

  constructor(prefix: Prefix, { turns, logger }: { readonly turns: Turns; readonly logger: Logger }) {
    this.#prefix = prefix;
    this.#turns = turns;
    this.#logger = logger;
    this.#bursts = new Bursts(prefix.documents.indexes);
  }

  /** Call it with the chunks in their order, which is that of the blocks of keys. */
  async take({
    records,
    removed,
    keys,
    marks = [],
  }: Pick<Chunk, 'records' | 'removed' | 'keys' | 'marks'>): Promise<void> {
    const prefix = this.#prefix;
    const batch = this.#batch;
    for (const record of records) {
      const { collection, id, state } = record;
      // A later chunk may have the same event (O3) or outcome of conditions (C5) again, so such a record must be looked
      // up.
      if (isDerivedCollection(collection) || isRuling(record)) {
        prefix.take(record);
        continue;
      }
      const bytes = encodeDocument(state);
      batch.documents.push({ collection, id, state: bytes, removed: undefined });
      batch.bytes += bytes.length;
      prefix.removed.advanceTo(state.lastStamp.time);
      prefix.documents.indexes.change(record, undefined);
      this.#bursts.add(collection);
      this.counts.set(collection, (this.counts.get(collection) ?? 0) + 1);
    }
    for (const one of removed) batch.removed.push(one);
    for (const block of keys) prefix.idempotencyKeys.load(block);
    for (const block of marks) prefix.storedMarks.load(block);
    const count = batch.documents.length + batch.removed.length + prefix.documents.changedCount;
    if (count >= snapshotLimits.checkpointDocuments || batch.bytes >= snapshotLimits.loadedBatchBytes)
      await this.#handOver();
  }

  /** Afterwards the prefix shows all that was taken. */
  async end(): Promise<void> {
    await this.#handOver();
    await this.#writing;
    this.#bursts.endAll();
  }

  /** A load that is given up must not write while the next one begins its table. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.#writing.catch(() => undefined);
  }

  async #handOver(): Promise<void> {
    await this.#writing;
    // Ids come in their order, so the index on them takes a batch at its end, and need not hold it in memory.
    await this.#turns.inBackground(this.#prefix.documents.indexes.store.settle());
    this.#writing = this.#write(this.#batch);
    // The next batch, or the end, gets the error.
    this.#writing.catch(() => undefined);
    this.#batch = emptyBatch();
  }

  /** Writes a batch to the table. If the disk refuses it, it stays in memory. */
  async #write({ documents, removed }: Batch): Promise<void> {
    const prefix = this.#prefix;
    try {
      await writePart(prefix, this.#turns, undefined, documents);
      while (prefix.documents.changedCount > snapshotLimits.chunkDocuments) await writePart(prefix, this.#turns);
    } catch (error) {
      if (!(error instanceof StoreUnavailableError)) throw error;
      this.#logger.warn({ err: error }, 'documents that were loaded could not be put into the data folder');
      for (const { collection, id, state } of documents)
        prefix.documents.set(collection, id, state && decodeDocument(state));
    }
    // A removal reads its document, which is in this batch or an earlier one.
    for (const one of removed) prefix.takeRemoved(one);
  }
}
