/**
 * D14. Implied values: what readers see in the fields for which a document stores nothing, or null. They are laid over
 * a state as default data, and are never merged, encoded or sent to a replica.
 */

import { memoized } from '../../common/memoized.ts';
import { emptyObject, isValueObject, type Value, type ValueObject } from '../values/value.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import { MapNode } from './map-node.ts';
import { isLive, livenessOf, mapIsLive, nodeOf, shownType } from './node.ts';
import { makeStamp } from './stamp.ts';
import { RegisterNode } from './tree.ts';

export interface ImpliedField {
  readonly key: string;
  /** Other keys, whose values stand in for the field and so come before the implied value. */
  readonly aliases: readonly string[];
  /** Undefined for a map that may be missing. */
  readonly value: Value | undefined;
  readonly members: readonly ImpliedField[];
  readonly isSet: boolean;
}

export const hasSet = ({ isSet, members }: ImpliedField): boolean => isSet || members.some(hasSet);

const impliedStamp = /* @__PURE__ */ makeStamp(undefined, 0, '', 0, 0, true);

const storedKey = Symbol('stored');
const fieldsKey = Symbol('fields');
const shownKey = Symbol('shown');

/** The links between a stored state and its shown state. In WeakMaps, they would make a scan half again as slow. */
interface LinkedState extends DocumentState {
  [storedKey]?: DocumentState;
  [fieldsKey]?: readonly ImpliedField[];
  [shownKey]?: LinkedState;
}

/** The same state if it lacks nothing. A remnant gets no values: it would pass for a whole document. */
export function stateWithImplied(state: DocumentState, fields: readonly ImpliedField[]): DocumentState {
  const { map } = state.root;
  if (fields.length === 0 || !map?.hasPresence) return state;
  const filled = mapWithImplied(map, fields);
  // R2. One of two creators may lack a value that the document has.
  if (filled === map && (map.isUsual || map.presence.length === 1)) return state;
  const shown: MapNode & LinkedState = filled === map ? map.copy() : filled;
  shown.setLastWriter(state.lastStamp);
  shown[storedKey] = state;
  shown[fieldsKey] = fields;
  return shown;
}

/** Like `stateWithImplied`, with the same result each time: readers tell an unchanged document by its identity. */
export function cachedWithImplied(state: LinkedState, fields: readonly ImpliedField[]): DocumentState {
  const cached = state[shownKey];
  if (cached?.[fieldsKey] === fields) return cached;
  const shown = stateWithImplied(state, fields);
  if (shown !== state) state[shownKey] = shown;
  return shown;
}

/**
 * Adds the implied values to a partial document that was just decoded. Nobody shares its root, so most go into it in
 * place.
 */
export function partWithImplied(root: MapNode, fields: readonly ImpliedField[]): DocumentState {
  for (const { key, aliases, value } of fields)
    if (value !== undefined && aliases.length === 0 && root.slot(key) === undefined) root.setRegister(key, root, value);
  return mapWithImplied(root, fields);
}

/** The inverse of `stateWithImplied`. Any other state stays as it is. */
export const storedState = (state: LinkedState): DocumentState => state[storedKey] ?? state;

/** The fields with which `stateWithImplied` has made a state. */
export const impliedFieldsIn = (state: LinkedState): readonly ImpliedField[] => state[fieldsKey] ?? [];

function mapWithImplied(map: MapNode, fields: readonly ImpliedField[]): MapNode {
  let copy: MapNode | undefined;
  for (const field of fields) {
    // Each read comes here, and nearly always finds a scalar.
    const slot = map.slot(field.key);
    if (slot !== undefined && typeof slot !== 'object') continue;
    const key = field.aliases.length === 0 ? field.key : keyIn(map, field);
    const stored = map.get(key);
    const shown = nodeWithImplied(stored, field);
    if (shown === undefined || shown === stored) continue;
    copy ??= map.copy();
    copy.setChild(key, shown, livenessOf(stored), livenessOf(shown));
  }
  return copy ?? map;
}

export const hasValue = (node: DocumentNode | undefined): boolean =>
  node !== undefined && isLive(node) && (shownType(node) !== 'REGISTER' || node.registers[0]?.value !== null);

/** @param isAtKey whether anything is stored at the field's own key, even null */
const keyOf = ({ key, aliases }: ImpliedField, hasValueAt: (alias: string) => boolean, isAtKey: boolean): string =>
  isAtKey ? key : (aliases.find(hasValueAt) ?? key);

export const keyIn = (map: MapNode, field: ImpliedField): string =>
  keyOf(field, (name) => hasValue(map.get(name)), isLive(map.get(field.key)));

/** A null keeps its stamp, so it wins, loses and conflicts as it did. */
function nodeWithImplied(node: DocumentNode | undefined, field: ImpliedField): DocumentNode | undefined {
  if (node === undefined || !isLive(node)) return field.value === undefined ? node : impliedNode(field);
  const { registers, map, counter } = node;
  let shownMap = map;
  if (mapIsLive(map)) shownMap = field.isSet ? setWithImplied(map, field) : mapWithImplied(map, field.members);
  if (shownMap === map && registers.every(({ value }) => valueWithImplied(value, field) === value)) return node;
  const entries = registers.map(({ stamp, value }) => ({ stamp, value: valueWithImplied(value, field) }));
  return nodeOf(entries, shownMap, counter);
}

/** A set without presence has the default's members too. A member that is stored as `false` was discarded. */
function setWithImplied(set: MapNode, field: ImpliedField): MapNode {
  const implied = impliedNode(field).map ?? [];
  const discarded = [...(set.hasPresence ? implied : set)].map(([key]) => key).filter((key) => isDiscard(set.get(key)));
  if (set.hasPresence && discarded.length === 0) return set;
  const shown = set.copy();
  for (const key of discarded) shown.deleteChild(key, livenessOf(set.get(key)));
  if (set.hasPresence) return shown;
  shown.setPresence([impliedStamp]);
  for (const [key, member] of implied) if (!isLive(set.get(key))) shown.setChild(key, member, 0, livenessOf(member));
  return shown;
}

/** A discard wins over a concurrent copy of the default's member, though both are default data. */
function isDiscard(member: DocumentNode | undefined): boolean {
  const entries = member?.registers ?? [];
  return entries[0]?.stamp.isDefault ? entries.some(({ value }) => value === false) : entries[0]?.value === false;
}

export const discardedMember: DocumentNode = /* @__PURE__ */ new RegisterNode(impliedStamp, false);

/** Documents share the node, so an index sees at a glance that a write has left the field alone. */
const impliedNode = /* @__PURE__ */ memoized(({ value = null }: ImpliedField) => treeOf(value));

function treeOf(value: Value): DocumentNode {
  if (!isValueObject(value)) return new RegisterNode(impliedStamp, value);
  const map = MapNode.present(impliedStamp);
  for (const [key, member] of Object.entries(value)) {
    const child = treeOf(member);
    map.setChild(key, child, 0, livenessOf(child));
  }
  return map;
}

export function valueWithImplied(value: Value, field: ImpliedField): Value {
  if (isValueObject(value)) return objectWithImplied(value, field.members);
  if (value !== null) return value;
  // Somebody has emptied a set that is null.
  return field.isSet ? emptyObject() : (field.value ?? null);
}

/** Like `stateWithImplied`, for an object that is stored whole. */
export function objectWithImplied(object: ValueObject, fields: readonly ImpliedField[]): ValueObject {
  let shown = object;
  for (const field of fields) {
    const key = keyOf(field, (name) => object[name] != null, object[field.key] !== undefined);
    const stored = object[key];
    const value = stored === undefined ? field.value : valueWithImplied(stored, field);
    if (value !== stored) shown = Object.assign(emptyObject(), shown, { [key]: value });
  }
  return shown;
}
