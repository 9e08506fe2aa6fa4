/** The memory of a Redis server, and how much of it a site needs. docs/guide/redis.md, section "Memory". */
import { snapshotLimits } from '../../common/limits/snapshots.ts';

/** The most that Redis may use, by its INFO: `maxmemory`, or without one the memory of its machine; 0 if unknown. */
export function memoryLimitIn(info: string): number {
  const field = (name: string) => Number(new RegExp(`^${name}:(\\d+)`, 'm').exec(info)?.[1] ?? 0);
  return field('maxmemory') || field('total_system_memory');
}

/** Keeps the limit that Redis told last, so that metrics never wait for Redis. */
export class MemoryLimit {
  readonly #readInfo: () => Promise<string>;
  #bytes = 0;

  constructor(readInfo: () => Promise<string>) {
    this.#readInfo = readInfo;
  }

  /** Also asks Redis, for the next call. @returns 0 if unknown */
  read(): number {
    this.#readInfo().then(
      (info) => {
        this.#bytes = memoryLimitIn(info);
      },
      () => undefined,
    );
    return this.#bytes;
  }
}

/** The peak of a site with its snapshots in Redis: two generations, one being written, and the log since the oldest. */
export function memoryNeededFor(snapshotBytes: number): number {
  const logBytes = Math.max(snapshotLimits.snapshotMinimumBytes, snapshotLimits.snapshotGrowth * snapshotBytes);
  return 3 * snapshotBytes + 2 * logBytes;
}
