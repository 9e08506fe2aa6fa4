/** The two ways in which a collection of TanStack DB follows the server: all of it, or what queries ask for. */

import type { LoadSubsetOptions, SyncConfigRes } from '@tanstack/db';
import { collectionDocuments } from '../connection/collection-documents.ts';
import type { Waiting } from '../connection/endpoint.ts';
import { Reader, type Source, type Tokens } from '../connection/reader.ts';
import { loadErrorOf } from '../connection/request-error.ts';
import { expectAnswer } from '../connection/retry-after.ts';
import { changeOfEvent, type LiveEvent, type RowChange } from '../connection/row-change.ts';
import { anySignal } from '../connection/signals.ts';
import type { Conflict } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import { followClosedFilters } from './closed-filters.ts';
import type { Copies } from './copies.ts';
import { LiveRows, type Sink } from './live-rows.ts';
import type { Reports } from './reports.ts';
import type { Selection } from './selection.ts';
import type { StoredCopy } from './stored-copy.ts';
import { StoredRows } from './stored-rows.ts';
import { subsetLoader } from './subsets.ts';
import type { Identified } from './write.ts';

/** The time in which a collection shows the rows of one user. */
export interface Session {
  readonly user: User;
  readonly signal: AbortSignal;
  /** Shows the user's unsent writes, also those that an earlier page or another tab has left. */
  showWrites(): Promise<void>;
}

export interface Sync extends Omit<SyncConfigRes, 'cleanup'> {
  /** Takes the rows of the former session out of the collection, and loads those of this one. */
  begin(session: Session): void;
}

/** Shows the stored copy, then what changed since, then each change. */
export function syncAll<Row extends Identified>(
  source: Source,
  copies: Copies,
  reports: Reports<Row>,
  sink: Sink<Row>,
): Sync {
  const live = new LiveRows(sink, source.renamed);

  const run = async ({ user, signal, showWrites }: Session) => {
    const rows = live.add();
    const conflicts = new Map<string, readonly Conflict[]>();
    let tokens: Tokens | undefined;
    const rowsIn = (copy: StoredCopy | undefined) => copy && new StoredRows<Row>(copy.database, source.where, signal);
    const save = (before: string | undefined, changed: Iterable<string>) => {
      // What a full disk does not take is in the next state, or is loaded again when the page is opened.
      if (tokens && !signal.aborted) void copy?.save({ before, tokens, rows, conflicts, changed });
    };
    const show = (change: RowChange<Row>) => {
      if (change.isWhole) conflicts.clear();
      for (const id of change.rows.keys()) conflicts.delete(id);
      for (const [id, ofRow] of change.conflicts) conflicts.set(id, ofRow);
      live.apply(rows, change);
    };
    const stored = await copies.toRead(user);
    let copy = rowsIn(stored);
    const kept = await copy?.read();
    if (signal.aborted) return;
    if (kept !== undefined) {
      if (kept.tokens.isOfFilter) tokens = kept.tokens;
      show({ ...kept, isWhole: true, token: kept.tokens.oldest ?? kept.tokens.newest });
      sink.markReady();
    }
    await showWrites();
    const report = reports.waiting();
    const waiting: Waiting = (error, attempt) => {
      report(error, attempt);
      // A collection in error takes no writes until it has loaded. One that works offline must take them.
      const isInUse = stored !== undefined || reports.status.get().waiting > 0;
      const isStuck = error.code === 'NOT_FOUND' || (!isInUse && error.code !== 'UNAUTHENTICATED');
      if (isStuck && sink.collection.status === 'loading') sink.markError(error);
    };
    const take = (change: RowChange<Row>, reached: Tokens) => {
      show(change);
      if (reached.oldest === undefined) sink.markReady();
      const before = change.isWhole ? undefined : tokens?.newest;
      tokens = reached;
      save(before, change.rows.keys());
    };
    let isClaimed = false;
    // A page without a token claims a name only once the server has given it rows.
    const claimAndTake = async (change: RowChange<Row>, reached: Tokens) => {
      const claimed = await copies.of(user);
      if (claimed !== stored) copy = rowsIn(claimed);
      isClaimed = true;
      if (claimed) followClosedFilters(source, claimed.database, user, signal);
      void copy?.isKeeper.then(() => save(tokens?.newest, []));
      if (!signal.aborted) take(change, reached);
    };
    await new Reader<Row>(source, {
      tokens,
      hasRows: kept !== undefined,
      user,
      signal,
      status: reports.status,
      waiting,
      connecting: showWrites,
      next: (change, reached) => (isClaimed ? take : claimAndTake)(change, reached),
    }).run();
  };
  return {
    begin(session) {
      live.clear();
      run(session).catch((error: unknown) => fail(error, session, reports, sink));
    },
  };
}

function fail<Row extends Identified>(cause: unknown, { signal }: Session, reports: Reports<Row>, sink: Sink<Row>) {
  if (signal.aborted) return;
  const [error, status] = [loadErrorOf(cause), reports.status.part()];
  signal.addEventListener('abort', () => status.close());
  status.set({ error });
  sink.markError(cause);
  reports.waiting()(error, 0);
}

/** Follows the results of the queries that the page has open. */
export function syncOnDemand<Row extends Identified>(
  { connection, collection, where, renamed }: Source,
  copies: Copies,
  reports: Reports<Row>,
  sink: Sink<Row>,
): Sync {
  const live = new LiveRows(sink, renamed);
  /** What queries ask for. Each is loaded again in each session. */
  const open = new Map<LoadSubsetOptions, { readonly closed: AbortController; load(): void }>();
  const loading = new Set<Promise<unknown>>();
  let loadSubset: ReturnType<typeof subsetLoader> | undefined;

  /** Never resolves if the session ends first: the next one takes over. */
  const load = (selection: Selection, { user, signal: ended }: Session, closed: AbortSignal, changed?: () => void) => {
    const rows = live.add();
    let after: string | undefined;
    // Offline writes hold the rows back. If the server moves one before a first page resolves, TanStack DB loads all.
    const resolvesOnArrival = selection.first !== undefined && !connection.status.get().isConnected;
    closed.addEventListener('abort', async () => {
      // The query that takes the place of this one may need the same rows.
      await Promise.allSettled(loading);
      if (!ended.aborted) live.remove(rows, after);
    });
    return new Promise<typeof rows>((resolve, reject) => {
      if (ended.aborted) return;
      const signal = anySignal([closed, ended]);
      const status = reports.status.part();
      signal.addEventListener('abort', () => status.close());
      status.set({ loading: { loaded: 0 } });
      const report = reports.waiting();
      const waiting: Waiting = (error, attempt) => {
        answered();
        status.set({ error });
        report(error, attempt);
      };
      const answered = expectAnswer(waiting, signal);
      const next = (event: LiveEvent<Row>) => {
        answered();
        after = event.documents.token;
        const shown = live.apply(rows, changeOfEvent(event));
        status.set({ loading: undefined, error: undefined });
        Promise.resolve(resolvesOnArrival || shown).then(() => resolve(rows), reject);
        changed?.();
      };
      const refused = (error: unknown) => {
        answered();
        status.set({ loading: undefined });
        // A query that has its rows hears nothing of the rejection.
        waiting(loadErrorOf(error), 0);
        reject(error);
      };
      const variables = () => ({ collection, ...selection, after });
      connection.follow(collectionDocuments.live, variables, next, signal, { user, waiting }).catch(refused);
    });
  };

  sink.markReady();
  return {
    begin(session) {
      loadSubset = subsetLoader(where, (selection, closed, changed) => load(selection, session, closed, changed));
      live.clear();
      for (const subset of open.values()) subset.load();
      // No rows are stored, but the name is this user's from here on.
      const claimed = copies.toRead(session.user);
      claimed.then(session.showWrites).catch((error: unknown) => fail(error, session, reports, sink));
    },
    loadSubset(options) {
      const closed = new AbortController();
      const loaded = new Promise<void>((resolve, reject) => {
        const loadAll = () => void loadSubset?.(options, closed.signal).then(() => resolve(), reject);
        open.set(options, { closed, load: loadAll });
        closed.signal.addEventListener('abort', () => resolve());
        loadAll();
      });
      loading.add(loaded);
      const settled = () => loading.delete(loaded);
      loaded.then(settled, settled);
      return loaded;
    },
    unloadSubset(options) {
      open.get(options)?.closed.abort();
      open.delete(options);
    },
  };
}
