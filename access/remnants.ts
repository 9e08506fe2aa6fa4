/**
 * Decides what a backdated removal may leave behind: the writes that its client had not seen. Such a remnant must grant
 * no access that the document did not grant.
 */
import { memoized } from '../common/memoized.ts';
import type { DefinedCollections } from '../definitions/definitions.ts';
import { expiringPaths } from '../definitions/expiry.ts';
import { fieldLost } from '../definitions/required.ts';
import { testedPaths } from '../definitions/rule-reach.ts';
import type { RulePath } from '../definitions/rules.ts';
import { serverFieldsOf } from '../definitions/server-fields.ts';
import { documentValue, valueAt } from '../replica/crdt/document.ts';
import { isRemnant, rivalStates } from '../replica/crdt/unsettled.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { DocumentWriter } from '../replica/transaction.ts';
import { overlaps, type Path } from '../replica/values/keypath.ts';
import { equalValues, isValueObject } from '../replica/values/value.ts';
import { leavesOf } from './writes.ts';

/** A document as the remover sees it; undefined if it is hidden. */
export type Sight = (document: StoredDocument) => StoredDocument | undefined;

/** Takes back a removal, by way of `atomically`. */
const keep = new Error('the document stays');

/**
 * Removes a document, unless what would be left is not a valid remnant.
 * @param mayLeaveRemnant false for a removal that must be complete (V29)
 * @returns false if the document stays unchanged
 */
export function removeNamed(
  writer: DocumentWriter,
  definitions: DefinedCollections,
  before: StoredDocument,
  seen: Sight,
  mayLeaveRemnant: boolean,
): boolean {
  const { collection, id } = before;
  if (!writer.isEarlier) return writer.remove(collection, id);
  const shown = seen(before) ?? before;
  try {
    return writer.atomically(() => {
      writer.remove(collection, id);
      const left = writer.get(collection, id);
      if (left === undefined) return true;
      if (!isRemnant(left.state)) throw keep;
      if (givenLeaves(definitions, left).length === 0) return writer.asOfNow(() => writer.remove(collection, id));
      if (!mayLeaveRemnant) throw keep;
      if (turnedLeaves(definitions, before, left).length > 0 || losesExpiry(definitions, before, left)) throw keep;
      const shownLeft = seen(left);
      if (shownLeft !== undefined && !mayBeShown(definitions, shown, shownLeft)) throw keep;
      return true;
    });
  } catch (error) {
    if (error === keep) return false;
    throw error;
  }
}

/**
 * Removes a document that refers to a removed one. It cannot stay, so the writes that the client had not seen become a
 * remnant.
 */
export function removeDependent(writer: DocumentWriter, definitions: DefinedCollections, before: StoredDocument): void {
  const { collection, id } = before;
  writer.remove(collection, id, { endsCreation: true });
  const left = writer.get(collection, id);
  if (left === undefined) return;
  const turned = turnedLeaves(definitions, before, left);
  const isWorthKeeping = givenLeaves(definitions, left).some((path) => !turned.some(([key]) => key === path[0]));
  const removals = turned.map((path) => ({ kind: 'remove', path: path.slice(0, 1) }) as const);
  writer.asOfNow(() =>
    isWorthKeeping ? writer.update(collection, id, removals, () => false) : writer.remove(collection, id),
  );
}

/** The keypaths of a document's values, without those that the server sets. */
export function givenLeaves(definitions: DefinedCollections, { collection, state }: StoredDocument): readonly Path[] {
  const definition = definitions.get(collection);
  const serverFields = definition ? serverFieldsOf(definition) : [];
  return leavesOf(documentValue(state)).filter((leaf) => !serverFields.some(({ path }) => overlaps(leaf, path)));
}

const testedIn = memoized((_: DefinedCollections) => new Map<string, readonly RulePath[]>());

/**
 * The values of a remnant that a rule tests, and that the document did not show: a value that had lost, or a part of a
 * count. Without these, a remnant allows nothing that the document did not allow (R1).
 */
function turnedLeaves(definitions: DefinedCollections, before: StoredDocument, left: StoredDocument): readonly Path[] {
  const name = definitions.get(before.collection)?.name ?? '';
  const tested = testedIn(definitions).get(name) ?? testedPaths(definitions, name);
  testedIn(definitions).set(name, tested);
  const former = [before.state, ...rivalStates(before.state)];
  return leavesOf(documentValue(left.state)).filter((leaf) => {
    if (!tested.some(([key]) => typeof key !== 'string' || key === leaf[0])) return false;
    const value = valueAt(left.state, leaf);
    return former.some((state) => {
      const was = valueAt(state, leaf);
      return !equalValues(was, value) && !(isValueObject(was) && isValueObject(value));
    });
  });
}

function losesExpiry(definitions: DefinedCollections, before: StoredDocument, left: StoredDocument): boolean {
  const definition = definitions.get(before.collection);
  const expiring = definition ? expiringPaths(definition) : [];
  return expiring.some((path) => valueAt(before.state, path) != null && valueAt(left.state, path) == null);
}

/** A remnant that the remover sees has its required fields, and is less than the whole document. */
function mayBeShown(definitions: DefinedCollections, before: StoredDocument, left: StoredDocument): boolean {
  if (fieldLost(definitions.get(before.collection)?.required ?? [], before, left) !== undefined) return false;
  const leaves = givenLeaves(definitions, before);
  return (
    leaves.length === 0 || leaves.some((leaf) => !equalValues(valueAt(before.state, leaf), valueAt(left.state, leaf)))
  );
}
