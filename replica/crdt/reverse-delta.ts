/**
 * A reverse delta is the part of a document that some writes replace. With the document after these writes, it
 * gives the document before them. It has the form of a document, so the codec of documents stores it.
 */
import type { DocumentNode, DocumentState } from './document-node.ts';
import { MapNode } from './map-node.ts';
import { livenessOf } from './node.ts';
import type { Write } from './written-paths.ts';

/** @returns undefined if the writes may replace all of the document */
export function reverseDelta(before: DocumentState, writes: readonly Write[]): DocumentState | undefined {
  if (!isDivisible(before.root, writes, 0)) return undefined;
  const part = overlaid(undefined, before.root, writes, 0);
  part.setLastWriter(before.lastStamp);
  return part;
}

export function reverted(after: DocumentState, delta: DocumentState, writes: readonly Write[]): DocumentState {
  if (!isDivisible(delta.root, writes, 0)) return delta;
  const before = overlaid(after.root.map, delta.root, writes, 0);
  before.setLastWriter(delta.lastStamp);
  return before;
}

/** `makeMap` leaves the children of a map alone. A part of a map without presence could be empty, and so not stored. */
const isDivisible = (node: DocumentNode | undefined, writes: readonly Write[], depth: number): node is MapNode =>
  node instanceof MapNode &&
  node.hasPresence &&
  writes.every(({ kind, path }) => path.length > depth || kind === 'makeMap');

/** A copy of `base` that has the presence of `source`, and its nodes at the written paths. */
function overlaid(base: MapNode | undefined, source: MapNode, writes: readonly Write[], depth: number): MapNode {
  const map = base?.copy() ?? MapNode.empty(source, source.presence);
  map.setPresence(source.presence);
  for (const [key, below] of byKey(writes, depth)) {
    const [replaced, taken] = [map.get(key), source.get(key)];
    const child = isDivisible(taken, below, depth + 1) ? overlaid(replaced?.map, taken, below, depth + 1) : taken;
    if (child) map.setChild(key, child, livenessOf(replaced), livenessOf(child));
    else if (replaced) map.deleteChild(key, livenessOf(replaced));
  }
  return map;
}

function byKey(writes: readonly Write[], depth: number): ReadonlyMap<string, readonly Write[]> {
  const groups = new Map<string, Write[]>();
  for (const write of writes) {
    const key = write.path[depth];
    if (key !== undefined && groups.get(key)?.push(write) === undefined) groups.set(key, [write]);
  }
  return groups;
}
