/** Keeps a live query for each observable that is in use. */
import type { ApolloClient, ObservableQuery } from '@apollo/client';
import { jsonOf } from '../libraries/data.ts';
import type { LiveQueries } from '../libraries/live-queries.ts';
import { type ApolloQuery, type ApolloRequest, probe, queryKey, type Selection } from './requests.ts';

/** Apollo does not say when a mounted query is skipped, so its watch ends within this time. */
const lingerMilliseconds = 500;

/** Those of `NetworkStatus` that mean a refetch or a poll. */
const refetching: readonly number[] = [4, 6];

interface Mounted {
  observables: readonly ObservableQuery[];
  release?: () => void;
}

type CurrentResult = ObservableQuery.Result<unknown>;

/** Without the argument, Apollo 3 takes the result as one that the observers have had. */
export const currentOf = (observable: { getCurrentResult(saves: boolean): CurrentResult }): CurrentResult =>
  observable.getCurrentResult(false);

export class MountedQueries {
  /** Lazy queries that the adapter has changed from `cache-first` to `network-only`. */
  readonly lazy: WeakSet<ObservableQuery> = new WeakSet();
  readonly #apollo: ApolloClient;
  readonly #queries: LiveQueries<ApolloRequest>;
  readonly #isHydrated: (observable: ObservableQuery) => boolean;
  readonly #lifetime: AbortSignal;
  readonly #mountedByKey = new Map<string, Mounted>();
  readonly #mountedByQuery = new WeakMap<ApolloQuery, Mounted>();
  readonly #keysByObservable = new WeakMap<ObservableQuery, { readonly own: string; readonly live: string }>();
  #liveKeysByKey = new Map<string, string>();
  #timer: ReturnType<typeof setTimeout> | undefined;
  #isScheduled = false;

  constructor(
    apollo: ApolloClient,
    queries: LiveQueries<ApolloRequest>,
    isHydrated: (observable: ObservableQuery) => boolean,
    lifetime: AbortSignal,
  ) {
    this.#apollo = apollo;
    this.#queries = queries;
    this.#isHydrated = isHydrated;
    this.#lifetime = lifetime;
  }

  queryOf(selection: Selection): ApolloQuery | undefined {
    const key = queryKey(selection);
    return this.#queries.get(this.#liveKeysByKey.get(key) ?? key);
  }

  observablesOf(query: ApolloQuery | undefined): readonly ObservableQuery[] {
    return (query && this.#mountedByQuery.get(query)?.observables) ?? [];
  }

  /** Whether the observable is waiting for an answer that Apollo alone would take from the server. */
  readonly wantsFresh = (observable: ObservableQuery): boolean => {
    const { loading, networkStatus } = currentOf(observable);
    const { fetchPolicy, initialFetchPolicy } = observable.options;
    const skipsCache = [fetchPolicy, initialFetchPolicy].some((one) => one === 'network-only' || one === 'no-cache');
    return refetching.includes(networkStatus) || (loading && skipsCache && !this.lazy.has(observable));
  };

  active(): ObservableQuery[] {
    return this.#observed('active');
  }

  schedule(): void {
    if (!this.#isScheduled) queueMicrotask(() => this.update());
    this.#isScheduled = true;
  }

  update(): void {
    this.#isScheduled = false;
    const active = this.active().filter(({ options }) => options.fetchPolicy !== 'cache-only');
    const observablesByKey = new Map<string, ObservableQuery[]>();
    const liveKeysByKey = new Map<string, string>();
    for (const observable of active) {
      const key = this.#keyOf(observable);
      liveKeysByKey.set(queryKey(observable), key);
      if (!observablesByKey.get(key)?.push(observable)) observablesByKey.set(key, [observable]);
    }
    this.#liveKeysByKey = liveKeysByKey;
    for (const [key, mounted] of this.#mountedByKey) {
      const known = new Set(mounted.observables);
      mounted.observables = observablesByKey.get(key) ?? [];
      if (mounted.observables.some((one) => !known.has(one))) void this.#queries.lookAtUser();
      if (observablesByKey.delete(key)) continue;
      this.#mountedByKey.delete(key);
      mounted.release?.();
    }
    // Queries share objects in the cache, so an older result of any query could replace hydrated data.
    const isHydrating = observablesByKey.size > 0 && active.some(this.#isHydrated);
    for (const [key, observables] of observablesByKey) this.#mount(key, observables, isHydrating);
    if (this.#observed('all').length > 0) this.#updateLater();
  }

  /** An app may put the next cursor into the query's own variables. The query then stays with its list. */
  #keyOf(observable: ObservableQuery): string {
    const own = queryKey(observable);
    const former = this.#keysByObservable.get(observable);
    const list = former && this.#queries.get(former.live);
    if (list && former.own === own) return former.live;
    const isPaging = list && own !== former.live && this.#continues(observable, list);
    if (isPaging && currentOf(observable).loading)
      void probe(this.#apollo, observable.options, (page) => this.#load(list, page));
    const live = isPaging ? former.live : own;
    this.#keysByObservable.set(observable, { own, live });
    return live;
  }

  /** Whether the variables name the next page, and the cache has one list for all pages. A refetch replaces a list. */
  #continues(observable: ObservableQuery, list: ApolloQuery): boolean {
    if (refetching.includes(currentOf(observable).networkStatus)) return false;
    const read = ({ query, variables }: Selection) => this.#apollo.cache.readQuery({ query, variables });
    const data = read(observable);
    const isShared = data !== null && jsonOf(data) === jsonOf(read(list.request));
    return isShared && list.isContinuedBy({ ...list.request, variables: observable.variables }, false);
  }

  #load(list: ApolloQuery, page: ApolloRequest): void {
    const end = this.#queries.addPage(list, page);
    this.#queries.query(page, ({ data }) => queueMicrotask(() => end(Boolean(data))));
  }

  #mount(key: string, observables: readonly ObservableQuery[], isHydrating: boolean): void {
    const [first] = observables;
    if (first === undefined) return;
    const mounted: Mounted = { observables };
    this.#mountedByKey.set(key, mounted);
    const fresh = isHydrating || observables.every(this.wantsFresh) || undefined;
    void probe(this.#apollo, first.options, (request) => {
      if (this.#mountedByKey.get(key) !== mounted) return;
      mounted.release = this.#queries.retain(key, { ...request, options: { fresh } });
      const query = this.#queries.get(key);
      if (query) this.#mountedByQuery.set(query, mounted);
    });
  }

  #observed(include: 'active' | 'all'): ObservableQuery[] {
    return [...this.#apollo.getObservableQueries(include).values()].filter((one) => one.hasObservers());
  }

  #updateLater(): void {
    if (this.#lifetime.aborted) return;
    this.#timer ??= setTimeout(() => {
      this.#timer = undefined;
      this.update();
    }, lingerMilliseconds);
  }
}
