/** The clock, event loop, randomness and memory of this machine, for replicas that run on it. */
import { randomBytes } from 'node:crypto';
import { heapBytes } from '../../common/heap.ts';
import { limits } from '../../common/limits.ts';
import type { Random } from '../environment/random.ts';
import type { Timers } from '../environment/timers.ts';
import { Turns } from '../environment/turns.ts';

export const timers: Timers = {
  now: () => Date.now(),
  after(milliseconds, call) {
    const timer = setTimeout(call, milliseconds);
    timer.unref();
    return { [Symbol.dispose]: () => clearTimeout(timer) };
  },
};

/** Node runs a tick that a microtask has queued only after the last microtask. */
export const afterMicrotasks = (call: () => void): void => queueMicrotask(() => process.nextTick(call));

/** All replicas and servers of a process share its event loop, and so they share one time budget. */
export const turns = new Turns({
  elapsed: () => performance.now(),
  next: setImmediate,
  afterMicrotasks,
  milliseconds: limits.turnMilliseconds,
  promisedItems: Math.min(limits.promisedItems, heapBytes / limits.heapBytesPerPromisedItem),
});

export const random: Random = (bytes) => randomBytes(bytes);

/** The share of a heap for documents that did not change since they were written to the table. */
export function recentDocumentBytesIn(limitBytes: number): number {
  const shareAbove = (bytes: number) => limits.recentDocumentShare * Math.max(0, limitBytes - bytes);
  return (
    Math.min(limits.recentDocumentBytes, shareAbove(limits.fixedHeapBytes)) + shareAbove(limits.largestDefaultHeapBytes)
  );
}
