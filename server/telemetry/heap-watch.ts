/**
 * Watches V8's heap, so that the server refuses subscriptions, and then writes, before V8 ends the process. Only after
 * a full garbage collection does the size of the heap say what is in use; V8 collects more often the fuller it is.
 */
import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { TooManySubscriptionsError } from '../../common/errors.ts';
import { memoryLimits } from '../../common/limits/memory.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import type { SubscriptionRoom } from '../../resolvers/context.ts';
import { oldGenerationBytes } from './old-generation.ts';

const mebibyte = 1024 * 1024;

/** Keeps the first few subscriptions from being blamed for all that the heap holds. */
const baseSubscriptions = 100;

export interface Heap {
  /** Of the old generation. */
  readonly limitBytes: number;
  /** Includes garbage. */
  usedBytes(): number;
  /** @returns a function that ends the calls */
  onFullCollection(listener: () => void): () => void;
}

const heapOfProcess: Heap = {
  limitBytes: oldGenerationBytes,
  usedBytes: () => getHeapStatistics().used_heap_size,
  onFullCollection(listener) {
    const observer = new PerformanceObserver((list) => {
      if (list.getEntries().some(isFullCollection)) listener();
    });
    observer.observe({ entryTypes: ['gc'] });
    return () => observer.disconnect();
  },
};

export class HeapWatch implements SubscriptionRoom, Disposable {
  readonly #heap: Heap;
  readonly #stop: () => void;
  readonly #fullBytes: number;
  #usedBytes = 0;
  #subscriptions = baseSubscriptions;
  /** The most since the last full collection. */
  #peakSubscriptions = baseSubscriptions;
  /** The subscriptions whose memory `#usedBytes` may include. */
  #measuredSubscriptions = baseSubscriptions;

  constructor(heap: Heap = heapOfProcess) {
    this.#heap = heap;
    this.#fullBytes = Math.min(
      memoryLimits.fullHeapShare * heap.limitBytes,
      heap.limitBytes - memoryLimits.freeHeapBytes,
    );
    this.#stop = heap.onFullCollection(() => {
      this.#usedBytes = heap.usedBytes();
      // A collection keeps what was in use when it began, and Node reports it some turns after its end.
      this.#measuredSubscriptions = this.#peakSubscriptions;
      this.#peakSubscriptions = this.#subscriptions;
    });
  }

  /** A line for people; undefined while there is room. */
  get problem(): string | undefined {
    // Much may have been released since the last full collection.
    if (this.#usedBytes < this.#fullBytes || this.#heap.usedBytes() < this.#fullBytes) return undefined;
    const limit = Math.round(this.#heap.limitBytes / mebibyte);
    return `the memory of this server is nearly full: start it with NODE_OPTIONS=--max-old-space-size above ${limit}`;
  }

  subscribed(change: 1 | -1): void {
    this.#subscriptions += change;
    this.#peakSubscriptions = Math.max(this.#peakSubscriptions, this.#subscriptions);
  }

  /** Between two full collections, the heap is taken to grow and shrink with the number of subscriptions. */
  get refusal(): TooManySubscriptionsError | undefined {
    const mostBytes = socketLimits.subscribedHeapShare * this.#fullBytes;
    const estimate = (this.#usedBytes * this.#subscriptions) / this.#measuredSubscriptions;
    if (estimate < mostBytes || this.#heap.usedBytes() < mostBytes) return undefined;
    const open = this.#subscriptions - baseSubscriptions;
    return new TooManySubscriptionsError(
      `this server has ${open} subscriptions open, and no memory for more (--max-old-space-size)`,
    );
  }

  [Symbol.dispose](): void {
    this.#stop();
  }
}

function isFullCollection(entry: PerformanceEntry): boolean {
  const { detail } = 'detail' in entry ? entry : {};
  const kind = typeof detail === 'object' && detail !== null && 'kind' in detail ? detail.kind : undefined;
  return kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}
