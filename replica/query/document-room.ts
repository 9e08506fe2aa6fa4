/**
 * Bounds the documents that one piece of work keeps in memory at once. It keeps them whole, however little of them it
 * needs, so a limit on their number bounds only small ones.
 */
import { PayloadTooLargeError } from '../../common/errors.ts';
import { heapBytes } from '../../common/heap.ts';
import { memoryLimits } from '../../common/limits/memory.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { storedState } from '../crdt/implied.ts';
import { knownBytesOf } from '../crdt/memory.ts';
import type { Hold } from './stored-document.ts';

const mostBytes = Math.floor(heapBytes * memoryLimits.heldDocumentShare);
const largerHeap = 'give the server a larger heap with NODE_OPTIONS=--max-old-space-size=MEGABYTES';

type Refuse = (error: PayloadTooLargeError) => never;

const fail: Refuse = (error) => {
  throw error;
};

/**
 * The largest document takes no room, so that any one can be read and written.
 * @param holder names the work, for the error @param remedy says how to need fewer documents
 */
export function documentRoom(holder: string, remedy: string, refuse: Refuse = fail): Hold {
  /** Reads share a document as long as it is cached. */
  let counted: WeakSet<DocumentState> | undefined;
  let total = 0;
  let largest = 0;
  return ({ state }) => {
    const bytes = knownBytesOf(state);
    if (bytes === 0 || counted?.has(storedState(state))) return;
    counted ??= new WeakSet();
    counted.add(storedState(state));
    total += bytes;
    largest = Math.max(largest, bytes);
    if (total - largest <= mostBytes) return;
    const what = `the documents of ${holder}, with all their fields,`;
    refuse(new PayloadTooLargeError(what, undefined, mostBytes, `${remedy}, or ${largerHeap}`));
  };
}
