/** The entry `tideline/relay`: the device client beneath Relay. */
import type {
  CacheConfig,
  ConcreteRequest,
  Disposable,
  Environment,
  EnvironmentConfig,
  GraphQLResponse,
  Observable,
  OperationDescriptor,
  RequestParameters,
  Variables,
} from 'relay-runtime';
// Node finds no named exports in this CommonJS package.
import relay from 'relay-runtime';
import type { OperationClient, Result } from '../client/types.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import { optionsIn, typesWithoutIdentity } from '../libraries/context.ts';
import { LiveQueries } from '../libraries/live-queries.ts';
import type { LiveQuery } from '../libraries/live-query.ts';
import { keyOf, type Request } from '../libraries/page.ts';
import { isLocal } from '../libraries/results.ts';

/** Those of `new Environment`. The device client is the network, and decides when the store is written. */
export type RelayOptions = Omit<EnvironmentConfig, 'network' | 'scheduler'>;

/** A Relay environment whose queries are live while they are retained, and whose operations work offline. */
export function createRelayEnvironment(client: OperationClient, options: RelayOptions = {}): Environment {
  const idOf = options.getDataID ?? usualId;
  const getDataID: typeof idOf = (value, type) => (typesWithoutIdentity.includes(type) ? undefined : idOf(value, type));
  return new LiveEnvironment(client, { ...options, getDataID });
}

/** Relay's default, which it does not export. */
const usualId: NonNullable<RelayOptions['getDataID']> = ({ id }, type) =>
  id ?? (type === 'Viewer' ? 'client:root:viewer' : undefined);

interface RelayRequest extends Request {
  readonly node: ConcreteRequest;
}

/** Each write of a connection leaves its former edges in the store, which Relay collects only when a query ends. */
const writesPerCollection = 100;

class LiveEnvironment extends relay.Environment {
  readonly #queries: LiveQueries<RelayRequest>;
  #writes = 0;

  constructor(client: OperationClient, options: RelayOptions) {
    const answer = (params: RequestParameters, variables: Variables, config: CacheConfig) =>
      this.#answer(params, variables, config);
    super({ ...options, scheduler: null, network: relay.Network.create(answer, answer) });
    this.#queries = new LiveQueries(client, { show: (changed) => this.#write(changed), forget: () => this.#forget() });
  }

  /**
   * Hooks retain their query while they are mounted, also if the store answers it and the network never hears of it.
   */
  override retain(operation: OperationDescriptor): Disposable {
    const [retained, request] = [super.retain(operation), queryOf(operation)];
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

  /** V25. A hook reads without `check` if an equal hook is mounted. React is rendering, so others hear later. */
  override lookup(selector: Parameters<Environment['lookup']>[0]): ReturnType<Environment['lookup']> {
    if (selector.owner.node.params.operationKind === 'query' && this.#queries.isOutdated()) this.#empty();
    return super.lookup(selector);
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
      return super
        .execute(config)
        .do({
          next() {
            isLoaded = true;
          },
        })
        .finally(() => {
          // A query that a hook has retained meanwhile shows a page of its own.
          for (const end of ends) end(isLoaded && !this.#queries.get(keyOf(request)));
        })
        .subscribe(sink);
    });
  }

  /** The device shows the write itself. A guess on top of that would show it twice. */
  override executeMutation(config: Parameters<Environment['executeMutation']>[0]): Observable<GraphQLResponse> {
    return super.executeMutation({ ...config, optimisticResponse: null, optimisticUpdater: null });
  }

  #answer(params: RequestParameters, variables: Variables, config: CacheConfig): Observable<GraphQLResponse> {
    return relay.Observable.create((sink) => {
      const request = requestOf(params, variables, config);
      if (request === undefined) return sink.error(withoutText(params));
      const live = () => this.#queries.get(keyOf(request));
      const awaited = config.metadata?.awaitsNextUser ? live() : undefined;
      if (awaited !== undefined) {
        return this.#queries.whenShown(awaited, () => {
          // An equal `fetchQuery` of the app shares this request, and needs its result.
          const [first] = awaited.shown;
          if (first !== undefined) sink.next(responseOf(first.result));
          sink.complete();
        });
      }

      const next = (result: Result) => {
        sink.next(responseOf(result));
        // The result may be older than the store, and an updater may have added a row that is there already.
        if (!isLocal(result) || live()?.shown.length !== 1) this.#write();
      };
      if (params.operationKind === 'subscription') {
        // An error would end Relay's subscription, and the data follow once the server can be reached.
        const take = (result: Result) => result.errors?.[0]?.extensions?.code !== 'NOT_SYNCED' && next(result);
        return this.#queries.subscribe(request, take, sink.complete);
      }
      return this.#queries[params.operationKind === 'query' ? 'query' : 'mutate'](request, (result) => {
        next(result);
        sink.complete();
      });
    });
  }

  /**
   * Queries share records and connections, so all behind a changed one are written too.
   * @param changed by default all
   */
  #write(changed?: ReadonlySet<LiveQuery<RelayRequest>>): void {
    const queries = this.#queries.all().filter(({ loading }) => loading === 0);
    const first = queries.findIndex((query) => changed?.has(query) ?? true);
    for (const { request, result } of queries.slice(first).flatMap(({ shown }) => shown)) {
      if (!result.data) continue;
      const operation = relay.createOperationDescriptor(request.node, request.variables);
      this.executeWithSource({ operation, source: relay.Observable.from(responseOf(result)) }).subscribe({});
    }
    const store = this.getStore();
    const isDue = ++this.#writes % writesPerCollection === 0;
    if (isDue && 'scheduleGC' in store && typeof store.scheduleGC === 'function') store.scheduleGC();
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
        .subscribe({ error: () => undefined });
    }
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

/** Undefined if the compiler has left the text out. */
function requestOf(
  { id, text }: RequestParameters,
  variables: Variables,
  config?: CacheConfig | null,
): Request | undefined {
  const options = optionsIn({ documentId: id, ...config?.metadata });
  return text ? { document: text, text, variables, options } : undefined;
}

function queryOf({ request: { node, variables, cacheConfig } }: OperationDescriptor): RelayRequest | undefined {
  const request = node.params.operationKind === 'query' ? requestOf(node.params, variables, cacheConfig) : undefined;
  return request && { ...request, node };
}

/** Relay writes into `extensions`. The cast holds because its types differ from GraphQL's only in being mutable. */
const responseOf = (result: Result) => ({ ...result, extensions: { ...result.extensions } }) as GraphQLResponse;

function withoutText({ name }: RequestParameters): RequestError {
  const remedy =
    "in the compiler's persistConfig, set include_query_text (beside file) or includeQueryText (beside url)";
  return new RequestError(finalErrors('BAD_USER_INPUT', `the device needs the text of ${name} to run it: ${remedy}`));
}
