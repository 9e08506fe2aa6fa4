import { memoryLimits } from '../../../common/limits/memory.ts';
import { knownBytesOf } from '../../crdt/memory.ts';
import type { StoredDocument } from '../stored-document.ts';

/** The matches that a search has read and its caller has not seen yet. A few hundred large ones would fill the heap. */
export class Batch {
  #documents: StoredDocument[] = [];
  #bytes = 0;

  get isFull(): boolean {
    return this.#bytes >= memoryLimits.batchBytes;
  }

  add(document: StoredDocument): void {
    this.#documents.push(document);
    this.#bytes += knownBytesOf(document.state);
  }

  /** Empties the batch. */
  take(): readonly StoredDocument[] {
    const documents = this.#documents;
    this.#documents = [];
    this.#bytes = 0;
    return documents;
  }
}
