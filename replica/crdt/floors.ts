/** M8. What a write that resets counters has seen of them. */
import type { Path } from '../values/keypath.ts';
import { aboveFloors } from './counter.ts';
import type { Floor } from './delta.ts';
import type { DocumentNode } from './document-node.ts';

/** The floors for a reset of the node: the totals of all counters below it, and at it if `includingNode`. */
export function floorsOf(node: DocumentNode, path: Path, includingNode: boolean): readonly Floor[] {
  const floors: Floor[] = [];
  const visit = ({ map, counter }: DocumentNode, at: Path, included: boolean): void => {
    for (const cell of included ? (counter?.cells ?? []) : []) {
      const { origin, birth, up, down } = cell;
      if (aboveFloors(cell)) floors.push({ path: at, origin, birth, up, down });
    }
    for (const [key, child] of map ?? []) visit(child, [...at, key], true);
  };
  visit(node, path, includingNode);
  return floors;
}
