/**
 * Chooses how many bytes of operations, or of a file, one request carries. Pure. A batch begins small, and then has
 * what the network transfers in a few seconds. A batch without an answer may be too large for the network or for a
 * firewall, so the next has half its size, and the size then grows slowly.
 */
import { lineLimits } from '../../common/limits/lines.ts';

const { batchBytes, batchMilliseconds, firstBatchBytes } = lineLimits;

/** After a pause of this length, the device may be on another line. */
const staleMilliseconds = 10_000;

/** Each answer since the last failure adds this much to the factor of growth. */
const growthStep = 1 / 32;

export class BatchSize {
  #bySpeed: number = firstBatchBytes;
  #measuredAt = Number.NEGATIVE_INFINITY;
  #ceiling: number = batchBytes;
  #growth = 1;

  bytesAt(now: number): number {
    const isStale = now - this.#measuredAt > staleMilliseconds;
    return Math.min(isStale ? firstBatchBytes : this.#bySpeed, this.#ceiling);
  }

  answered(bytes: number, sentAt: number, now: number): void {
    this.#bySpeed = Math.max(firstBatchBytes, (bytes * batchMilliseconds) / Math.max(1, now - sentAt));
    this.#measuredAt = now;
    this.#growth += growthStep;
    this.#ceiling = Math.min(this.#ceiling * this.#growth, batchBytes);
  }

  failed(bytes: number): void {
    this.#ceiling = bytes / 2;
    this.#growth = 1;
  }
}
