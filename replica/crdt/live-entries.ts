/** Lists the live entries of a document with their keypaths. */
import type { Path } from '../values/keypath.ts';
import type { DocumentNode } from './document-node.ts';
import { counterIsLive, emptyNode, nodeAt } from './node.ts';
import type { Stamp } from './stamp.ts';

export interface LiveEntry {
  readonly path: Path;
  readonly stamp: Stamp;
}

/** The stamps of the node's own entries, without those of its children. */
export function stampsAt({ registers, map, counter }: DocumentNode = emptyNode): readonly Stamp[] {
  const ofCounter = counterIsLive(counter) ? [...counter.presence, ...counter.bases.map(({ stamp }) => stamp)] : [];
  return [...registers.map(({ stamp }) => stamp), ...(map?.presence ?? []), ...ofCounter];
}

/** The entries at a keypath and below it. */
export function liveEntries(root: DocumentNode | undefined, top: Path): readonly LiveEntry[] {
  const entries: LiveEntry[] = [];
  const visit = (node: DocumentNode | undefined, path: Path): void => {
    for (const stamp of stampsAt(node)) entries.push({ path, stamp });
    for (const [key, child] of node?.map ?? []) visit(child, [...path, key]);
  };
  visit(nodeAt(root, top), top);
  return entries;
}
