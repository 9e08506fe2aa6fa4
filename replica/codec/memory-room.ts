/**
 * B1. The memory that a decoded document or transaction may take. The least of it suffices for all that this version writes. The
 * first release limited only the text of documents, so what it stored may take whatever the heap has room for.
 */
import { limits } from '../../common/limits.ts';

/** One for all replicas of a process, as they share its heap. Too little blocks a replica; it never changes a result. */
let heapRoomBytes = 0;

/** @param heapBytes V8's limit of the heap */
export function decodeWithin(heapBytes: number): void {
  heapRoomBytes = limits.decodedHeapShare * (heapBytes - limits.fixedHeapBytes);
}

export const documentRoomBytes = (): number =>
  Math.max(limits.mergedMemoryFactor * limits.documentMemoryBytes, heapRoomBytes);

export const transactionRoomBytes = (): number => Math.max(limits.foreignTransactionMemoryBytes, heapRoomBytes);
