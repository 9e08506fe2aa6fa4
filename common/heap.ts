/** The size of the heap, which is fixed when the process starts. All replicas and servers in the process share it. */
import { getHeapStatistics } from 'node:v8';

/** V8's limit: `--max-old-space-size`, or what Node derives from the machine's memory. */
export const heapBytes = getHeapStatistics().heap_size_limit;
