/**
 * Compares a document with its value from before a restore. A difference is a lost edit unless the site's value was
 * written after the restore: that write would have replaced the edit anyway. A removed field leaves no timestamp, so
 * its absence always counts as a loss.
 */

import { invariant } from '../../common/invariant.ts';
import { equalValues, isValueObject, type Value, type ValueObject } from '../values/value.ts';
import { type Counter, counterValue } from './counter.ts';
import { applyOperations, stampsInNode } from './document.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import { shownType } from './node.ts';
import { shownValue } from './shown.ts';
import type { Stamp } from './stamp.ts';
import type { Time } from './version.ts';
import { DraftWriter } from './writers.ts';

type IsAfterLoss = (stamp: Stamp) => boolean;

/** A state for rules and masks to read. Its stamps mean nothing. */
export function stateShowing(fields: ValueObject): DocumentState {
  const creation = { kind: 'makeMap', path: [], isDefault: false } as const;
  const assignments = Object.entries(fields).map(
    ([key, value]) => ({ kind: 'assign', path: [key], value, floors: [], isDefault: false }) as const,
  );
  const state = applyOperations(undefined, [creation, ...assignments], new DraftWriter('', 1, 1));
  invariant(state !== undefined, 'a creation leaves a document');
  return state;
}

/** @param time the newest of the lost history */
export function lacksEdits(
  { root }: DocumentState,
  former: ValueObject,
  isAfterLoss: IsAfterLoss,
  time: Time | undefined,
): boolean {
  const creations = root.map?.presence ?? [];
  // A document that was created anew has replaced nothing.
  const isNew = creations.length > 0 && creations.every(isAfterLoss);
  return isNew ? differs(root, former, () => false) : differs(root, former, isAfterLoss, time);
}

/**
 * Whether later increments have changed a counter. If it has its former value, they hide lost increments.
 * Only their time counts: an increment that a replica has appended to a new log again is not lost.
 */
export function isRecounted(node: DocumentNode, time: Time): boolean {
  if (node.counter && shownType(node) === 'COUNTER')
    return lacksIncrements(node.counter, shownValue(node), (stamp) => stamp.time > time);
  const children: DocumentNode[] = [];
  node.map?.forEach(
    (_, child) => void children.push(child),
    () => undefined,
  );
  return children.some((child) => isRecounted(child, time));
}

function differs(
  node: DocumentNode | undefined,
  former: Value | undefined,
  isAfterLoss: IsAfterLoss,
  time?: Time,
): boolean {
  const shown = node && shownValue(node);
  if (equalValues(shown, former)) return node !== undefined && time !== undefined && isRecounted(node, time);
  if (node === undefined) return true;
  if (shownType(node) === 'MAP' && isValueObject(shown) && isValueObject(former)) {
    const keys = Object.keys({ ...shown, ...former });
    return keys.some((key) => differs(node.map?.get(key), former[key], isAfterLoss, time));
  }
  if (node.counter && shownType(node) === 'COUNTER') return lacksIncrements(node.counter, former, isAfterLoss);
  const stamps = stampsInNode(node);
  // A deploy may have added a default.
  if (former === undefined && stamps.every(({ isDefault }) => isDefault)) return false;
  return !stamps.some(isAfterLoss);
}

/**
 * An increment replaces nothing. Cells after a loss have new origins, so the others give the restored value.
 *
 * Known limit: an increment drops the presence entries that it has seen. So if several replicas have counted since the
 * loss, some of their cells pass for restored ones, and the counter may be reported although it has lost nothing.
 */
function lacksIncrements(counter: Counter, former: Value | undefined, isAfterLoss: IsAfterLoss): boolean {
  const [base] = counter.bases;
  if (base && (base.stamp.isDefault ? former === undefined : isAfterLoss(base.stamp))) return false;
  const later = new Set(counter.presence.filter(isAfterLoss).map(({ origin }) => origin));
  const cells = counter.cells.filter(({ origin }) => !later.has(origin));
  return counterValue({ ...counter, cells }) !== (former ?? 0);
}
