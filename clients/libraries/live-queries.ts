/**
 * The device client beneath a library with a normalized cache. Such a library wants one answer to each request, and
 * takes later changes from its cache. So each query that is in use has a watch, whose results go into the cache.
 * All that one transaction changes reaches the library in one synchronous run.
 */

import { libraryLimits } from '../../common/limits/libraries.ts';
import type { OperationClient, Result } from '../client/api/types.ts';
import { guarded } from '../connection/store.ts';
import { withMissingAsHoles } from './holes.ts';
import { LeftQueries } from './left-queries.ts';
import { LiveQuery } from './live-query.ts';
import { keyOf, Page, type Request, type Source } from './page.ts';
import { isLocal, isNotSynced, isSuperseded, lacksNonNull, type PageResult } from './results.ts';
import type { Size } from './sizes.ts';

interface LibraryCache<Sent extends Request> {
  show(changed: ReadonlySet<LiveQuery<Sent>>): void;
  /** Writes a query that is no longer used, and leaves those in use as they are. */
  fill(left: LiveQuery<Sent>): void;
  /** Drops all data, because they are those of another user. */
  forget(): void;
}

type Deliver = (result: PageResult) => void;

export class LiveQueries<Sent extends Request> {
  readonly #client: OperationClient;
  readonly #cache: LibraryCache<Sent>;
  readonly #queriesByKey = new Map<string, LiveQuery<Sent>>();
  readonly #unusedByKey = new Map<string, LiveQuery<Sent>>();
  readonly #left = new LeftQueries<Sent>((key, query) => this.#putAway(key, query));
  /** What the library is told once the cache is current. */
  readonly #deliveries: (() => void)[] = [];
  #lastQueued: Promise<unknown> = Promise.resolve();
  #isScheduled = false;
  #hasAnswered = false;
  #userChanges = 0;

  constructor(client: OperationClient, cache: LibraryCache<Sent>) {
    this.#client = client;
    this.#cache = cache;
    const userLeft = () => {
      this.#userChanges += 1;
      this.#forget();
    };
    client.onClear(userLeft);
    client.connection.onUser((_, former) => {
      // Until the client knows its user, it answers for the one whose data it has.
      if (former !== undefined || this.#hasAnswered) userLeft();
    });
  }

  get(key: string): LiveQuery<Sent> | undefined {
    return this.#queriesByKey.get(key);
  }

  get userChanges(): number {
    return this.#userChanges;
  }

  /** V25. Whether the cache is that of a former user, and is about to be emptied. */
  isOutdated(): boolean {
    return this.#client.connection.glance() === 'other';
  }

  /** Resolves once the cache belongs to the current user (V25). Returns undefined if it is known to already. */
  lookAtUser(): Promise<unknown> | undefined {
    const { connection } = this.#client;
    return connection.glance() === 'same' ? undefined : connection.presentUser();
  }

  /**
   * In the order in which to write them. The server's results lack unsent writes, and a result without a non-null value
   * leaves new rows out. So the device's complete results come last.
   */
  all(): readonly LiveQuery<Sent>[] {
    const rank = ({ shown }: LiveQuery<Sent>) => {
      if (isSuperseded(shown[0]?.result)) return 0;
      if (!shown.every(({ result }) => isLocal(result))) return 1;
      return shown.some(({ result }) => lacksNonNull(result)) ? 2 : 3;
    };
    return [...this.#queriesByKey.values()].sort((one, other) => rank(one) - rank(other));
  }

  /** Keeps a query live. @returns a function to call once, when the query is no longer used */
  retain(key: string, request: Sent): () => void {
    const newPage = (request: Sent) => new Page(this.#client, request, this.#schedule);
    const unused = this.#left.end(key) ?? this.#unusedByKey.get(key);
    const query = this.get(key) ?? unused ?? new LiveQuery(request, newPage);
    this.#unusedByKey.delete(key);
    this.#queriesByKey.set(key, query);
    if (query.users++ === 0) query.start(request);
    else void this.lookAtUser();
    return () => {
      if (--query.users > 0) return;
      this.#queriesByKey.delete(key);
      this.#left.add(key, query);
      this.#schedule();
    };
  }

  /** Adds a page that the library begins to load. @returns a function to call once it has the page, or has failed */
  addPage(query: LiveQuery<Sent>, request: Sent): (isLoaded: boolean) => void {
    const end = query.load(request);
    return (isLoaded) => {
      end(isLoaded);
      this.#schedule();
    };
  }

  /** From now on, no new row pushes another out of this list of the query's first page. */
  keepRows(query: LiveQuery<Sent>, size: Size): void {
    query.keepRows(size);
    this.#schedule();
  }

  /** Answers a query once, from its watch if it has one. @returns a function that cancels */
  query(request: Request, deliver: Deliver): () => void {
    const key = keyOf(request);
    const watched = () =>
      this.all()
        .flatMap(({ pages }) => pages)
        .find((page) => page.key === key);
    let isWanted = true;
    const answer = () => {
      if (!isWanted) return;
      const page = watched();
      if (page === undefined) this.#execute(request, (result, isSameUser) => (isSameUser ? deliver(result) : answer()));
      else if (page.answer === undefined) this.#deliveries.push(answer);
      else deliver(page.answer);
    };
    const page = watched();
    const isFresh = request.options.fresh === true;
    // An app also refetches what is not live at the server, such as a custom query.
    const isOld = page?.answer ? isFresh || !isLocal(page.answer) : isFresh && !page?.isFresh;
    if (isOld) page?.refresh(isFresh);
    // Without a watch, the client looks at the token itself.
    const look = page && this.lookAtUser();
    if (look === undefined) this.#deliver(answer);
    else void look.then(() => this.#deliver(answer));
    return () => {
      isWanted = false;
    };
  }

  mutate(request: Request, deliver: Deliver): void {
    this.#execute({ ...request, source: this.#inOrder(request) }, (result, isSameUser) => {
      deliver(withMissingAsHoles(result));
      // The caller is owed the result, but the cache must not keep it.
      if (!isSameUser) this.#forget();
    });
  }

  subscribe(
    { document, variables, options, source = this.#client }: Request,
    deliver: Deliver,
    end: () => void,
  ): () => void {
    const take = (result: Result) => {
      const userChanges = this.#userChanges;
      this.#deliver(() => userChanges === this.#userChanges && deliver(result));
    };
    return source.watch(document, variables, take, { ...options, onEnd: () => this.#deliver(end) });
  }

  /** For a result that the library gets from the client itself. @param userChanges from when it asked */
  passAround(userChanges: number, deliver: () => void): void {
    this.#hasAnswered = true;
    deliver();
    if (userChanges !== this.#userChanges) this.#forget();
  }

  /** Calls back once a query shows data, is refused, or is no longer used. */
  whenShown(query: LiveQuery<Sent>, call: () => void): void {
    const result = query.shown[0]?.result;
    const isFinal = result?.data || result?.errors?.some((error) => !isNotSynced(error));
    if (query.users === 0 || (isFinal && !this.isOutdated())) call();
    else this.#deliveries.push(() => this.whenShown(query, call));
  }

  #execute(
    { document, variables, options, source = this.#client }: Request,
    deliver: (result: Result, isSameUser: boolean) => void,
  ): void {
    const userChanges = this.#userChanges;
    void source.execute(document, variables, options).then((result) => {
      this.#hasAnswered = true;
      this.#deliver(() => deliver(result, userChanges === this.#userChanges));
    });
  }

  /**
   * The server's results of queued mutations may overtake each other, and an earlier guess would then hide a later
   * row.
   */
  #inOrder({ source = this.#client }: Request): Source {
    const execute: Source['execute'] = (document, variables, options) => {
      let earlier: Promise<unknown> | undefined;
      const onShown = () => {
        // A link that retries shows the mutation again.
        earlier ??= this.#lastQueued;
        this.#lastQueued = answered;
        options.onShown?.();
      };
      const answered = source.execute(document, variables, { ...options, onShown }).then(async (result) => {
        if (result.extensions.source === 'server') await earlier;
        return result;
      });
      return answered;
    };
    return { execute, watch: source.watch };
  }

  #putAway(key: string, query: LiveQuery<Sent>): void {
    query.stop();
    if (query.isExtended) this.#unusedByKey.set(key, query);
    for (const old of [...this.#unusedByKey.keys()].slice(0, -libraryLimits.rememberedLists))
      this.#unusedByKey.delete(old);
  }

  #forget(): void {
    this.#left.clear();
    this.#unusedByKey.clear();
    for (const query of this.all()) query.reset();
    guarded(() => this.#cache.forget());
  }

  #deliver(delivery: () => void): void {
    this.#deliveries.push(delivery);
    this.#schedule();
  }

  readonly #schedule = (): void => {
    if (!this.#isScheduled) queueMicrotask(() => this.#flush());
    this.#isScheduled = true;
  };

  #flush(): void {
    this.#isScheduled = false;
    const queries = this.all().filter(({ loading }) => loading === 0);
    for (const query of queries) query.follow();
    if (queries.some(({ isMoving }) => isMoving)) return;
    const changed = new Set(queries.filter((query) => query.advance()));
    this.#hasAnswered ||= changed.size > 0;
    if (changed.size > 0) guarded(() => this.#cache.show(changed));
    this.#left.follow((query) => guarded(() => this.#cache.fill(query)));
    for (const delivery of this.#deliveries.splice(0)) guarded(delivery);
  }
}
