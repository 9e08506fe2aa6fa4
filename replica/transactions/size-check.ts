/** Checks that the writes of a transaction fit: in this replica's memory, and in that of every other replica. */
import { PayloadTooLargeError } from '../../errors.ts';
import { limits } from '../../limits.ts';
import { type Size, sizeOfDocument, Tally } from '../crdt/memory.ts';
import type { DocumentDraft } from '../crdt/writes.ts';
import { splitDocument } from '../values/json.ts';
import { memoryOf } from '../values/memory-costs.ts';

const nothing: Size = { memoryBytes: 0, textBytes: 0 };

export class SizeCheck {
  /** The memory that the transaction's operations take. */
  readonly #tally = new Tally();

  /**
   * M25. Concurrent writes may merge to a document above the limits. Such a document still takes writes that do not
   * enlarge it.
   * @throws {PayloadTooLargeError}
   */
  add(collection: string, id: string, { operations, former, state }: DocumentDraft): void {
    for (const operation of operations) {
      this.#tally.memoryBytes += memoryOf.operation;
      if (operation.kind === 'assign') this.#tally.addValue(operation.value);
    }
    if (state !== undefined) {
      const { memoryBytes, textBytes } = sizeOfDocument(state);
      const isLarge = memoryBytes > limits.documentMemoryBytes || textBytes > limits.documentBytes;
      const before = isLarge && former !== undefined ? sizeOfDocument(former) : nothing;
      const document = () => `document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`;
      if (memoryBytes > Math.max(before.memoryBytes, limits.documentMemoryBytes))
        throw new PayloadTooLargeError(
          `${document()}, in memory,`,
          memoryBytes,
          limits.documentMemoryBytes,
          splitDocument,
        );
      if (textBytes > Math.max(before.textBytes, limits.documentBytes))
        throw new PayloadTooLargeError(
          `the text in ${document()}`,
          textBytes,
          limits.documentBytes,
          'split it into several documents',
        );
    }
    const { memoryBytes } = this.#tally;
    if (memoryBytes > limits.transactionMemoryBytes)
      throw new PayloadTooLargeError(
        'what this operation writes, in memory,',
        memoryBytes,
        limits.transactionMemoryBytes,
      );
  }
}
