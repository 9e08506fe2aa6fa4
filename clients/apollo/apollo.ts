/** The entry `tideline/apollo`: the device client beneath Apollo Client 4. */
import {
  ApolloClient,
  ApolloLink,
  type DocumentNode,
  gql,
  InMemoryCache,
  type ObservableQuery,
  type OperationVariables,
} from '@apollo/client';
import { print } from '@apollo/client/utilities';
import { removeDirectivesFromDocument } from '@apollo/client/utilities/internal';
import { asapScheduler, Observable, of, tap } from 'rxjs';
import { handled } from '../../common/handled.ts';
import type { OperationClient, Result } from '../client/types.ts';
import { optionsIn, typesWithoutIdentity } from '../libraries/context.ts';
import { LiveQueries } from '../libraries/live-queries.ts';
import { type ApolloQuery, type ApolloRequest, LiveCache, queryKey } from './live-cache.ts';

/** Those of `new ApolloClient`. The device client is the link, and the cache is optional. */
export type ApolloOptions = Partial<Omit<ApolloClient.Options, 'link'>>;

/** An Apollo Client whose queries are live, and whose operations work offline. */
export function createApolloClient(client: OperationClient, options: ApolloOptions = {}): ApolloClient {
  return new Adapter(client, options).apollo;
}

/** What Apollo takes out of a document before its link gets it. */
const ownDirectives = [
  { name: 'client', remove: true },
  { name: 'connection' },
  { name: 'nonreactive' },
  { name: 'unmask' },
];

type Fetched = ReturnType<ObservableQuery['refetch']>;

const isCacheFirst = (policy = 'cache-first'): boolean => policy === 'cache-first';

/** The app learns of an error from the observable. */
const refetch = (observable: ObservableQuery): void => void observable.refetch().catch(() => undefined);

class Adapter {
  readonly apollo: ApolloClient;
  readonly #queries: LiveQueries<ApolloRequest>;
  readonly #cache: LiveCache;
  readonly #observed = new Map<ObservableQuery, { readonly key: string; readonly release: () => void }>();
  /** What the link answers at once, while a result goes to an observable that way. */
  #pushed: ApolloLink.Result | undefined;

  constructor(client: OperationClient, { cache = new InMemoryCache(), ...options }: ApolloOptions) {
    this.#queries = new LiveQueries(client, { show: (changed) => this.#show(changed), forget: () => this.#forget() });
    if (cache instanceof InMemoryCache)
      for (const type of typesWithoutIdentity) cache.policies.addTypePolicies({ [type]: { keyFields: false } });
    this.#cache = new LiveCache(cache, this.#queries);
    const link = new ApolloLink((operation) => this.#answer(operation));
    // With deduplication, the second of two equal subscriptions would miss the first event.
    const apollo = new ApolloClient({ queryDeduplication: false, ...options, cache, link });
    apollo.onClearStore(async () => await this.#queries.lookAtUser());
    apollo.onResetStore(async () => await this.#queries.lookAtUser());
    const { watchQuery, query, mutate, defaultOptions } = apollo;
    // The cache is current only for queries that are in use. A query that gives a promise must not rely on it.
    this.apollo = Object.assign(apollo, {
      watchQuery: (options: ApolloClient.WatchQueryOptions) => {
        const policy = options.initialFetchPolicy ?? defaultOptions.watchQuery?.fetchPolicy;
        const isLazy = options.fetchPolicy === 'standby' && isCacheFirst(policy) && this.#requestOf(options);
        return this.#follow(watchQuery(isLazy ? { ...options, initialFetchPolicy: 'network-only' } : options));
      },
      query: (options: ApolloClient.QueryOptions) => {
        const policy = options.fetchPolicy ?? defaultOptions.query?.fetchPolicy;
        const look = policy === 'cache-only' ? this.#queries.lookAtUser() : undefined;
        if (look !== undefined) return look.then(() => query(options));
        const isCached = isCacheFirst(policy);
        return query(isCached && this.#requestOf(options) ? { ...options, fetchPolicy: 'network-only' } : options);
      },
      // The device shows the write itself. A guess on top of that would show it twice.
      mutate: (options: ApolloClient.MutateOptions) => mutate({ ...options, optimisticResponse: undefined }),
    });
  }

  #answer({ query, variables, operationType, getContext }: ApolloLink.Operation): Observable<ApolloLink.Result> {
    const pushed = this.#pushed;
    this.#pushed = undefined;
    if (pushed !== undefined) return of(pushed);
    const request = { document: query, text: print(query), variables, options: optionsIn(getContext()) };
    return new Observable((observer) => {
      const [next, end] = [(result: Result) => observer.next(result), () => observer.complete()];
      if (operationType === 'subscription') return this.#queries.subscribe(request, next, end);
      return this.#queries[operationType === 'query' ? 'query' : 'mutate'](request, (result) => {
        next(result);
        end();
      });
    });
  }

  /** Undefined if the query has only local fields. */
  #requestOf(options: {
    query: DocumentNode;
    variables?: OperationVariables;
    context?: object;
  }): ApolloRequest | undefined {
    const { cache, documentTransform, defaultContext } = this.apollo;
    const query = documentTransform.transformDocument(options.query);
    const document = removeDirectivesFromDocument(ownDirectives, cache.transformForLink(query));
    if (document === null) return undefined;
    // An Apollo without custom scalars lacks this method.
    const variables = cache.serializeVariables?.(query, options.variables) ?? options.variables ?? {};
    return {
      query,
      document,
      text: print(document),
      variables,
      options: optionsIn({ ...defaultContext, ...options.context }),
    };
  }

  /** Apollo does not say when a query is in use, and its link never hears of one that the cache can answer. */
  #follow(observable: ObservableQuery): ObservableQuery {
    const check = () => queueMicrotask(() => this.#retain(observable));
    const results = observable.pipe(tap({ subscribe: check, next: check, finalize: check }));
    const [reobserve, fetchMore] = [observable.reobserve.bind(observable), observable.fetchMore.bind(observable)];
    const fetchAgain = observable.refetch.bind(observable);
    return Object.assign(observable, {
      refetch: (variables?: OperationVariables) => this.#acrossUsers(observable, fetchAgain(variables)),
      subscribe: results.subscribe.bind(results),
      pipe: results.pipe.bind(results),
      reobserve: (options?: Partial<ObservableQuery.Options>) => {
        check();
        return this.#acrossUsers(observable, reobserve(options));
      },
      fetchMore: (options: ObservableQuery.FetchMoreOptions<unknown, OperationVariables>) => {
        const { query = observable.query, context = observable.options.context, updateQuery: merge } = options;
        const { userChanges } = this.#queries;
        // V25. The list that the page continues has gone with its user.
        const updateQuery: typeof merge = (previous, page) =>
          userChanges === this.#queries.userChanges ? merge?.(previous, page) : previous;
        const fetched = fetchMore(merge ? { ...options, updateQuery } : options);
        const variables = { ...(options.query ? {} : observable.variables), ...options.variables };
        const request = this.#requestOf({ query, variables, context });
        const live = this.#queries.get(queryKey(observable.query, observable.variables));
        const end = live && request && this.#queries.addPage(live, { ...request, merge });
        fetched.then(
          ({ data }) => end?.(Boolean(data)),
          () => end?.(false),
        );
        return fetched;
      },
    });
  }

  /** V25. `#forget` aborts what an observable is fetching. The caller then gets the next user's result. */
  #acrossUsers(observable: ObservableQuery, fetched: Fetched): Fetched {
    const { userChanges } = this.#queries;
    const result = fetched.catch((error: unknown) => {
      const isAborted = error instanceof Error && error.name === 'AbortError';
      if (!isAborted || userChanges === this.#queries.userChanges || !this.#observed.has(observable)) throw error;
      return observable.refetch();
    });
    // As with Apollo's own promise, an app need not handle the rejection.
    void handled(result);
    const retained: Fetched = Object.assign(result, {
      retain() {
        void fetched.retain();
        return retained;
      },
    });
    return retained;
  }

  #retain(observable: ObservableQuery): void {
    const { query, variables, options } = observable;
    const isUsed =
      observable.hasObservers() && options.fetchPolicy !== 'standby' && options.fetchPolicy !== 'cache-only';
    const [key, former] = [queryKey(query, variables), this.#observed.get(observable)];
    if (isUsed && key === former?.key) return;
    former?.release();
    this.#observed.delete(observable);
    const request = isUsed && this.#requestOf(options);
    if (request) this.#observed.set(observable, { key, release: this.#queries.retain(key, request) });
  }

  #show(changed: ReadonlySet<ApolloQuery>): void {
    // `useQuery` takes its results from this scheduler, which must have its turn before another hook makes React
    // render.
    asapScheduler.schedule(() => undefined);
    for (const query of changed) this.#cache.expire(query);
    // A write through the client tells all observables at once. After a write to the cache, each has its own timer.
    this.apollo.writeQuery({ query: gql`{ __typename }`, data: { __typename: 'Query' } });
    for (const observable of this.#observed.keys()) {
      const query = this.#queries.get(queryKey(observable.query, observable.variables));
      if (query !== undefined && changed.has(query)) this.#push(observable, query);
    }
  }

  /** The cache carries no errors, and nothing for `no-cache`. Those results take the link. */
  #push(observable: ObservableQuery, { shown: [first, ...later] }: ApolloQuery): void {
    const [{ loading, error }, { fetchPolicy }] = [observable.getCurrentResult(), observable.options];
    if (first === undefined || loading || fetchPolicy === 'standby' || !observable.hasObservers()) return;
    if (fetchPolicy !== 'no-cache' && error === undefined && first.result.errors === undefined) return;
    let { data } = first.result;
    for (const {
      request: { merge, variables },
      result,
    } of later) {
      if (merge && data && result.data) data = Object(merge(data, { fetchMoreResult: result.data, variables }));
    }
    this.#pushed = { ...first.result, data };
    refetch(observable);
    this.#pushed = undefined;
  }

  /** `resetStore` would fail the queries that are under way. */
  #forget(): void {
    void this.apollo.cache.reset();
    for (const observable of this.#observed.keys()) {
      if (observable.getCurrentResult().data !== undefined) observable.reset();
      refetch(observable);
    }
  }
}
