/**
 * P34. Keeps a replica from answering a write that only the memory of processes has. Unless its log is known to be
 * durable, the replica first flushes the entry to its own disk, with all entries before it. After a crash it starts
 * with them, and heals the log like a replica that had kept running.
 *
 * Why not only its own writes, in the journal: one may build on another replica's write that nobody has answered yet.
 * Without that write, a sequence's next number or a checked mutation would be void when it is appended again.
 */
import { OutcomeUnknownError, StoreUnavailableError } from '../../common/errors.ts';
import type { Log } from '../log/log.ts';
import type { Committed } from '../replica.ts';
import type { ReplicaState } from '../state/state.ts';
import type { TableWriter } from './table-writer.ts';

export interface DurabilityOptions {
  readonly log: Pick<Log, 'storage' | 'durability'>;
  readonly hasDisk: boolean;
  readonly tableWriter: Pick<TableWriter, 'store' | 'problem'>;
}

export class Durability {
  readonly #options: DurabilityOptions;

  constructor(options: DurabilityOptions) {
    this.#options = options;
  }

  /** A line that says why a write could not be made durable now; undefined if it could. */
  get problem(): string | undefined {
    const { log, hasDisk, tableWriter } = this.#options;
    if (log.durability.kind !== 'volatile') return undefined;
    return hasDisk ? tableWriter.problem : `this replica has no DATA_DIR, and ${log.durability.cause}`;
  }

  /**
   * Settles once all that is applied now survives a crash of this replica and of Redis; undefined if it does already.
   * @throws {StoreUnavailableError}
   */
  flushed(): Promise<void> | undefined {
    const { log, hasDisk, tableWriter } = this.#options;
    return hasDisk && log.durability.kind !== 'durable' ? tableWriter.store() : undefined;
  }

  /** Holds an answer back until its write is durable. @throws {OutcomeUnknownError} the disk did not take it */
  async answer(committed: Committed, state: Pick<ReplicaState, 'holdsJournaled'>): Promise<Committed> {
    const { made, again, replay } = committed;
    if (made === undefined || state.holdsJournaled(made.origin, made.number)) return committed;
    try {
      await this.flushed();
      return committed;
    } catch (error) {
      again?.close();
      replay?.view.close();
      // The log has the write. After any other error, the client would send it again.
      throw error instanceof StoreUnavailableError ? new OutcomeUnknownError() : error;
    }
  }
}
