/**
 * The memory that a decoded document or transaction may take (B1). The lower bound suffices for all that this version
 * writes. The first release limited only the text of documents, so what it stored may take whatever the heap has room
 * for. No fixed number would do: it would refuse such documents, or let them end a process with a small heap.
 */
import { heapBytes } from '../../common/heap.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { memoryLimits } from '../../common/limits/memory.ts';
import { transactionLimits } from '../../common/limits/transactions.ts';

/** Too little blocks a replica; it never changes a result. */
const heapRoomBytes = transactionLimits.decodedHeapShare * (heapBytes - memoryLimits.fixedHeapBytes);

export const documentRoomBytes = Math.max(
  transactionLimits.mergedMemoryFactor * documentLimits.documentMemoryBytes,
  heapRoomBytes,
);

export const transactionRoomBytes = Math.max(transactionLimits.foreignTransactionMemoryBytes, heapRoomBytes);
