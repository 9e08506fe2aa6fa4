/** The first matches of a window, and what edits do to them. */
import { memoized } from '../../common/memoized.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import type { RowEdit } from './unsent-rows.ts';
import type { Window } from './window-edits.ts';
import type { ValueWindow } from './window-set.ts';

/** The first matches of a window at one version. It never changes, so devices can share it. */
export interface Head {
  readonly documents: readonly StoredDocument[];
  readonly hasAll: boolean;
}

/** By id. Each has the document at the device's version, and at the present one. */
export type WindowChanges = ReadonlyMap<string, RowEdit>;

/** How a window gets from the device's version to the present one. */
export interface Move {
  readonly after: Head;
  /** The rows of both versions. The unedited rows that both have may be left out. */
  readonly former: readonly StoredDocument[];
  readonly present: readonly StoredDocument[];
  /** Undefined if it stays the same. @see ScopeChange.edge */
  readonly edge: string | null | undefined;
}

/** So many rows can leave a window before it is read again. */
const spareRows = 4;

/** The size of a head: the window's rows, its edge, and spare rows. */
export const headRows = ({ first }: Window): number => first + 1 + spareRows;

export const rowsOf = ({ documents }: Head, { first }: Window): readonly StoredDocument[] => documents.slice(0, first);

/**
 * The head at the device's version, or at the present one.
 * @param head of any version between these two
 * @returns undefined if too few rows are left to know the window and its edge
 */
export function headAt(head: Head, window: ValueWindow, changes: WindowChanges, side: 'was' | 'is'): Head | undefined {
  const { set } = window;
  const most = headRows(set);
  const end = head.hasAll ? undefined : head.documents.at(-1);
  const documents = head.documents.filter(({ id }) => !changes.has(id));
  let count = documents.length;
  for (const { [side]: document } of changes.values()) {
    if (document === undefined || !window.isMatch(document)) continue;
    const isEarlier = set.precedes(document);
    if (end && isEarlier(end)) continue;
    const place = partitionPoint(0, documents.length, (at) => isEarlier(documents[at] ?? document));
    documents.splice(place, 0, document);
    documents.splice(most);
    count += 1;
  }
  const hasAll = head.hasAll && count <= most;
  return hasAll || documents.length > set.first ? { documents: documents.slice(0, most), hasAll } : undefined;
}

/** For a device that has nothing of the window. */
export function firstMove(after: Head, window: Window): Move {
  return { after, former: [], present: rowsOf(after, window), edge: edgeOf(after, window) };
}

export function moveBetween(before: Head, after: Head, window: Window): Move {
  const isSameEdge = before.documents[window.first] === after.documents[window.first];
  const edge = isSameEdge ? undefined : edgeOf(after, window);
  return {
    after,
    former: rowsOf(before, window),
    present: rowsOf(after, window),
    edge: isSameEdge || edge === edgeOf(before, window) ? undefined : edge,
  };
}

/** Leaves out the unedited rows that both versions have. They stand in the same order in both. */
export function withoutStaying(move: Move, changes: WindowChanges): Move {
  const after = move.present;
  const former: StoredDocument[] = [];
  const present: StoredDocument[] = [];
  let place = 0;
  for (const was of move.former) {
    if (changes.has(was.id)) {
      former.push(was);
      continue;
    }
    for (let is = after[place]; is !== undefined && is !== was; is = after[++place]) present.push(is);
    if (place < after.length) place += 1;
    else former.push(was);
  }
  return { ...move, former, present: present.concat(after.slice(place)) };
}

/**
 * Caches how an edit has changed each window's rows (its head), so that this is computed once for all devices that
 * share them.
 */
export const movesBy = memoized((_: RowEdit) => new Map<Head, Move>());

function edgeOf({ documents }: Head, { first, order }: Window): string | null {
  const next = documents[first];
  return next ? cursorOf(next, order) : null;
}
