/** V8's limit of the heap includes the young generation, where nothing stays. No API tells its size. */
import { totalmem } from 'node:os';
import { heapBytes } from '../../common/heap.ts';
import { mebibyte } from '../../common/limits/units.ts';

/** V8 gives each of the three young spaces a 128th of the memory, rounded up to a power of two, up to this size. */
const mostSpaceBytes = 32 * mebibyte;

const memoryBytes = Math.min(totalmem(), process.constrainedMemory() || Number.POSITIVE_INFINITY);
const spaceBytes = Math.min(2 ** Math.ceil(Math.log2(memoryBytes / 128)), mostSpaceBytes);

/** V8 ends the process once more than this is in use. */
export const oldGenerationBytes = heapBytes - 3 * spaceBytes;
