/** Reads rows for the shared resolvers, and notes what it reads. A read that is not covered throws NotSyncedError. */
import type { AttachmentAccess } from '../../access/attachments.ts';
import { checkQuery } from '../../access/sight.ts';
import { atOnce, done, type Steps } from '../../replica/environment/turns.ts';
import { idPath } from '../../replica/query/filters/fields.ts';
import { compileFilter, type Filter } from '../../replica/query/filters/filter.ts';
import { cutOf, type Page, type PageCut, type PageRequest } from '../../replica/query/pages/page-request.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import type { Path } from '../../replica/values/keypath.ts';
import type { SharedContext, SharedReader } from '../../resolvers/shared-context.ts';
import {
  type AttachmentRecord,
  attachmentIdsIn,
  attachmentRecord,
  fileUrlMark,
} from '../../uploads/records/attachments.ts';
import type { Api } from './api.ts';
import type { Coverage, Evidence } from './coverage.ts';
import type { Growth, UrlOf } from './engine-types.ts';
import type { Version } from './layer.ts';
import { Reads } from './reads.ts';
import { type NotSyncedError, needsServer } from './results.ts';
import type { Row, Slot } from './row.ts';
import { SortedView, type View, type ViewClass } from './views.ts';
import { provenPage, shortageOf, shortPage, type WindowRead } from './window.ts';

/** All that an operation runs on. */
export interface Ground {
  readonly api: Api;
  readonly coverage: Coverage;
  readonly version: Version;
  readonly urlOf?: UrlOf | undefined;
}

const turns = { run: atOnce, runNow: atOnce };
const uncounted = (): void => {};
/** These limits protect a server from its clients. An execution counts its objects itself. */
const memory = {
  retain: uncounted,
  retainValue: uncounted,
  retainWritten: uncounted,
  retainBehindSet: uncounted,
  hold: uncounted,
};

const firstRow: PageCut = { first: 1, last: undefined, after: undefined, before: undefined, offset: 0 };

const unknownFile = () => needsServer('an attachment that the device does not know');

export const hasId = (id: string): Filter => ({ kind: 'eq', path: idPath, value: id });

/** What a query lacks, although it has run to its end. */
export interface Shortage {
  /** Undefined unless a larger window would help. */
  readonly growth?: Growth;
  readonly error: NotSyncedError;
  /** Whether the result serves offline, as a page does that begins right and tells that more follows. */
  isTold?: boolean;
  /** Whether it is a page that begins right. */
  isShort?: boolean;
}

export class LocalReader implements SharedReader, Evidence {
  readonly context: SharedContext;
  readonly isUnlimited: boolean;
  reads = new Reads();
  /** How many reads were refused. The app's own code may catch their errors. */
  misses = 0;
  /**
   * If set, a read beyond a window's edge continues, and is noted here, so that the window can be enlarged. The query's
   * result must then be discarded.
   */
  shortages: Shortage[] | undefined;
  protected readonly ground: Ground;

  constructor(ground: Ground) {
    const { principal, definitions, manifest } = ground.api;
    this.ground = ground;
    this.isUnlimited = manifest.isUnlimited;
    const fileUrl = (file: AttachmentRecord) => ground.urlOf?.(file) ?? this.miss(needsServer('the URL of this file'));
    this.context = { principal, definitions, reader: this, attachments: { fileUrl }, turns, memory };
  }

  slot(collection: string, id: string): Slot {
    this.reads.ids.push({ collection, id });
    return this.ground.version.rows(collection).get(id);
  }

  confirmed(collection: string, id: string): Slot {
    this.reads.ids.push({ collection, id });
    return this.ground.version.confirmed(collection, id);
  }

  get(collection: string, id: string): Row | undefined {
    const slot = this.slot(collection, id);
    if (slot === undefined) this.cover(collection, hasId(id));
    return slot ?? undefined;
  }

  holds(collection: string, id: string): boolean {
    return Boolean(this.slot(collection, id));
  }

  target(collection: string, id: string): Row | undefined {
    return this.get(collection, id);
  }

  hidden(collection: string): readonly Path[] {
    return this.ground.api.definitions.get(collection)?.hidden ?? [];
  }

  page(request: PageRequest): Steps<Page> {
    const { collection, filter } = request;
    const cut = this.cutOf(request);
    if (!this.ground.coverage.covers(collection, filter, this)) return done(this.#pageInWindow(request, cut));
    return done(this.#pageOfRows(request, cut));
  }

  *matching(collection: string, filter: Filter | undefined): Generator<readonly Row[], void, undefined> {
    checkQuery(this, { collection, filter });
    this.cover(collection, filter);
    yield this.present(collection, filter);
  }

  /** The server has applied the read rules to the rows. */
  visibleFilter(collection: string, filter: Filter | undefined): Steps<Filter | undefined> {
    checkQuery(this, { collection, filter });
    return done(filter);
  }

  /** The device has only the records of files that its user sees, or has added. */
  accessTo(id: string): AttachmentAccess {
    if (!this.slot(attachmentsCollection, id)) this.miss(unknownFile());
    return { through: undefined };
  }

  /** The server sends no record of an erased file. Only the server knows whether somebody has uploaded it again. */
  system(collection: string, id: string): Row | undefined {
    const record = this.slot(collection, id);
    if (record) return record;
    if (this.shortages === undefined) return this.miss(unknownFile());
    this.shortages.push({ error: unknownFile(), isTold: true });
    return undefined;
  }

  /** Always false: only fields that the server answers depend on whether a spoke still owes a file (S21). */
  awaits(): boolean {
    return false;
  }

  /** Replaces a server's URL from `fileUrl` with the device's, which works offline and does not expire. */
  withOwnUrl(value: string): string {
    const [id] = value.endsWith(fileUrlMark) ? attachmentIdsIn(value) : [];
    const row = id === undefined ? undefined : this.slot(attachmentsCollection, id);
    const file = row && attachmentRecord(row);
    return (file && this.ground.urlOf?.(file, value)) ?? value;
  }

  /** The matches that the device has, by id. */
  present(collection: string, filter: Filter | undefined): readonly Row[] {
    return this.view(collection, SortedView, filter, []).all();
  }

  /**
   * The rows with these unique values. A confirmed row still has its values at the server, whatever queued mutations
   * have done to it.
   */
  holders(collection: string, filter: Filter): readonly Row[] {
    const { version } = this.ground;
    const isMatch = compileFilter(filter);
    const rows = [...this.present(collection, filter)];
    for (const id of version.writtenIds(collection)) {
      const confirmed = version.confirmed(collection, id);
      if (confirmed && isMatch(confirmed)) rows.push(confirmed);
    }
    // These rows prove that the read is covered. They count as read, so that their departure ends the proof, and a
    // queued operation keeps them on the device.
    for (const { id } of rows) this.reads.ids.push({ collection, id });
    return rows;
  }

  view<Kind extends View, Detail>(
    collection: string,
    kind: ViewClass<Kind, Detail>,
    filter: Filter | undefined,
    detail: Detail,
  ): Kind {
    const view = this.ground.version.rows(collection).view(kind, filter, detail);
    this.reads.scans.push({ collection, filter, isMatch: view.matches.isMatch });
    return view;
  }

  cover(collection: string, filter: Filter | undefined): void {
    const { coverage } = this.ground;
    if (!coverage.covers(collection, filter, this)) this.miss(coverage.missing(collection, filter));
  }

  miss(error: NotSyncedError): never {
    this.misses += 1;
    throw error;
  }

  protected cutOf(request: PageRequest): PageCut {
    const { collection } = request;
    checkQuery(this, request);
    const cut = cutOf(request, (id) => this.slot(collection, id) ?? undefined);
    // The server would complete a shortened cursor from its document, so the device needs that row too.
    for (const cursor of [cut.after, cut.before])
      if (cursor?.keys.some(({ shortened }) => shortened)) this.get(collection, cursor.id);
    return cut;
  }

  /** A page as each of the windows that may have it sees it. */
  protected *windowReads(request: PageRequest, cut: PageCut): Generator<WindowRead> {
    const { collection, filter } = request;
    let page: Page | undefined;
    for (const edge of this.ground.coverage.edgesFor(request, this)) {
      page ??= this.#pageOfRows(request, cut);
      const hasEdge = this.slot(collection, edge.id) !== undefined;
      yield { edge, cut, page, hasEdge, hasAllMatches: edge.window.isWithin(filter) };
    }
  }

  #pageOfRows({ collection, filter, order }: PageRequest, cut: PageCut): Page {
    const view = this.ground.version.rows(collection).view(SortedView, filter, order);
    this.reads.scans.push({ collection, filter, isMatch: view.matches.isMatch, haveSameKeys: view.haveSameKeys });
    return view.page(cut);
  }

  #pageInWindow(request: PageRequest, cut: PageCut): Page {
    const { collection, filter } = request;
    const { coverage } = this.ground;
    const miss = (window?: string) => this.miss(coverage.missing(collection, filter, window));
    // A window with just these matches, and then the larger window, knows best whether a further page exists.
    const reads = [...this.windowReads(request, cut)].sort(
      (one, other) => Number(other.hasAllMatches) - Number(one.hasAllMatches) || other.edge.size - one.edge.size,
    );
    let least: { readonly read: WindowRead; readonly rows: number } | undefined;
    for (const read of reads) {
      const rows = shortageOf(read);
      if (rows === 0) return provenPage(read, miss);
      if (rows !== undefined && (least === undefined || rows < least.rows)) least = { read, rows };
    }
    if (least === undefined) return miss(coverage.windowFor(request));
    const { edge, page } = least.read;
    const { scope, need } = edge.window;
    const growth = need ? undefined : { scope, size: edge.size + least.rows };
    const window =
      growth && JSON.stringify({ collection, where: scope.where, orderBy: scope.orderBy, first: growth.size });
    if (this.shortages === undefined) return miss(window);
    const shortage: Shortage = { ...(growth && { growth }), error: coverage.missing(collection, filter, window) };
    this.shortages.push(shortage);
    const short = shortPage(least.read, miss, () => {
      shortage.isTold = true;
    });
    shortage.isShort = short !== undefined;
    if (short) return short;
    // Any row shows whether the selection needs the server anyway.
    const { documents } = page.documents.length > 0 ? page : this.#pageOfRows(request, firstRow);
    return { ...page, documents, totalCount: () => miss() };
  }
}
