/**
 * D14. Implied values: what readers see in the fields for which a document stores nothing, or null. They are laid over
 * a state as default data, and are never merged, encoded or sent to a replica. docs/internals/defaults.md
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
}

const impliedStamp = /* @__PURE__ */ makeStamp(undefined, 0, '', 0, 0, true);

const storedByShown = new WeakMap<DocumentState, DocumentState>();

/** The same state if it lacks nothing. D15. A remnant gets no values: it would pass for a whole document. */
export function stateWithImplied(state: DocumentState, fields: readonly ImpliedField[]): DocumentState {
  const { map } = state.root;
  if (!map?.hasPresence) return state;
  const shown = mapWithImplied(map, fields);
  if (shown === map) return state;
  shown.setLastWriter(state.lastStamp);
  storedByShown.set(shown, state);
  return shown;
}

/** The inverse of `stateWithImplied`. Any other state stays as it is. */
export const storedState = (state: DocumentState): DocumentState => storedByShown.get(state) ?? state;

function mapWithImplied(map: MapNode, fields: readonly ImpliedField[]): MapNode {
  let copy: MapNode | undefined;
  for (const field of fields) {
    // Each read comes here, and nearly always finds a scalar.
    const slot = map.slot(field.key);
    if (slot !== undefined && typeof slot !== 'object') continue;
    const key = keyOf(field, (name) => hasValue(map.get(name)), isLive(map.get(field.key)));
    const stored = map.get(key);
    const shown = nodeWithImplied(stored, field);
    if (shown === undefined || shown === stored) continue;
    copy ??= map.copy();
    copy.setChild(key, shown, livenessOf(stored), livenessOf(shown));
  }
  return copy ?? map;
}

const hasValue = (node: DocumentNode | undefined): boolean =>
  node !== undefined && isLive(node) && (shownType(node) !== 'REGISTER' || node.registers[0]?.value !== null);

/** @param isAtKey whether anything is stored at the field's own key, even null */
const keyOf = ({ key, aliases }: ImpliedField, hasValueAt: (alias: string) => boolean, isAtKey: boolean): string =>
  isAtKey ? key : (aliases.find(hasValueAt) ?? key);

/** A null keeps its stamp, so it wins, loses and conflicts as it did. */
function nodeWithImplied(node: DocumentNode | undefined, field: ImpliedField): DocumentNode | undefined {
  if (node === undefined || !isLive(node)) return field.value === undefined ? node : impliedNode(field);
  const { registers, map, counter } = node;
  const shownMap = mapIsLive(map) ? mapWithImplied(map, field.members) : map;
  if (shownMap === map && registers.every(({ value }) => valueWithImplied(value, field) === value)) return node;
  const entries = registers.map(({ stamp, value }) => ({ stamp, value: valueWithImplied(value, field) }));
  return nodeOf(entries, shownMap, counter);
}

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

const valueWithImplied = (value: Value, field: ImpliedField): Value =>
  isValueObject(value) ? objectWithImplied(value, field.members) : (value ?? field.value ?? null);

/** Like `stateWithImplied`, for an object that is stored whole. */
export function objectWithImplied(object: ValueObject, fields: readonly ImpliedField[]): ValueObject {
  let shown = object;
  for (const field of fields) {
    const key = keyOf(field, (name) => object[name] != null, object[field.key] !== undefined);
    const stored = object[key] ?? null;
    const value = valueWithImplied(stored, field);
    if (value !== stored) shown = Object.assign(emptyObject(), shown, { [key]: value });
  }
  return shown;
}
