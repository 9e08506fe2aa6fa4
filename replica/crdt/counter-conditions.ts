/**
 * C50. Conditions on counters. They judge what a transaction leaves at its position in the log, whoever else has
 * written to the document. So concurrent decrements all count until the counter has reached its minimum.
 */
import { counterLimits } from '../../common/limits/counters.ts';
import type { Path } from '../values/keypath.ts';
import { type Counter, floatError, floatValue } from './counter.ts';
import type { Condition, CounterCondition, Decrement, Minimum, WireOperation } from './delta.ts';
import { applyOperations, documentExists, valueAt } from './document.ts';
import type { DocumentState } from './document-node.ts';
import { nodeAt, shownType } from './node.ts';
import type { Origin, Writer } from './version.ts';

export const isCounterCondition = (condition: Condition): condition is CounterCondition => 'minimums' in condition;

/** The number that a counter reads as: 0 if the field shows nothing, or no number. */
export function countAt(state: DocumentState | undefined, path: Path): number {
  const value = state && valueAt(state, path);
  return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : 0;
}

/** @param state the document just before the transaction @param operations those of the transaction on it */
export function keepsMinimums(
  { minimums, follows }: CounterCondition,
  state: DocumentState | undefined,
  operations: readonly WireOperation[],
  writer: Writer,
): boolean {
  if (follows && !hasCounted(follows, state, writer.origin)) return false;
  const after = applyOperations(state, operations, writer);
  return !documentExists(after) || minimums.every(({ path, min }) => floatAt(after, path) >= min);
}

function floatAt(state: DocumentState | undefined, path: Path): number {
  const counter = shownCounter(state, path);
  return counter ? floatValue(counter) : countAt(state, path);
}

function shownCounter(state: DocumentState | undefined, path: Path): Counter | undefined {
  let node = state?.root;
  for (const key of path) node = node && shownType(node) === 'MAP' ? node.map?.get(key) : undefined;
  return node && shownType(node) === 'COUNTER' ? node.counter : undefined;
}

/**
 * A minimum as the log gets it. The log sums floats, by which 0.3 - 0.1 - 0.2 is below 0. So the minimum makes room
 * for the noise in a result that keeps it.
 * @param after the document as the transaction leaves it
 */
export const minimumForLog = ({ path, min }: Minimum, after: DocumentState | undefined): Minimum => ({
  path,
  min: countAt(after, path) >= min ? Math.min(min, floatAt(after, path)) : min,
});

/** Whether the totals of a counter are so large that a sum of floats could miss a concurrent decrement. */
export function isTooCoarseForLog(state: DocumentState | undefined, path: Path): boolean {
  const counter = shownCounter(state, path);
  return counter !== undefined && floatError(counter) > counterLimits.minimumError;
}

/**
 * Whether a decrement took effect. A void one raises the totals of its cell too, but leaves a note of that, or raises
 * the cell's floor.
 */
function hasCounted({ path, birth, down }: Decrement, state: DocumentState | undefined, origin: Origin): boolean {
  const cells = nodeAt(state?.root, path)?.counter?.cells ?? [];
  const cell = cells.find((one) => one.origin === origin && one.birth === birth);
  if (cell?.down !== down) return false;
  return cell.downFloor < down && cell.voided?.down.at(-1)?.upTo !== down;
}

export function lastDecrementIn(operations: readonly WireOperation[]): Decrement | undefined {
  const last = operations.findLast(isDecrement);
  return last && { path: last.path, birth: last.birth, down: last.after.down };
}

const isDecrement = (operation: WireOperation): operation is Extract<WireOperation, { kind: 'increment' }> =>
  operation.kind === 'increment' && operation.after.down > operation.before.down;
