/** Leaves fields out of a document. The result shares all other nodes with the document. */

import type { Path } from '../values/keypath.ts';
import { isValueObject, type Value } from '../values/value.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import type { MapNode } from './map-node.ts';
import { livenessOf, nodeOf } from './node.ts';

/** The state as if nothing had ever been written at the paths. It may be empty, and is the same if nothing is there. */
export function withoutFields(state: DocumentState, paths: readonly Path[]): DocumentState {
  const { map } = state.root;
  if (map === undefined) return state;
  const kept = mapWithout(map, paths);
  return kept === map ? state : kept;
}

function mapWithout(map: MapNode, paths: readonly Path[]): MapNode {
  let copy: MapNode | undefined;
  for (const [key, ...below] of paths) {
    const child = key === undefined ? undefined : (copy ?? map).get(key);
    if (key === undefined || child === undefined) continue;
    const kept = below.length === 0 ? undefined : nodeWithout(child, below);
    if (kept === child) continue;
    copy ??= map.copy();
    if (kept === undefined) copy.deleteChild(key, livenessOf(child));
    else copy.setChild(key, kept, livenessOf(child), livenessOf(kept));
  }
  return copy ?? map;
}

function nodeWithout(node: DocumentNode, path: Path): DocumentNode | undefined {
  const { registers, map, counter } = node;
  const keptMap = map && mapWithout(map, [path]);
  const keptRegisters = registers.map((entry) => {
    const value = valueWithout(entry.value, path);
    return value === entry.value ? entry : { stamp: entry.stamp, value };
  });
  const isSame = keptMap === map && keptRegisters.every(({ value }, index) => value === registers[index]?.value);
  return isSame ? node : nodeOf(keptRegisters, keptMap, counter);
}

/** The path may lead into an object stored whole. */
function valueWithout(value: Value, [key, ...below]: Path): Value {
  if (key === undefined || !isValueObject(value)) return value;
  const member = value[key];
  if (member === undefined) return value;
  const keptMember = below.length === 0 ? undefined : valueWithout(member, below);
  if (keptMember === member) return value;
  const kept: Record<string, Value> = Object.create(null);
  for (const name in value) {
    const shown = name === key ? keptMember : value[name];
    if (shown !== undefined) kept[name] = shown;
  }
  return kept;
}
