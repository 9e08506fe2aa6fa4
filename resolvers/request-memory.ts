/**
 * Counts what an operation keeps in memory until it is answered, as estimated for this process: an object takes
 * more than its JSON. Otherwise one operation with many aliases, or long pages of large documents, could fill the
 * memory of the server.
 */
import { PayloadTooLargeError, ServerBusyError } from '../common/errors.ts';
import { heapBytes } from '../common/heap.ts';
import { documentLimits } from '../common/limits/documents.ts';
import { operationLimits } from '../common/limits/operations.ts';
import { sizeOfDocument, Tally } from '../replica/crdt/memory.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { memoryOf } from '../replica/values/memory-costs.ts';
import type { Value } from '../replica/values/value.ts';
import { countFields, type Info } from './selection.ts';

/** Shorter lists are not counted: together, the fields of an operation take little more than its text. */
const countedItems = 100;

const mostWrittenBytes = Math.floor(heapBytes * operationLimits.writtenHeapShare);

/** What the operations that run side by side write. All servers of a process have one heap. */
let sharedBytes = 0;

export class RequestMemory {
  #bytes = 0;
  #behindSets = 0;
  #writtenBytes = 0;
  #isSharing = false;
  /** What the result may take beyond the limit. */
  #grantedBytes = 0;

  /**
   * Merges and the first release have left documents above the limits. Their owner must read them to split them, so a
   * result has room for one of them besides.
   * @param document the one that the bytes show @throws {PayloadTooLargeError}
   */
  retain(bytes: number, document?: StoredDocument): void {
    this.#bytes += bytes;
    if (document && this.#bytes > documentLimits.documentMemoryBytes) {
      const { memoryBytes } = sizeOfDocument(document.state);
      if (memoryBytes > documentLimits.documentMemoryBytes)
        this.#grantedBytes = Math.max(this.#grantedBytes, memoryBytes);
    }
    if (this.#bytes <= operationLimits.operationMemoryBytes + this.#grantedBytes) return;
    const remedy = 'ask for shorter pages, for fewer fields, or in several operations';
    throw new PayloadTooLargeError('the result, in memory,', undefined, operationLimits.operationMemoryBytes, remedy);
  }

  /** @throws {PayloadTooLargeError} */
  retainValue(value: Value, document?: StoredDocument): void {
    const tally = new Tally();
    tally.addValue(value);
    this.retain(tally.memoryBytes, document);
  }

  /** Counts a write before it is made. @throws {PayloadTooLargeError} @throws {ServerBusyError} */
  retainWritten(bytes: number): void {
    this.#writtenBytes += bytes;
    if (this.#isSharing) sharedBytes += bytes;
    if (this.#writtenBytes > mostWrittenBytes) {
      const remedy =
        'write fewer fields, members and words at once, or give the server a larger heap with NODE_OPTIONS=--max-old-space-size=MEGABYTES';
      throw new PayloadTooLargeError('what this operation writes, in memory,', undefined, mostWrittenBytes, remedy);
    }
    if (!this.#isSharing || sharedBytes <= mostWrittenBytes || this.#writtenBytes <= operationLimits.smallWrittenBytes)
      return;
    // The other operations may run before this one has ended, and must not be refused too.
    sharedBytes -= this.#writtenBytes;
    this.#writtenBytes = 0;
    throw new ServerBusyError();
  }

  /** Counts the writes together with those of other operations, until the result is disposed. */
  share(): Disposable {
    this.#isSharing = true;
    sharedBytes += this.#writtenBytes;
    return {
      [Symbol.dispose]: () => {
        if (this.#isSharing) sharedBytes -= this.#writtenBytes;
        this.#isSharing = false;
      },
    };
  }

  /** Counts the documents that a set of references names, before they are read. @throws {PayloadTooLargeError} */
  retainBehindSet(documents: number): void {
    this.#behindSets += documents;
    if (this.#behindSets <= operationLimits.documentsBehindSets) return;
    const [what, remedy] = [
      'what the result shows behind sets',
      'ask for their ids, for shorter pages, or for fewer levels',
    ];
    throw new PayloadTooLargeError(what, undefined, operationLimits.documentsBehindSets, remedy, 'documents');
  }

  /** Counts the objects that a list becomes. @param info of its field @throws {PayloadTooLargeError} */
  retainList(items: number, info: Info): void {
    if (items >= countedItems) this.retain(items * countFields(info) * memoryOf.key);
  }
}
