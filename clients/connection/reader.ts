/**
 * Keeps an adapter's copy of a collection up to date.
 *
 * It reads pages of `changes` from the copy's token, and then resumes a live query from the last page's token. It does
 * the same after each lost connection, so no row travels twice, and an interrupted load continues. It reports the
 * load's progress, and ends if the server gives a permanent error.
 *
 * Each page is handed over as it arrives. But if the server restarts the copy, a client that has rows keeps them until
 * the new ones are complete.
 */

import { ignore } from '../../common/ignore.ts';
import { collectionDocuments } from './collection-documents.ts';
import type { Connection, RequestOptions } from './connection.ts';
import type { Waiting } from './endpoint.ts';
import type { Filter } from './filter.ts';
import type { Renamed } from './renamed.ts';
import { loadErrorOf, RequestError, raise } from './request-error.ts';
import { expectAnswer } from './retry-after.ts';
import {
  changeOfEvent,
  changeOfPage,
  JoinedChanges,
  type Keyed,
  type LiveEvent,
  type Page,
  type RowChange,
} from './row-change.ts';
import { noteShown } from './shown-tokens.ts';
import { anySignal } from './signals.ts';
import type { Status } from './status.ts';
import type { User } from './users.ts';

export interface Source {
  readonly connection: Connection;
  /** The name of the collection on the server. */
  readonly collection: string;
  readonly where?: Filter | undefined;
  /** For the adapter that shows the rows. A reader hands them over as they are stored. */
  readonly renamed?: Renamed | undefined;
}

/** How far a copy is. A client stores it with the rows. */
export interface Tokens {
  /** Of the newest change. A replica that started later may not be able to tell what came after it. */
  readonly newest: string;
  /** Of the last page of `changes`. All replicas know it for 30 days. */
  readonly lasting: string;
  /** Only while pages are missing: no row is older than this state. Without it, all rows show that of `newest`. */
  readonly oldest?: string;
  /** Only while pages are missing: how many rows those before have brought. */
  readonly loaded?: number;
}

export interface ReaderOptions<Row> {
  /** Undefined if the client has no rows. */
  readonly tokens: Tokens | undefined;
  /** Whether it shows rows all the same, which the load replaces. */
  readonly hasRows?: boolean;
  /** Whether the user does not see these rows. */
  readonly isHidden?: boolean;
  /** Waits until this user is signed in. */
  readonly user: User | undefined;
  readonly signal: AbortSignal;
  /** The reader reports `loading` and `error` in a part of it, until the signal ends. */
  readonly status: Status;
  /** Is told why the reader waits. It goes on, unless this throws. */
  readonly waiting?: Waiting;
  /** Is awaited before the first page, and again after each lost connection. */
  readonly connecting?: () => Promise<void>;
  /** Takes each change. If it returns a promise, the next page waits for that, and events are joined meanwhile. */
  next(change: RowChange<Row>, tokens: Tokens): void | Promise<void>;
}

/** The first page is small, to be shown soon, and because a client pays for its size even if nothing has changed. */
const pageSizes = { first: 250, most: 2_000 };

const tooMuch: ReadonlySet<string> = new Set(['PAYLOAD_TOO_LARGE', 'OPERATION_TOO_COSTLY']);

export class Reader<Row extends Keyed> {
  readonly #source: Source;
  readonly #options: ReaderOptions<Row>;
  readonly #status: Status;
  /** Of the last change that was read. */
  #tokens: Tokens | undefined;
  /** What was read and not handed over yet. */
  #held: JoinedChanges<Row> | undefined;
  /** Whether that is the incomplete replacement of a copy. */
  #isReplacing = false;
  /** Settles once `next` has taken all that is due; undefined if it has. */
  #handing: Promise<void> | undefined;
  /** The calls of `reached` that wait, oldest first. */
  readonly #awaited = new Set<{ readonly token: string; readonly read: AbortController }>();
  #hurry = new AbortController();
  #largestPage = pageSizes.most;
  #answered = () => {};

  constructor(source: Source, options: ReaderOptions<Row>) {
    this.#source = source;
    this.#options = options;
    this.#tokens = options.tokens;
    if (options.tokens && !options.isHidden) noteShown(source.connection, source.collection, options.tokens.newest);
    this.#isReplacing = options.tokens === undefined && options.hasRows === true;
    this.#status = options.status.part();
    if (options.signal.aborted) this.#status.close();
    options.signal.addEventListener('abort', () => this.#status.close());
  }

  /**
   * Reads until the signal ends. To try again after it has thrown, make a reader from the last tokens.
   * @throws {RequestError} the server refuses the collection or the filter for good @throws what `next` throws
   */
  async run(): Promise<void> {
    const { connection, collection, where } = this.#source;
    const { user, signal: closed, connecting } = this.#options;
    const failed = new AbortController();
    const signal = anySignal([closed, failed.signal]);
    const catchUp = async () => {
      await connecting?.();
      this.#hurry = new AbortController();
      const [awaited] = this.#awaited;
      const after = await this.#readPages(signal, awaited?.token);
      awaited?.read.abort();
      return { collection, where, after };
    };
    const hurry = () => {
      const { signal } = this.#hurry;
      if (signal.aborted) this.#hurry = new AbortController();
      return signal;
    };
    const received = (event: LiveEvent<Row>) => {
      const change = changeOfEvent(event);
      this.#status.set({ error: undefined });
      this.#hold(change, { newest: change.token, lasting: this.#tokens?.lasting ?? change.token });
      this.#hand()?.catch((error: unknown) => failed.abort(error));
    };
    this.#status.set({ loading: { loaded: this.#tokens?.loaded ?? 0 } });
    if (this.#tokens === undefined) this.#answered = expectAnswer(this.#waiting, signal);
    try {
      await connection.follow(collectionDocuments.live, catchUp, received, signal, {
        user,
        waiting: this.#waiting,
        hurry,
        readsPages: true,
      });
      failed.signal.throwIfAborted();
    } catch (error) {
      if (closed.aborted) return;
      this.#status.set({ loading: undefined, error: loadErrorOf(error) });
      throw error;
    } finally {
      failed.abort();
    }
  }

  /** Resolves once `next` has taken the state of a token, such as that of a write, or the reader does not run. */
  async reached(token: string): Promise<void> {
    // Where no WebSocket opens, the pages before the next attempt bring it.
    const awaited = { token, read: new AbortController() };
    this.#awaited.add(awaited);
    this.#hurry.abort();
    await this.#source.connection.shown(token, anySignal([this.#options.signal, awaited.read.signal]));
    awaited.read.abort();
    this.#awaited.delete(awaited);
    await this.#handing;
  }

  readonly #waiting: Waiting = (error, attempt) => {
    this.#answered();
    this.#status.set({ error });
    this.#options.waiting?.(error, attempt);
  };

  /** @param least a token whose state the pages must show @returns the token of the last page */
  async #readPages(signal: AbortSignal, least: string | undefined): Promise<string> {
    let total: number | undefined;
    // Pages say nothing about a WebSocket that does not open.
    const { error } = this.#status.get();
    for (let size = pageSizes.first; ; size = pageSizes.most) {
      const former = this.#tokens;
      const page = await this.#nextPage(size, { signal, token: least });
      signal.throwIfAborted();
      this.#answered();
      const { token, hasMore, initial } = page;
      const loaded = (initial ? 0 : (former?.loaded ?? 0)) + page.documents.length;
      const oldest = (initial ? undefined : (former?.oldest ?? former?.newest)) ?? token;
      this.#hold(changeOfPage(page), { newest: token, lasting: token, ...(hasMore && { oldest, loaded }) });
      this.#isReplacing = hasMore && (this.#isReplacing || (initial && former !== undefined));
      if (initial && hasMore) {
        void this.#count(signal).then((count) => {
          total = count;
          const { loading } = this.#status.get();
          if (loading !== undefined) this.#status.set({ loading: progress(loading.loaded, total) });
        });
      }
      await this.#hand();
      this.#status.set({ loading: hasMore ? progress(loaded, total) : undefined, error });
      if (!hasMore) return token;
    }
  }

  async #nextPage(size: number, options: RequestOptions): Promise<Page<Row> & { readonly hasMore: boolean }> {
    const tokens = this.#tokens;
    if (tokens === undefined || tokens.newest === tokens.lasting)
      return await this.#page(tokens?.newest, size, options);
    // One row tells whether the replica knows the newest token.
    const page = await this.#page(tokens.newest, 1, options);
    return page.initial ? await this.#page(tokens.lasting, size, options) : page;
  }

  /** Asks for fewer rows if they are too large, or cost too much, to come at once. */
  async #page(after: string | undefined, size: number, given: RequestOptions) {
    const { connection, collection, where } = this.#source;
    const options = { ...given, user: this.#options.user, waiting: this.#waiting };
    for (;;) {
      const first = Math.min(size, this.#largestPage);
      try {
        type Data = { readonly changes: Page<Row> & { readonly hasMore: boolean } };
        const variables = { collection, where, after, first };
        return (await connection.request<Data>(collectionDocuments.changes, variables, options)).data.changes;
      } catch (error) {
        if (!(error instanceof RequestError && tooMuch.has(error.code)) || first === 1) throw error;
        this.#largestPage = Math.ceil(first / 4);
      }
    }
  }

  /** One attempt: a load does without its total. */
  async #count(signal: AbortSignal): Promise<number | undefined> {
    const { connection, collection, where } = this.#source;
    type Data = { readonly documents: { readonly totalCount: number } };
    const options = { user: this.#options.user, signal, failed: raise };
    const answer = connection.request<Data>(collectionDocuments.count, { collection, where }, options);
    return (await answer.catch(ignore))?.data.documents.totalCount;
  }

  #hold(change: RowChange<Row>, tokens: Tokens): void {
    this.#held ??= new JoinedChanges();
    this.#held.add(change);
    this.#tokens = tokens;
  }

  /** Calls `next` at once, unless that is busy. */
  #hand(): Promise<void> | undefined {
    const [held, tokens] = [this.#held, this.#tokens];
    const isDue = held !== undefined && tokens !== undefined && !this.#isReplacing && !this.#options.signal.aborted;
    if (!isDue || this.#handing !== undefined) return this.#handing;
    this.#held = undefined;
    if (!this.#options.isHidden) noteShown(this.#source.connection, this.#source.collection, tokens.newest);
    const taking = this.#options.next(held.upTo(tokens.newest), tokens);
    if (taking === undefined) return undefined;
    const free = () => {
      this.#handing = undefined;
    };
    this.#handing = taking.finally(free).then(() => this.#hand());
    return this.#handing;
  }
}

/** Others write during a load, so the count may be outdated. */
const progress = (loaded: number, total: number | undefined) =>
  total === undefined ? { loaded } : { loaded, total: Math.max(loaded, total) };
