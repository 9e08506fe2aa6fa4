/**
 * What a removal does to documents that refer to the removed one, as their definitions ask by `onRemove`.
 * The definition decides, and not the rights of whoever removes: whoever may remove a project also removes the notes in
 * it that are hidden. SQL does the same: foreign keys bypass row security.
 */

import type { Definitions } from '../definitions/definitions.ts';
import { refersTo } from '../definitions/reference-paths.ts';
import { withListsAsSets } from '../definitions/sets.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import { isMembersPath, withoutMembers } from '../replica/query/members.ts';
import { matching } from '../replica/query/plans/matching.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { checkDocumentCount, type DocumentWriter } from '../replica/transaction.ts';
import type { Path } from '../replica/values/keypath.ts';
import { keyOfMember } from '../replica/values/sets.ts';
import { removeDependent } from './remnants.ts';

/**
 * It pauses after each batch of a search and after each write (L65).
 * @param onWritten is called with each document that was changed or removed
 * @throws {PayloadTooLargeError} these are more than a transaction may write to
 * @throws {TransactionConflictError} this transaction has upserted a document that would be removed
 */
export function* followRemoval(
  writer: DocumentWriter,
  definitions: Definitions,
  removed: DocumentKey,
  onWritten: (document: DocumentKey) => void,
): Steps<void> {
  const left = [removed];
  for (let key = left.pop(); key !== undefined; key = left.pop()) {
    const { id: value } = key;
    for (const { collection, path, onRemove } of definitions.get(key.collection)?.dependents ?? []) {
      // Writes change what is found, so all are found first.
      const found: StoredDocument[] = [];
      for (const documents of matching(writer, collection, refersTo(path, value))) {
        found.push(...documents);
        checkDocumentCount(found.length);
        yield;
      }
      for (const document of found) {
        const { id } = document;
        // A remnant may keep its reference.
        if (writer.isRemoved(collection, id)) continue;
        if (onRemove === 'clear') {
          writer.asOfNow(() => writer.update(collection, id, clearing(document, path, value), () => false));
        } else {
          removeDependent(writer, definitions, document);
          left.push({ collection, id });
        }
        onWritten({ collection, id });
        yield;
      }
    }
  }
}

/** Removes a reference, or discards it from a set. */
function clearing(document: StoredDocument, path: Path, id: string): readonly UpdateOperation[] {
  if (!isMembersPath(path)) return [{ kind: 'remove', path }];
  const set = withoutMembers(path);
  return withListsAsSets([set], document, [{ kind: 'remove', path: [...set, keyOfMember(id)] }]);
}
