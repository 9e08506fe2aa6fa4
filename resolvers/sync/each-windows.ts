/**
 * The windows of a scope with `$each` and `first`. They turn the edits of all matches into those of the device's rows.
 * Why not a live list for each value: each list would hold the user's grants, and be opened again when a grant changes.
 * V74. Each window is as in V16. The device has a row while any window has it.
 * V75. A resumed window is read only once an edit touches it. One read of any version since the device's gives both the
 *      device's rows and the present ones, as the edits have both sides of each document that differs.
 */
import type { Steps } from '../../replica/environment/turns.ts';
import { compileFilter, type Filter, type Predicate } from '../../replica/query/filters/filter.ts';
import { compilePrecedes, type Precedes } from '../../replica/query/filters/order.ts';
import { QueryIndex } from '../../replica/query/live/query-index.ts';
import { cursorOf } from '../../replica/query/pages/cursor.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import { addEdit, type RowEdit, type UnsentRows } from './unsent-rows.ts';
import type { Window } from './window-edits.ts';

export interface WindowSet extends Window {
  readonly collection: string;
  /** Of each value. */
  readonly conditions: readonly Filter[];
  /** The first matches of a window, as the user sees them now. */
  read(condition: Filter, count: number): Steps<readonly StoredDocument[]>;
}

export interface EachEdits {
  readonly rows: UnsentRows;
  /** @see ScopeChange.edges */
  readonly edges: Record<number, string | null>;
}

/** The first matches of a window at one version. */
interface Head {
  readonly documents: readonly StoredDocument[];
  readonly hasAll: boolean;
}

interface ValueWindow {
  readonly place: number;
  readonly condition: Filter;
  /** Undefined until it is read. */
  head?: Head;
  isMatch?: Predicate;
}

/** So many rows can leave a window before it is read again. */
const spareRows = 4;

const emptyHead: Head = { documents: [], hasAll: true };

export class EachWindows {
  readonly #set: WindowSet;
  readonly #precedes: Precedes;
  readonly #index = new QueryIndex<ValueWindow>();
  /** Since the device's version. */
  readonly #edits: UnsentRows = new Map();
  /** The ids of the edited documents that have matched a window at any time since then. */
  readonly #touched = new Map<ValueWindow, Set<string>>();
  readonly #unread = new Set<ValueWindow>();
  #isAnew: boolean;

  /** @param isAnew whether the first `take` gives all rows and edges */
  constructor(set: WindowSet, isAnew: boolean) {
    this.#set = set;
    this.#isAnew = isAnew;
    this.#precedes = compilePrecedes(set.order);
    for (const [place, condition] of set.conditions.entries()) {
      const window = { place, condition };
      this.#index.add(window, set.collection, condition);
      if (isAnew) this.#touched.set(window, new Set());
    }
  }

  get needsRead(): boolean {
    return this.#unread.size > 0;
  }

  /** @param edit with `was` if the document was a match */
  add(edit: RowEdit): void {
    addEdit(this.#edits, edit);
    for (const window of this.#windowsOf(edit)) {
      const ids = this.#touched.get(window) ?? new Set();
      this.#touched.set(window, ids.add(edit.id));
    }
  }

  /** Reads one of the windows that `take` has lacked. */
  *readNext(): Steps<void> {
    const [window] = this.#unread;
    if (window === undefined) return;
    const count = this.#headRows + (this.#touched.get(window)?.size ?? 0);
    const documents = yield* this.#set.read(window.condition, count);
    yield;
    window.head = { documents, hasAll: documents.length < count };
    this.#unread.delete(window);
  }

  /** What leads from the device's version to the present one; undefined if windows must be read first. */
  take(): EachEdits | undefined {
    if (this.needsRead) return undefined;
    const heads = new Map<ValueWindow, Head>();
    const had = new Map<string, StoredDocument>();
    const has = new Map<string, StoredDocument>();
    const edges: EachEdits['edges'] = {};
    for (const window of this.#touched.keys()) {
      const before = this.#isAnew ? emptyHead : this.#headAt(window, 'was');
      const after = this.#headAt(window, 'is');
      heads.set(window, after);
      const former = this.#rowsOf(before);
      const present = this.#rowsOf(after);
      // Among several windows, a row that stays in one may leave another.
      const differing = this.#touched.size === 1 ? this.#withoutStaying(former, present) : { former, present };
      for (const document of differing.former) had.set(document.id, document);
      for (const document of differing.present) has.set(document.id, document);
      const { first } = this.#set;
      if (!this.#isAnew && before.documents[first] === after.documents[first]) continue;
      const edge = this.#edgeOf(after);
      if (this.#isAnew || edge !== this.#edgeOf(before)) edges[window.place] = edge;
    }
    const rows = this.#rowsBetween(had, has);
    if (this.needsRead) return undefined;
    for (const [window, head] of heads) window.head = head;
    this.#edits.clear();
    this.#touched.clear();
    this.#isAnew = false;
    return { rows, edges };
  }

  get #headRows(): number {
    return this.#set.first + 1 + spareRows;
  }

  #rowsOf({ documents }: Head): readonly StoredDocument[] {
    return documents.slice(0, this.#set.first);
  }

  /** Leaves out the unedited rows that both lists have. They stand in the same order in both. */
  #withoutStaying(before: readonly StoredDocument[], after: readonly StoredDocument[]) {
    const former: StoredDocument[] = [];
    const present: StoredDocument[] = [];
    let place = 0;
    for (const was of before) {
      if (this.#edits.has(was.id)) {
        former.push(was);
        continue;
      }
      for (let is = after[place]; is !== undefined && is !== was; is = after[++place]) present.push(is);
      if (place < after.length) place += 1;
      else former.push(was);
    }
    return { former, present: present.concat(after.slice(place)) };
  }

  #edgeOf({ documents }: Head): string | null {
    const next = documents[this.#set.first];
    return next ? cursorOf(next, this.#set.order) : null;
  }

  /** The windows that either side of an edit may match. */
  #windowsOf({ id, was, is }: RowEdit): readonly ValueWindow[] {
    const { collection } = this.#set;
    return [...this.#index.concerned([{ collection, id, before: was, after: is, evicted: false }]).keys()];
  }

  #rowsBetween(had: ReadonlyMap<string, StoredDocument>, has: ReadonlyMap<string, StoredDocument>): UnsentRows {
    const rows: UnsentRows = new Map();
    for (const [id, is] of has) {
      const edit = had.has(id) ? this.#edits.get(id) : { id, is };
      if (edit) rows.set(id, edit);
    }
    for (const [id, was] of had) if (!has.has(id) && !this.#isInUntouchedWindow(was)) rows.set(id, { id });
    return rows;
  }

  #isInUntouchedWindow(was: StoredDocument): boolean {
    const others = this.#windowsOf({ id: was.id, was }).filter((window) => !this.#touched.has(window));
    return others.some((window) => this.#rowsOf(this.#headAt(window, 'is')).some(({ id }) => id === was.id));
  }

  /** The head at the device's version, or at the present one. Marks the window as unread if that is not known. */
  #headAt(window: ValueWindow, side: 'was' | 'is'): Head {
    const head = window.head && this.#edited(window.head, window, side);
    if (head && (head.hasAll || head.documents.length > this.#set.first)) return head;
    this.#unread.add(window);
    return emptyHead;
  }

  #edited(head: Head, window: ValueWindow, side: 'was' | 'is'): Head {
    const ids = this.#touched.get(window) ?? new Set();
    window.isMatch ??= compileFilter(window.condition);
    const { isMatch } = window;
    const end = head.hasAll ? undefined : head.documents.at(-1);
    const documents = head.documents.filter(({ id }) => !ids.has(id));
    let count = documents.length;
    for (const id of ids) {
      const document = this.#edits.get(id)?.[side];
      if (document === undefined || !isMatch(document)) continue;
      const isEarlier = this.#precedes(document);
      if (end && isEarlier(end)) continue;
      const place = partitionPoint(0, documents.length, (at) => isEarlier(documents[at] ?? document));
      documents.splice(place, 0, document);
      documents.splice(this.#headRows);
      count += 1;
    }
    return { documents: documents.slice(0, this.#headRows), hasAll: head.hasAll && count <= this.#headRows };
  }
}
