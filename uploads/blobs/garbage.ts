/**
 * Node takes a new buffer for each piece of a body that it receives. V8 frees such buffers only once it has 32 MiB of them or more, and
 * the process keeps that memory. docs/decisions/0026-collections-during-transfers.md.
 */
import { limits } from '../../common/limits.ts';

/** Of the whole process, as the heap is. */
let uncollectedBytes = 0;

/** Counts a piece of a file that has left garbage, and collects the young generation when that is due and Node has `--expose-gc`. */
export function countGarbage({ length }: Uint8Array): void {
  uncollectedBytes += length;
  if (uncollectedBytes < limits.uncollectedFileBytes) return;
  uncollectedBytes = 0;
  globalThis.gc?.({ type: 'minor' });
}
