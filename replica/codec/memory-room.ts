/**
 * B1. The memory that a decoded document or transaction may take. The least of it suffices for all that this version
 * writes. The first release limited only the text of documents, so what it stored may take whatever the heap has room
 * for. No fixed number would do: it would refuse such documents, or let them end a process with a small heap.
 */
import { heapBytes } from '../../common/heap.ts';
import { limits } from '../../common/limits.ts';

/** Too little blocks a replica; it never changes a result. */
const heapRoomBytes = limits.decodedHeapShare * (heapBytes - limits.fixedHeapBytes);

export const documentRoomBytes = Math.max(limits.mergedMemoryFactor * limits.documentMemoryBytes, heapRoomBytes);

export const transactionRoomBytes = Math.max(limits.foreignTransactionMemoryBytes, heapRoomBytes);
