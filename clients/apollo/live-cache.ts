/**
 * Writes the results of live queries into the app's own cache, to which the app and Apollo write too.
 *
 * Another write stays visible until the query's next result, unless it is an echo: a late result or an `update`
 * function that repeats what the query already shows. The query never shows an echo, and the cache is repaired. An
 * optimistic response shows in a query only until the mutation's real effect does.
 */
import type { ApolloCache, ApolloClient, Cache, InMemoryCache } from '@apollo/client';
import { parse } from 'graphql';
import { memoized } from '../../common/memoized.ts';
import type { Result } from '../client/api/types.ts';
import { guarded } from '../connection/store.ts';
import { typesWithoutIdentity } from '../libraries/context.ts';
import { jsonOf, repeatedRows } from '../libraries/data.ts';
import type { LiveQueries } from '../libraries/live-queries.ts';
import type { ShownPage } from '../libraries/paged-list.ts';
import { isLocal, isSuperseded, isUnreachable, lacksNonNull } from '../libraries/results.ts';
import { Placeholders } from './placeholders.ts';
import type { ApolloQuery, ApolloRequest, Selection } from './requests.ts';

type Diff = Cache.DiffResult<unknown>;

/** Whether a write that has changed a query is an echo for that query. */
export type EchoTest = (query: ApolloQuery, isComplete: boolean) => boolean;

/** A mutation that is under way with an optimistic response. */
export interface Guess {
  hasEffect: boolean;
  /** Whether the query has had a result since the mutation began. */
  hasChanged(query: ApolloQuery): boolean;
}

/** What the cache must know of the observables that show a query. */
interface Readers {
  isWritable(query: ApolloQuery): boolean;
  /** Whether all of them accept a null in a non-null field, beside its error. */
  takeErrors(query: ApolloQuery): boolean;
  /** The data to write for a page of the query. */
  dataOf(query: ApolloQuery, page: ShownPage<ApolloRequest>): Result['data'];
}

interface Entry {
  /** The results that were written. */
  readonly shown: ApolloQuery['shown'];
  /** What the cache gave after the last repair. */
  seen: unknown;
  /** Two queries that select an object without its id displace each other in the cache. Each keeps its own result. */
  whole: Diff | undefined;
  /** The result of another operation has changed the query since. */
  isEdited: boolean;
}

/** A mutation behind an upload may wait for hours, and the server's lists must stay live meanwhile. */
const holdMilliseconds = 3_000;

const missing = (): Diff => ({ result: null, complete: false });

/** The cache gives the same object for an unchanged result. */
const jsonOnce = memoized<object, string>(jsonOf);
const textOf = ({ result }: Diff) => result && jsonOnce(result);

const typename = parse('{ __typename }');

export const isOnDevice = ({ shown }: ApolloQuery): boolean => shown.every(({ result }) => isLocal(result));

export class LiveCache {
  readonly guesses = new Set<Guess>();
  readonly placeholders: Placeholders = new Placeholders();
  readonly #apollo: ApolloClient;
  readonly #queries: LiveQueries<ApolloRequest>;
  readonly #readers: Readers;
  readonly #diff: ApolloCache['diff'];
  readonly #echoTests = new Set<EchoTest>();
  #entries = new WeakMap<ApolloQuery, Entry>();
  /** The queries that had an optimistic layer when a task ended. By then, the device has shown its own effect. */
  #guessed = new Set<ApolloQuery>();
  /** Watchers have been told something else than they would be told now. */
  #mustTellAgain = false;
  #lastCalls: (() => void)[] | undefined;
  #isWriting = false;
  #isScheduled = false;
  #holding: ReturnType<typeof setTimeout> | undefined;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(apollo: ApolloClient, queries: LiveQueries<ApolloRequest>, readers: Readers) {
    this.#apollo = apollo;
    this.#queries = queries;
    this.#readers = readers;
    this.#diff = apollo.cache.diff.bind(apollo.cache);
    const { policies }: ApolloCache & Partial<Pick<InMemoryCache, 'policies'>> = apollo.cache;
    for (const type of typesWithoutIdentity) policies?.addTypePolicies({ [type]: { keyFields: false } });
  }

  /**
   * Whether the cache holds a previous user's data, which no read may return (V25). A running write still needs them.
   */
  get isHidden(): boolean {
    return !this.#isWriting && this.#queries.isOutdated();
  }

  /** What the cache has, whatever the query shows. */
  stored({ query, variables }: Selection, optimistic = false): Diff {
    return this.#diff({ query, variables, optimistic, returnPartialData: true });
  }

  /** What a query shows. Apollo asks after each write that touches the query. */
  diff(options: Cache.DiffOptions, query: ApolloQuery | undefined): Diff {
    if (this.isHidden) return missing();
    const first = query?.shown[0]?.result;
    if (first && !first.data && !isUnreachable(first)) return missing();
    const entry = query && first?.data && this.#entries.get(query);
    const diff = this.#diff(options);
    if (entry) return this.#liveDiff(query, entry, diff);
    return !options.id && this.#mayNotShow(diff.result, query) ? missing() : diff;
  }

  /** What a query shows whose result this class has written. @param diff what the cache would show */
  #liveDiff(query: ApolloQuery, entry: Entry, diff: Diff): Diff {
    const stored = this.stored(query.request);
    const isChanged = stored.result !== entry.seen;
    if (!this.#isWriting) this.#schedule();
    const isEcho = isChanged && this.#isEcho(query, entry, stored);
    this.#mustTellAgain ||= isEcho;
    if (entry.whole && (isEcho || (!isChanged && !stored.complete))) return { ...entry.whole };
    const shown = this.#showsLayers(query) ? diff : stored;
    return this.#mayNotShow(shown.result, query) ? { ...(entry.whole ?? missing()) } : shown;
  }

  /** Runs a write of Apollo's, and repairs its echoes. */
  echo(isEcho: EchoTest, write: () => void): void {
    this.#echoTests.add(isEcho);
    guarded(write);
    this.repair();
    this.#echoTests.delete(isEcho);
  }

  /** The same, also for what the app writes in answer, as in `onCompleted`. */
  echoForThisTask(isEcho: EchoTest, write: () => void): void {
    this.echo(isEcho, write);
    this.#echoTests.add(isEcho);
    this.#schedule();
  }

  /** Renews an unused query that the cache could answer. It may share a field with a query in use, which must win. */
  fill(left: ApolloQuery): void {
    if (!this.stored(left.request).complete) return;
    this.echo(
      () => true,
      () => this.#write(left),
    );
  }

  /** The server's next results may lack a queued mutation, and would take its `update` back for a moment. */
  holdEdits(): void {
    this.#holding ??= setTimeout(() => this.releaseEdits(), holdMilliseconds);
  }

  releaseEdits(): void {
    clearTimeout(this.#holding);
    this.#holding = undefined;
    this.repair();
  }

  isEdited(query: ApolloQuery): boolean {
    return this.#entries.get(query)?.isEdited === true;
  }

  /** Has the next repair write a query again. @param query by default, all */
  expire(query?: ApolloQuery): void {
    if (query) this.#entries.delete(query);
    else this.#entries = new WeakMap();
  }

  /** Writes new results, and the queries that have an echo. All observables hear of it at once. */
  repair(): void {
    const { cache } = this.#apollo;
    const queries = this.#queries.all().filter((query) => query.loading === 0 && this.#readers.isWritable(query));
    const due = new Set<ApolloQuery>();
    // Type policies are functions of the app, which may throw.
    const each = (call: (query: ApolloQuery) => unknown) => {
      for (const query of queries) guarded(() => call(query));
    };
    each((query) => this.#review(query) && due.add(query));
    if (due.size === 0 && !this.#mustTellAgain) return;
    const hasSuperseded = [...due].some(({ shown }) => isSuperseded(shown[0]?.result));
    const mustWin = (query: ApolloQuery) => (hasSuperseded || isOnDevice(query)) && this.#isOverwritten(query);
    const update = () => {
      // The device's results come last, and win over the server's, which lack unsent writes.
      each((query) => (due.has(query) || mustWin(query)) && this.#write(query));
      if (this.#mustTellAgain) cache.modify({ fields: (_, { INVALIDATE }) => INVALIDATE });
      this.#mustTellAgain = false;
      each((query) => this.#note(query));
    };
    this.#isWriting = true;
    guarded(() => cache.batch({ update }));
    this.#isWriting = false;
    // A write through the client tells all observables at once. After a write to the cache, each has its own timer.
    this.together(() => this.#apollo.writeQuery({ query: typename, data: { __typename: 'Query' } }));
  }

  /** Runs writes that React must show in one render. */
  together(write: () => void): void {
    const isOutermost = this.#lastCalls === undefined;
    const calls = this.#lastCalls ?? [];
    this.#lastCalls = calls;
    guarded(write);
    if (!isOutermost) return;
    this.#lastCalls = undefined;
    for (const call of calls) call();
  }

  /** Calls at the end of `together`, or else at once. */
  callLast(call: () => void): void {
    if (this.#lastCalls) this.#lastCalls.push(call);
    else call();
  }

  /** Accepts what others have written, unless it is an echo. @returns whether the query must be written */
  #review(query: ApolloQuery): boolean {
    const entry = this.#entries.get(query);
    if (entry === undefined) return true;
    const stored = this.stored(query.request);
    if (stored.result !== entry.seen) {
      if (this.#isEcho(query, entry, stored)) return true;
      entry.isEdited ||= this.#echoTests.size > 0;
      entry.seen = stored.result;
      // After an eviction, Apollo asks the server again.
      entry.whole = stored.complete ? stored : undefined;
    }
    const awaitsServer = this.#holding !== undefined && entry.isEdited && !isOnDevice(query);
    return entry.shown !== query.shown && !awaitsServer && !this.#isHeld(query);
  }

  #isEcho(query: ApolloQuery, { whole, shown }: Entry, { result, complete = false }: Diff): boolean {
    if (repeatedRows(result) > repeatedRows(whole?.result)) return true;
    if (this.#mayNotShow(result, query)) return true;
    if (query.loading > 0 || shown !== query.shown) return false;
    return (!complete && isOnDevice(query)) || [...this.#echoTests].some((isEcho) => isEcho(query, complete));
  }

  /** Whether the cache has a placeholder where the query needs a value. A complete result has replaced them all. */
  #mayNotShow(result: unknown, query: ApolloQuery | undefined): boolean {
    if (query === undefined) return this.placeholders.areIn(result);
    const isComplete = query.shown[0]?.result.data && !query.shown.some((page) => lacksNonNull(page.result));
    return !isComplete && !this.#readers.takeErrors(query) && this.placeholders.areIn(result);
  }

  #isOverwritten(query: ApolloQuery): boolean {
    const entry = this.#entries.get(query);
    return entry?.shown === query.shown && this.stored(query.request).result !== entry.seen;
  }

  #write(query: ApolloQuery): void {
    const { cache } = this.#apollo;
    const { shown } = query;
    const list = { query: query.request.query, variables: query.request.variables, overwrite: true };
    const pages = shown.map((page) => ({ ...page.request, data: this.#readers.dataOf(query, page) }));
    this.#entries.set(query, { shown, seen: undefined, whole: undefined, isEdited: false });
    for (const [index, { query, variables, merge, data }] of pages.entries()) {
      if (!data) break;
      if (merge) cache.updateQuery(list, (previous) => merge(previous, { fetchMoreResult: data, variables }));
      else cache.writeQuery({ query, variables, data, overwrite: index === 0 });
    }
    this.#note(query);
  }

  #note(query: ApolloQuery): void {
    const entry = this.#entries.get(query);
    if (entry === undefined) return;
    const stored = this.stored(query.request);
    entry.seen = stored.result;
    if (stored.complete) entry.whole = stored;
  }

  #showsLayers(query: ApolloQuery): boolean {
    return !isOnDevice(query) || (this.#guessed.has(query) && this.#needsGuess(query));
  }

  /** Without a mutation, the layer is the app's own. */
  #needsGuess(query: ApolloQuery): boolean {
    const isNeeded = ({ hasEffect, hasChanged }: Guess) => !hasEffect || !hasChanged(query);
    return this.guesses.size === 0 || [...this.guesses].some(isNeeded);
  }

  /** Apollo runs an optimistic `update` again when another mutation ends, so the real row must not lie beneath it. */
  #isHeld(query: ApolloQuery): boolean {
    return this.guesses.size > 0 && this.#showsLayers(query) && this.#hasLayer(query);
  }

  #hasLayer({ request }: ApolloQuery): boolean {
    return textOf(this.stored(request, true)) !== textOf(this.stored(request));
  }

  #schedule(): void {
    this.#timer ??= setTimeout(() => guarded(() => this.#endTask()), 0);
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      guarded(() => this.repair());
      this.#isScheduled = false;
    });
  }

  #endTask(): void {
    const former = this.#guessed;
    this.#timer = undefined;
    this.#echoTests.clear();
    this.#guessed = new Set(
      this.#queries.all().filter((query) => isOnDevice(query) && this.#needsGuess(query) && this.#hasLayer(query)),
    );
    this.#mustTellAgain ||= [...this.#guessed].some((query) => !former.has(query));
    this.repair();
  }
}
