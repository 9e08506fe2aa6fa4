/**
 * TanStack Query with live queries: `useQuery(liveQueryOptions(document))` shows a result that follows the server's
 * data. A query subscribes while a component shows it. Its data stays cached, and the next component resumes from it.
 */
import {
  hashKey,
  type OmitKeyof,
  type QueryClient,
  type QueryFunction,
  type QueryFunctionContext,
  type QueryKey,
  type QueryKeyWithDataTag,
  queryOptions,
  type UseMutationOptions,
  type UseQueryOptions,
} from '@tanstack/react-query';
import { type DocumentNode, print } from 'graphql';
import { Connection, type ConnectionOptions } from '../connection/connection.ts';
import type { Query } from '../connection/documents.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { BlockedError } from '../connection/request-error.ts';
import { expectAnswer } from '../connection/retry-after.ts';
import { throwIfAborted } from '../connection/signals.ts';
import { statusOf } from '../connection/status.ts';
import { LeaveGuard } from '../storage/leave-guard.ts';
import { liveDocument, wholeDocument } from './live-document.ts';

export { Connection, type ConnectionOptions } from '../connection/connection.ts';
export { newKey as newId } from '../connection/random.ts';
export { RequestError } from '../connection/request-error.ts';

/** A `TypedDocumentNode`, as GraphQL Code Generator, gql.tada and `gql` of Apollo Client have it. */
export interface TypedDocument<Data, Variables> extends DocumentNode {
  readonly __apiType?: (variables: Variables) => Data;
  /** GraphQL Code Generator puts the id of a persisted document here. */
  readonly __meta__?: { readonly hash?: string };
}

export interface ConnectOptions extends ConnectionOptions {
  /** Sends the ids of documents instead of their texts. Each event of a list then brings the whole list. */
  readonly trustedDocuments?: boolean;
}

type Arguments<Variables> = object extends Variables ? [variables?: Variables] : [variables: Variables];

const connections = new WeakMap<QueryClient, Connection>();

/** The connections that send ids. */
const trusting = new WeakSet<Connection>();

/** @returns undefined if the connection sends texts */
function idOf(connection: Connection, document: TypedDocument<unknown, never>): Query | undefined {
  if (!trusting.has(connection)) return undefined;
  const documentId = document.__meta__?.hash;
  if (documentId !== undefined) return { documentId };
  throw new TypeError('with trustedDocuments, each document needs __meta__.hash: generate it with persistedDocuments');
}

/** Names the server to which the live queries of a QueryClient go. */
export function connect(client: QueryClient, options: ConnectOptions): Connection {
  const connection = new Connection(options);
  if (options.trustedDocuments) trusting.add(connection);
  connections.set(client, connection);
  return connection;
}

const allLive = { queryKey: ['tideline'] };

/** Empties the live queries in the cache, and loads those again that components show. */
function reset(client: QueryClient): void {
  for (const query of client.getQueryCache().findAll(allLive)) subscriptions.get(query)?.stop();
  void client.resetQueries(allLive);
}

const userChecks = new WeakMap<Connection, () => void>();

/** Resets the live queries for each new user (V25). @returns a function that checks for a new user at once */
function resetForEachUser(client: QueryClient, connection: Connection): () => void {
  const known = userChecks.get(connection);
  if (known !== undefined) return known;
  let isReset = false;
  const checkUser = () => {
    if (isReset || connections.get(client) !== connection || connection.glance() !== 'other') return;
    isReset = true;
    reset(client);
  };
  connection.onUser((_, former) => {
    if (former !== undefined && !isReset) reset(client);
    isReset = false;
  });
  // Of all options, only this function runs before a hook or `getQueryData` reads the cache.
  const defaults = client.getQueryDefaults(allLive.queryKey);
  const hash = defaults.queryKeyHashFn ?? client.getDefaultOptions().queries?.queryKeyHashFn ?? hashKey;
  const queryKeyHashFn = (key: QueryKey) => {
    checkUser();
    return hash(key);
  };
  client.setQueryDefaults(allLive.queryKey, { ...defaults, queryKeyHashFn });
  userChecks.set(connection, checkUser);
  return checkUser;
}

function connectionOf(client: QueryClient): Connection {
  const connection = connections.get(client);
  if (connection === undefined) throw new Error('this QueryClient has no server: call connect(queryClient, { url })');
  return connection;
}

type LiveQueryKey = readonly ['tideline', string, NonNullable<unknown>];

/** What `queryOptions` returns. The package is built without the library, so the compiler cannot infer that. */
type LiveQueryOptions<Data> = OmitKeyof<UseQueryOptions<Data, Error, Data, LiveQueryKey>, 'queryFn'> & {
  queryFn?: QueryFunction<Data, LiveQueryKey, never> | undefined;
} & QueryKeyWithDataTag<LiveQueryKey, Data, Error>;

/**
 * Options for `useQuery`, `useSuspenseQuery`, `prefetchQuery` and others.
 * @param document a subscription. If it selects the `nodes` of a list, only changes travel, and it resumes by a token
 */
export function liveQueryOptions<Data extends object, Variables extends object>(
  document: TypedDocument<Data, Variables>,
  ...[variables]: Arguments<Variables>
): LiveQueryOptions<Data> {
  const live = liveDocument(document);
  return queryOptions({
    queryKey: ['tideline', live.query, variables ?? {}] as const,
    queryFn: (context) => watch<Data>(document, variables ?? {}, context),
    // The server sends what changes: there is something to fetch only for a query that nobody showed meanwhile.
    staleTime: (query) => (isCurrent(query) || typeof window === 'undefined' ? Number.POSITIVE_INFINITY : 0),
    refetchOnMount: (query) => (isCurrent(query) ? false : 'always'),
    // `received` recognises data by identity.
    structuralSharing: false,
    // The connection tries again by itself.
    retry: false,
    networkMode: 'always',
  });
}

/** A mutation that has had to wait outlasts a token that expired meanwhile. One that is turned away at once fails. */
const waitingWrite: Waiting = (error, attempt) => {
  if (error instanceof BlockedError && attempt === 0) throw error;
};

/** Options for `useMutation`. The mutation ends once the live queries show what it wrote. */
export function writeOptions<Data, Variables extends object>(
  document: TypedDocument<Data, Variables>,
): UseMutationOptions<Data, Error, Variables> {
  return {
    async mutationFn(variables, { client }) {
      const connection = connectionOf(client);
      const sent = idOf(connection, document) ?? print(document);
      // Only this page has the mutation until the server answers.
      const leaving = new LeaveGuard();
      leaving.set(true);
      const request = connection.request<Data>(sent, variables, { waiting: waitingWrite });
      const { data, token } = await request.finally(() => leaving.set(false));
      if (token !== undefined) await connection.shown(token);
      return data;
    },
    networkMode: 'always',
  };
}

/** The subscription of a query; undefined for a query that does not run now. */
const subscriptions = new WeakMap<object, { readonly connection: Connection; stop(): void } | undefined>();

/** V25. Whether a query runs, and not for a former user. */
function isCurrent(query: object): boolean {
  const subscription = subscriptions.get(query);
  return subscription !== undefined && subscription.connection.glance() !== 'other';
}

/** Data that the server sent. What an app has put into the cache is not in here, and no base for further changes. */
const received = new WeakSet<object>();

/** Subscribes until no component shows the query. @returns its data after the first event */
async function watch<Data extends object>(
  document: TypedDocument<Data, never>,
  variables: object,
  { client, queryKey, signal }: QueryFunctionContext,
): Promise<Data> {
  const connection = connectionOf(client);
  const id = idOf(connection, document);
  const live = id === undefined ? liveDocument(document) : wholeDocument(document);
  const sent = id ?? live.query;
  if (typeof window === 'undefined') {
    return live.after(undefined, await connection.first<Data>(sent, variables));
  }
  const checkUser = resetForEachUser(client, connection);
  const cache = client.getQueryCache();
  const query = cache.find<Data>({ queryKey, exact: true });
  if (query === undefined) throw new Error('the query was removed from the cache');
  // The search has hashed keys, and so may have reset the query.
  throwIfAborted(signal);
  const { data: cached } = query.state;
  // The data of a query that never ran here was rendered by a server, or restored from a disk.
  const isReceived = cached !== undefined && (!subscriptions.has(query) || received.has(cached));
  let data = isReceived ? cached : undefined;
  subscriptions.get(query)?.stop();
  const ending = new AbortController();
  const unsubscribe = cache.subscribe(({ type, query: concerned }) => {
    if (concerned !== query) return;
    if (type === 'removed' || (type === 'observerRemoved' && query.getObserversCount() === 0)) stop();
  });
  const status = statusOf(connection).part();
  status.set({ loading: { loaded: 0 } });
  const stop = () => {
    status.close();
    subscriptions.set(query, undefined);
    unsubscribe();
    ending.abort();
  };
  subscriptions.set(query, { connection, stop });
  signal.addEventListener('abort', stop);

  await new Promise<void>((resolve, reject) => {
    const next = (event: Data) => {
      checkUser();
      if (ending.signal.aborted) return;
      answered();
      status.set({ loading: undefined, error: undefined });
      data = live.after(data, event);
      received.add(data);
      client.setQueryData<Data>(queryKey, data);
      resolve();
    };
    const refused = (error: unknown) => {
      stop();
      reject(error);
      // A query that had data is fetched again, and then fails with the error.
      if (query.state.fetchStatus === 'idle') void query.fetch();
    };
    // The attempts go on, and the next event takes the error away.
    const waiting: Waiting = (error) => {
      answered();
      status.set({ error });
      reject(error);
      if (query.state.fetchStatus === 'idle') query.setState({ status: 'error', error, errorUpdatedAt: Date.now() });
    };
    const answered = expectAnswer(waiting, ending.signal);
    if (cached !== undefined) answered();
    connection
      .follow(sent, () => ({ ...variables, after: live.tokenOf(data) }), next, ending.signal, { waiting })
      .catch(refused);
  });
  // More events may have come in the same turn as the first.
  if (data === undefined) throw new Error('an event has no data');
  return data;
}
