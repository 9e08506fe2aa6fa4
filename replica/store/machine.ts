/** The clock, event loop, randomness and memory of this machine, for replicas that run on it. */
import { randomBytes } from 'node:crypto';
import { heapBytes } from '../../common/heap.ts';
import { memoryLimits } from '../../common/limits/memory.ts';
import { turnLimits } from '../../common/limits/turns.ts';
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
  milliseconds: turnLimits.turnMilliseconds,
  mostMilliseconds: turnLimits.busyTurnMilliseconds,
  promisedItems: Math.min(turnLimits.promisedItems, heapBytes / turnLimits.heapBytesPerPromisedItem),
});

export const random: Random = (bytes) => randomBytes(bytes);

/** The share of a heap for documents that did not change since they were written to the table. */
export function recentDocumentBytesIn(limitBytes: number): number {
  const shareAbove = (bytes: number) => memoryLimits.recentDocumentShare * Math.max(0, limitBytes - bytes);
  const share = Math.max(memoryLimits.leastRecentDocumentBytes, shareAbove(memoryLimits.fixedHeapBytes));
  return Math.min(memoryLimits.recentDocumentBytes, share) + shareAbove(memoryLimits.largestDefaultHeapBytes);
}
