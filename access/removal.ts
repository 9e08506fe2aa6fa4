/** The removal of a document with its dependents, once the rules have allowed it. */
import { PreconditionFailedError } from '../common/errors.ts';
import type { DefinedCollections } from '../definitions/definitions.ts';
import { atOnce, type Steps } from '../replica/environment/turns.ts';
import type { DocumentKey } from '../replica/query/indexes/document-reader.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { followRemoval, hasUnseenDependents } from './dependents.ts';
import { givenLeaves, removeNamed, type Sight } from './remnants.ts';

/**
 * What becomes of the writes that the client of a backdated removal had not seen. `refuse` is for a device or an
 * adapter, which can report that to its user (V29).
 */
export type UnseenWrites = 'keep' | 'refuse' | 'remove';

export interface Removal {
  readonly writer: DocumentWriter;
  readonly definitions: DefinedCollections;
  readonly sight: Sight;
  readonly unseenWrites: UnseenWrites;
  /** Learns of each dependent that is changed or removed. */
  onWritten(dependent: DocumentKey): void;
}

const changedMeanwhile =
  'was not removed, because it or something that belongs to it has changes that you had not seen';

/**
 * @returns false if the document stays for writes that its client had not seen
 * @throws {PreconditionFailedError} the removal must be whole, and is not @see followRemoval
 */
export function* removeWithDependents(document: StoredDocument, removal: Removal): Steps<boolean> {
  const { writer, definitions, sight, unseenWrites, onWritten } = removal;
  if (unseenWrites === 'remove') {
    removeAsOfNow(document, removal);
    return true;
  }
  // A checked mutation's other writes may depend on the removal (C61).
  if (writer.isEarlier && (unseenWrites === 'refuse' || writer.checks.isChecked)) {
    if (yield* removeWhole(document, removal)) return true;
    throw new PreconditionFailedError(document.collection, document.id, changedMeanwhile);
  }
  if (!removeNamed(writer, definitions, document, sight, true)) return false;
  yield* followRemoval(writer, definitions, document, onWritten);
  return true;
}

/** Removes all of a document and of its dependents, whatever the transaction's client had seen. */
function removeAsOfNow(document: StoredDocument, { writer, definitions, onWritten }: Removal): void {
  writer.asOfNow(() => {
    writer.remove(document.collection, document.id);
    atOnce(followRemoval(writer, definitions, document, onWritten));
  });
}

/**
 * Removes a document with its dependents (V29).
 * @returns false if a remnant would stay, other than that of a dependent which the user may not read
 */
function* removeWhole(document: StoredDocument, { writer, definitions, sight, onWritten }: Removal): Steps<boolean> {
  if (yield* hasUnseenDependents(writer, definitions, document, sight)) return false;
  if (!removeNamed(writer, definitions, document, sight, false)) return false;
  const dependents: DocumentKey[] = [];
  yield* followRemoval(writer, definitions, document, (dependent) => {
    dependents.push(dependent);
    onWritten(dependent);
  });
  for (const { collection, id } of dependents) {
    const remnant = writer.isRemoved(collection, id) && writer.get(collection, id);
    if (remnant && sight(remnant)) {
      if (writer.hasUnseen(collection, id, givenLeaves(definitions, remnant))) return false;
      // The user had seen these values under the token of another collection, so they are removed too.
      writer.asOfNow(() => writer.remove(collection, id));
    }
    yield;
  }
  return true;
}
