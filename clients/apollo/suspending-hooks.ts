/**
 * V25. Apollo's suspending hooks keep their last data through each result without data, and no public call makes a
 * mounted hook suspend. So this file reaches the query references behind those hooks, by Apollo's registered symbols.
 */
import type { ApolloClient, ObservableQuery } from '@apollo/client';
import { ignore } from '../../common/ignore.ts';

interface HookResult {
  readonly data?: unknown;
  readonly loading: boolean;
  readonly partial?: boolean;
  readonly error?: unknown;
  /** Apollo 3 has these under the policy `all`. */
  readonly errors?: unknown;
}

type HookPromise = Promise<HookResult> & { readonly status: string };

/** Apollo's `InternalQueryReference`. */
interface Reference {
  readonly observable: ObservableQuery;
  readonly listeners: ReadonlySet<unknown>;
  result: HookResult;
  promise: HookPromise;
  resolve(result: HookResult): void;
  createPendingPromise(): HookPromise;
  deliver(promise: HookPromise): void;
  listen(listener: unknown): () => void;
  /** A hook calls this to use a disposed reference again. */
  reinitialize?(): void;
}

interface SuspenseCache {
  getQueryRef(...given: unknown[]): Reference;
}

const suspenseCacheKey = Symbol.for('apollo.suspenseCache');
const wrappersKey = Symbol.for('apollo.hook.wrappers');
const referenceKey = Symbol.for('apollo.internal.queryRef');
const promiseKey = Symbol.for('apollo.internal.refPromise');

/** What the app has of a reference. It keeps a promise of its own. */
interface QueryRef {
  readonly [referenceKey]?: Reference;
  [promiseKey]?: HookPromise;
}

type Preload = (...given: unknown[]) => QueryRef;

interface Wrapped {
  readonly createQueryPreloader: (client: unknown) => Preload;
  readonly useReadQuery: (queryRef: QueryRef | undefined) => unknown;
}

type Wrappers = { [Name in keyof Wrapped]?: (original: Wrapped[Name]) => Wrapped[Name] };

const loadingResult = { data: undefined, dataState: 'empty', loading: true, networkStatus: 1, partial: true };

/** Apollo 3 gives a result with errors under each policy. But only under `all` does a component look at them. */
function isAnswer({ data, loading, partial, error, errors }: HookResult, { options }: ObservableQuery): boolean {
  if (loading) return false;
  if (data && !partial) return true;
  return options.errorPolicy === 'all' && Boolean(error ?? errors);
}

/**
 * The device may answer between a hook's first render and the effect in which it begins to listen. Apollo loses such an
 * answer, unless its references have a queue, as in the later releases of version 4.
 */
function keepEarlyAnswer(reference: Reference): void {
  if ('queue' in reference) return;
  const deliver = reference.deliver.bind(reference);
  const listen = reference.listen.bind(reference);
  let isUnheard = false;
  reference.deliver = (promise) => {
    isUnheard = reference.listeners.size === 0;
    deliver(promise);
  };
  reference.listen = (listener) => {
    const stop = listen(listener);
    if (isUnheard) reference.deliver(reference.promise);
    return stop;
  };
}

/** An observable gives its last result to a new subscriber. Apollo 3 has another name for the method that drops it. */
function dropLastResult(observable: { reset?(): void; resetLastResults?(): void }): void {
  if (observable.reset) observable.reset();
  else observable.resetLastResults?.();
}

export class SuspendingHooks {
  readonly #referencesByObservable = new WeakMap<ObservableQuery, Reference>();
  /** The promises that wait for the next user's answer. */
  readonly #awaited = new WeakSet<HookPromise>();
  /** The references that were made or suspended under the present user. */
  #current = new WeakSet<Reference>();
  readonly #apollo: ApolloClient;

  constructor(apollo: ApolloClient) {
    this.#apollo = apollo;
    this.#awaitSuspenseCache();
    this.#wrapQueryRefs();
  }

  /** Has each hook drop its data, and suspend until its query has other data or an error. */
  suspend(): void {
    this.#current = new WeakSet();
    for (const observable of this.#apollo.getObservableQueries('all').values()) {
      const reference = this.#referencesByObservable.get(observable);
      if (reference) this.#suspendOne(reference);
    }
  }

  #suspendOne(reference: Reference): void {
    this.#current.add(reference);
    reference.result = { ...loadingResult };
    if (reference.promise.status !== 'pending') reference.promise = reference.createPendingPromise();
    if (!this.#awaited.has(reference.promise)) this.#awaitAnswer(reference);
    reference.deliver(reference.promise);
  }

  /**
   * Apollo does not list a disposed reference, which so misses a change of the user. Under most policies it reads the
   * emptied cache when a hook uses it again. Under `no-cache` it keeps its result and asks nobody, so this fetches.
   */
  #renewAtReuse(reference: Reference): void {
    const { observable } = reference;
    const reinitialize = reference.reinitialize?.bind(reference);
    if (reinitialize === undefined) return;
    reference.reinitialize = () => {
      const keepsResult = observable.options.fetchPolicy === 'no-cache';
      if (!keepsResult || this.#hasPresentAnswer(reference)) return reinitialize();
      dropLastResult(observable);
      this.#suspendOne(reference);
      reinitialize();
      observable.refetch().catch(ignore);
    };
  }

  /** A reference may have been disposed while it was waiting for the next user's answer. */
  #hasPresentAnswer(reference: Reference): boolean {
    const isWaiting = this.#awaited.has(reference.promise) && reference.promise.status === 'pending';
    return this.#current.has(reference) && !isWaiting;
  }

  #awaitAnswer(reference: Reference): void {
    const { promise, resolve, observable } = reference;
    this.#awaited.add(promise);
    // The read of the emptied cache must not end the wait without data.
    reference.resolve = (result) => isAnswer(result, observable) && resolve(result);
    // A refetch must share the promise, because Apollo would never settle the one on which other hooks wait.
    reference.createPendingPromise = () => promise;
    promise.finally(() => Reflect.deleteProperty(reference, 'createPendingPromise')).catch(ignore);
  }

  /** A reference of an unknown shape is left as it is, so that a later Apollo keeps working. */
  #note(reference: Reference | undefined): void {
    if (typeof reference?.createPendingPromise !== 'function' || typeof reference.deliver !== 'function') return;
    if (this.#referencesByObservable.has(reference.observable)) return;
    this.#referencesByObservable.set(reference.observable, reference);
    this.#current.add(reference);
    keepEarlyAnswer(reference);
    this.#renewAtReuse(reference);
  }

  /** The first suspending hook makes the cache of the references. */
  #awaitSuspenseCache(): void {
    let present: SuspenseCache | undefined;
    const set = (cache: SuspenseCache | undefined) => {
      present = cache;
      if (cache) this.#follow(cache);
    };
    set(Reflect.get(this.#apollo, suspenseCacheKey));
    Object.defineProperty(this.#apollo, suspenseCacheKey, { get: () => present, set, configurable: true });
  }

  #follow(cache: SuspenseCache): void {
    const getQueryRef = cache.getQueryRef.bind(cache);
    cache.getQueryRef = (...given) => {
      const reference = getQueryRef(...given);
      this.#note(reference);
      return reference;
    };
  }

  /** Preloaded queries are not in that cache. A framework may have wrappers of its own, which stay. */
  #wrapQueryRefs(): void {
    const manager: { [wrappersKey]?: Wrappers } = Reflect.get(this.#apollo, 'queryManager');
    const former = manager[wrappersKey];
    manager[wrappersKey] = {
      ...former,
      createQueryPreloader: (original) => {
        const create = former?.createQueryPreloader?.(original) ?? original;
        return (client) => this.#noting(create(client));
      },
      useReadQuery: (original) => {
        const read = former?.useReadQuery?.(original) ?? original;
        return (queryRef) => read(queryRef && this.#renewed(queryRef));
      },
    };
  }

  /** The function has members, such as `toPromise`, which the proxy keeps. */
  #noting(preload: Preload): Preload {
    const apply = (_: Preload, __: unknown, given: unknown[]) => this.#renewed(preload(...given));
    return new Proxy(preload, { apply });
  }

  /** A `queryRef` that no hook was reading at the change still has the former user's promise. */
  #renewed(queryRef: QueryRef): QueryRef {
    const reference = queryRef[referenceKey];
    this.#note(reference);
    if (reference && this.#awaited.has(reference.promise)) queryRef[promiseKey] = reference.promise;
    return queryRef;
  }
}
