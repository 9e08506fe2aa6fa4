/** Applies wire operations to a document's tree, one function per kind. */

import type { Path } from '../values/keypath.ts';
import { isFill } from './backfill.ts';
import { type Cell, countInto, countNothing, emptyCounter, noteSeen, raiseFloors } from './counter.ts';
import type { Floor, WireOperation } from './delta.ts';
import type { DocumentNode } from './document-node.ts';
import type { Edit } from './map.ts';
import { MapNode } from './map-node.ts';
import { emptyNode, livenessOf, nodeOf } from './node.ts';
import { isAmong } from './observed.ts';
import { dropEntries, dropStamps, replaceEntries, replaceStamps } from './stamp.ts';
import { CounterNode, RegisterNode } from './tree.ts';
import { hasReached } from './voided.ts';

type Change = (node: DocumentNode) => DocumentNode | undefined;

/**
 * Returns undefined if nothing at all is left. Costs the length of the path plus the size of the subtree at its
 * end.
 */
export function applyOperation(
  root: DocumentNode | undefined,
  operation: WireOperation,
  edit: Edit,
): DocumentNode | undefined {
  const { observed, original, backfill } = operation;
  if (backfill) return edit.backfilling(root, backfill, () => applyEffect(root, operation, edit));
  if (original)
    return edit.restoring(original, () => applyOperation(root, { ...operation, original: undefined }, edit));
  if (observed === undefined) return applyEffect(root, operation, edit);
  return edit.narrowed(
    (dot) => isAmong(observed, dot),
    () => applyEffect(root, operation, edit),
  );
}

/** Like `applyOperation`, whatever dots the operation names: it covers what the edit's writer covers. */
export function applyEffect(
  root: DocumentNode | undefined,
  operation: WireOperation,
  edit: Edit,
): DocumentNode | undefined {
  const { path } = operation;
  if (operation.kind === 'assign' && path.length === 1 && root instanceof MapNode) {
    const assigned = assignField(root, operation, edit);
    if (assigned !== undefined) return assigned;
  }
  const changed = changeAt(root, path, 0, edit, (node) => changedBy(operation, node, edit));
  if (operation.kind === 'increment' && edit.writer.mayHaveBeenVoid) return noteIncrement(changed, operation, edit);
  if (operation.kind !== 'assign' && operation.kind !== 'remove') return changed;
  return operation.floors.length === 0 ? changed : raise(changed, operation.floors, edit);
}

function changedBy(operation: WireOperation, node: DocumentNode, edit: Edit): DocumentNode | undefined {
  switch (operation.kind) {
    case 'assign':
      return withoutFills(assign(node, operation, edit), edit);
    case 'makeMap':
      return makeMap(withoutUnseenMap(node, edit), operation, edit);
    case 'makeCounter':
      return makeCounter(node, operation, edit);
    case 'increment':
      return increment(node, operation, edit);
    case 'remove':
      return withoutFills(edit.dropNode(node), edit);
  }
}

type Of<Kind extends WireOperation['kind']> = Extract<WireOperation, { kind: Kind }>;

/** Writes a register, and drops what the writer had seen at the node and below. */
function assign(node: DocumentNode, { value, isDefault }: Of<'assign'>, edit: Edit): DocumentNode | undefined {
  const own = new RegisterNode(edit.stamp(isDefault), value);
  if (node === emptyNode || (node instanceof RegisterNode && edit.writer.covers(node.stamp))) return own;
  return nodeOf(replaceEntries(node.registers, edit.writer, own), edit.dropMap(node.map), hideCounter(node, edit));
}

/**
 * Drops the fills, a migration's values without a source, that an assignment or removal has left. They never survive a
 * concurrent write. Nearly every write leaves only its own register, which needs no search.
 */
function withoutFills(left: DocumentNode | undefined, edit: Edit): DocumentNode | undefined {
  return left === undefined || (left instanceof RegisterNode && !left.isDefault) ? left : edit.dropFills(left);
}

/**
 * Drops a map that a migration has filled in, if the writer had not seen it. Such a writer sends no removal before its
 * own map.
 */
function withoutUnseenMap(node: DocumentNode, edit: Edit): DocumentNode {
  const isUnseen = node.map?.presence.some((stamp) => isFill(stamp) && !edit.writer.covers(stamp));
  return isUnseen ? (edit.dropFills(node) ?? emptyNode) : node;
}

/** The fast path of assign, for a field of the root map. Undefined: the operation needs the general path. */
function assignField(root: MapNode, { path, value, floors, isDefault }: Of<'assign'>, edit: Edit): MapNode | undefined {
  const [key] = path;
  return key === undefined || isDefault || floors.length > 0 ? undefined : edit.withRegister(root, key, value);
}

/** Gives the node a map. */
function makeMap(node: DocumentNode, { isDefault }: Of<'makeMap'>, edit: Edit): DocumentNode | undefined {
  if (node === emptyNode) return edit.newMap(edit.stamp(isDefault));
  const presence = replaceStamps(node.map?.presence ?? [], edit.writer, edit.stamp(isDefault));
  const registers = dropEntries(node.registers, edit.writer);
  return nodeOf(registers, edit.withPresence(node.map, presence), hideCounter(node, edit));
}

/** Gives the node a counter. */
function makeCounter(node: DocumentNode, { base, isDefault }: Of<'makeCounter'>, edit: Edit): DocumentNode | undefined {
  const { presence, bases, cells } = node.counter ?? emptyCounter;
  const stamp = edit.stamp(isDefault);
  return nodeOf(dropEntries(node.registers, edit.writer), node.map, {
    presence: replaceStamps(presence, edit.writer, stamp),
    bases: base === undefined ? bases : replaceEntries(bases, edit.writer, { stamp, value: base }),
    cells,
  });
}

/** Raises the totals of a cell of the writer's origin. */
function increment(node: DocumentNode, operation: Of<'increment'>, edit: Edit): DocumentNode | undefined {
  const { birth, before, after, isDefault } = operation;
  const isOwn = node instanceof CounterNode && node.isOf(edit.writer.origin, birth);
  if (isOwn && edit.writer.covers(node) && hasReached(node, before)) return node.counted(edit.stamp(isDefault), after);
  if (node === emptyNode && (after.up > before.up || after.down > before.down))
    return CounterNode.begun(edit.stamp(isDefault), edit.writer.origin, birth, before, after);
  const { presence, bases, cells } = node.counter ?? emptyCounter;
  return nodeOf(node.registers, node.map, {
    presence: replaceStamps(presence, edit.writer, edit.stamp(isDefault)),
    bases,
    cells: countInto(cells, edit.writer.origin, birth, before, after),
  });
}

/**
 * Notes an increment that may have been void in a lost log. A writer who saw it as void may have had no cell for it, so
 * that writer's reset lists no floor.
 */
function noteIncrement(
  root: DocumentNode | undefined,
  { path, birth, after }: Of<'increment'>,
  edit: Edit,
): DocumentNode | undefined {
  return changeCells(root, path, edit, (cells) => noteSeen(cells, edit.writer.origin, birth, after, edit.stamp(false)));
}

/** Drops the presence only: the cells and bases stay, and are shown again with the next presence. */
function hideCounter({ counter }: DocumentNode, edit: Edit): DocumentNode['counter'] {
  return counter && { ...counter, presence: dropStamps(counter.presence, edit.writer) };
}

/** M8. Raises the floors of the cells that a reset had seen. */
function raise(root: DocumentNode | undefined, floors: readonly Floor[], edit: Edit): DocumentNode | undefined {
  let raised = root;
  for (const floor of floors)
    raised = changeCells(raised, floor.path, edit, (cells) => raiseFloors(cells, floor.origin, floor.birth, floor));
  return raised;
}

/** M26. Applies an operation of a void transaction: it changes existing cells, but no shown value. */
export function applyVoidOperation(
  root: DocumentNode | undefined,
  operation: WireOperation,
  edit: Edit,
): DocumentNode | undefined {
  if (operation.kind === 'increment') {
    const { path, birth, after } = operation;
    return changeCells(root, path, edit, (cells) => countNothing(cells, edit.writer.origin, birth, after));
  }
  if (operation.kind !== 'assign' && operation.kind !== 'remove') return root;
  let noted = root;
  for (const floor of operation.floors)
    noted = changeCells(noted, floor.path, edit, (cells) =>
      noteSeen(cells, floor.origin, floor.birth, floor, edit.stamp(false)),
    );
  return noted;
}

/** Changes the cells of a counter, if there is one at the path. */
function changeCells(
  root: DocumentNode | undefined,
  path: Path,
  edit: Edit,
  change: (cells: readonly Cell[]) => readonly Cell[],
): DocumentNode | undefined {
  return changeAt(root, path, 0, edit, (node) => {
    const { registers, map, counter } = node;
    if (counter === undefined) return node;
    const cells = change(counter.cells);
    return cells === counter.cells ? node : nodeOf(registers, map, { ...counter, cells });
  });
}

/** @param depth how many keys of the path lead to `node` */
function changeAt(
  node: DocumentNode | undefined,
  path: Path,
  depth: number,
  edit: Edit,
  change: Change,
): DocumentNode | undefined {
  const key = path[depth];
  if (key === undefined) return present(change(node ?? emptyNode));
  const child = node?.map?.get(key);
  const was = livenessOf(child);
  const changed = changeAt(child, path, depth + 1, edit, change);
  if (changed === child && livenessOf(changed) === was) return node;
  if (node instanceof MapNode && changed !== undefined) return edit.withChild(node, key, changed, was);
  const { registers, map, counter } = node ?? emptyNode;
  return nodeOf(registers, edit.withChild(map, key, changed, was), counter);
}

/** Returns undefined for the empty node: a change that had nothing to change must not create a node. */
const present = (node: DocumentNode | undefined): DocumentNode | undefined => (node === emptyNode ? undefined : node);
