/**
 * Copies the entries that a prefix has applied to its table. The checkpoint needs those up to its head, so that they
 * can be appended again after a restart. The later ones are its write-ahead log: a start applies them (P34).
 *
 * One write is under way at a time, and the next one takes all entries that were applied meanwhile (group commit).
 */
import type { Position } from '../crdt/version.ts';
import type { Turns } from '../environment/turns.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { TableRun } from '../table/table.ts';
import { runsOf } from './table-records.ts';

export class EntryWriter {
  readonly #prefix: Prefix;
  readonly #turns: Turns;
  #writtenUpTo: Position;
  /** The end of the last entry that the prefix dropped before it was written. */
  #missingUpTo: Position = 0;
  /** Undefined while the table has no checkpoint. */
  #checkpoint: Position | undefined;
  #running: { readonly upTo: Position; readonly written: Promise<void> } | undefined;
  #next: Promise<void> | undefined;

  constructor(prefix: Prefix, turns: Turns, writtenUpTo: Position) {
    this.#turns = turns;
    this.#prefix = prefix;
    this.#writtenUpTo = writtenUpTo;
  }

  /** Whether a start from the table would apply each entry that is written. */
  get followsCheckpoint(): boolean {
    return this.#checkpoint !== undefined && this.#missingUpTo <= this.#checkpoint;
  }

  /** Whether a start from the table would reach a position. */
  has(position: Position): boolean {
    return this.followsCheckpoint && position <= this.#writtenUpTo;
  }

  checkpointed(position: Position): void {
    this.#checkpoint = position;
  }

  /** Settles once the entries that are applied now are on the disk. @throws {StoreUnavailableError} */
  flush(): Promise<void> {
    const upTo = this.#prefix.head.position;
    if (upTo <= this.#writtenUpTo) return Promise.resolve();
    if (this.#running === undefined) {
      const written = this.#write(upTo).finally(() => {
        this.#running = undefined;
      });
      this.#running = { upTo, written };
    }
    if (upTo <= this.#running.upTo) return this.#running.written;
    this.#next ??= this.rest().then(() => {
      this.#next = undefined;
      return this.flush();
    });
    return this.#next;
  }

  /** Settles once the write under way has ended. Never rejects: whoever asked for that write handles its failure. */
  async rest(): Promise<void> {
    await this.#running?.written.catch(() => undefined);
  }

  async #write(upTo: Position): Promise<void> {
    const { kept, documents } = this.#prefix;
    if (kept.keptFrom > this.#writtenUpTo) this.#missingUpTo = kept.keptFrom;
    // Before the first checkpoint, the entries are far too many for one transaction of the disk.
    const isInParts = this.#checkpoint === undefined;
    const runs: TableRun[] = [];
    for (const run of runsOf(kept.after(this.#writtenUpTo))) {
      runs.push(run);
      if (isInParts || run.last === upTo)
        await documents.table.write({ documents: [], origins: new Map(), runs: runs.splice(0), whole: undefined });
      else await this.#turns.pause('background');
    }
    this.#writtenUpTo = upTo;
  }
}
