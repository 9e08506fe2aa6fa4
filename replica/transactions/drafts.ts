/** The drafts of the documents that one run of a transaction writes to. */

import { BadUserInputError } from '../../common/errors.ts';
import type { DraftedDocument } from '../counter-guard.ts';
import type { DocumentOperations } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { isSameDot } from '../crdt/observed.ts';
import type { DocumentDraft } from '../crdt/writes.ts';
import type { Steps } from '../environment/turns.ts';
import { documentRoom } from '../query/document-room.ts';
import type { ImpliedValues } from '../query/implied-values.ts';
import { DocumentMap } from '../state/prefix/document-map.ts';
import { checkDocumentCount } from '../transaction.ts';
import { isSystemCollection } from '../values/collections.ts';
import { SizeCheck } from './size-check.ts';

export interface Draft {
  readonly draft: DocumentDraft;
  upserted: boolean;
  removed: boolean;
}

/** An increment counts into a cell of its origin, and a backfill's source may be in its own transaction. */
export const namesOwnOrigin = ({ draft: { operations, writer } }: Draft): boolean =>
  operations.some(
    ({ kind, backfill }) =>
      kind === 'increment' || (backfill && 'source' in backfill && isSameDot(backfill.source, writer)),
  );

export const undoNotAlone = (): BadUserInputError =>
  new BadUserInputError('transaction', 'an undo must be the only write of its operation: send the others apart');

export class Drafts extends DocumentMap<Draft> {
  /** The number of documents that the run writes to or evicts. */
  documentCount = 0;
  #systemDocumentCount = 0;
  #isSealed = false;
  readonly #hold = documentRoom('one transaction', 'write to fewer at once');

  /** The history takes all writes of an undo for the opposite of one transaction, so no other may follow them. */
  seal(): void {
    this.#isSealed = true;
  }

  /** @throws {BadUserInputError} */
  checkOpen(collection: string): void {
    if (this.#isSealed && !isSystemCollection(collection)) throw undoNotAlone();
  }

  /** @param former the state over which the run writes @throws {PayloadTooLargeError} */
  countDocument(collection: string, former: DocumentState | undefined): void {
    if (former) this.#hold({ state: former });
    this.documentCount += 1;
    if (isSystemCollection(collection)) this.#systemDocumentCount += 1;
    checkDocumentCount(this.documentCount - this.#systemDocumentCount);
  }

  /** @returns what takes back all later writes to the document */
  savepoint(collection: string, id: string): () => void {
    const existing = this.get(collection, id);
    const [former, restore] = [existing && { ...existing }, existing?.draft.savepoint()];
    const counts = [this.documentCount, this.#systemDocumentCount] as const;
    return () => {
      restore?.();
      if (former) this.set(collection, id, former);
      else this.delete(collection, id);
      [this.documentCount, this.#systemDocumentCount] = counts;
    };
  }

  /**
   * Checks each document that the transaction changes.
   * @returns the operations of the transaction, as its delta has them
   * @throws {PayloadTooLargeError} the transaction, or a document that it changes, is too large
   */
  *checkedOperations(): Steps<readonly DocumentOperations[]> {
    const sizes = new SizeCheck();
    const touched: DocumentOperations[] = [];
    for (const collection of this.collections())
      for (const [id, { draft }] of this.ofCollection(collection)) {
        if (draft.operations.length === 0) continue;
        if (touched.length > 0) yield;
        sizes.add(collection, id, draft);
        touched.push({ collection, id, operations: draft.operations });
      }
    return touched;
  }

  *operations(): Generator<DocumentOperations> {
    for (const [collection, id, { draft }] of this)
      if (draft.operations.length > 0) yield { collection, id, operations: draft.operations };
  }

  *changes(implied: ImpliedValues): Generator<DraftedDocument> {
    for (const collection of this.collections())
      for (const [id, { draft, removed }] of this.ofCollection(collection)) {
        const { operations, former, state } = draft;
        if (operations.length === 0) continue;
        const before = implied.document(collection, id, former);
        const after = implied.document(collection, id, state);
        // The removal of a missing document changes nothing.
        if (before || after) yield { collection, id, before, after, operations, isRemoved: removed };
      }
  }
}
