/**
 * An outline lists the keys that a value may have, at each depth. This file leaves all other keys out of a document.
 * Each read of a user comes here, so a document that fits costs one lookup for each key, and stays the same object.
 */

import type { Path } from '../values/keypath.ts';
import { emptyObject, isValueObject, type Value, type ValueObject } from '../values/value.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import type { MapNode } from './map-node.ts';
import { livenessOf, nodeOf } from './node.ts';

/** The outline of a list is that of its items. */
export type Outline =
  | { readonly kind: 'anyValue' }
  | { readonly kind: 'anyKey'; readonly member: Outline }
  | { readonly kind: 'keys'; readonly members: ReadonlyMap<string, Outline> };

/** Undefined if the outline lacks the key. */
export function memberOutline(outline: Outline, key: string): Outline | undefined {
  if (outline.kind === 'keys') return outline.members.get(key);
  return outline.kind === 'anyKey' ? outline.member : outline;
}

/** Undefined if the outline lacks a key of the path. */
export const outlineAt = (outline: Outline, path: Path): Outline | undefined =>
  path.reduce<Outline | undefined>((above, key) => above && memberOutline(above, key), outline);

/** The state as if nothing had ever been written outside the outline. Concurrent values lose their other keys too. */
export function stateWithin(outline: Outline, state: DocumentState): DocumentState {
  const { map } = state.root;
  const kept = map && mapWithin(outline, map);
  return kept === undefined || kept === map ? state : kept;
}

function mapWithin(outline: Outline, map: MapNode): MapNode {
  let copy: MapNode | undefined;
  for (const key of map.keys()) {
    const member = memberOutline(outline, key);
    const child = member?.kind === 'anyValue' ? undefined : map.get(key);
    if (child === undefined) continue;
    const kept = member && nodeWithin(member, child);
    if (kept === child) continue;
    copy ??= map.copy();
    if (kept === undefined) copy.deleteChild(key, livenessOf(child));
    else copy.setChild(key, kept, livenessOf(child), livenessOf(kept));
  }
  return copy ?? map;
}

/** Cuts a node down to the outline. Returns the same node if that cuts nothing, and undefined if nothing is left. */
export function nodeWithin(outline: Outline, node: DocumentNode): DocumentNode | undefined {
  if (outline.kind === 'anyValue') return node;
  const { registers, map, counter } = node;
  const keptMap = map && mapWithin(outline, map);
  if (keptMap === map && registers.every(({ value }) => valueWithin(outline, value) === value)) return node;
  const keptRegisters = registers.map(({ stamp, value }) => ({ stamp, value: valueWithin(outline, value) }));
  return nodeOf(keptRegisters, keptMap, counter);
}

/** The same value if it has nothing outside the outline. */
export function valueWithin(outline: Outline, value: Value): Value {
  if (outline.kind === 'anyValue') return value;
  if (isValueObject(value)) return objectWithin(outline, value);
  if (!Array.isArray(value) || value.every((item: Value) => valueWithin(outline, item) === item)) return value;
  return value.map((item: Value) => valueWithin(outline, item));
}

function objectWithin(outline: Outline, object: ValueObject): ValueObject {
  let copy: Record<string, Value> | undefined;
  for (const [key, value] of Object.entries(object)) {
    const member = memberOutline(outline, key);
    const kept = member && valueWithin(member, value);
    if (kept === value) continue;
    copy ??= Object.assign(emptyObject(), object);
    if (kept === undefined) delete copy[key];
    else copy[key] = kept;
  }
  return copy ?? object;
}
