/**
 * What a removal does to documents that refer to the removed one, as their definitions ask by `onRemove`.
 * The definition decides, and not the rights of whoever removes: whoever may remove a project also removes the notes in
 * it that are hidden. SQL does the same: foreign keys bypass row security.
 */
import type { Definitions } from '../definitions/definitions.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import { matching } from '../replica/query/plans/matching.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { checkDocumentCount, type DocumentWriter } from '../replica/transaction.ts';

/**
 * It pauses after each batch of a search and after each write (L65).
 * @param onWritten is called with each document that was changed or removed
 * @throws {PayloadTooLargeError} these are more than a transaction may write to
 * @throws {TransactionConflictError} this transaction has upserted a document that would be removed
 */
export function* followRemoval(
  writer: DocumentWriter,
  definitions: Pick<Definitions, 'get'>,
  removed: DocumentKey,
  onWritten: (document: DocumentKey) => void,
): Steps<void> {
  const left = [removed];
  for (let key = left.pop(); key !== undefined; key = left.pop()) {
    const { id: value } = key;
    for (const { collection, path, onRemove } of definitions.get(key.collection)?.dependents ?? []) {
      // Writes change what is found, so all are found first.
      const found: StoredDocument[] = [];
      for (const documents of matching(writer, collection, { kind: 'eq', path, value })) {
        found.push(...documents);
        checkDocumentCount(found.length);
        yield;
      }
      for (const { id } of found) {
        if (onRemove === 'clear') writer.update(collection, id, [{ kind: 'remove', path }], () => false);
        else if (writer.remove(collection, id)) left.push({ collection, id });
        onWritten({ collection, id });
        yield;
      }
    }
  }
}
