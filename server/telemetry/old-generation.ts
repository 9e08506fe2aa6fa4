/**
 * The part of V8's heap that can hold lasting data. The limit that V8 reports also includes the young generation, which
 * holds only new objects. No API gives its size, so this module repeats V8's calculation.
 */
import { totalmem } from 'node:os';
import { heapBytes } from '../../common/heap.ts';
import { mebibyte } from '../../common/limits/units.ts';

/** The young generation has three spaces. Each gets 1/128 of the memory, rounded up to a power of two, at most this. */
const mostSpaceBytes = 32 * mebibyte;

const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
const spaceBytes = Math.min(2 ** Math.ceil(Math.log2(memoryBytes / 128)), mostSpaceBytes);

/** V8 ends the process once more than this is in use. */
export const oldGenerationBytes = heapBytes - 3 * spaceBytes;
