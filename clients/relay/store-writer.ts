/** Writes the results of live queries into Relay's store, around the app's own updates. */
import type { Environment, EnvironmentConfig } from 'relay-runtime';
import relay from 'relay-runtime';
import type { OperationClient, Result } from '../client/api/types.ts';
import { isContainer, partsOf } from '../libraries/data.ts';
import { typeSafe, withKnownValues } from '../libraries/holes.ts';
import type { LiveQueries } from '../libraries/live-queries.ts';
import type { LiveQuery } from '../libraries/live-query.ts';
import { isLocal, type PageResult } from '../libraries/results.ts';
import { syntaxOfRequest } from '../libraries/syntax.ts';
import { afterVerdicts } from '../libraries/verdicts.ts';
import { fullConnectionsOf } from './connections.ts';
import { Guesses } from './guesses.ts';
import { type RelayRequest, responseOf } from './requests.ts';
import { storedValueAt } from './stored-values.ts';

type Query = LiveQuery<RelayRequest>;
type Operation = Pick<RelayRequest, 'node' | 'variables'>;
type GetDataID = NonNullable<EnvironmentConfig['getDataID']>;

/** Each write of a connection leaves its former edges in the store, which Relay collects only when a query ends. */
const writesPerCollection = 100;

const isOnDevice = ({ shown }: Query) => isLocal(shown[0]?.result);
const hasEmptyList = ({ data }: Result) =>
  partsOf(data, 'skip lists').some(({ value }) => Array.isArray(value) && value.length === 0);
const operationOf = ({ node, variables }: Operation) => relay.createOperationDescriptor(node, variables);

export class StoreWriter {
  readonly guesses: Guesses;
  readonly #environment: Environment;
  readonly #queries: LiveQueries<RelayRequest>;
  readonly #getDataID: GetDataID;
  readonly #rewriteLater: (result: Result) => Promise<void>;
  readonly #unwritten = new WeakSet<Query>();
  /**
   * The queries that have changed since the device showed a guessed mutation, each with the device's last pages. Those
   * also cover the guess while a result of the server waits, as when the storage has failed during the mutation.
   */
  readonly #covering = new Map<Query, Query['shown']>();
  /** The results that queries showed when an updater ran. Those of the server may lack its mutation. */
  readonly #beforeUpdater = new WeakSet<Query['shown']>();
  #writes = 0;

  constructor(
    environment: Environment,
    client: OperationClient,
    queries: LiveQueries<RelayRequest>,
    getDataID: GetDataID,
  ) {
    this.#environment = environment;
    this.#queries = queries;
    this.#getDataID = getDataID;
    this.#rewriteLater = afterVerdicts(client, () => this.rewrite(() => true));
    this.guesses = new Guesses(environment, () => this.rewrite(() => false));
  }

  show(changed: ReadonlySet<Query>): void {
    for (const query of changed) {
      this.#unwritten.add(query);
      for (const size of fullConnectionsOf(query)) this.#queries.keepRows(query, size);
    }
    const covering = this.guesses.needCover ? [...changed].filter(isOnDevice) : [];
    for (const query of covering) this.#covering.set(query, query.shown);
    const due = new Set([...changed].filter((query) => !this.guesses.holdsBack(isOnDevice(query))));
    this.#write((query) => due.has(query));
  }

  /** Renews an unused query. It may share a connection with a query in use, which must win. */
  fill(left: Query): void {
    this.#publish([left]);
    this.rewrite(() => true);
  }

  /** Writes the device's results again, and of the server's results the new and the chosen ones. */
  rewrite(isChosen: (query: Query) => boolean): void {
    this.#write((query) => isOnDevice(query) || this.#unwritten.has(query) || isChosen(query));
  }

  /**
   * A mutation's updater may repeat what a live result already contains. An earlier result of the server lacks the
   * mutation, and must not undo the updater.
   * @returns a function to call after the updater
   */
  beforeUpdate(): (result: Result) => void {
    const earlier = new Set(this.#queries.all().map(({ shown }) => shown));
    return (result) => {
      for (const { shown } of this.#queries.all()) this.#beforeUpdater.add(shown);
      this.rewrite(({ shown }) => !earlier.has(shown));
      if (!this.#queries.all().every(isOnDevice)) void this.#rewriteLater(result);
    };
  }

  /** The result, with the store's values for the fields that the device lacks. */
  filled(request: Operation, result: PageResult): PageResult {
    if (result.errors === undefined) return result;
    const operation = operationOf(request);
    const idOf = (value: unknown, type: unknown) =>
      isContainer(value) ? this.#getDataID(value, String(type)) : undefined;
    return withKnownValues(result, (path) => storedValueAt(this.#environment, operation, result.data, path, idOf));
  }

  /** Queries share records and connections, so all behind a due query are written too. */
  #write(isDue: (query: Query) => boolean): void {
    const queries = this.#queries.all().filter((query) => query.loading === 0 && !this.#mayUndoUpdater(query));
    const first = queries.findIndex(isDue);
    const written = first < 0 ? [] : queries.slice(first);
    this.guesses.cover([]);
    for (const query of written) this.#unwritten.delete(query);
    this.#publish(written);
    if (written.some(isOnDevice)) this.#publish(queries.filter((query) => this.#lacksValues(query)));
    this.#coverGuesses(queries);
    const store = this.#environment.getStore();
    const collects = ++this.#writes % writesPerCollection === 0;
    if (collects && 'scheduleGC' in store && typeof store.scheduleGC === 'function') store.scheduleGC();
  }

  /** A new row moves each later page, which takes the server a round trip per page. The query is written after that. */
  #mayUndoUpdater(query: Query): boolean {
    return this.#beforeUpdater.has(query.shown) && query.awaitsPage && !isOnDevice(query);
  }

  #publish(queries: readonly Query[]): void {
    for (const { operation, result } of this.#payloadsOf(queries.flatMap(({ shown }) => shown))) {
      const source = relay.Observable.from(responseOf(result));
      this.#environment.executeWithSource({ operation, source }).subscribe({});
    }
  }

  /** The device may have added a row to a list that this query shares, before the server has sent its values. */
  #lacksValues(query: Query): boolean {
    const result = query.shown[0]?.result;
    if (!result?.data) return false;
    // The device answers an empty list even if its rows would need the server.
    const mayNeedServer = !isOnDevice(query) || result.extensions.stale || result.errors || hasEmptyList(result);
    if (!mayNeedServer) return false;
    return this.#environment.check(operationOf(query.request)).status === 'missing';
  }

  #coverGuesses(all: readonly Query[]): void {
    if (!this.guesses.needCover) this.#covering.clear();
    const heldPagesOf = (query: Query) => (this.#unwritten.has(query) ? this.#covering.get(query) : undefined);
    const pagesOf = (query: Query) => (isOnDevice(query) ? query.shown : heldPagesOf(query));
    const queries = all.filter(pagesOf);
    const first = queries.findIndex((query) => this.#covering.has(query));
    if (first < 0) return;
    // A later query, such as a refetch, may have replaced a connection of a changed query.
    const isDue = (query: Query) => this.#covering.has(query) || syntaxOfRequest(query.request).fields.has('pageInfo');
    const covers = this.#payloadsOf(
      queries
        .slice(first)
        .filter(isDue)
        .flatMap((query) => pagesOf(query) ?? []),
    );
    this.guesses.cover(covers.map(({ operation, result }) => ({ operation, response: result.data, updater: null })));
  }

  #payloadsOf(pages: Query['shown']) {
    return pages
      .map(({ request, result }) => ({
        operation: operationOf(request),
        result: typeSafe(this.filled(request, result)),
      }))
      .filter(({ result }) => result.data);
  }
}
