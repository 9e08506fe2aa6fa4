/** One query of urql: its watch while it is in use, and its last data afterwards. */
import type { Operation } from '@urql/core';
import type { Result } from '../client/api/types.ts';
import { idOf, valueAt } from '../libraries/data.ts';
import { GrowingPages } from '../libraries/growing-pages.ts';
import { type ErrorPath, typeSafe, withKnownValues, withoutIncompleteRows } from '../libraries/holes.ts';
import { leavesHole } from '../libraries/live-query.ts';
import type { Page, Request } from '../libraries/page.ts';
import { isUnreachable, lacksNonNull, type PageResult } from '../libraries/results.ts';
import type { CacheKind } from './caches.ts';
import type { Seam } from './seam.ts';

export class Query {
  operation: Operation;
  readonly page: Page<Request>;
  readonly growing = new GrowingPages<Request>();
  isMounted = false;
  /** False while only earlier exchanges have answered the query. */
  hasArrived = false;
  /** Whether urql waits for an answer. */
  isAsked = false;
  /** Whether urql's last result is that of a former user. */
  isOutdated = false;
  /** Whether the user has had all its values once, so that only new rows lack any. */
  isSeen = false;
  /** Whether urql's last data may have a null for a value that the device has lacked. */
  hasHole = false;
  /** Whether the first data of the present watch have been compared with Graphcache's lists. */
  isComparedWithCache = false;
  /** Whether a suspending hook has asked for the query. */
  suspends = false;
  /** The last result with data that urql has had. */
  known: Result | undefined;
  /** The result of the present watch that urql has had last. */
  taken: Result | undefined;
  /** The data of the present watch that urql has had last, and those before them. */
  latest: Result['data'];
  former: Result['data'];
  /** If the query is a page of a list: its neighbours. Pages by offset need no seam. */
  previous: Query | undefined;
  next: { readonly query: Query; readonly seam: Seam | undefined } | undefined;
  /** Are called at the next result, or when the query is unmounted. */
  readonly waiting: (() => void)[] = [];

  constructor(operation: Operation, page: Page<Request>) {
    this.operation = operation;
    this.page = page;
  }

  get isWatched(): boolean {
    return this.page.key !== undefined;
  }

  get asksServer(): boolean {
    return this.operation.context.requestPolicy.includes('network');
  }

  /** All pages of the query's list, from the first. */
  get list(): Query[] {
    let first: Query = this;
    while (first.previous) first = first.previous;
    const list = [first];
    for (const { next } of list) if (next) list.push(next.query);
    return list;
  }

  /** What urql is to be told now, if anything. */
  takeNews(cache: CacheKind): Result | undefined {
    const { answer, result: own } = this.page;
    const result = this.next?.seam && this.next.query.isWatched ? this.next.seam.result : own;
    const isAnswer = this.isAsked && answer !== undefined;
    if (result === undefined || (result === this.taken && !isAnswer)) return undefined;
    // The page is looking for a row that this result has pushed out.
    if (this.page.isPending && result.data !== this.latest) return undefined;
    this.taken = result;
    this.hasHole = leavesHole(result, this.hasHole);
    if (result.data !== this.latest) this.former = this.latest;
    this.latest = result.data;
    if (isAnswer) this.isAsked = false;
    if (isAnswer && isUnreachable(answer)) return this.#offline(answer, cache);
    return this.#withKnown(result, isAnswer ? cache : undefined);
  }

  /** Undefined if urql is to keep what it has. @param asking the cache that waits for an answer, if any */
  #withKnown(result: PageResult, asking: CacheKind | undefined): Result | undefined {
    // The app's own exchanges may have answered a query of another API.
    const isForeign = !this.hasArrived && result.errors?.[0]?.extensions?.code === 'GRAPHQL_VALIDATION_FAILED';
    if (this.known && (isUnreachable(result) || isForeign)) return undefined;
    const filled = withoutIncompleteRows(withKnownValues(result, (path) => this.#knownAt(path, result)));
    // The complete data that the screen has are better than an error.
    if (this.known && !lacksNonNull(this.known) && lacksNonNull(filled))
      return asking && this.#offline(typeSafe(filled), asking);
    this.known = filled.data ? filled : undefined;
    return filled;
  }

  stop(): void {
    this.page.stop();
    this.next?.seam?.stop();
    this.taken = undefined;
    this.latest = undefined;
    this.former = undefined;
    this.isComparedWithCache = false;
  }

  /** Makes this page the last of its list. */
  endList(): void {
    if (this.next === undefined) return;
    this.next.seam?.stop();
    this.next.query.previous = undefined;
    this.next = undefined;
  }

  wake(): void {
    for (const resolve of this.waiting.splice(0)) resolve();
  }

  #offline(answer: Result, cache: CacheKind): Result {
    const { known } = this;
    // Graphcache would write the old data over newer data.
    if (known === undefined || cache === 'normalized') return answer;
    // The document cache refetches by itself after a queued mutation, which must not fail the screen.
    const { errors } = this.asksServer && cache === 'none' ? answer : known;
    return { data: known.data, errors, extensions: { ...known.extensions, stale: true } };
  }

  /** Rows may have moved, so they are found by their ids. A known null may itself stand for a missing value. */
  #knownAt(path: ErrorPath, { data }: Result): unknown {
    let known: unknown = this.known?.data;
    let present: unknown = data;
    for (const step of path) {
      if (idOf(known) !== idOf(present)) return undefined;
      present = valueAt(present, [step]);
      const id = idOf(present);
      if (typeof step === 'number' && id === undefined) return undefined;
      known = valueAt(known, [typeof step === 'number' ? { id } : step]);
    }
    return known === null && this.known?.errors ? undefined : known;
  }
}
