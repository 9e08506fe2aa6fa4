/** Apollo's first link, which answers each operation from the live queries, and what else Apollo must be told. */
import type * as Apollo from '@apollo/client';
import { ignore } from '../../common/ignore.ts';
import { libraryLimits } from '../../common/limits/libraries.ts';
import type { OperationClient, Result } from '../client/api/types.ts';
import { guarded } from '../connection/store.ts';
import { continuationOf } from '../libraries/continuation.ts';
import { asSuccess, typeSafe, withGuessedValues } from '../libraries/holes.ts';
import { LiveQueries } from '../libraries/live-queries.ts';
import { keyOf, type Request } from '../libraries/page.ts';
import { isHole, isLocal, isSuperseded, isUnreachable, type PageResult } from '../libraries/results.ts';
import { afterVerdicts } from '../libraries/verdicts.ts';
import { lacksObject, withCachedValues } from './cached-values.ts';
import { ApolloLink, Observable } from './library.ts';
import { AppLinks, kindOf, type Operation } from './links.ts';
import { type EchoTest, isOnDevice, LiveCache } from './live-cache.ts';
import { currentOf, MountedQueries } from './mounted-queries.ts';
import { OpenLists } from './open-lists.ts';
import { type ApolloQuery, type ApolloRequest, type Hints, queryKey, type Selection } from './requests.ts';
import { SuspendingHooks } from './suspending-hooks.ts';

interface Observer {
  next(result: Apollo.ApolloLink.Result): void;
  error(error: unknown): void;
  complete(): void;
}

function pass(observer: Observer, result: Result): void {
  if ('linkError' in result.extensions) observer.error(result.extensions.linkError);
  else observer.next({ ...result });
}

function finish(observer: Observer, result: Result): void {
  pass(observer, result);
  observer.complete();
}

/** Has an observable show what the cache has, whatever its policy is. */
function readCache(observable: Apollo.ObservableQuery): void {
  const { fetchPolicy, pollInterval } = observable.options;
  observable.reobserve({ fetchPolicy: 'cache-only', ...(pollInterval && { pollInterval: 0 }) }).catch(ignore);
  observable.options.fetchPolicy = fetchPolicy;
  if (pollInterval) observable.startPolling(pollInterval);
}

/** `NetworkStatus.poll`. Like a refetch, a poll uses its options only once. */
const pollStatus = 6;

/**
 * Has an observable of Apollo 3 drop its data and report `loading`. A read of the empty cache would end its loading.
 * Apollo tells only of a new network status, and the observable is refetching already, so this fetch poses as a poll.
 */
function showLoading(observable: Apollo.ObservableQuery): void {
  const fetchPolicy = observable.options.fetchPolicy === 'no-cache' ? 'no-cache' : 'network-only';
  const reobserve: (options: object, networkStatus: number) => Promise<unknown> = observable.reobserve.bind(observable);
  reobserve({ fetchPolicy, pollInterval: 0, notifyOnNetworkStatusChange: true }, pollStatus).catch(ignore);
}

/** The result of a query tells a live query nothing new. It may lack unsent writes, later pages or displaced fields. */
const isEchoOfQuery: EchoTest = (query, isComplete) => !isComplete || isOnDevice(query) || query.shown.length > 1;

export class Adapter {
  readonly queries: LiveQueries<ApolloRequest>;
  readonly cache: LiveCache;
  readonly mounted: MountedQueries;
  readonly lists: OpenLists;
  readonly isVersion3: boolean;
  readonly #client: OperationClient;
  readonly #apollo: Apollo.ApolloClient;
  readonly #links: AppLinks;
  readonly #suspending: SuspendingHooks;
  readonly #awaitVerdict: (result: Result) => Promise<void>;
  /** By their keys, the queries that the client has answered, and whether the cache has only a part of their rows. */
  readonly #answered = new Map<string, 'whole' | 'partial'>();
  /** What the link answers at once, while a result goes to an observable that way. */
  #pushed: Result | undefined;

  constructor(client: OperationClient, apollo: Apollo.ApolloClient) {
    this.isVersion3 = apollo.version.startsWith('3.');
    this.#client = client;
    this.#apollo = apollo;
    this.#links = new AppLinks(apollo);
    this.#suspending = new SuspendingHooks(apollo);
    this.#awaitVerdict = afterVerdicts(client, () => this.#refreshEdited());
    this.queries = new LiveQueries(client, {
      show: (changed) => this.cache.together(() => this.#show(changed)),
      fill: (left) => this.cache.fill(left),
      forget: () => this.#forget(),
    });
    this.cache = new LiveCache(apollo, this.queries, {
      isWritable: (query) => this.#isWritable(query),
      takeErrors: (query) => this.#takeErrors(query),
      dataOf: (query, { request, result }) =>
        this.#usable(request, result, this.#takeErrors(query) ? 'all' : 'none').data,
    });
    this.mounted = new MountedQueries(apollo, this.queries, (one) => this.#isHydrated(one), client.connection.lifetime);
    this.lists = new OpenLists(this.queries, this.cache);
    const emptied = async () => {
      this.cache.expire();
      await this.queries.lookAtUser();
    };
    apollo.onClearStore(emptied);
    apollo.onResetStore(emptied);
    const first = new ApolloLink((operation, forward) => {
      const hints: Hints = operation.getContext().tideline ?? {};
      const isForeign = this.#links.isForeign(operation);
      if (isForeign && !hints.probe) return forward(operation);
      if (!isForeign) hints.probe?.(this.#links.requestOf(operation));
      return new Observable((observer) => this.#answer(operation, hints, observer));
    });
    apollo.setLink(ApolloLink.from([first, apollo.link]));
  }

  /** For the results of an operation that has not passed the first link, because it began before that was there. */
  adopt(results: Apollo.Observable<Apollo.ApolloLink.Result>): Apollo.Observable<Apollo.ApolloLink.Result> {
    this.mounted.schedule();
    return new Observable((observer) => {
      const { userChanges } = this.queries;
      const subscription = results.subscribe({
        next: (result) => this.queries.passAround(userChanges, () => observer.next(result)),
        error: (error) => observer.error(error),
        complete: () => observer.complete(),
      });
      return () => subscription.unsubscribe();
    });
  }

  /** Brings a cached query up to date, unless the server cannot be reached. @returns false after another error */
  refresh(request: ApolloRequest): Promise<boolean> {
    const { query, variables } = request;
    const fresh = this.#isHydrated(request) || undefined;
    // A field policy merges a later page, and would append a first page to its own copy.
    const overwrite = !continuationOf({ variables: {}, data: this.cache.stored(request).result }, request, true);
    const isEcho: EchoTest = (other, isComplete) => other.request.query === query || isEchoOfQuery(other, isComplete);
    return new Promise((resolve) => {
      this.queries.query({ ...request, options: { fresh } }, (result) => {
        const usable = this.#usable(request, result);
        const { data, errors } = usable;
        const write = () => this.#apollo.writeQuery({ query, variables, data, overwrite });
        if (!errors && this.#noteAnswer(request, result)) this.cache.echo(isEcho, write);
        resolve(!errors || isUnreachable(usable));
      });
    });
  }

  #answer(operation: Operation, hints: Hints, observer: Observer): (() => void) | undefined {
    const pushed = this.#pushed;
    this.#pushed = undefined;
    const request = this.#links.requestOf(operation);
    if (hints.probe) observer.error(new Error('a probe has no result'));
    else if (pushed) finish(observer, pushed);
    else if (kindOf(operation) === 'mutation') this.#mutate(operation, request, observer);
    else if (kindOf(operation) === 'subscription') return this.#subscribe(request, observer);
    else {
      // Apollo lists the observable as active only after this call. The query then shares the observable's watch.
      this.mounted.schedule();
      const begun = Promise.resolve().then(() => this.#query(operation, request, hints, observer));
      begun.catch((error: unknown) => observer.error(error));
      return () => void begun.then((cancel) => cancel(), ignore);
    }
    return undefined;
  }

  #query(operation: Operation, request: Request, hints: Hints, observer: Observer): () => void {
    const key = keyOf(request);
    const own = this.queries.all().find(({ pages }) => pages[0]?.key === key);
    const waiting = this.mounted.observablesOf(own).filter((observable) => currentOf(observable).loading);
    const isLenient = hints.isLenient ?? (waiting.length > 0 && !waiting.some(this.mounted.wantsFresh));
    const isLazy = isLenient && waiting.some((observable) => this.mounted.lazy.has(observable));
    const takesErrors = waiting.length > 0 && waiting.every(({ options }) => options.errorPolicy === 'all');
    return this.queries.query({ ...request, options: { fresh: !isLenient || undefined } }, (answer) => {
      // In the place of a page, the cache may have the whole list.
      if (hints.isPage && lacksObject(operation, answer)) return finish(observer, { ...answer, data: undefined });
      const errorPolicy = hints.errorPolicy ?? (takesErrors ? 'all' : 'none');
      const isUnanswered = isLazy && isUnreachable(this.#usable(operation, answer, errorPolicy));
      const result = (own && isUnanswered && this.#cachedResult(own)) || answer;
      const usable = this.#usable(operation, result, errorPolicy);
      if (own === undefined) this.#noteAnswer(operation, result);
      const isEcho: EchoTest = (query, isComplete) =>
        query === own || isSuperseded(result) || isEchoOfQuery(query, isComplete);
      this.cache.echo(isEcho, () => finish(observer, usable));
    });
  }

  #cachedResult({ request }: ApolloQuery): Result | undefined {
    const data = this.#apollo.cache.readQuery<Result['data']>(request);
    return data && !this.cache.placeholders.areIn(data) ? { data, extensions: { source: 'device' } } : undefined;
  }

  #mutate(operation: Operation, request: Request, observer: Observer): void {
    const before = new Map(this.queries.all().map((query) => [query, query.shown]));
    const guess = { hasEffect: false, hasChanged: (query: ApolloQuery) => before.get(query) !== query.shown };
    const { optimisticResponse } = operation.getContext();
    if (optimisticResponse) this.cache.guesses.add(guess);
    const onShown = () => {
      guess.hasEffect = true;
    };
    this.queries.mutate({ ...request, options: { onShown } }, (result) => {
      const hasAllWrites = this.#client.status.get().waiting === 0 || result.extensions.source === 'server';
      if (!hasAllWrites) this.cache.holdEdits();
      const isEcho: EchoTest = (query) => guess.hasChanged(query) && (isOnDevice(query) || hasAllWrites);
      this.lists.noteNews(result.data);
      const filled = withGuessedValues(result, optimisticResponse);
      this.cache.echoForThisTask(isEcho, () => finish(observer, asSuccess(this.#usable(operation, filled, 'all'))));
      this.cache.guesses.delete(guess);
      if (this.isVersion3 && optimisticResponse && isLocal(result)) this.#showGuessed();
      void this.#awaitVerdict(result);
    });
  }

  #subscribe(request: Request, observer: Observer): () => void {
    const take = (result: Result) => {
      // In Apollo 3, an error would end the subscription, whose events follow once the server can be reached.
      const isFatal = this.isVersion3 && !('linkError' in result.extensions);
      this.lists.noteNews(result.data);
      if (!isFatal || !isUnreachable(result)) this.cache.echoForThisTask(isOnDevice, () => pass(observer, result));
    };
    return this.queries.subscribe(request, take, () => observer.complete());
  }

  /**
   * What Apollo gets for a result in which the device may lack values. The cache supplies those that it has.
   * - The policy `all` gets null and an error for each other value.
   * - Otherwise a nullable field is null without an error, for which Apollo would drop all data.
   * - A non-null field leaves its new row out, or else fails the query.
   */
  #usable(selection: Selection, answer: PageResult, errorPolicy?: string): Result {
    const filled = withCachedValues(this.#apollo.cache, selection, answer);
    if (errorPolicy === 'all') {
      const { seen: _, ...whole } = filled;
      this.cache.placeholders.note(whole);
      return whole;
    }
    const result = typeSafe(filled);
    const { errors, ...rest } = result;
    const hasValues = Object.entries(result.data ?? {}).some(([key, value]) => key !== '__typename' && value !== null);
    return hasValues && errors?.every((error) => isHole(error, result)) ? rest : result;
  }

  /**
   * Whether the cache got the query from elsewhere, such as server-side rendering, and so may be newer than the device.
   */
  #isHydrated(selection: Selection): boolean {
    return !this.#answered.has(queryKey(selection)) && this.cache.stored(selection).complete;
  }

  /** @returns whether the result may replace what the cache has */
  #noteAnswer(selection: Selection, result: Result): boolean {
    const key = queryKey(selection);
    const isPartial = result.extensions.partial === true;
    const isLess = isPartial && this.#answered.get(key) !== 'partial' && this.cache.stored(selection).complete;
    if (this.#answered.size >= libraryLimits.rememberedQueries) this.#answered.clear();
    this.#answered.set(key, isPartial && !isLess ? 'partial' : 'whole');
    return !isLess;
  }

  #takeErrors(query: ApolloQuery): boolean {
    const observables = this.mounted.observablesOf(query);
    return observables.length > 0 && observables.every(({ options }) => options.errorPolicy === 'all');
  }

  /** Whether Apollo would write such a result itself. */
  #isWritable(query: ApolloQuery): boolean {
    const result = query.shown[0]?.result;
    if (!result?.data || (result.extensions.partial && !this.#noteAnswer(query.request, result))) return false;
    const usable = result.errors ? this.#usable(query.request, result) : result;
    if (!usable.data && !this.#takeErrors(query)) return false;
    const isValid = !usable.errors;
    return this.mounted
      .observablesOf(query)
      .some(
        ({ options: { fetchPolicy, errorPolicy = 'none' } }) =>
          fetchPolicy !== 'no-cache' && (isValid || errorPolicy !== 'none'),
      );
  }

  #show(changed: ReadonlySet<ApolloQuery>): void {
    for (const { request, shown } of changed) if (shown[0]) this.#noteAnswer(request, shown[0].result);
    this.cache.repair();
    for (const query of changed) {
      guarded(() => this.lists.noteShown(query));
      for (const observable of this.mounted.observablesOf(query)) this.#push(observable, query);
    }
  }

  /** The cache carries no errors, and nothing for `no-cache`. Those results take the link. */
  #push(observable: Apollo.ObservableQuery, query: ApolloQuery): void {
    const [first] = query.shown;
    const { fetchPolicy, errorPolicy } = observable.options;
    const isInUse = fetchPolicy !== 'standby' && observable.hasObservers();
    if (!first || !isInUse || this.mounted.queryOf(observable) !== query) return;
    const result = this.#usable(first.request, first.result, errorPolicy);
    if (isUnreachable(result)) return;
    const current = currentOf(observable);
    // Apollo 3 has `errors` under the policy `all`.
    const hasError = current.error !== undefined || Reflect.get(current, 'errors') !== undefined;
    if (current.loading) return;
    if (fetchPolicy !== 'no-cache' && !result.errors) {
      // Apollo 3 shows a `network-only` query no optimistic response, and then no equal result either.
      if (hasError || (this.isVersion3 && fetchPolicy === 'network-only')) readCache(observable);
      return;
    }
    const data = this.#withLaterPages(result.data, query, errorPolicy);
    // Apollo 3 writes the result a microtask later.
    this.cache.echoForThisTask(
      (other) => other === query,
      () => {
        this.#pushed = { ...result, data };
        observable.refetch().catch(ignore);
        this.#pushed = undefined;
      },
    );
  }

  #withLaterPages(first: Result['data'], { shown }: ApolloQuery, errorPolicy?: string): Result['data'] {
    let data = first;
    for (const { request, result } of shown.slice(1)) {
      const page = { fetchMoreResult: this.#usable(request, result, errorPolicy).data, variables: request.variables };
      if (request.merge && data && page.fetchMoreResult) data = request.merge(data, page) as Result['data'];
    }
    return data;
  }

  /** Apollo 3 shows a `network-only` query no result that equals its guess, and offline no live result follows. */
  #showGuessed(): void {
    for (const query of this.queries.all()) {
      const result = query.shown[0]?.result;
      if (!result?.data || result.errors || isOnDevice(query)) continue;
      for (const observable of this.mounted.observablesOf(query))
        if (observable.options.fetchPolicy === 'network-only') this.#push(observable, query);
    }
  }

  /** An `update` function may have shown a mutation that the server has refused since. */
  #refreshEdited(): void {
    this.cache.releaseEdits();
    for (const query of this.queries.all().filter((query) => this.cache.isEdited(query))) {
      this.queries.query({ ...query.request, options: { fresh: true } }, (result) => {
        if (result.data) this.cache.expire(query);
        this.cache.repair();
      });
    }
  }

  /**
   * Drops the previous user's data (V25). `resetStore` would fail the running queries, whose callers must get the next
   * user's result.
   */
  #forget(): void {
    this.#answered.clear();
    this.cache.expire();
    this.#suspending.suspend();
    void this.#apollo.cache.reset();
    this.#apollo.reFetchObservableQueries().catch(ignore);
    // An observable keeps its data while it refetches, and after an error. A read of the empty cache drops them.
    for (const observable of this.mounted.active()) {
      if (this.isVersion3 && observable.options.fetchPolicy !== 'cache-only') showLoading(observable);
      else readCache(observable);
    }
  }
}
