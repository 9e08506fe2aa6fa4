/**
 * Unsettled documents, which a merge has made and nobody wrote: remnants, and documents with two creators. Only a
 * creation gives the root of a document a presence entry, so these have none, or several.
 *
 * A value does not record what its writer had seen, and a removal leaves no tombstone. So these mixtures of two users'
 * data look settled. Each needs two users who choose the same `_id`, and concurrent writes:
 * - A document is removed and created again, while another replica accepts a write to the old one.
 * - One creator removes the document before the creations merge. Its references then lead to the other's document.
 * - Both creators write equal fields, so the members whom either has added all get access.
 * - Before the creations merge, one creator writes a field that the other omitted, or each overwrites all members that
 *   they gave a map. These writes count for both creators' versions.
 */
import { formatKeypath } from '../values/keypath.ts';
import { emptyObject, equalValues, type Value, type ValueObject } from '../values/value.ts';
import { counterValue } from './counter.ts';
import { documentValue, type FieldConflict, type FieldVariant, listedConflicts } from './document.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import { impliedFieldsIn, objectWithImplied } from './implied.ts';
import { MapNode } from './map-node.ts';
import { shownType } from './node.ts';
import type { Stamp } from './stamp.ts';
import { MixedNode, RegisterNode } from './tree.ts';

/** R1. Whether the document has only what writes brought back that were concurrent with its removal (M13). */
export const isRemnant = ({ root }: DocumentState): boolean => root.map?.hasPresence === false;

export const isUnsettled = (state: DocumentState): boolean => isRemnant(state) || rivalStates(state).length > 0;

/** @param ignored keypaths whose concurrent values are no conflict */
export const hasConflicts = (state: DocumentState, ignored: readonly string[]): boolean =>
  mayHaveConflicts(state) && (isUnsettled(state) || conflictsBeside(state, ignored).length > 0);

/** The listed conflicts, without those at some keypaths. */
export const conflictsBeside = (state: DocumentState, ignored: readonly string[]): readonly FieldConflict[] =>
  listedConflicts(state).filter(({ path }) => !ignored.includes(formatKeypath(path)));

/**
 * False for nearly all documents, and cheap: it builds no value.
 * @param other leaves out the parts that this state shares with the document
 */
export const mayHaveConflicts = (state: DocumentState, other?: DocumentState): boolean =>
  isRemnant(state) || creationsOf(state).length > 0 || hasSiblings(state.root, other?.root);

export function hasSiblings(node: DocumentNode, shared?: DocumentNode): boolean {
  if (node === shared) return false;
  // A counter alone is a mixed node once two replicas have counted.
  if (node instanceof MixedNode && (node.registers.length > 0 || node.map !== undefined)) return true;
  let isFound = false;
  node.map?.forEach((key, child) => {
    isFound ||= !(child instanceof RegisterNode) && hasSiblings(child, shared?.map?.get(key));
  }, skip);
  return isFound;
}

const skip = (): void => {};

/** R2. The document as each of its creators left it, with the later writes; none unless it is unsettled. */
export function creatorVariants(state: DocumentState): readonly FieldVariant[] {
  if (rivalStates(state).length === 0) return none;
  const creations = creationsOf(state);
  return creations.map((creation) => {
    const [value = emptyObject()] = objectsOfCreator(state, creation, creations);
    return { type: 'MAP', value, origin: creation.origin, time: creation.time };
  });
}

/** D14. A creator who left a field out has its implied value. */
const objectsOfCreator = (state: DocumentState, creation: Stamp, creations: readonly Stamp[]): ValueObject[] =>
  objectsOf(state.root.map, (field) => valuesOf(field, sideOf(creation, creations, field))).map((object) =>
    objectWithImplied(object, impliedFieldsIn(state)),
  );

const none: readonly never[] = [];
const rivalsByState = new WeakMap<DocumentState, readonly DocumentState[]>();

/**
 * R2. The document as each of its creators left it, with the later writes; without the states that show what the
 * document shows. Each concurrent value of a field is shown by the document, or by one of these.
 */
export function rivalStates(state: DocumentState): readonly DocumentState[] {
  const creations = creationsOf(state);
  if (creations.length === 0) return none;
  let rivals = rivalsByState.get(state);
  if (rivals === undefined) {
    const shown = documentValue(state);
    rivals = creations.flatMap((creation) =>
      objectsOfCreator(state, creation, creations)
        .filter((fields) => !equalValues(fields, shown))
        .map((fields) => stateOf(fields, creation)),
    );
    rivalsByState.set(state, rivals);
  }
  return rivals;
}

/** The fields that a write has changed, among the divided maps. Replacing their presence entries unites them. */
export function dividedMapsWritten(before: DocumentState, after: DocumentState): readonly string[] {
  const creations = creationsOf(before);
  if (creations.length === 0) return none;
  return [...(before.root.map ?? [])].flatMap(([key, field]) => {
    const written = after.root.map?.get(key);
    const isWritten = written !== undefined && written !== field && shownType(written) === 'MAP';
    return isWritten && isDivided(field, creations) ? key : [];
  });
}

/** None if there is only one. */
function creationsOf({ root: { map } }: DocumentState): readonly Stamp[] {
  if (map === undefined || map.isUsual) return none;
  const { presence } = map;
  return presence.length > 1 ? presence : none;
}

/** Whether an entry counts. */
type Side = (stamp: Stamp) => boolean;

const writtenBy =
  (creation: Stamp): Side =>
  ({ origin, number }) =>
    origin === creation.origin && number === creation.number;

const isOfCreation = (stamp: Stamp, creations: readonly Stamp[]): boolean =>
  creations.some((creation) => writtenBy(creation)(stamp));

/** An entry does not tell what its writer had seen. A later one counts for all creators, unless its map is divided. */
function sideOf(creation: Stamp, creations: readonly Stamp[], field: DocumentNode): Side {
  if (isDivided(field, creations)) return ({ origin }) => origin === creation.origin;
  return (stamp) => stamp.origin === creation.origin || !isOfCreation(stamp, creations);
}

/**
 * Whether the creators gave a map different members, and nobody who knew both has written to it. Such a writer would
 * have replaced their presence entries.
 */
function isDivided(field: DocumentNode, creations: readonly Stamp[]): boolean {
  if (!field.map?.presence.some((stamp) => isOfCreation(stamp, creations))) return false;
  const [first, ...others] = creations.map((creation) => valuesOf(field, writtenBy(creation)));
  return others.some((values) => !equalValues(values, first));
}

/** The concurrent values of a node that the entries of one side make. */
function valuesOf({ registers, map, counter }: DocumentNode, counts: Side): readonly Value[] {
  const values: Value[] = registers.filter(({ stamp }) => counts(stamp)).map(({ value }) => value);
  if (counter?.presence.some(counts)) {
    const bases = counter.bases.filter(({ stamp }) => counts(stamp));
    const choices = bases.length === 0 ? [bases] : bases.map((base) => [base]);
    values.push(...choices.map((chosen) => counterValue({ ...counter, bases: chosen })));
  }
  if (map === undefined) return values;
  const objects = objectsOf(map, (child) => valuesOf(child, counts));
  const isThere = map.presence.some(counts) || objects.some((object) => Object.keys(object).length > 0);
  return isThere ? [...values, ...objects] : values;
}

/** The first object has the first value of each member, the second the second, and so on; at least one. */
function objectsOf(map: MapNode | undefined, valuesIn: (child: DocumentNode) => readonly Value[]): ValueObject[] {
  const members = Array.from(map ?? [], ([key, child]) => ({ key, values: valuesIn(child) }));
  const length = members.reduce((most, { values }) => Math.max(most, values.length), 1);
  return Array.from({ length }, (_, rank) => {
    const object: Record<string, Value> = emptyObject();
    for (const { key, values } of members) {
      const value = values[Math.min(rank, values.length - 1)];
      if (value !== undefined) object[key] = value;
    }
    return object;
  });
}

/** Filters read into objects that are stored whole, so each field is one register. */
function stateOf(fields: ValueObject, stamp: Stamp): DocumentState {
  const root = MapNode.present(stamp);
  for (const [key, value] of Object.entries(fields)) root.setRegister(key, stamp, value);
  return root;
}
