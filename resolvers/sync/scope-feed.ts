/**
 * What one scope of a device's sync has to send.
 * V2. A feed hears of edits before it reads pages, and sends them after the last page. So each row ends at the present
 *     version, whichever versions the pages showed.
 */
import type { Edits } from '../../access/live/copy-edits.ts';
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import type { CopyListener } from '../../access/live/live-copy.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { DocumentList } from '../../replica/query/live/document-list.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { LiveEvent } from '../../replica/replica.ts';
import { partitionPoint } from '../../replica/values/binary-search.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import { compareStrings } from '../../replica/values/value.ts';
import { attachmentRecord, fieldsOf, type RecordFields } from '../../uploads/records/attachments.ts';
import type { OpenLive } from '../live-selection.ts';
import type { ScopeChange } from './rows.ts';
import type { SyncToken } from './sync-token.ts';
import { addEdit, type Room, type RowEdit, takeRows, type UnsentRows } from './unsent-rows.ts';
import { sharedWindowEdits, type Window, type WindowEdits, wholeWindow, windowEdits } from './window-edits.ts';

export interface CheckedScope {
  readonly key: string;
  readonly hash: string;
  readonly definition: CollectionDefinition;
  readonly filter: Filter | undefined;
  /** Set for a window, and if the filter follows references. Only a live list can follow those, and it has no pages. */
  readonly openList: OpenLive | undefined;
  readonly window: Window | undefined;
  /** Set if a window has grown since the token. */
  readonly former: { readonly hash: string; readonly first: number } | undefined;
}

export interface FeedHost {
  readonly replica: GuardedReplica;
  wake(): void;
  fail(error: Error, scope: string): void;
}

export class ScopeFeed implements CopyListener, Disposable {
  readonly scope: CheckedScope;
  /** The token from which `changes` brings the device's rows up to date; undefined if they must begin anew. */
  place: string | undefined;
  readonly #host: FeedHost;
  readonly #opened: Disposable;
  #edits: UnsentRows | undefined;
  /** Undefined unless pages are due. `rows` is the unsent rest of the page whose token is `after`. */
  #paging: { after: string | undefined; rows?: UnsentRows | undefined; isLast?: boolean } | undefined;
  #isInitial = false;
  /** Undefined unless it is unsent. */
  #edge: ScopeChange['edge'];
  /** False from the first page until the device has a whole version again. */
  #isExact = true;

  /** @throws {BadUserInputError} the filter names a hidden field */
  constructor(scope: CheckedScope, host: FeedHost, after: SyncToken | undefined) {
    const { replica } = host;
    this.scope = scope;
    this.#host = host;
    this.place = replica.known(after?.places.get((scope.former ?? scope).hash));
    const exact = after?.isWhole ? this.place : undefined;
    // Recent history knows no journaled version, but the present one needs no history.
    const isCurrent = exact === replica.copyToken && !decodeToken(exact, 'after').evicted;
    if (scope.openList) {
      const list = scope.openList(
        (event) => this.#listed(event),
        (error) => this.ended(error),
      );
      this.#opened = list;
      const { window, former } = scope;
      if (isCurrent && former === undefined) return;
      const event = list.first(exact);
      if (!window || !former || (event.initial && !isCurrent)) this.#listed(event);
      else {
        const change = isCurrent
          ? { before: event.change.after, after: event.change.after, updated: [] }
          : event.change;
        this.#addOfWindow(windowEdits(change, window, former.first));
      }
      return;
    }
    const copy = replica.copy({ collection: scope.definition.name, filter: scope.filter }, this);
    this.#opened = copy;
    if (isCurrent) return;
    const missed = exact === undefined ? undefined : copy.editsSince(exact);
    if (missed === undefined || missed.edits !== undefined) this.edited(missed?.edits);
  }

  get isPaging(): boolean {
    return this.#paging !== undefined;
  }

  get needsPage(): boolean {
    return this.isPaging && this.#paging?.rows === undefined;
  }

  get editCount(): number {
    return this.#edits?.size ?? 0;
  }

  get hasUnsent(): boolean {
    return this.isPaging || this.#isInitial || this.#edits !== undefined;
  }

  edited(edits: Edits | undefined): void {
    for (let link = edits; link !== undefined; link = link.earlier) this.#add(link.edit);
    if (edits === undefined || this.editCount > liveLimits.liveDocuments) {
      this.#paging = { after: this.place };
      this.#edits = undefined;
      this.#isExact = this.#isInitial = false;
    }
    this.#host.wake();
  }

  ended(error: Error): void {
    this.#host.fail(error, this.scope.key);
  }

  *readPage(): Steps<void> {
    const [paging, { definition, filter }] = [this.#paging, this.scope];
    if (paging === undefined) return;
    const request = { collection: definition.name, filter, after: paging.after, first: syncLimits.pageRows };
    const { initial, documents, removed, token } = yield* this.#host.replica.changes(request);
    if (paging !== this.#paging) return;
    const { progress, journaled } = decodeToken(token, 'after');
    // An earlier token does not tell which journaled versions a part of this page has brought.
    if (initial || journaled.size > 0) this.place = undefined;
    this.#isInitial = initial;
    paging.after = token;
    paging.isLast = progress?.place === undefined;
    paging.rows = new Map(removed.map((id) => [id, { id }]));
    for (const is of documents) paging.rows.set(is.id, { id: is.id, is });
  }

  /** Takes the next rows of the page, or else the edits. @returns undefined if there are none */
  take(room: Room): ScopeChange | undefined {
    const [paging, { key, definition }] = [this.#paging, this.scope];
    const unsent = paging ? paging.rows : this.#edits;
    if (unsent === undefined || room.bytes <= 0) return undefined;
    const edge = this.#edge;
    const isEmpty = unsent.size === 0 && !this.#isInitial && edge === undefined;
    const rows = takeRows(unsent, definition, room, this.#isExact, (id) => this.#recordOf(id));
    const change: ScopeChange = this.#isInitial ? { scope: key, initial: true, ...rows } : { scope: key, ...rows };
    this.#isInitial = false;
    this.#edge = undefined;
    if (paging === undefined) {
      this.place = undefined;
      if (unsent.size === 0) this.#edits = undefined;
    } else if (unsent.size === 0) {
      this.place = paging.after;
      this.#paging = paging.isLast ? undefined : { after: paging.after };
    }
    if (isEmpty) return undefined;
    return edge === undefined ? change : { ...change, edge };
  }

  /** The device has all scopes at this version. */
  reached(token: string): void {
    this.place = token;
    this.#isExact = true;
  }

  [Symbol.dispose](): void {
    this.#opened[Symbol.dispose]();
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

  #addOfWindow({ edits, edge }: WindowEdits): void {
    for (const edit of edits) this.#add(edit);
    if (edge === undefined) return;
    this.#edge = edge;
    this.#edits ??= new Map();
  }

  #listed({ initial, change }: LiveEvent): void {
    const { window } = this.scope;
    if (initial || this.editCount > 2 * liveLimits.liveDocuments) {
      this.#isInitial = true;
      this.#isExact = false;
      this.#edits = new Map();
      if (window) this.#addOfWindow(wholeWindow(change.after, window));
      else for (const is of change.after) this.#add({ id: is.id, is });
    } else if (window) {
      this.#addOfWindow(sharedWindowEdits(change, window));
      if (!this.hasUnsent) return;
    } else {
      for (const { id } of change.removed) this.#add({ id });
      for (const { document: is } of change.inserted) this.#add({ id: is.id, is });
      for (const { document: is } of change.updated) this.#add({ id: is.id, was: findIn(change.before, is.id), is });
    }
    this.#host.wake();
  }
}

/** @param list in the order of `_id` */
function findIn(list: DocumentList, id: string): StoredDocument | undefined {
  const found = list.at(partitionPoint(0, list.length, (place) => compareStrings(list.at(place)?.id ?? id, id) < 0));
  return found?.id === id ? found : undefined;
}
