/**
 * What a removal does to documents that refer to the removed one, as their definitions ask by `onRemove`.
 * The definition decides, and not the rights of whoever removes: whoever may remove a project also removes the notes in
 * it that are hidden. SQL does the same: foreign keys bypass row security.
 */

import type { DefinedCollections, Dependents } from '../definitions/definitions.ts';
import { refersTo } from '../definitions/reference-paths.ts';
import { clearing } from '../definitions/sets.ts';
import type { DocumentNode } from '../replica/crdt/document-node.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { Steps } from '../replica/environment/turns.ts';
import { documentRoom } from '../replica/query/document-room.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import { isMembersPath, withoutMembers } from '../replica/query/members.ts';
import { matching } from '../replica/query/plans/matching.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { checkDocumentCount, type DocumentWriter } from '../replica/transaction.ts';
import type { Path } from '../replica/values/keypath.ts';
import { keyOfMember } from '../replica/values/sets.ts';
import { givenLeaves, removeDependent, type Sight } from './remnants.ts';
import { nobody, ServerValues } from './server-values.ts';

/**
 * It pauses after each batch of a search and after each write (L65).
 * @param onWritten is called with each document that was changed or removed
 * @throws {PayloadTooLargeError} these are more than a transaction may write to
 * @throws {TransactionConflictError} this transaction has upserted a document that would be removed
 */
export function* followRemoval(
  writer: DocumentWriter,
  definitions: DefinedCollections,
  removed: DocumentKey,
  onWritten: (document: DocumentKey) => void,
): Steps<void> {
  const left = [removed];
  for (let key = left.pop(); key !== undefined; key = left.pop()) {
    const { id: value } = key;
    for (const dependents of definitions.get(key.collection)?.dependents ?? []) {
      const { collection, path, onRemove } = dependents;
      for (const document of yield* referring(writer, collection, path, value)) {
        const { id } = document;
        // A remnant may keep its reference.
        if (writer.isRemoved(collection, id)) continue;
        detach(writer, definitions, document, dependents, value);
        if (onRemove !== 'clear') left.push({ collection, id });
        onWritten({ collection, id });
        yield;
      }
    }
  }
}

/**
 * Whether a cascading removal would delete an edit of a dependent that the removing user had not seen. Only dependents
 * that the user may read count, because a refusal would reveal the others. Call it before the removal, which ends the
 * right to read most dependents.
 * @throws {PayloadTooLargeError}
 */
export function* hasUnseenDependents(
  writer: DocumentWriter,
  definitions: DefinedCollections,
  removed: DocumentKey,
  sight: Sight,
): Steps<boolean> {
  const reached = new Map([[`${removed.collection} ${removed.id}`, removed]]);
  for (const key of reached.values()) {
    for (const { collection, path, onRemove } of definitions.get(key.collection)?.dependents ?? []) {
      if (onRemove === 'clear') continue;
      for (const document of yield* referring(writer, collection, path, key.id)) {
        const { id } = document;
        if (reached.has(`${collection} ${id}`) || writer.isRemoved(collection, id)) continue;
        reached.set(`${collection} ${id}`, document);
        checkDocumentCount(reached.size);
        const shown = writer.hasUnseen(collection, id, [[]]) && sight(document);
        if (shown && writer.hasUnseen(collection, id, givenLeaves(definitions, shown))) return true;
        yield;
      }
    }
  }
  return false;
}

/** Writes change what is found, so all are found first. */
function* referring(writer: DocumentWriter, collection: string, path: Path, id: string): Steps<StoredDocument[]> {
  const found: StoredDocument[] = [];
  const hold = documentRoom('one transaction', 'remove the documents that refer to this one first');
  for (const documents of matching(writer, collection, refersTo(path, id))) {
    for (const document of documents) hold(document);
    found.push(...documents);
    checkDocumentCount(found.length);
    yield;
  }
  return found;
}

/** Removes one dependent, or clears its reference. Its own dependents stay. */
export function detach(
  writer: DocumentWriter,
  definitions: DefinedCollections,
  document: StoredDocument,
  { path, onRemove }: Dependents,
  removedId: string,
): void {
  if (onRemove !== 'clear') {
    removeDependent(writer, definitions, document);
    return;
  }
  const { collection, id } = document;
  const update = (operations: readonly UpdateOperation[]) =>
    writer.asOfNow(() => writer.update(collection, id, operations, () => false));
  update(clearing(document, path, removedId));
  // Fields that take the time are updated, but not those that take a claim. The user's id in a hidden document could
  // make a read rule reveal that document to them.
  const [cleared, definition] = [writer.get(collection, id), definitions.get(collection)];
  const stamps = cleared && definition && new ServerValues(definition, nobody, writer.time).stampsOf(cleared);
  if (stamps?.length) update(stamps);
}

/** The deepest node that holds a document's reference to an id. */
export function referenceAt({ state }: StoredDocument, path: Path, id: string): DocumentNode {
  const keys = isMembersPath(path) ? [...withoutMembers(path), keyOfMember(id)] : path;
  return keys.reduce((node, key) => node.map?.get(key) ?? node, state.root);
}
