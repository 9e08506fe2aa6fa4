/** A page holds its whole documents, however little of them a result shows. */
import { PayloadTooLargeError } from '../common/errors.ts';
import { heapBytes } from '../common/heap.ts';
import { operationLimits } from '../common/limits/operations.ts';
import type { DocumentState } from '../replica/crdt/document-node.ts';
import { storedState } from '../replica/crdt/implied.ts';
import { knownBytesOf } from '../replica/crdt/memory.ts';
import type { Hold } from '../replica/query/pages/page-request.ts';

const mostBytes = Math.floor(heapBytes * operationLimits.pageHeapShare);
const remedy =
  'ask for shorter pages, or give the server a larger heap with NODE_OPTIONS=--max-old-space-size=MEGABYTES';

/**
 * Counts the large documents of pages; the length of a page bounds the small ones. The largest is free, so that any
 * one document can be read.
 */
export function pageRoom(refuse: (error: PayloadTooLargeError) => never): Hold {
  /** Pages share a document as long as it is cached. */
  const counted = new WeakSet<DocumentState>();
  let total = 0;
  let largest = 0;
  return ({ state }) => {
    const bytes = knownBytesOf(state);
    if (bytes === 0 || counted.has(storedState(state))) return;
    counted.add(storedState(state));
    total += bytes;
    largest = Math.max(largest, bytes);
    if (total - largest > mostBytes)
      refuse(new PayloadTooLargeError('the documents of pages, with all their fields,', undefined, mostBytes, remedy));
  };
}
