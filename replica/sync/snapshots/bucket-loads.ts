/**
 * Lets a load from the bucket take any time: keeps its snapshot from being deleted, saves the log meanwhile, and
 * retries failed requests.
 */
import { BucketUnavailableError } from '../../../common/errors.ts';
import { bucketLimits } from '../../../common/limits/snapshots.ts';
import { pause, type Timers } from '../../environment/timers.ts';
import type { Log } from '../../log/log.ts';
import type { Generation, GenerationName } from '../../log/snapshots.ts';
import type { PrefixDocuments } from '../../state/prefix/prefix-documents.ts';
import type { Tables } from '../../table/table.ts';
import type { ChunkSource } from './chunk-source.ts';
import { LogAhead } from './log-ahead.ts';
import { PagesInTable } from './saved-pages.ts';

export interface BucketLoadsParts {
  readonly log: Pick<Log, 'read' | 'head'>;
  readonly tables: Pick<Tables, 'keepEntries'>;
  readonly timers: Timers;
  readonly heartbeatMilliseconds: number;
  /** Aborted once the replica is closed. */
  readonly signal: AbortSignal;
  /** Gets a line for people that says what the load waits for. */
  readonly waitsFor: (problem: string) => void;
}

/** What a loader reads in place of the bucket and the log. */
interface BucketLoad extends AsyncDisposable {
  readonly source: ChunkSource;
  readonly log: LogAhead;
}

export class BucketLoads {
  readonly #parts: BucketLoadsParts;
  #current: { readonly generation: GenerationName; readonly log: LogAhead } | undefined;

  constructor(parts: BucketLoadsParts) {
    this.#parts = parts;
  }

  /** The generation that is being loaded. Heartbeats name it, so no writer deletes its chunks. */
  get generation(): GenerationName | undefined {
    return this.#current?.generation;
  }

  /** @param documents of the new prefix */
  begin({ name, begin }: Generation, source: ChunkSource, documents: PrefixDocuments): BucketLoad {
    const { onDisk, inMemory } = bucketLimits.logAheadBytes;
    const mostBytes = this.#parts.tables.keepEntries ? onDisk : inMemory;
    const log = new LogAhead({ ...this.#parts, pages: new PagesInTable(documents, mostBytes) }, begin);
    this.#current = { generation: name, log };
    return {
      log,
      source: { ...source, read: (index) => this.#retried(log, () => source.read(index)) },
      [Symbol.asyncDispose]: () => {
        this.#current = undefined;
        return log[Symbol.asyncDispose]();
      },
    };
  }

  async #retried<Result>(log: LogAhead, read: () => Promise<Result>): Promise<Result> {
    const { timers, heartbeatMilliseconds, signal, waitsFor } = this.#parts;
    for (let attempt = 1; ; attempt += 1) {
      log.check();
      try {
        return await read();
      } catch (error) {
        if (!(error instanceof BucketUnavailableError) || attempt === bucketLimits.chunkAttempts) throw error;
        const isOver = () => signal.aborted || this.#current?.log !== log;
        if (isOver()) throw error;
        waitsFor(`the site's state cannot be loaded yet: ${error.message}`);
        await pause(timers, heartbeatMilliseconds);
        if (isOver()) throw error;
      }
    }
  }
}
