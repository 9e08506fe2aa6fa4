/** The pages that bring a device's scope up to date: the changes since a place, a difference, or all rows. */
import type { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { both } from '../../access/sight.ts';
import type { Digest } from '../../common/comparison/digest.ts';
import { PayloadTooLargeError } from '../../common/errors.ts';
import { syncLimits } from '../../common/limits/devices.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import { loadLimits } from '../../common/limits/loads.ts';
import { memoryLimits } from '../../common/limits/memory.ts';
import type { ChangesPage } from '../../replica/changes-page.ts';
import { knownBytesOf, sizeOfDocument } from '../../replica/crdt/memory.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { compare } from './comparison.ts';
import type { EachWindows } from './each-windows.ts';
import type { Run } from './row-runs.ts';
import type { ScopeChange, SyncRow } from './rows.ts';
import { rowDigester, type Summary } from './summary.ts';
import type { UnsentRows } from './unsent-rows.ts';

export interface Page {
  /** Travels with the first of the rows. */
  readonly note?: Omit<ScopeChange, 'scope'>;
  readonly rows: UnsentRows;
  /** Rows that are already encoded. They take the place of `rows`, and go into one event. */
  readonly run?: Run | undefined;
  /** The token from which `changes` goes on once the device has all of the page. */
  readonly place?: string | undefined;
  /** The same, for a device that has the rows up to a document. */
  readonly placeAfter?: (id: string) => string | undefined;
}

/** Yields pages, and `undefined` wherever the work may pause. Returns the last page. */
export type Pages = Generator<Page | undefined, Page, undefined>;

export interface PagedScope {
  readonly replica: GuardedReplica;
  readonly collection: string;
  readonly filter: Filter | undefined;
  /** Whether the device compares its rows where no token serves. Otherwise it gets them all again. */
  readonly compares: boolean;
  rowOf(document: StoredDocument): SyncRow;
  /** Encodes rows once for all devices. Returns undefined if each row must be encoded for this device. */
  runsOf(documents: readonly StoredDocument[]): Steps<readonly Run[] | undefined>;
}

/** A comparison of rows with so little memory would save nothing. */
const tinyBytes = 4 * 1024;

/** A device with less than this share of the rows loads them all, which resumes at no cost after a cut. */
const leastShare = 0.1;

const rowsAtOnce = 16;
const windowsPerPage = 8;

export function areTiny(documents: Iterable<StoredDocument>): boolean {
  let bytes = 0;
  for (const { state } of documents) {
    bytes += sizeOfDocument(state).memoryBytes;
    if (bytes > tinyBytes) return false;
  }
  return true;
}

/** The last page of a scope that needs a summary. @param differs see ScopeChange */
export const differingPage = (differs: number): Page => ({ note: { differs }, rows: new Map() });

/** @param isAnew whether the device wants all rows */
export function* changedPages(scope: PagedScope, place: string | undefined, isAnew: boolean): Pages {
  for (let after = place; ;) {
    const read = yield* changesOf(scope, after);
    const isLast = endsPages(read);
    const mayBegin = !scope.compares || (isAnew && after === undefined) || (isLast && areTiny(read.documents));
    if (read.initial && !mayBegin) return differingPage(0);
    if (isLast) return pageOf(read, after);
    yield pageOf(read, after);
    after = read.token;
  }
}

/**
 * The pages for a device that has missed writes. Pages of `changes` examine all writes since the token, of any team, so
 * after very many the device is asked for a comparison, which examines only the scope's rows.
 */
export function* missedPages(scope: PagedScope, token: string): Pages {
  const missed = decodeToken(scope.replica.token, 'token').position - decodeToken(token, 'after').position;
  if (scope.compares && missed > liveLimits.resumedChanges) {
    const rows = yield* scope.replica.costOf(scope);
    if (rows * loadLimits.writesPerComparedRow <= missed) return differingPage(0);
  }
  return yield* changedPages(scope, token, false);
}

/**
 * The pages with the rows in which a device's summary differs. They may show several versions, because the edits follow
 * them.
 * @throws {PayloadTooLargeError}
 */
export function* comparedPages(scope: PagedScope, summary: Summary): Pages {
  const digests = new Map<string, Digest>();
  let read: ChangesPage | undefined;
  do {
    // A long search must not look like a dead line.
    if (read !== undefined) yield { rows: new Map() };
    read = yield* changesOf(scope, read?.token);
    if (read.initial) digests.clear();
    for (const id of read.removed) digests.delete(id);
    yield* addDigests(digests, read.documents, scope, summary);
    if (summary.rows < leastShare * digests.size) return yield* allPages(scope);
    if (digests.size > syncLimits.rows)
      throw new PayloadTooLargeError('a scope', undefined, syncLimits.rows, 'narrow it with where', 'documents');
  } while (!endsPages(read));
  const { missing, surplus, rest } = yield* compare(summary, digests);
  if (missing.length > (1 - leastShare) * digests.size) return yield* allPages(scope);
  digests.clear();
  yield { note: { ...surplus, due: missing.length }, rows: new Map() };
  let isLogged = true;
  for (const unread = new Set(missing); unread.size > 0;) {
    isLogged &&= !hasJournaled(scope.replica.token);
    yield { rows: unsentOf(yield* takeRows(scope, unread)) };
  }
  return rest === undefined ? { rows: new Map(), place: isLogged ? read.token : undefined } : differingPage(rest);
}

/** Reads a page of the documents with these ids, and removes the ids that it has covered. */
function* takeRows(scope: PagedScope, ids: Set<string>): Steps<readonly StoredDocument[]> {
  const values = ids.values().take(syncLimits.pageRows).toArray();
  const filter = both({ kind: 'in', path: ['_id'], values }, scope.filter);
  const documents: StoredDocument[] = [];
  let bytes = 0;
  for (const matches of scope.replica.batches({ ...scope, filter })) {
    for (const match of matches) {
      documents.push(match);
      ids.delete(match.id);
      bytes += knownBytesOf(match.state);
    }
    if (bytes >= memoryLimits.readAheadBytes) return documents;
    yield;
  }
  for (const id of values) ids.delete(id);
  return documents;
}

/** For a scope that is a live list. */
export function* comparedList(scope: PagedScope, summary: Summary, documents: readonly StoredDocument[]): Pages {
  const digests = new Map<string, Digest>();
  yield* addDigests(digests, documents, scope, summary);
  const { missing, surplus, rest } = yield* compare(summary, digests);
  const wanted = new Set(missing);
  const page = { note: { ...surplus, due: wanted.size }, rows: unsentOf(documents.filter(({ id }) => wanted.has(id))) };
  if (rest === undefined) return page;
  yield page;
  return differingPage(rest);
}

/** All rows of new windows, or their difference from a summary, and all their edges. */
export function* windowPages(scope: PagedScope, windows: EachWindows, summary: Summary | undefined): Pages {
  let all = windows.take();
  for (let count = 1; all === undefined; count += 1) {
    // A long search must not look like a dead line.
    if (count % windowsPerPage === 0) yield { rows: new Map() };
    yield* windows.readNext();
    all = windows.take();
  }
  const { rows, edges } = all;
  const documents = [...rows.values()].flatMap(({ is }) => is ?? []);
  const initial: Page = { note: { initial: true, ...(scope.compares && { due: rows.size }) }, rows };
  const page = summary ? yield* comparedList(scope, summary, documents) : initial;
  if (page.note?.differs !== undefined) return page;
  const runs = summary || documents.length === 0 ? undefined : yield* scope.runsOf(documents);
  if (runs === undefined) yield page;
  for (const [place, run] of runs?.entries() ?? [])
    yield { note: place === 0 ? (page.note ?? {}) : {}, rows: new Map(), run };
  return { note: { edges }, rows: new Map() };
}

function* allPages(scope: PagedScope): Pages {
  yield { note: { due: yield* scope.replica.count(scope) }, rows: new Map() };
  return yield* changedPages(scope, undefined, true);
}

function addDigests(
  digests: Map<string, Digest>,
  documents: readonly StoredDocument[],
  { rowOf }: PagedScope,
  { key }: Summary,
): Steps<void> {
  const digestOf = rowDigester(key);
  return each(documents, (document) => digests.set(document.id, digestOf(rowOf(document))), rowsAtOnce);
}

const changesOf = ({ replica, collection, filter }: PagedScope, after: string | undefined) =>
  replica.changes({ collection, filter, after, first: syncLimits.pageRows, isSplit: true });

const endsPages = ({ token }: ChangesPage) => decodeToken(token, 'after').progress?.place === undefined;

/** An earlier token does not tell which journaled versions a device has got since. */
export const hasJournaled = (token: string): boolean => decodeToken(token, 'after').journaled.size > 0;

function unsentOf(documents: readonly StoredDocument[], removed: readonly string[] = []): UnsentRows {
  const rows: UnsentRows = new Map(removed.map((id) => [id, { id }]));
  for (const is of documents) rows.set(is.id, { id: is.id, is });
  return rows;
}

function pageOf({ initial, documents, removed, token, tokenUpTo }: ChangesPage, after: string | undefined): Page {
  const before = initial || hasJournaled(token) ? undefined : after;
  return {
    note: initial ? { initial } : {},
    rows: unsentOf(documents, removed),
    place: token,
    placeAfter: (id) => tokenUpTo?.(id) ?? before,
  };
}
