/**
 * All that the adapter cannot do through a link or an option. Each hook wraps a public method of one instance, and
 * calls that method. A subclass could do the same, but the class is the app's choice.
 */
import type { ApolloClient, Cache, ObservableQuery, OperationVariables } from '@apollo/client';
import { handled } from '../../common/handled.ts';
import type { Adapter } from './adapter.ts';
import { type Joiner, joinerOf, reportingReads } from './connection-pages.ts';
import { Observable } from './library.ts';
import { type ApolloRequest, probe, withHints } from './requests.ts';

export function installHooks(apollo: ApolloClient, adapter: Adapter): void {
  hookReads(apollo, adapter);
  hookQuery(apollo, adapter);
  hookWatchQuery(apollo, adapter);
}

/**
 * Wraps the cache's reads, which are synchronous and pass no link. They must return neither a previous user's data
 * (V25) nor a write that repeats a live result.
 */
function hookReads({ cache }: ApolloClient, adapter: Adapter): void {
  const read = cache.read.bind(cache);
  Object.assign(cache, {
    read(options: Cache.ReadOptions) {
      const data = adapter.cache.isHidden ? null : read(options);
      adapter.lists.noteRead(data);
      return data;
    },
    diff(options: Cache.DiffOptions) {
      const query = options.id ? undefined : adapter.mounted.queryOf(options);
      // An observable may have other variables now.
      if (!options.id && query === undefined) adapter.mounted.schedule();
      const diff = adapter.cache.diff(options, query);
      if (query) adapter.lists.noteChange(query);
      // Apollo's own reads for its observables are optimistic. That for `updateQuery` is not.
      if (!options.optimistic) adapter.lists.noteRead(diff.result);
      return diff;
    },
  });
}

/**
 * Wraps `query` to update a cached result first, because only mounted queries are kept live. A link learns neither of a
 * cache hit nor of the fetch policy.
 */
function hookQuery(apollo: ApolloClient, adapter: Adapter): void {
  const query = apollo.query.bind(apollo);
  async function hooked(given: ApolloClient.QueryOptions) {
    if (given.context?.tideline?.probe) return await query(given);
    const defaults = apollo.defaultOptions.query;
    const { fetchPolicy = defaults?.fetchPolicy ?? 'cache-first', errorPolicy = defaults?.errorPolicy } = given;
    const isLenient = fetchPolicy === 'cache-first';
    const options = { ...given, context: withHints(given.context ?? defaults?.context, { isLenient, errorPolicy }) };
    if (isLenient || fetchPolicy === 'cache-only') await adapter.queries.lookAtUser();
    if (!isLenient) return await query(options);
    let isCacheValid = Promise.resolve(true);
    await probe(apollo, options, (request) => {
      if (adapter.cache.stored(request).complete) isCacheValid = adapter.refresh(request);
    });
    return await query((await isCacheValid) ? options : { ...options, fetchPolicy: 'network-only' });
  }
  Object.assign(apollo, { query: hooked });
}

/** Only this call has an observable before React binds its `fetchMore`. */
function hookWatchQuery(apollo: ApolloClient, adapter: Adapter): void {
  const watchQuery = apollo.watchQuery.bind(apollo);
  function hooked(options: ApolloClient.WatchQueryOptions) {
    const policy = options.initialFetchPolicy ?? apollo.defaultOptions.watchQuery?.fetchPolicy ?? 'cache-first';
    // `useLazyQuery` returns a promise, so its result must be current, like that of `query`. In Apollo 3 it cannot be
    // told from a skipped query, and is left alone.
    const isLazy = options.fetchPolicy === 'standby' && 'initialFetchPolicy' in options && !('skip' in options);
    const asksClient = isLazy && policy === 'cache-first' && !adapter.isVersion3;
    const observable = watchQuery(options);
    const askClient = () => {
      observable.options.initialFetchPolicy = 'network-only';
      adapter.mounted.lazy.add(observable);
    };
    if (asksClient) void probe(apollo, options, askClient);
    hookFetchMore(apollo, adapter, observable);
    hookObservers(adapter, observable);
    return observable;
  }
  Object.assign(apollo, { watchQuery: hooked });
}

/**
 * Wraps `fetchMore`. The adapter joins live pages again at each change, so it needs each page's list and `updateQuery`.
 * A link learns neither.
 */
function hookFetchMore(apollo: ApolloClient, { queries, mounted, cache }: Adapter, observable: ObservableQuery): void {
  const fetchMore = observable.fetchMore.bind(observable);
  const firstPage = () => mounted.queryOf(observable)?.shown[0]?.result.data;
  let isCollectedByApp = false;
  /** @see reportingReads */
  function leavePagesToApp(): void {
    if (isCollectedByApp) return;
    isCollectedByApp = true;
    // The app may be rendering, and React allows no update then.
    queueMicrotask(() => observable.updateQuery(() => firstPage()));
  }
  /** Undefined also for a query of another API, which no probe reaches. */
  function joinerFor(page: Parameters<typeof probe>[1]): Joiner | undefined {
    let joiner: Joiner | undefined;
    void probe(apollo, page, (request) => {
      const data = firstPage() ?? cache.stored(observable).result;
      const isCached = observable.options.fetchPolicy !== 'no-cache';
      joiner = joinerOf({ cache: isCached ? apollo.cache : undefined, list: observable, page: request, data });
    });
    return joiner;
  }
  function hooked(options: ObservableQuery.FetchMoreOptions<unknown, OperationVariables>) {
    const { query = observable.options.query, context = observable.options.context } = options;
    const variables = { ...(options.query ? {} : observable.variables), ...options.variables };
    mounted.update();
    const joiner = options.updateQuery || isCollectedByApp ? undefined : joinerFor({ query, variables, context });
    const join: ApolloRequest['merge'] = (previous, page) =>
      isCollectedByApp ? previous : joiner?.merge(previous, page);
    const merge = options.updateQuery ?? (joiner && join);
    const { userChanges } = queries;
    // After a change of user, the list that the page continues is gone (V25).
    const updateQuery: typeof merge = (previous, page) =>
      userChanges === queries.userChanges ? merge?.(previous, page) : previous;
    const hinted = withHints(context, { isLenient: true, isPage: true, errorPolicy: options.errorPolicy });
    const fetched = fetchMore({ ...options, context: hinted, updateQuery: merge && updateQuery });
    void probe(apollo, { query, variables, context }, (request) => {
      const live = mounted.queryOf(observable);
      const end = live && queries.addPage(live, { ...request, merge });
      fetched.then(
        ({ data }) => end?.(Boolean(data)),
        () => end?.(false),
      );
    });
    if (joiner === undefined) return fetched;
    return handled(
      fetched.then((result) => ({ ...result, data: reportingReads(result.data, joiner.unasked, leavePagesToApp) })),
    );
  }
  Object.assign(observable, { fetchMore: hooked });
}

/**
 * Wraps an observable's `subscribe` and `pipe`. Apollo does not report when a query is mounted, and no link sees a
 * query that the cache answers.
 *
 * In Apollo 4, `useQuery` pipes its results through a microtask. If another hook were notified of a write before that
 * microtask is queued, React would show half of a transaction (V1).
 */
function hookObservers({ cache, mounted, isVersion3 }: Adapter, observable: ObservableQuery): void {
  const followed = (subscribe: ObservableQuery['subscribe']) =>
    new Observable((observer) => {
      mounted.schedule();
      const subscription = subscribe({
        next: (result) => cache.callLast(() => observer.next(result)),
        error: (error) => observer.error(error),
        complete: () => cache.callLast(() => observer.complete()),
      });
      return () => {
        subscription.unsubscribe();
        mounted.schedule();
      };
    });
  if (isVersion3) {
    // Apollo 3 looks into its observer, so nothing may stand between the two.
    const subscribe = observable.subscribe.bind(observable);
    observable.subscribe = (observer, ...others) => {
      mounted.schedule();
      return subscribe(observer, ...others);
    };
    return;
  }
  const { pipe } = observable;
  const results = followed(observable.subscribe);
  Object.assign(observable, {
    subscribe: results.subscribe.bind(results),
    pipe(...operators: []) {
      const piped = pipe(...operators);
      return followed(piped.subscribe.bind(piped));
    },
  });
}
