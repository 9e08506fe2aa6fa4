/** A window is a live list with one more document than the device gets. That one is the window's edge. */
import { memoized } from '../../common/memoized.ts';
import type { OrderField } from '../../replica/query/filters/order.ts';
import type { DocumentList } from '../../replica/query/live/document-list.ts';
import type { ResultChange } from '../../replica/query/live/result-change.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import type { RowEdit } from './unsent-rows.ts';

export interface Window {
  readonly order: readonly OrderField[];
  readonly first: number;
}

export interface WindowEdits {
  readonly edits: readonly RowEdit[];
  /** @see ScopeChange.edge */
  readonly edge: string | null | undefined;
}

type Change = Pick<ResultChange, 'before' | 'after' | 'updated'>;

export function edgeOf(list: DocumentList, first: number, { order }: Window): string | null {
  const next = first < list.length ? list.at(first) : undefined;
  return next ? cursorOf(next, order) : null;
}

/** @param formerFirst how many documents of `before` the device has */
export function windowEdits({ before, after, updated }: Change, window: Window, formerFirst: number): WindowEdits {
  const left = new Map([...before].slice(0, formerFirst).map((was) => [was.id, was]));
  const changed = new Set(updated.map(({ document }) => document.id));
  const edits: RowEdit[] = [];
  for (const is of [...after].slice(0, window.first)) {
    const was = left.get(is.id);
    if (!left.delete(is.id) || changed.has(is.id)) edits.push({ id: is.id, was, is });
  }
  for (const id of left.keys()) edits.push({ id });
  const edge = edgeOf(after, window.first, window);
  return { edits, edge: edge === edgeOf(before, formerFirst, window) ? undefined : edge };
}

const madeFrom = memoized((_: Change): { edits?: WindowEdits } => ({}));

/** Devices that share a list have the same window, so a team pays for one comparison and one patch. */
export function sharedWindowEdits(change: Change, window: Window): WindowEdits {
  const made = madeFrom(change);
  made.edits ??= windowEdits(change, window, window.first);
  return made.edits;
}
