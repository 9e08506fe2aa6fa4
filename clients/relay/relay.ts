/** The entry `tideline/relay`: the device client beneath Relay. */
import type {
  CacheConfig,
  Disposable,
  Environment,
  EnvironmentConfig,
  GraphQLResponse,
  Observable,
  OperationDescriptor,
  RequestParameters,
  UploadableMap,
  Variables,
} from 'relay-runtime';
// Node finds no named exports in this CommonJS package.
import relay from 'relay-runtime';
import { ignore } from '../../common/ignore.ts';
import type { OperationClient, Result } from '../client/api/types.ts';
import { typesWithoutIdentity } from '../libraries/context.ts';
import { asSuccess, typeSafe, withGuessedValues } from '../libraries/holes.ts';
import { LiveQueries } from '../libraries/live-queries.ts';
import { keyOf, type Request } from '../libraries/page.ts';
import { isLocal, isUnreachable } from '../libraries/results.ts';
import { sourceFor } from '../libraries/uploads.ts';
import { UnsupportedVersionError } from '../libraries/versions.ts';
import type { Layer } from './guesses.ts';
import { queryOf, type RelayRequest, requestOf, responseOf, withFiles, withoutText } from './requests.ts';
import { StoreWriter } from './store-writer.ts';

/** Those of `new Environment`. The device client is the network, and decides when the store is written. */
export type RelayOptions = Partial<Omit<EnvironmentConfig, 'network' | 'scheduler'>>;

/**
 * A Relay environment whose queries are live while they are retained, and whose operations work offline.
 * @throws {UnsupportedVersionError}
 */
export function createRelayEnvironment(client: OperationClient, options: RelayOptions = {}): Environment {
  // Relay does not tell its version. The adapter needs this flag, which came with version 16.
  if (!('ENABLE_RELAY_OPERATION_TRACKER_SUSPENSE' in relay.RelayFeatureFlags))
    throw new UnsupportedVersionError('relay-runtime');
  const idOf = options.getDataID ?? usualId;
  const getDataID: typeof idOf = (value, type) => (typesWithoutIdentity.includes(type) ? undefined : idOf(value, type));
  // Relay 21 makes this store by itself, but earlier versions do not.
  const storeOptions = { ...options, getDataID };
  const store = options.store ?? new relay.Store(new relay.RecordSource(), storeOptions);
  return new LiveEnvironment(client, { ...options, getDataID, store });
}

/** Relay's default, which it does not export. Relay refuses a number, and other types may have the same one. */
const usualId: NonNullable<RelayOptions['getDataID']> = ({ id }, type) =>
  typeof id === 'number' ? `${type}:${id}` : (id ?? (type === 'Viewer' ? 'client:root:viewer' : undefined));

type Sink = Parameters<Parameters<typeof relay.Observable.create<GraphQLResponse>>[0]>[0];

class LiveEnvironment extends relay.Environment {
  readonly #client: OperationClient;
  readonly #queries: LiveQueries<RelayRequest>;
  readonly #writer: StoreWriter;
  /** By the identifier of a pending query: hears that a hook has looked for the query's data in the store. */
  readonly #onLookupByRequest = new Map<string, (isMissing: boolean) => void>();
  /** The keys of the pages that Relay is loading. */
  readonly #pageKeys = new Set<string>();
  /** Relay hands the network the very variables of the mutation's operation. */
  readonly #layersByVariables = new WeakMap<Variables, Layer>();

  constructor(client: OperationClient, options: RelayOptions) {
    const answer = (
      params: RequestParameters,
      variables: Variables,
      config: CacheConfig,
      files?: UploadableMap | null,
    ) => this.#answer(params, variables, config, files);
    const subscribe = (params: RequestParameters, variables: Variables, config: CacheConfig) =>
      answer(params, variables, config);
    super({ ...options, scheduler: null, network: relay.Network.create(answer, subscribe) });
    this.#client = client;
    this.#queries = new LiveQueries(client, {
      show: (changed) => this.#writer.show(changed),
      fill: (left) => this.#writer.fill(left),
      forget: () => this.#forget(),
    });
    this.#writer = new StoreWriter(this, client, this.#queries, options.getDataID ?? usualId);
  }

  /**
   * Hooks retain their query while they are mounted, also if the store answers it and the network never hears of it.
   */
  override retain(operation: OperationDescriptor): Disposable {
    const retained = super.retain(operation);
    const request = queryOf(operation);
    let release = request && this.#queries.retain(keyOf(request), request);
    return {
      dispose() {
        retained.dispose();
        release?.();
        release = undefined;
      },
    };
  }

  /** V25. A query must not be answered from the former user's store. */
  override check(operation: OperationDescriptor): ReturnType<Environment['check']> {
    return this.#queries.isOutdated() ? { status: 'missing' } : super.check(operation);
  }

  /**
   * A hook reads without `check` if an equal hook is mounted, so this checks the user too (V25). React is rendering, so
   * listeners are notified later.
   */
  override lookup(selector: Parameters<Environment['lookup']>[0]): ReturnType<Environment['lookup']> {
    if (selector.owner.node.params.operationKind === 'query' && this.#queries.isOutdated()) this.#empty();
    const snapshot = super.lookup(selector);
    this.#onLookupByRequest.get(selector.owner.identifier)?.(snapshot.isMissingData);
    return snapshot;
  }

  /** Relay does not say to which query a page of `usePaginationFragment` belongs. Its cursor does. */
  override execute(config: Parameters<Environment['execute']>[0]): Observable<GraphQLResponse> {
    const request = queryOf(config.operation);
    if (request === undefined) return super.execute(config);
    return relay.Observable.create((sink) => {
      const others = this.#queries.get(keyOf(request)) ? [] : this.#queries.all();
      const lists = others.filter((query) => query.isContinuedBy(request));
      const ends = lists.map((list) => this.#queries.addPage(list, request));
      let isLoaded = false;
      if (lists.length > 0) this.#pageKeys.add(keyOf(request));
      return super
        .execute(config)
        .do({
          next() {
            isLoaded = true;
          },
        })
        .finally(() => {
          this.#pageKeys.delete(keyOf(request));
          // A query that a hook has retained meanwhile shows a page of its own.
          for (const end of ends) end(isLoaded && !this.#queries.get(keyOf(request)));
        })
        .subscribe(sink);
    });
  }

  /** The adapter applies the optimistic update itself, so that no live result shows the change a second time. */
  override executeMutation(config: Parameters<Environment['executeMutation']>[0]): Observable<GraphQLResponse> {
    const { operation, optimisticResponse: response, optimisticUpdater: updater } = config;
    this.#layersByVariables.set(operation.request.variables, { operation, response, updater });
    return super.executeMutation({ ...config, optimisticResponse: null, optimisticUpdater: null });
  }

  #answer(
    params: RequestParameters,
    variables: Variables,
    config: CacheConfig,
    files?: UploadableMap | null,
  ): Observable<GraphQLResponse> {
    return relay.Observable.create((sink) => {
      const request = requestOf(params, variables, config);
      if (request === undefined) return sink.error(withoutText(params));
      if (params.operationKind === 'mutation')
        return this.#mutate({ ...request, source: sourceFor(this.#client, withFiles(variables, files)) }, sink);
      if (params.operationKind === 'subscription') return this.#subscribe(request, sink);
      if (config.metadata?.awaitsNextUser) return this.#answerWhenShown(request, sink);
      return this.#query(request, relay.getRequestIdentifier(params, variables), sink);
    });
  }

  /**
   * Relay does not tell the network a query's fetch policy. But a hook that accepts stored data looks for them
   * while its query is pending, and a `network-only` hook does not. So a query is fresh until a hook misses its data.
   */
  #query(request: Request, identifier: string, sink: Sink): () => void {
    const key = keyOf(request);
    let fresh = !this.#pageKeys.has(key);
    let cancel: (() => void) | undefined;
    let isRendered = false;
    this.#onLookupByRequest.set(identifier, (isMissing) => {
      isRendered = fresh && !isMissing;
      if (!isMissing) return;
      if (fresh && cancel && this.#queries.get(key)) queueMicrotask(() => this.#answerWhenShown(request, sink));
      fresh = false;
    });
    queueMicrotask(() => {
      if (sink.closed) return;
      const options = { ...request.options, fresh };
      cancel = this.#queries.query({ ...request, options }, (result) =>
        this.#complete(request, result, sink, isRendered),
      );
    });
    return () => {
      this.#onLookupByRequest.delete(identifier);
      cancel?.();
    };
  }

  #answerWhenShown(request: Request, sink: Sink): void {
    const query = this.#queries.get(keyOf(request));
    if (query === undefined) sink.complete();
    else this.#queries.whenShown(query, () => this.#complete(request, query.shown[0]?.result, sink));
  }

  /** @param isRendered whether a hook shows the store's data for the query */
  #complete(request: Request, answer: Result | undefined, sink: Sink, isRendered = false): void {
    if (answer !== undefined && !sink.closed) {
      const live = this.#queries.get(keyOf(request));
      const result = typeSafe(live ? this.#writer.filled(live.request, answer) : answer);
      // An error would replace the stored data that a hook shows. Relay skips a response with only extensions.
      const keepsStore = isRendered && isUnreachable(result);
      sink.next(responseOf(keepsStore ? { data: null, extensions: result.extensions } : result));
      // The result may be older than the store, and has replaced the later pages of its list.
      if (result.data && (!isLocal(result) || live?.shown.length !== 1))
        this.#writer.rewrite((query) => query === live);
    }
    sink.complete();
  }

  #mutate(request: Request, sink: Sink): () => void {
    const layer = this.#layersByVariables.get(request.variables);
    const guess = layer?.response || layer?.updater ? this.#writer.guesses.add(layer) : undefined;
    const correct = this.#writer.beforeUpdate();
    this.#queries.mutate({ ...request, options: { ...request.options, onShown: guess?.onShown } }, (result) => {
      // A value that only the server has is best guessed by the app, so it is read before the guess ends.
      const filled = layer ? this.#writer.filled(layer.operation.request, result) : result;
      guess?.end();
      sink.next(responseOf(asSuccess(withGuessedValues(filled, layer?.response))));
      correct(result);
      sink.complete();
    });
    return () => guess?.end();
  }

  #subscribe(request: Request, sink: Sink): () => void {
    const take = (result: Result) => {
      // An error would end Relay's subscription, and the data follow once the server can be reached.
      if (isUnreachable(result)) return;
      sink.next(responseOf(result));
      this.#writer.rewrite(() => true);
    };
    return this.#queries.subscribe(request, take, sink.complete);
  }

  #forget(): void {
    this.#empty();
    // This makes a new root, which tells the hooks.
    this.commitUpdate((store) => void store.getRoot());
  }

  #empty(): void {
    // A hook whose data are missing suspends only while its query is under way. Otherwise it renders `undefined`.
    const options = { networkCacheConfig: { metadata: { awaitsNextUser: true } } };
    for (const { request } of this.#queries.all()) {
      relay
        .fetchQuery(this, request.node, request.variables, options)
        .finally(letMountedHooksSuspend())
        .subscribe({ error: ignore });
    }
    this.#writer.guesses.clear();
    const source = this.getStore().getSource();
    if (source instanceof relay.RecordSource) source.clear();
  }
}

const suspense = { users: 0, wasEnabled: false };

/** Without this flag, which all environments share, only a new hook suspends. @returns a function that restores it */
function letMountedHooksSuspend(): () => void {
  const flags = relay.RelayFeatureFlags;
  if (suspense.users++ === 0) suspense.wasEnabled = flags.ENABLE_RELAY_OPERATION_TRACKER_SUSPENSE;
  flags.ENABLE_RELAY_OPERATION_TRACKER_SUSPENSE = true;
  return () => {
    if (--suspense.users === 0) flags.ENABLE_RELAY_OPERATION_TRACKER_SUSPENSE = suspense.wasEnabled;
  };
}
