/** Checks that the writes of a transaction fit: in this replica's memory, and in that of every other replica. */

import { PayloadTooLargeError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { transactionLimits } from '../../common/limits/transactions.ts';
import type { Backfill } from '../crdt/backfill.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { type Size, sizeOfDocument, Tally } from '../crdt/memory.ts';
import { isSameOriginal, type Original } from '../crdt/originals.ts';
import type { DocumentDraft } from '../crdt/writes.ts';
import { splitDocument } from '../values/json.ts';
import { memoryOf } from '../values/memory-costs.ts';

type Change = Pick<DocumentDraft, 'operations' | 'former' | 'state'>;

const nothing: Size = { memoryBytes: 0, textBytes: 0 };

/**
 * The size that a document may have after a write. Small writes end at twice the limit, or they would
 * add up without end.
 */
const most = (before: number, limit: number): number =>
  before <= limit ? limit : Math.max(before, Math.min(before + transactionLimits.oversizedGrowthBytes, 2 * limit));

export class SizeCheck {
  /** The memory that the transaction's operations take. */
  readonly #tally = new Tally();

  /**
   * Checks a write that another site has already answered (S7). The merged document may reach twice the limits, if the
   * write fits by itself.
   * @throws {PayloadTooLargeError}
   */
  addMerged(collection: string, id: string, change: Change, alone: () => DocumentState | undefined): void {
    const { memoryBytes, textBytes } = change.state ? sizeOfDocument(change.state) : nothing;
    const share = Math.max(memoryBytes / documentLimits.documentMemoryBytes, textBytes / documentLimits.documentBytes);
    this.add(collection, id, share > 2 ? change : { ...change, state: share > 1 ? alone() : undefined });
  }

  /**
   * Concurrent writes may merge to a document above the limits, and the first release stored such documents. They
   * still take small writes.
   * @throws {PayloadTooLargeError}
   */
  add(collection: string, id: string, { operations, former, state }: Change): void {
    let last: Original | undefined;
    let backfill: Backfill | undefined;
    for (const operation of operations) {
      this.#tally.memoryBytes += memoryOf.operation;
      if (operation.observed) this.#tally.memoryBytes += memoryOf.array + memoryOf.entry * operation.observed.length;
      if (operation.original && !isSameOriginal(operation.original, last)) {
        last = operation.original;
        this.#tally.memoryBytes += memoryOf.entry;
        this.#tally.addValue(last.mark);
      }
      if (operation.backfill && operation.backfill !== backfill) {
        backfill = operation.backfill;
        this.#tally.memoryBytes += memoryOf.operation;
        if (backfill.kind === 'rewrite') this.#tally.addValue(backfill.former);
      }
      if (operation.kind === 'assign') this.#tally.addValue(operation.value);
    }
    if (state !== undefined) {
      const { memoryBytes, textBytes } = sizeOfDocument(state);
      const isLarge = memoryBytes > documentLimits.documentMemoryBytes || textBytes > documentLimits.documentBytes;
      const before = isLarge && former !== undefined ? sizeOfDocument(former) : nothing;
      const document = () => `document ${JSON.stringify(id)} of collection ${JSON.stringify(collection)}`;
      if (memoryBytes > most(before.memoryBytes, documentLimits.documentMemoryBytes))
        throw new PayloadTooLargeError(
          `${document()}, in memory,`,
          memoryBytes,
          documentLimits.documentMemoryBytes,
          splitDocument,
        );
      if (textBytes > most(before.textBytes, documentLimits.documentBytes))
        throw new PayloadTooLargeError(
          `the text in ${document()}`,
          textBytes,
          documentLimits.documentBytes,
          'split it into several documents',
        );
    }
    const { memoryBytes } = this.#tally;
    if (memoryBytes > transactionLimits.transactionMemoryBytes)
      throw new PayloadTooLargeError(
        'what this operation writes, in memory,',
        memoryBytes,
        transactionLimits.transactionMemoryBytes,
      );
  }
}
