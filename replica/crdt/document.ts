/**
 * A document: a tree of nodes by keypath, each with registers, a map and a counter. The state is an immutable value:
 * applying operations returns a new state that shares the unchanged parts.
 *
 * Replicas that have applied the same transactions, in any causal order, show the same document (M23).
 */

import { invariant } from '../../common/invariant.ts';
import type { Path } from '../values/keypath.ts';
import { equalValues, isValueObject, type Value, type ValueObject } from '../values/value.ts';
import { applyOperation, applyVoidOperation } from './apply.ts';
import { type Counter, counterValue } from './counter.ts';
import type { WireOperation } from './delta.ts';
import type { DocumentNode, DocumentState, FieldType } from './document-node.ts';
import { Edit } from './map.ts';
import type { MapNode } from './map-node.ts';
import { counterIsLive, isLive, mapIsLive, sameNode, shownType } from './node.ts';
import { mapValue, shownValue } from './shown.ts';
import { compareStamps, type Stamp } from './stamp.ts';
import type { LogId, Origin, Position, Time, Writer } from './version.ts';

export interface FieldVariant {
  readonly type: FieldType;
  readonly value: Value;
  /** The origin of the variant's newest entry; `time` is its time. */
  readonly origin: Origin;
  readonly time: Time;
}

export interface FieldConflict {
  readonly path: Path;
  readonly shown: FieldVariant;
  readonly retained: readonly FieldVariant[];
}

/**
 * Applies a transaction's operations on one document, in order. Returns undefined if no node is left. The remaining
 * state may have only hidden bases and cells; documentExists says whether the document exists.
 */
export function applyOperations(
  state: DocumentState | undefined,
  operations: readonly WireOperation[],
  writer: Writer,
): DocumentState | undefined {
  const edit = new Edit(writer);
  let root: DocumentNode | undefined = state?.root;
  for (const operation of operations) root = applyOperation(root, operation, edit);
  return edit.end(root);
}

/**
 * M26. Applies a void transaction's operations on one document. They change no shown value, and do not count as a write
 * to the document. Counters remember the void amounts, because their author may have made later transactions that build
 * on them.
 */
export function applyVoid(
  state: DocumentState | undefined,
  operations: readonly WireOperation[],
  writer: Writer,
): DocumentState | undefined {
  if (state === undefined) return undefined;
  const edit = new Edit(writer);
  let root: DocumentNode | undefined = state.root;
  for (const operation of operations) root = applyVoidOperation(root, operation, edit);
  return root === state.root ? state : edit.end(root, state.lastStamp);
}

/**
 * M13. A document exists while its root has presence or a live entry below it. Hidden bases and cells may keep a state
 * longer.
 */
export function documentExists(state: DocumentState | undefined): state is DocumentState {
  return state !== undefined && isLive(state.root);
}

export const existingState = (state: DocumentState | undefined): DocumentState | undefined =>
  documentExists(state) ? state : undefined;

/** The whole document, without `_id`. */
export function documentValue(state: DocumentState): ValueObject {
  return mapValue(state.root.map);
}

/**
 * The value shown at a path, which may lead into an object stored whole; undefined if nothing is shown. A counter
 * yields its number.
 */
export function valueAt(state: DocumentState, path: Path): Value | undefined {
  let node: DocumentNode = state.root;
  for (let depth = 0; depth < path.length; depth++) {
    const type = shownType(node);
    if (type === 'REGISTER') return memberAt(node.registers[0]?.value, path, depth);
    const key = path[depth];
    const slot = type === 'MAP' && key !== undefined ? node.map?.slot(key) : undefined;
    if (slot === undefined) return undefined;
    if (typeof slot !== 'object' || slot === null) return depth === path.length - 1 ? slot : undefined;
    node = slot;
  }
  return shownValue(node);
}

/** Like valueAt, if a list is shown. It does not build the value of a map to find that it is none. */
export function listAt(state: DocumentState, path: Path): readonly Value[] | undefined {
  const node = path.reduce<DocumentNode | undefined>((above, key) => above?.map?.get(key), state.root);
  const value = node !== undefined && shownType(node) === 'MAP' ? undefined : valueAt(state, path);
  return Array.isArray(value) ? value : undefined;
}

/** The member of a value stored whole. @param from the place in the path of the first key below the value */
export function memberAt(whole: Value | undefined, path: Path, from: number): Value | undefined {
  let value = whole;
  for (let depth = from; depth < path.length; depth++) {
    const key = path[depth];
    value = isValueObject(value) && key !== undefined ? value[key] : undefined;
  }
  return value;
}

/** The fields that have other live values besides the shown one. */
export function conflictsOf(state: DocumentState): readonly FieldConflict[] {
  const conflicts: FieldConflict[] = [];
  const path: string[] = [];
  const visit = (node: DocumentNode): void => {
    const [shown, ...retained] = hasConflict(node) ? variantsOf(node) : [];
    if (shown && retained.length > 0) conflicts.push({ path: [...path], shown, retained });
    if (shownType(node) !== 'MAP') return;
    for (const [key, child] of node.map ?? []) {
      path.push(key);
      visit(child);
      path.pop();
    }
  };
  visit(state.root);
  return conflicts;
}

/** The conflicts that clients see. M15. Default data that lost to a written value was meant to lose, and is none. */
export const listedConflicts = (state: DocumentState): readonly FieldConflict[] =>
  conflictsOf(state).flatMap((conflict) => {
    const retained = conflict.retained.filter(({ time }) => time > 0 || conflict.shown.time === 0);
    return retained.length === 0 ? [] : [{ ...conflict, retained }];
  });

/** A cheap pre-check, so that variantsOf does not build whole map values in vain. */
function hasConflict({ registers, map, counter }: DocumentNode): boolean {
  const others = (mapIsLive(map) ? 1 : 0) + (counterIsLive(counter) ? 1 : 0);
  return others + Math.min(registers.length, 2) > 1;
}

/** All live values of a node, the shown one first; registers with equal values count once. */
function variantsOf(node: DocumentNode): readonly FieldVariant[] {
  const { registers, map, counter } = node;
  const variants: FieldVariant[] = [];
  if (mapIsLive(map)) variants.push(variantOf('MAP', mapValue(map), stampsInMap(map)));
  if (counterIsLive(counter)) variants.push(variantOf('COUNTER', counterValue(counter), stampsInCounter(counter)));
  const values: Value[] = [];
  for (const { stamp, value } of registers) {
    if (values.some((other) => equalValues(other, value))) continue;
    values.push(value);
    variants.push(variantOf('REGISTER', value, [stamp]));
  }
  const shown = shownType(node);
  return [...variants.filter(({ type }) => type === shown), ...variants.filter(({ type }) => type !== shown)];
}

function variantOf(type: FieldType, value: Value, stamps: Iterable<Stamp>): FieldVariant {
  let newest: Stamp | undefined;
  for (const stamp of stamps) if (newest === undefined || compareStamps(stamp, newest) < 0) newest = stamp;
  invariant(newest !== undefined, 'a variant was written by somebody');
  return { type, value, origin: newest.origin, time: newest.time };
}

/** The greatest time of a live entry; 0 if all is default data. */
export function updatedAt(state: DocumentState): Time {
  let greatest = 0;
  for (const { time } of stampsInNode(state.root)) if (time > greatest) greatest = time;
  return greatest;
}

/**
 * The position in the log at which the document was touched last; 0 if that was in an ancestor of the log. Stamps
 * stored in document format 2 may have no position: then the newest entry's position counts.
 */
export function touchPosition({ lastStamp, root }: DocumentState, log: LogId): Position {
  if (lastStamp.log === log) return lastStamp.position;
  if (lastStamp.log !== undefined) return 0;
  let newest = 0;
  for (const stamp of stampsInNode(root)) if (stamp.log === log && stamp.position > newest) newest = stamp.position;
  return newest;
}

/** The stamps of all live entries. @param found takes them */
export function stampsInNode({ registers, map, counter }: DocumentNode, found: Stamp[] = []): readonly Stamp[] {
  for (const { stamp } of registers) found.push(stamp);
  if (map) stampsInMap(map, found);
  if (counterIsLive(counter)) stampsInCounter(counter, found);
  return found;
}

function stampsInMap(map: MapNode, found: Stamp[] = []): readonly Stamp[] {
  for (const stamp of map.presence) found.push(stamp);
  map.forEach(
    (_, child) => void stampsInNode(child, found),
    (_, __, stamp) => void found.push(stamp),
  );
  return found;
}

function stampsInCounter({ presence, bases }: Counter, found: Stamp[] = []): readonly Stamp[] {
  for (const stamp of presence) found.push(stamp);
  for (const { stamp } of bases) found.push(stamp);
  return found;
}

/** Whether two states show the same, including conflicts, writers and times. Positions in a log are not compared. */
export function showsSame(a: DocumentState | undefined, b: DocumentState | undefined): boolean {
  if (a === b) return true;
  if (!documentExists(a) || !documentExists(b)) return documentExists(a) === documentExists(b);
  return sameNode(a.root, b.root);
}
