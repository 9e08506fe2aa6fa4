/**
 * Removes a document that has more dependents than one transaction can take. The document goes at once, and leaves a
 * note. A job applies `onRemove` to the dependents in batches, and the rules hide them until the note is gone.
 *
 * Known limit: a linked site does not get the note, so it may show the dependents until the job has removed them.
 */
import { removalLimits } from '../common/limits/jobs.ts';
import type { DefinedCollections, Dependents } from '../definitions/definitions.ts';
import { ownersOf } from '../definitions/owners.ts';
import { refersTo } from '../definitions/reference-paths.ts';
import { type DocumentName, keyOf } from '../replica/crdt/delta.ts';
import { documentValue } from '../replica/crdt/document.ts';
import type { Steps } from '../replica/environment/turns.ts';
import { cascadeId } from '../replica/hub-records/pending-cascades.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import { matching } from '../replica/query/plans/matching.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { detach } from './dependents.ts';
import { putRecord } from './erasure.ts';

export const pendingRemovalsCollection = '__pendingRemovals';

/** Names the removed document. */
export interface PendingRemoval extends DocumentName {
  /** The collections in which documents still belong to it, and must be hidden. */
  readonly hidden: readonly string[];
}

export function pendingRemovalsIn(reader: Pick<DocumentReader, 'all'>): readonly PendingRemoval[] {
  return Array.from(reader.all(pendingRemovalsCollection), ({ state }) => {
    const { collection, id, hidden } = documentValue(state);
    return { collection: String(collection), id: String(id), hidden: Array.isArray(hidden) ? hidden.map(String) : [] };
  });
}

/** Whether the job will remove a document, because a chain of owners leads from it to a removed one. */
export function awaitsRemoval(reader: DocumentReader, { collections }: DefinedCollections, document: StoredDocument) {
  if (reader.count(pendingRemovalsCollection) === 0) return false;
  // The loop also visits the entries that it adds, and a cycle of references adds none.
  const reached = new Map([[keyOf(document), document]]);
  for (const dependent of reached.values())
    for (const owner of ownersOf(collections, dependent)) {
      if (reader.get(pendingRemovalsCollection, cascadeId(owner)) !== undefined) return true;
      const stored = reader.get(owner.collection, owner.id);
      if (stored !== undefined) reached.set(keyOf(owner), stored);
    }
  return false;
}

export function notePending(writer: DocumentWriter, { collection, id, hidden }: PendingRemoval): void {
  putRecord(writer, pendingRemovalsCollection, cascadeId({ collection, id }), { collection, id, hidden });
}

export function dropPending(writer: DocumentWriter, removed: DocumentName): void {
  writer.remove(pendingRemovalsCollection, cascadeId(removed));
}

/** Finds at most `most` of the documents that refer to an id, and that this transaction has not removed. */
export function* firstReferring(
  writer: DocumentWriter,
  { collection, path }: Dependents,
  id: string,
  most: number,
): Steps<readonly StoredDocument[]> {
  const found: StoredDocument[] = [];
  for (const documents of matching(writer, collection, refersTo(path, id))) {
    found.push(...documents.filter((document) => !writer.isRemoved(collection, document.id)));
    if (found.length >= most) break;
    yield;
  }
  return found.slice(0, most);
}

/**
 * Removes a document, and leaves its dependents to the job.
 * @param urgent the collections whose dependents go with the document, unless there are too many of them too
 */
export function* removeAndDefer(
  writer: DocumentWriter,
  definitions: DefinedCollections,
  document: DocumentName,
  urgent: ReadonlySet<string>,
): Steps<void> {
  writer.remove(document.collection, document.id);
  const left = [document];
  for (let removed = left.pop(); removed !== undefined; removed = left.pop()) {
    const deferred: Dependents[] = [];
    for (const dependents of definitions.get(removed.collection)?.dependents ?? []) {
      const most = urgent.has(dependents.collection) ? removalLimits.urgentDependents : 0;
      const found = yield* firstReferring(writer, dependents, removed.id, most + 1);
      if (found.length > most) {
        deferred.push(dependents);
        continue;
      }
      for (const dependent of found) detach(writer, definitions, dependent, dependents, removed.id);
      if (dependents.onRemove !== 'clear') left.push(...found);
    }
    const hidden = deferred.filter(({ onRemove }) => onRemove !== 'clear').map(({ collection }) => collection);
    if (deferred.length > 0) notePending(writer, { collection: removed.collection, id: removed.id, hidden });
  }
}
