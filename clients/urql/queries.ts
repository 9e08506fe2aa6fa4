/** Keeps urql's queries live, and tells urql their results. */
import type { Client, Operation, OperationResult } from '@urql/core';
import { makeSubject, type Source } from 'wonka';
import { libraryLimits } from '../../common/limits/libraries.ts';
import type { OperationClient, Result } from '../client/api/types.ts';
import { guarded } from '../connection/store.ts';
import { partsOf, valueAt } from '../libraries/data.ts';
import { withKnownValues, withoutRowErrors } from '../libraries/holes.ts';
import { beyondLimit } from '../libraries/left-queries.ts';
import { Page, type Request } from '../libraries/page.ts';
import { isLocal } from '../libraries/results.ts';
import { afterVerdicts } from '../libraries/verdicts.ts';
import { markBlank } from './between-users.ts';
import { type CacheKind, cacheBefore } from './caches.ts';
import { expiring } from './expiring.ts';
import { GraphcacheContents } from './graphcache-contents.ts';
import { cachedWhileOffline, keepAddedRows, keepCachedRows } from './open-lists.ts';
import { requestOf, resultOf } from './operations.ts';
import { Query } from './query.ts';
import { differByOffset, linkBetween, Seam } from './seam.ts';

export class Queries {
  readonly #client: OperationClient;
  readonly #urql: Client;
  readonly #emit: (result: OperationResult) => void;
  /** The least recently used comes first. */
  readonly #queriesByKey = new Map<number, Query>();
  readonly #watched = new Set<Query>();
  readonly #rewriteLater: (result: Result) => Promise<void>;
  #cache: CacheKind = 'none';
  readonly #graphcache = new GraphcacheContents();
  readonly #departures = makeSubject<void>();
  readonly departures: Source<void> = this.#departures.source;
  #userChanges = 0;
  #hasFormerUser = false;
  #isScheduled = false;

  constructor(client: OperationClient, urql: Client, emit: (result: OperationResult) => void) {
    this.#client = client;
    this.#urql = urql;
    this.#emit = emit;
    this.#rewriteLater = afterVerdicts(client, () => this.#rewrite(() => true));
    client.onClear(() => this.#forget());
    client.connection.onUser((_, former) => this.#changeUser(former !== undefined));
  }

  isMounted(key: number): boolean {
    return this.#queriesByKey.get(key)?.isMounted === true;
  }

  /** V25. Whether the app's cache may have a former user's data for a query. */
  isCacheOutdated(key: number): boolean {
    if (this.#cache === 'none') return false;
    if (this.#client.connection.glance() === 'other') return true;
    return this.#hasFormerUser && this.#queriesByKey.get(key)?.known === undefined;
  }

  /**
   * Whether the cache has only a previous user's data for a query (V25). Graphcache is emptied once the client has
   * noticed the change, and may then answer from the present user's other queries.
   */
  hasOnlyFormerData(key: number): boolean {
    return this.#cache === 'normalized' ? this.#client.connection.glance() === 'other' : this.isCacheOutdated(key);
  }

  /** @returns a function that gives urql the result of a mutation or an event of a subscription, which begins now */
  emitterFor(operation: Operation): (result: OperationResult) => void {
    const begunAt = this.#userChanges;
    return (result) => {
      const isCached = cacheBefore(operation) === 'normalized';
      // A subscription goes on for the next user, but a mutation's result belongs to the user who has made it.
      const isFormer = operation.kind === 'mutation' && begunAt !== this.#userChanges && this.#hasFormerUser;
      const contents = isFormer ? new GraphcacheContents() : this.#graphcache;
      if (isCached) contents.note(operation, result.data);
      this.#emit(result);
      if (isFormer) this.#erase(contents);
    };
  }

  run(operation: Operation): void {
    this.#cache = cacheBefore(operation);
    const query = this.#mount(operation);
    const { page, known } = query;
    const user = known && this.#client.connection.glance();
    const request = requestOf(operation);
    const isCurrent =
      user === 'same' && isLocal(page.answer) && request.options.partial === page.request.options.partial;
    const isFresh = operation.context.requestPolicy === 'network-only';
    query.operation = operation;
    query.hasArrived = true;
    query.isAsked = true;
    page.request = request;
    if (user === 'other' || query.isOutdated) this.#withdraw(query);
    if (!query.isWatched) page.start(request, isFresh);
    else if (isFresh || !isCurrent) page.refresh(isFresh);
    if (isCurrent) this.#tell(query);
    else if (known && user === 'same' && this.#cache === 'none' && !isFresh) this.#publish(query, known);
  }

  /** Keeps a query live that the app's cache has answered. */
  adopt(operation: Operation, cached: Result): void {
    const query = this.#mount(operation);
    query.known = cached;
    if (!query.isWatched) query.page.start();
  }

  unmount(key: number): void {
    const query = this.#queriesByKey.get(key);
    if (query === undefined) return;
    query.isMounted = false;
    query.isAsked = false;
    query.isOutdated = false;
    query.wake();
    // A hook subscribes several times while it mounts, so the watch ends a moment later.
    this.#schedule();
  }

  /**
   * Graphcache's `updates` may repeat what a live result already contains.
   * @returns a function to call after they have run, which writes such results over them
   */
  beforeUpdate(): (result: Result) => void {
    if (this.#cache !== 'normalized') return () => this.#flush();
    const earlier = new Set([...this.#watched].map(({ taken }) => taken));
    const dataByQuery = new Map([...this.#watched].map((query) => [query, query.latest]));
    return (result) => {
      for (const query of this.#watched)
        guarded(() => keepAddedRows(this.#urql, query, result.data, dataByQuery.get(query)));
      this.#rewrite(({ taken }) => isLocal(taken) || !earlier.has(taken));
      if ([...this.#watched].some(({ taken }) => !isLocal(taken))) void this.#rewriteLater(result);
    };
  }

  /** A mutation's result, with the scalars that it lacks and that a query in use has for the same rows. */
  filled(result: Result): Result {
    if (result.errors === undefined) return result;
    const parts = [...this.#watched].flatMap(({ known }) => partsOf(known?.data));
    return withKnownValues(result, (path) => {
      const id = valueAt(result.data, [...path.slice(0, -1), 'id']);
      const rows = parts.filter(({ value }) => id !== undefined && valueAt(value, ['id']) === id);
      return rows
        .map(({ value }) => valueAt(value, path.slice(-1)))
        .find((value) => value !== undefined && typeof value !== 'object');
    });
  }

  #rewrite(isDue: (query: Query) => boolean): void {
    for (const query of this.#watched) if (query.taken?.data && isDue(query)) query.taken = undefined;
    this.#flush();
  }

  #mount(operation: Operation): Query {
    const { key, context } = operation;
    const query = this.#queriesByKey.get(key) ?? new Query(operation, this.#newPage(requestOf(operation)));
    if (!query.isMounted && query.previous === undefined) this.#link(query);
    query.isMounted = true;
    query.suspends ||= context.suspense === true;
    this.#queriesByKey.delete(key);
    this.#queriesByKey.set(key, query);
    this.#watched.add(query);
    this.#dropOldest();
    this.#schedule();
    return query;
  }

  #dropOldest(): void {
    for (const [key, query] of this.#queriesByKey) {
      if (this.#queriesByKey.size <= libraryLimits.rememberedQueries + this.#watched.size) return;
      if (this.#watched.has(query)) continue;
      query.previous?.endList();
      query.endList();
      this.#queriesByKey.delete(key);
    }
  }

  /** Looks for the page that a query continues. */
  #link(query: Query): void {
    const own = new Set(query.list);
    for (const previous of this.#watched) {
      const { page, taken, known } = previous;
      if (own.has(previous) || (previous.next && this.#cache === 'normalized')) continue;
      const link = linkBetween(page.request, taken?.data ?? known?.data, query.page.request);
      if (link === undefined && !this.#isNextByOffset(previous, query)) continue;
      previous.endList();
      previous.next = { query, seam: link && new Seam(page, query.page, link, this.#newPage) };
      query.previous = previous;
      return;
    }
  }

  /**
   * Whether a query is the next page of a list by offset, which Graphcache may merge. It may instead show one page at a
   * time, so the number of watched pages is limited.
   */
  #isNextByOffset(previous: Query, query: Query): boolean {
    if (this.#cache !== 'normalized' || !differByOffset(previous.page.request, query.page.request)) return false;
    return previous.list.length < libraryLimits.addedPages;
  }

  readonly #newPage = (request: Request) => new Page(this.#client, request, this.#schedule);

  readonly #schedule = (): void => {
    if (!this.#isScheduled) queueMicrotask(() => this.#flush());
    this.#isScheduled = true;
  };

  #flush(): void {
    this.#isScheduled = false;
    this.#watchUsed();
    for (const query of this.#watched) {
      const { next } = query;
      if (this.#cache === 'normalized') guarded(() => this.#followSize(query));
      if (next?.query.isWatched) next.seam?.follow();
      else next?.seam?.stop();
    }
    // The server's results lack unsent writes, so Graphcache gets the device's last.
    const rank = ({ page }: Query) => Number(isLocal(page.result));
    for (const query of [...this.#watched].sort((one, other) => rank(one) - rank(other)))
      guarded(() => this.#tell(query));
  }

  /** Only Graphcache's `updates` make a list grow. */
  #followSize(query: Query): void {
    const cached = cachedWhileOffline(this.#urql, query);
    if (cached) {
      this.#answerWith(query, cached);
      return;
    }
    keepCachedRows(this.#urql, query);
    query.growing.follow(query.next?.query.isWatched ? [query.page] : []);
  }

  /** Answers with the cache's data if urql is waiting, because it would otherwise get the watch's error. */
  #answerWith(query: Query, data: Result['data']): void {
    if (!query.isAsked || query.page.answer === undefined) return;
    query.isAsked = false;
    this.#publish(query, { data, extensions: { source: 'device', stale: true } });
  }

  /** Graphcache shows all pages of a list in the hook of any of them. */
  #watchUsed(): void {
    const used = new Set<Query>();
    for (const query of this.#needed()) {
      if (used.has(query)) continue;
      for (const shown of this.#cache === 'normalized' ? query.list : [query]) used.add(shown);
    }
    for (const query of this.#watched) if (!used.has(query)) query.stop();
    this.#watched.clear();
    for (const query of used) {
      this.#watched.add(query);
      if (!query.isWatched) query.page.start();
    }
  }

  /** An unmounted query whose last result lacks a value stays live, because its next mount shows that result. */
  #needed(): Query[] {
    const isLeft = ({ isMounted, hasHole }: Query) => !isMounted && hasHole;
    const needed = [...this.#watched].filter((query) => query.isMounted || isLeft(query));
    const dropped = beyondLimit(needed.filter(isLeft));
    return needed.filter((query) => !dropped.includes(query));
  }

  #tell(query: Query): void {
    const result = query.takeNews(this.#cache);
    if (result === undefined) return;
    query.isOutdated = false;
    this.#publish(query, result);
    query.wake();
    // This result may be the one for which an unmounted query has kept its watch.
    if (!query.isMounted) this.#schedule();
  }

  #publish(query: Query, result: Result): void {
    const { connection, status } = this.#client;
    query.isSeen ||= result.errors === undefined || result.extensions.stale === true;
    // An unsent write may have added the only row of a list that was seen before a restart.
    const shown = query.isSeen || status.get().waiting > 0 ? withoutRowErrors(result) : result;
    const madeAt = this.#userChanges;
    const isOutdated = () => madeAt !== this.#userChanges || connection.glance() === 'other';
    // Rows may share an object, such as their author. Graphcache would then give them the same author for good.
    const data = this.#cache === 'normalized' ? shown.data && JSON.parse(JSON.stringify(shown.data)) : shown.data;
    if (this.#cache === 'normalized') this.#graphcache.note(query.operation, shown.data);
    const told = { ...resultOf(query.operation, { ...shown, data }), stale: query.isAsked };
    this.#emit(query.suspends ? expiring(told, isOutdated, () => this.#renewed(query)) : told);
  }

  /**
   * Replaces a query's result after a change of user (V25), because urql gives a new subscriber its last result as a
   * stale one.
   * @param data null empties mounted hooks too
   */
  #withdraw(query: Query, data?: null): void {
    const extensions = markBlank(() => this.#renewed(query));
    this.#emit({ ...resultOf(query.operation, { data }), stale: true, extensions });
  }

  /** Resolves once the query has a result of the present user, or nobody waits for one. */
  async #renewed(query: Query): Promise<void> {
    await this.#client.connection.presentUser();
    if (query.isOutdated) await new Promise<void>((resolve) => query.waiting.push(resolve));
  }

  /** @param wasKnown false if the client has answered for its likely user */
  #changeUser(wasKnown: boolean): void {
    const answered = [...this.#watched].filter(({ page, known }) => page.result ?? known);
    this.#userChanges += 1;
    this.#hasFormerUser ||= wasKnown;
    this.#forget();
    if (wasKnown) this.#departures.next();
    for (const query of answered) {
      query.stop();
      query.isOutdated = query.isMounted;
      if (wasKnown && query.isMounted) this.#withdraw(query, null);
    }
    this.#schedule();
  }

  #forget(): void {
    for (const query of this.#queriesByKey.values()) {
      query.known = undefined;
      query.isSeen = false;
      query.hasHole = false;
      query.growing.clear();
      query.endList();
    }
    this.#erase(this.#graphcache);
  }

  #erase(contents: GraphcacheContents): void {
    for (const erasure of contents.takeErasures()) guarded(() => this.#emit(erasure));
  }
}
