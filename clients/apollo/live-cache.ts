/**
 * Keeps Apollo's cache equal to the results of the live queries. The cache is the app's own, with its type policies.
 * Others write to it too: late results of mutations, `update` functions, `subscribeToMore`. Each such write is
 * corrected before the cache tells its watchers, so none of them sees an old value, or a row twice.
 */
import type { ApolloCache, Cache, DocumentNode, OperationVariables } from '@apollo/client';
import { print } from '@apollo/client/utilities';
import { guarded } from '../connection/store.ts';
import type { LiveQueries } from '../libraries/live-queries.ts';
import type { LiveQuery } from '../libraries/live-query.ts';
import { keyOf, type Request } from '../libraries/page.ts';

export interface ApolloRequest extends Request {
  /** With the directives and fields that only Apollo knows. */
  readonly query: DocumentNode;
  /** The `updateQuery` of `fetchMore`. */
  merge?(previous: unknown, page: { fetchMoreResult: unknown; variables: OperationVariables }): unknown;
}

export type ApolloQuery = LiveQuery<ApolloRequest>;

export const queryKey = (query: DocumentNode, variables: OperationVariables = {}): string =>
  keyOf({ text: print(query), variables });

export class LiveCache {
  readonly #cache: ApolloCache;
  readonly #queries: LiveQueries<ApolloRequest>;
  readonly #diff: ApolloCache['diff'];
  /** What the cache gave for each query after its results were written. */
  readonly #written = new WeakMap<ApolloQuery, Cache.DiffResult<unknown>>();
  #isWriting = false;

  constructor(cache: ApolloCache, queries: LiveQueries<ApolloRequest>) {
    this.#cache = cache;
    this.#queries = queries;
    this.#diff = cache.diff.bind(cache);
    const [batch, write, modify, evict] = [
      cache.batch.bind(cache),
      cache.write.bind(cache),
      cache.modify.bind(cache),
      cache.evict.bind(cache),
    ];
    cache.batch = (options) => batch({ ...options, update: (cache) => this.#corrected(() => options.update(cache)) });
    cache.write = (options) => cache.batch({ update: () => write(options) });
    cache.modify = (options) => cache.batch({ update: () => modify(options) });
    cache.evict = (options) => cache.batch({ update: () => evict(options) });
    const read = cache.read.bind(cache);
    Object.assign(cache, { read: (options: Cache.ReadOptions) => (this.#isHidden() ? null : read(options)) });
    Object.assign(cache, { diff: (options: Cache.DiffOptions) => this.#read(options) });
  }

  /** Has the next write of the cache bring the results of this query. */
  expire(query: ApolloQuery): void {
    this.#written.delete(query);
  }

  /** V25. The former user's data show to no reader. A write that is under way builds on them. */
  #isHidden(): boolean {
    return !this.#isWriting && this.#queries.isOutdated();
  }

  /** Two queries that select an object without its id displace each other in the cache. Each keeps its own result. */
  #read(options: Cache.DiffOptions): Cache.DiffResult<unknown> {
    if (this.#isHidden()) return { result: null, complete: false };
    const diff = this.#diff(options);
    const query = options.id === undefined ? this.#queries.get(queryKey(options.query, options.variables)) : undefined;
    if (query?.shown[0] === undefined) return diff;
    if (!query.shown[0].result.data) return { result: null, complete: false };
    const written = this.#written.get(query);
    return written !== undefined && (this.#isWriting || !diff.complete) ? { ...written } : diff;
  }

  #corrected<Value>(write: () => Value): Value {
    if (this.#isWriting) return write();
    this.#isWriting = true;
    try {
      return write();
    } finally {
      const queries = this.#queries.all().filter(({ loading, shown }) => loading === 0 && shown[0]?.result.data);
      // Type policies are functions of the app, which may throw.
      for (const query of queries) guarded(() => this.#correct(query));
      for (const query of queries) guarded(() => this.#note(query));
      this.#isWriting = false;
    }
  }

  #correct(query: ApolloQuery): void {
    if (this.#written.has(query) && this.#written.get(query)?.result === this.#stored(query).result) return;
    const whole = { query: query.request.query, variables: query.request.variables, overwrite: true };
    for (const [index, { request, result }] of query.shown.entries()) {
      const [{ merge, variables }, { data }] = [request, result];
      if (!data) break;
      if (merge) this.#cache.updateQuery(whole, (previous) => merge(previous, { fetchMoreResult: data, variables }));
      else this.#cache.writeQuery({ query: request.query, variables, data, overwrite: index === 0 });
    }
    this.#note(query);
  }

  #note(query: ApolloQuery): void {
    const stored = this.#stored(query);
    if (stored.complete) this.#written.set(query, stored);
  }

  #stored({ request: { query, variables } }: ApolloQuery): Cache.DiffResult<unknown> {
    return this.#diff({ query, variables, optimistic: true, returnPartialData: true });
  }
}
