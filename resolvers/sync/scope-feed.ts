/**
 * What one scope of a device's sync has to send. A feed subscribes to edits before it reads pages, and sends the edits
 * after the last page. So each row ends at the current version, whichever versions the pages showed.
 */
import type { Edits } from '../../access/live/copy-edits.ts';
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import type { CopyListener, LiveCopy } from '../../access/live/live-copy.ts';
import type { MissedChanges } from '../../access/returns/missed-changes.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { done, type Steps } from '../../replica/environment/turns.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { DocumentList } from '../../replica/query/live/document-list.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { LiveEvent } from '../../replica/replica.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { compareStrings } from '../../replica/values/value.ts';
import { attachmentRecord, type RecordFields } from '../../uploads/records/attachments.ts';
import { fieldsOf } from '../../uploads/records/uploaded-file.ts';
import type { OpenLive } from '../live-selection.ts';
import { EachWindows } from './each-windows.ts';
import { FirstLoad, type LaterEdits } from './first-load.ts';
import type { Recounts } from './recounts.ts';
import type { ScopeChange, SyncMode } from './rows.ts';
import {
  areTiny,
  changedPages,
  comparedList,
  comparedPages,
  differingPage,
  hasJournaled,
  missedPages,
  type Page,
  type PagedScope,
  type Pages,
  windowPages,
} from './scope-pages.ts';
import type { ScopePlan } from './scope-plans.ts';
import type { Summary } from './summary.ts';
import { partialToken, placeIn, type ScopeHashes, type SyncToken, spellHashes, wholeToken } from './sync-token.ts';
import { addEdit, type Room, type RowEdit, rowOf, takeRows, takeRun, type UnsentRows } from './unsent-rows.ts';
import { edgeOf, sharedWindowEdits, type Window, type WindowEdits, windowEdits } from './window-edits.ts';
import { windowRuns } from './window-runs.ts';
import type { WindowSet } from './window-set.ts';

export interface CheckedScope extends ScopeHashes {
  readonly key: string;
  /** Colleagues find it for as long as a scope holds it. */
  readonly plan: ScopePlan;
  readonly definition: CollectionDefinition;
  readonly filter: Filter | undefined;
  /** Set for a window, and if the filter follows references. Only a live list can follow those, and it has no pages. */
  readonly openList: OpenLive | undefined;
  readonly window: Window | undefined;
  /** Set in place of `window` with `$each`. `filter` or `openList` then finds the matches of all windows. */
  readonly windows: WindowSet | undefined;
  /** Set if a window has grown since the token. */
  readonly former: (ScopeHashes & { readonly first: number }) | undefined;
}

/** What the device has of a scope. */
export type Start =
  | { readonly kind: 'nothing' }
  | { readonly kind: 'token'; readonly token: SyncToken; readonly missed?: MissedChanges }
  | { readonly kind: 'summary'; readonly summary: Summary };

export interface FeedHost {
  readonly replica: GuardedReplica;
  readonly mode: SyncMode | undefined;
  wake(): void;
  fail(error: Error, scope: string): void;
}

type OpenList = ReturnType<NonNullable<CheckedScope['openList']>>;

type Changing = { -readonly [Name in keyof ScopeChange]: ScopeChange[Name] };

/** What a page without rows takes of an event. */
const emptyPageBytes = 2 * 1024;

export class ScopeFeed implements CopyListener, LaterEdits, Disposable {
  readonly scope: CheckedScope;
  /** The token from which `changes` brings the device's rows up to date; undefined if none does. */
  place: string | undefined;
  /** V36. Whether the device has been asked for a summary. The feed sends nothing more. */
  differs = false;
  readonly #host: FeedHost;
  readonly #opened: Disposable;
  /** The same, unless the scope is a live list. */
  readonly #copy: LiveCopy | undefined;
  #edits: UnsentRows | undefined;
  /** Undefined unless further pages are due. */
  #pages: Pages | undefined;
  /** Undefined once its pages have ended. */
  #firstLoad: FirstLoad | undefined;
  /** The page that is being sent. */
  #page: Page | undefined;
  /** Travels with the next rows. */
  #note: Page['note'];
  /** Undefined unless it is unsent. */
  #edge: ScopeChange['edge'];
  #edges: ScopeChange['edges'];
  #windows: EachWindows | undefined;
  /** False from the first page until the device has a whole version again. */
  #isExact = true;
  /** Undefined unless the device's version is lost. */
  #recounts: Recounts | undefined;

  /** @throws {BadUserInputError} the filter names a hidden field */
  constructor(scope: CheckedScope, host: FeedHost, start: Start, recounts: Recounts | undefined) {
    const { replica } = host;
    const after = start.kind === 'token' ? start.token : undefined;
    this.scope = scope;
    this.#host = host;
    this.#recounts = recounts;
    this.place = after && placeIn(after, scope.former ?? scope, replica);
    const exact = after?.isWhole ? this.place : undefined;
    if (scope.openList) {
      this.#windows = scope.windows && new EachWindows(scope.windows, replica, undefined, false);
      const list = scope.openList(
        (event) => this.#listed(event),
        (error) => this.ended(error),
      );
      this.#opened = list;
      this.#startList(list, start, exact);
    } else {
      const copy = replica.copy({ collection: scope.definition.name, filter: scope.filter }, this);
      this.#opened = copy;
      this.#copy = copy;
      this.#windows = scope.windows && new EachWindows(scope.windows, replica, copy, false);
      this.#startCopy(copy, start, exact);
    }
  }

  /** Recent history knows no journaled version, but the present one needs no history. */
  #isCurrent(exact: string | undefined): boolean {
    return exact === this.#host.replica.copyToken && !decodeToken(exact, 'after').evicted;
  }

  /** @param exact the version of which the device has all rows; undefined if there is none */
  #startList(list: OpenList, start: Start, exact: string | undefined): void {
    const { window, former } = this.scope;
    const isCurrent = this.#isCurrent(exact);
    if (isCurrent && former === undefined) return;
    const event = list.first(exact);
    if (event.initial && !isCurrent) this.#beginList(event.change.after, start);
    else if (!window || !former) this.#listed(event);
    else {
      const { after } = event.change;
      const change = isCurrent ? { before: after, after, updated: [] } : event.change;
      this.#addOfWindow(windowEdits(change, window, former.first));
    }
  }

  /** Sends the edits that the device has missed if they are known, and pages otherwise. @param exact as for a list */
  #startCopy(copy: LiveCopy, start: Start, exact: string | undefined): void {
    if (this.#isCurrent(exact)) return;
    const known = start.kind === 'token' ? start.missed : undefined;
    const missed = exact === undefined ? undefined : copy.editsSince(exact, known);
    if (missed === undefined) this.#beginPages(copy, start, exact);
    else if (missed.edits !== undefined) this.edited(missed.edits);
  }

  #beginPages(copy: LiveCopy, start: Start, exact: string | undefined): void {
    const { windows, definition } = this.scope;
    const isVersionLost = this.#recounts !== undefined;
    if (windows) this.#beginWindows(windows, start);
    else if (start.kind === 'summary') this.#begin(comparedPages(this.#paged, start.summary));
    else if (start.kind === 'nothing' && !isVersionLost) {
      const load = new FirstLoad(this.#paged, definition, copy, this);
      this.#begin(load.pages());
      this.#firstLoad = load;
    } else if (exact !== undefined && !isVersionLost) this.#begin(missedPages(this.#paged, exact));
    else this.#begin(changedPages(this.#paged, this.place, start.kind === 'nothing'));
  }

  get isPaging(): boolean {
    return this.needsPage || this.#page !== undefined;
  }

  get needsPage(): boolean {
    return this.#page === undefined && (this.#pages !== undefined || this.#windows?.needsRead === true);
  }

  get editCount(): number {
    return this.#edits?.size ?? 0;
  }

  get hasUnsent(): boolean {
    return this.isPaging || this.#edits !== undefined;
  }

  /** How many rows a device gets that has none. */
  *count(): Steps<number> {
    if (this.#isList) return this.editCount;
    return yield* this.#firstLoad?.count() ?? this.#host.replica.count(this.#paged);
  }

  /** The bytes of the next rows, if no event may have just a part of them. */
  get runBytes(): number {
    return this.#page?.run?.bytes ?? 0;
  }

  isEdited(id: string): boolean {
    return this.#edits?.has(id) ?? false;
  }

  dropEdits(): void {
    this.#edits = undefined;
  }

  /** The token of this scope alone, for a device that has all that was taken. */
  tokenAt(version: string): string | null {
    const { scope, place } = this;
    if (place === undefined) return null;
    const isWhole = this.#isExact && !this.hasUnsent;
    return isWhole ? wholeToken(place, spellHashes([scope])) : partialToken(version, [[scope, place]]);
  }

  edited(edits: Edits | undefined): void {
    if (this.differs) return;
    const { windows } = this.scope;
    for (let link = edits; link !== undefined; link = link.earlier) this.#addOfMatch(link.edit);
    if (edits !== undefined && this.editCount <= liveLimits.liveDocuments) this.#addOfWindows();
    else if (windows) this.#beginWindows(windows, undefined);
    else this.#begin(changedPages(this.#paged, this.place, false));
    if (this.hasUnsent) this.#host.wake();
  }

  ended(error: Error): void {
    this.#host.fail(error, this.scope.key);
  }

  *readPage(): Steps<void> {
    const pages = this.#pages;
    if (pages === undefined) {
      if (this.#windows) yield* this.#windows.readNext();
      return this.#addOfWindows();
    }
    const { page, isLast } = yield* nextOf(pages);
    if (pages !== this.#pages) return;
    this.#page = page;
    this.#note = page.note;
    if (isLast) this.#pages = this.#firstLoad = undefined;
    if (page.note?.differs !== undefined) this.#replaceWindows(undefined);
    this.#addOfWindows();
  }

  /** Takes the next rows of the page, or else the edits. @returns undefined if nothing is due, or nothing fits */
  take(room: Room): ScopeChange | undefined {
    const page = this.#page;
    const unsent = this.isPaging ? page?.rows : this.#edits;
    if (unsent === undefined || room.bytes <= 0) return undefined;
    if (this.#pages && unsent.size === 0 && !page?.run?.bytes) room.bytes -= emptyPageBytes;
    const recordOf = (id: string) => this.#recordOf(id);
    const rows = page?.run
      ? takeRun(page.run, room, recordOf)
      : takeRows(unsent, this.scope.definition, room, this.#isExact, recordOf, this.#recounts);
    const edge = this.#edge;
    const edges = page ? undefined : this.#edges;
    if (edges) this.#edges = undefined;
    const change: Changing = Object.assign({ scope: this.scope.key }, this.#note, rows, this.#recounts?.take());
    if (edge !== undefined) change.edge = edge;
    if (edges !== undefined) change.edges = edges;
    this.#note = this.#edge = undefined;
    this.place = this.#placeAfter(change, page);
    if (unsent.size > 0) return change;
    this.differs = change.differs !== undefined;
    this.#page = undefined;
    if (page === undefined || this.differs) this.#edits = undefined;
    return change;
  }

  /** The device has the scope at this version. */
  reached(token: string): void {
    this.place = token;
    this.#isExact = true;
  }

  /** The device has a whole version of the present history. */
  endRecounts(): void {
    this.#recounts = undefined;
  }

  [Symbol.dispose](): void {
    this.#opened[Symbol.dispose]();
    this.#windows?.[Symbol.dispose]();
  }

  /** The former windows get no more edits. */
  #replaceWindows(windows: EachWindows | undefined): void {
    this.#windows?.[Symbol.dispose]();
    this.#windows = windows;
  }

  #recordOf(id: string): RecordFields | undefined {
    const stored = this.#host.replica.system(attachmentsCollection, id);
    const record = stored && attachmentRecord(stored);
    return record && fieldsOf(record);
  }

  #add(edit: RowEdit): void {
    this.#edits ??= new Map();
    addEdit(this.#edits, edit);
  }

  #addOfMatch(edit: RowEdit): void {
    if (this.#windows) this.#windows.add(edit);
    else this.#add(edit);
  }

  #addOfWindows(): void {
    const taken = this.#pages ? undefined : this.#windows?.take();
    if (taken === undefined) return;
    for (const edit of taken.rows.values()) this.#add(edit);
    if (Object.keys(taken.edges).length === 0) return;
    this.#edges = { ...this.#edges, ...taken.edges };
    this.#edits ??= new Map();
  }

  #addOfWindow({ edits, edge }: WindowEdits): void {
    for (const edit of edits) this.#add(edit);
    if (edge === undefined) return;
    this.#edge = edge;
    this.#edits ??= new Map();
  }

  /** Whether `changes` cannot bring the scope up to date. */
  get #isList(): boolean {
    return this.scope.openList !== undefined || this.scope.windows !== undefined;
  }

  get #paged(): PagedScope {
    const { definition, filter } = this.scope;
    const { replica, mode } = this.#host;
    return {
      replica,
      collection: definition.name,
      filter,
      compares: mode !== undefined,
      runsOf: (documents) => (this.#recounts ? done(undefined) : windowRuns(replica.keys, definition, documents)),
      rowOf: (document) => {
        this.#recounts?.check(document);
        return rowOf(document, definition, (id) => this.#recordOf(id));
      },
    };
  }

  #placeAfter({ rows }: ScopeChange, page: Page | undefined): string | undefined {
    if (page) return page.rows.size === 0 ? page.place : page.placeAfter?.(String(rows?.at(-1)?.value._id ?? ''));
    // The source names the version once all edits are taken.
    if (this.editCount === 0 || this.#isList) return undefined;
    return hasJournaled(this.#host.replica.token) ? undefined : this.place;
  }

  /** Drops all that is unsent. */
  #begin(pages: Pages | undefined): void {
    this.#pages = pages;
    this.#page = this.#note = this.#edits = this.#edges = this.#firstLoad = undefined;
    this.#isExact = false;
  }

  /** @param start undefined if the device's rows are unknown */
  #beginWindows(set: WindowSet, start: Start | undefined): void {
    const summary = start?.kind === 'summary' ? start.summary : undefined;
    const needsSummary = this.#paged.compares && !summary && start?.kind !== 'nothing';
    // A colleague's rows show the same, but may lack increments that cancel out, which a recount must find.
    const windows = new EachWindows(set, this.#host.replica, this.#recounts ? undefined : this.#copy, true);
    this.#replaceWindows(windows);
    this.#begin(needsSummary ? done(differingPage(0)) : windowPages(this.#paged, windows, summary));
  }

  /** @param start undefined if the device's rows are unknown */
  #beginList(list: DocumentList, start: Start | undefined): void {
    const { window, windows } = this.scope;
    if (windows) {
      this.#beginWindows(windows, start);
      return;
    }
    const documents = [...list].slice(0, window?.first);
    this.#edge = window && edgeOf(list, window.first, window);
    if (start?.kind === 'summary') this.#begin(comparedList(this.#paged, start.summary, documents));
    else if (start?.kind !== 'nothing' && this.#paged.compares && !areTiny(documents))
      this.#begin(done(differingPage(0)));
    else {
      this.#begin(undefined);
      this.#note = { initial: true };
      this.#edits = new Map(documents.map((is) => [is.id, { id: is.id, is }]));
    }
  }

  #listed({ initial, change }: LiveEvent): void {
    const { window } = this.scope;
    if (this.differs) return;
    if (initial || this.editCount > 2 * liveLimits.liveDocuments) {
      this.#beginList(change.after, undefined);
    } else if (window) {
      this.#addOfWindow(sharedWindowEdits(change, window));
      if (!this.hasUnsent) return;
    } else {
      for (const { id } of change.removed) this.#addOfMatch({ id, was: findIn(change.before, id) });
      for (const { document: is } of change.inserted) this.#addOfMatch({ id: is.id, is });
      for (const { document: is } of change.updated)
        this.#addOfMatch({ id: is.id, was: findIn(change.before, is.id), is });
      this.#addOfWindows();
    }
    this.#host.wake();
  }
}

function* nextOf(pages: Pages): Steps<{ readonly page: Page; readonly isLast: boolean }> {
  let step = pages.next();
  while (step.value === undefined) {
    try {
      yield;
    } catch (error) {
      // The pages let go of the version that they read.
      pages.throw(error);
    }
    step = pages.next();
  }
  return { page: step.value, isLast: step.done === true };
}

/** @param list in the order of `_id` */
function findIn(list: DocumentList, id: string): StoredDocument | undefined {
  const found = list.at(partitionPoint(0, list.length, (place) => compareStrings(list.at(place)?.id ?? id, id) < 0));
  return found?.id === id ? found : undefined;
}
