/**
 * The windows of a scope with `$each` and `first`: one for each value, each with its own edge. They turn the edits of
 * all matches into those of the device's rows. The device has a row while any window has it. A live list for each value
 * would cost more: each would hold the user's memberships, and be reopened when one changes.
 *
 * After a resume, a window is read only once an edit touches it. One read of any version since the device's gives both
 * the device's rows and the current ones, because the edits have both states of each document that differs.
 */
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import type { LiveCopy } from '../../access/live/live-copy.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { documentRoom } from '../../replica/query/document-room.ts';
import type { Hold, StoredDocument } from '../../replica/query/stored-document.ts';
import { type Lender, lendersOf } from './head-lenders.ts';
import { addEdit, type RowEdit, type UnsentRows } from './unsent-rows.ts';
import {
  firstMove,
  type Head,
  headAt,
  headRows,
  type Move,
  moveBetween,
  movesBy,
  rowsOf,
  type WindowChanges,
  withoutStaying,
} from './window-heads.ts';
import type { ValueWindow, WindowSet } from './window-set.ts';

export interface EachEdits {
  readonly rows: UnsentRows;
  /** @see ScopeChange.edges */
  readonly edges: Record<number, string | null>;
}

/** What has happened since the device's version. An idle device has none, and so holds only its heads. */
interface Backlog {
  readonly edits: UnsentRows;
  /** The ids of the edited documents that have matched a window at any time since then. */
  readonly touched: Map<ValueWindow, Set<string>>;
  readonly unread: Set<ValueWindow>;
  /** The windows whose heads were borrowed after their last edit, and so are of the present version. */
  borrowed: Set<ValueWindow> | undefined;
  /** Counts the documents of the windows that are read for it. */
  hold?: Hold;
}

const emptyBacklog = (): Backlog => ({ edits: new Map(), touched: new Map(), unread: new Set(), borrowed: undefined });

export class EachWindows implements Lender, Disposable {
  readonly #set: WindowSet;
  readonly #replica: GuardedReplica;
  /** Undefined if no copy brings the edits, or none come any more. The heads are then not shared. */
  #copy: LiveCopy | undefined;
  /** By place, for the windows that have been read or borrowed. */
  readonly #heads: (Head | undefined)[];
  #backlog: Backlog | undefined;
  #isAnew: boolean;

  /** @param isAnew whether the first `take` gives all rows and edges */
  constructor(set: WindowSet, replica: GuardedReplica, copy: LiveCopy | undefined, isAnew: boolean) {
    this.#set = set;
    this.#replica = replica;
    this.#copy = copy;
    this.#heads = set.windows.map(() => undefined);
    this.#isAnew = isAnew;
    if (!isAnew) return;
    this.#backlog = emptyBacklog();
    for (const window of set.windows) this.#backlog.touched.set(window, new Set());
  }

  get needsRead(): boolean {
    return this.#backlog !== undefined && this.#backlog.unread.size > 0;
  }

  /** @param edit with `was` if the document was a match */
  add(edit: RowEdit): void {
    this.#backlog ??= emptyBacklog();
    const { edits, touched, borrowed } = this.#backlog;
    addEdit(edits, edit);
    for (const window of this.#set.windowsOf(edit)) {
      touched.getOrInsertComputed(window, () => new Set()).add(edit.id);
      borrowed?.delete(window);
    }
  }

  /** Reads or borrows one of the windows that `take` has lacked. */
  *readNext(): Steps<void> {
    const backlog = this.#backlog;
    const [window] = backlog?.unread ?? [];
    if (backlog === undefined || window === undefined) return;
    if (!this.#borrow(window, backlog)) yield* this.#read(window, backlog);
    backlog.unread.delete(window);
  }

  /** What leads from the device's version to the present one; undefined if windows must be read first. */
  take(): EachEdits | undefined {
    const backlog = this.#backlog;
    if (backlog === undefined) return { rows: new Map(), edges: {} };
    if (this.needsRead) return undefined;
    const moves = new Map<ValueWindow, Move>();
    for (const window of backlog.touched.keys()) {
      const move = this.#sharedMoveOf(window, backlog);
      if (move === undefined) backlog.unread.add(window);
      else moves.set(window, move);
    }
    if (this.needsRead) return undefined;
    const rows = this.#rowsAfter(moves.values(), backlog);
    if (this.needsRead) return undefined;
    const edges: EachEdits['edges'] = {};
    for (const [{ place }, { after, edge }] of moves) {
      this.#heads[place] = after;
      if (edge !== undefined) edges[place] = edge;
    }
    this.#backlog = undefined;
    this.#isAnew = false;
    return { rows, edges };
  }

  presentHead(window: ValueWindow): Head | undefined {
    const backlog = this.#backlog;
    if (backlog === undefined) return this.#heads[window.place];
    const isSettled = !backlog.touched.has(window) && !backlog.unread.has(window);
    return isSettled ? this.#heads[window.place] : undefined;
  }

  /** Call it when no more edits are added: the heads then go out of date. */
  [Symbol.dispose](): void {
    this.#copy = undefined;
    const lenders = lendersOf(this.#replica.keys);
    for (const window of this.#set.windows) if (this.#heads[window.place]) lenders.withdraw(this, window);
  }

  /** @returns false if nobody has a head that reaches far enough for both versions */
  #borrow(window: ValueWindow, backlog: Backlog): boolean {
    const head = this.#copy && lendersOf(this.#replica.keys).find(window, this.#copy);
    if (head === undefined) return false;
    if (!this.#isAnew && headAt(head, window, changesOf(window, backlog), 'was') === undefined) return false;
    this.#heads[window.place] = head;
    backlog.borrowed ??= new Set();
    backlog.borrowed.add(window);
    return true;
  }

  *#read(window: ValueWindow, backlog: Backlog): Steps<void> {
    const count = headRows(this.#set) + (backlog.touched.get(window)?.size ?? 0);
    backlog.hold ??= documentRoom('a scope', 'give it a smaller `first`');
    const documents = yield* window.read(this.#replica, count, backlog.hold);
    yield;
    this.#heads[window.place] = { documents, hasAll: documents.length < count };
    backlog.borrowed?.delete(window);
    if (this.#copy) lendersOf(this.#replica.keys).offer(this, window, this.#copy);
  }

  /** Undefined if the window must be read. */
  #sharedMoveOf(window: ValueWindow, backlog: Backlog): Move | undefined {
    const head = this.#heads[window.place];
    if (head === undefined) return undefined;
    const [edit] = backlog.edits.values();
    const isSingle = backlog.edits.size === 1 && backlog.touched.size === 1;
    if (edit === undefined || !isSingle || this.#isAnew) return this.#moveOf(head, window, backlog);
    const moves = movesBy(edit);
    const move = moves.get(head) ?? this.#moveOf(head, window, backlog);
    if (move !== undefined) moves.set(head, move);
    return move;
  }

  #moveOf(head: Head, window: ValueWindow, backlog: Backlog): Move | undefined {
    const changes = changesOf(window, backlog);
    const after = backlog.borrowed?.has(window) ? head : headAt(head, window, changes, 'is');
    if (after === undefined) return undefined;
    if (this.#isAnew) return firstMove(after, this.#set);
    const before = headAt(head, window, changes, 'was');
    if (before === undefined) return undefined;
    const move = moveBetween(before, after, this.#set);
    // Among several windows, a row that stays in one may leave another.
    return backlog.touched.size === 1 ? withoutStaying(move, changes) : move;
  }

  /** The edits of the device's rows. Marks the windows as unread without which these are not known. */
  #rowsAfter(moves: Iterable<Move>, backlog: Backlog): UnsentRows {
    const { had, has } = documentsOf(moves);
    const rows: UnsentRows = new Map();
    for (const [id, is] of has) {
      const edit = backlog.edits.get(id);
      // Colleagues have the same edit, so they share its encoding if it stands for the whole row.
      if (!had.has(id)) rows.set(id, edit && edit.was === undefined ? edit : { id, is });
      else if (edit) rows.set(id, edit);
    }
    for (const [id, was] of had) if (!has.has(id) && !this.#isInUntouchedWindow(was, backlog)) rows.set(id, { id });
    return rows;
  }

  #isInUntouchedWindow(was: StoredDocument, { touched, unread }: Backlog): boolean {
    for (const window of this.#set.windowsOf({ id: was.id, was })) {
      if (touched.has(window)) continue;
      const head = this.#heads[window.place];
      if (head === undefined) unread.add(window);
      else if (rowsOf(head, this.#set).some(({ id }) => id === was.id)) return true;
    }
    return false;
  }
}

/** By id, the documents in the windows before these moves, and after them. */
function documentsOf(moves: Iterable<Move>): Record<'had' | 'has', ReadonlyMap<string, StoredDocument>> {
  const had = new Map<string, StoredDocument>();
  const has = new Map<string, StoredDocument>();
  for (const { former, present } of moves) {
    for (const document of former) had.set(document.id, document);
    for (const document of present) has.set(document.id, document);
  }
  return { had, has };
}

function changesOf(window: ValueWindow, { edits, touched }: Backlog): WindowChanges {
  const changes = new Map<string, RowEdit>();
  for (const id of touched.get(window) ?? []) changes.set(id, edits.get(id) ?? { id });
  return changes;
}
