/**
 * The stored rows of one filter, and how far they are. One of the collections that are open with it stores them.
 * All but the unfiltered rows are in the store `state`: a new store needs a new version, which released pages refuse.
 */
import { type IDBPTransaction, unwrap } from 'idb';
import type { Filter } from '../connection/filter.ts';
import type { Tokens } from '../connection/reader.ts';
import type { RowChange } from '../connection/row-change.ts';
import type { Conflict } from '../connection/status.ts';
import type { CacheDatabase } from '../storage/cache-database.ts';
import { exclusively } from '../storage/tabs.ts';
import type { Identified } from './write.ts';

/** Released adapters store the rows of any filter in the place of the unfiltered ones, and without this mark. */
type StoredTokens = Tokens & { readonly isOfFilter?: true };

interface Kept<Row> {
  readonly tokens: StoredTokens;
  readonly rows: ReadonlyMap<string, Row>;
  /** Of the rows that have any. */
  readonly conflicts: ReadonlyMap<string, readonly Conflict[]>;
}

interface State<Row> extends Kept<Row> {
  /** The newest token before the change; undefined if there was none. */
  readonly before: string | undefined;
  /** The ids of rows that changed or went. */
  readonly changed: Iterable<string>;
}

/** A filter may have today's date in it, so only those that were stored last are kept. */
const mostFilters = 20;

/** What the keys of a filter begin with: its JSON, or nothing if there is none. */
type Prefix = readonly string[];

type Writing = IDBPTransaction<unknown, string[], 'readwrite'>;
type Change = Omit<RowChange<Identified>, 'token'>;

const prefixOf = (where: Filter | undefined): Prefix => (where ? [JSON.stringify(where)] : []);
const under = (...key: Prefix) => IDBKeyRange.bound(key, [...key, []]);
const tokensKey = (prefix: Prefix) => (prefix.length > 0 ? [...prefix, 'tokens'] : 'tokens');

export class StoredRows<Row extends Identified> {
  /** Resolves once this collection is the one that stores the rows. Without locks, all take turns. */
  readonly isKeeper: Promise<void>;
  readonly #database: CacheDatabase;
  readonly #prefix: Prefix;
  #keeps = false;

  constructor(database: CacheDatabase, where: Filter | undefined, signal: AbortSignal) {
    this.#database = database;
    this.#prefix = prefixOf(where);
    this.isKeeper = new Promise((resolve) => {
      const keep = async () => {
        if (signal.aborted) return;
        this.#keeps = true;
        resolve();
        await Promise.race([database.deleted, new Promise((end) => signal.addEventListener('abort', end))]);
      };
      // A browser that refuses storage refuses locks too.
      exclusively([database.name, ...this.#prefix].join(' '), keep).catch(keep);
    });
  }

  /** The rows of the filter, or else those that a released adapter has left. */
  read(): Promise<Kept<Row> | undefined> {
    return this.#database.transact('readonly', async (transaction) => {
      const state = transaction.objectStore('state');
      const own: StoredTokens | undefined = await state.get(tokensKey(this.#prefix));
      const tokens: StoredTokens | undefined = own ?? (await state.get('tokens'));
      if (tokens === undefined || (own === undefined && tokens.isOfFilter)) return undefined;
      const prefix = own ? this.#prefix : [];
      const [rows, conflicts]: [Row[], [string, readonly Conflict[]][]] = await Promise.all([
        prefix.length > 0 ? state.getAll(under(...prefix, 'rows')) : transaction.objectStore('rows').getAll(),
        state.getAll(under(...prefix, 'conflicts')),
      ]);
      return { tokens, rows: new Map(rows.map((row) => [row._id, row])), conflicts: new Map(conflicts) };
    });
  }

  /** Stores a state of the rows, if that is up to this collection. */
  async save({ before, tokens, rows, conflicts, changed }: State<Row>): Promise<void> {
    if (!this.#keeps) return;
    const [ids, prefix, [filter]] = [[...changed], this.#prefix, this.#prefix];
    await this.#database.transact('readwrite', async (transaction) => {
      const read = transaction.objectStore('state');
      const [known, unfiltered, filters = []]: [StoredTokens?, StoredTokens?, string[]?] = await Promise.all([
        read.get(tokensKey(prefix)),
        read.get('tokens'),
        read.get('filters'),
      ]);
      if (unfiltered && !unfiltered.isOfFilter) clear(transaction, undefined);
      if (filter !== undefined && filter !== filters[0]) {
        const latest = [...new Set([filter, ...filters])];
        for (const old of latest.splice(mostFilters)) clear(transaction, old);
        unwrap(read).put(latest, 'filters');
      }
      // Another tab stored rows before this one, and may have been behind or ahead.
      const isWhole = !known?.isOfFilter || known.newest !== before;
      write(transaction, prefix, { isWhole, rows, conflicts }, isWhole ? rows.keys() : ids, tokens);
    });
  }
}

/** The filters that have stored rows. */
export const storedFilters = (database: CacheDatabase) =>
  database.transact('readonly', async (transaction) => {
    const state = transaction.objectStore('state');
    const filters: readonly string[] = (await state.get('filters')) ?? [];
    const found: { readonly where: Filter | undefined; readonly tokens: Tokens }[] = [];
    for (const where of [undefined, ...filters.map((filter): Filter => JSON.parse(filter))]) {
      const tokens: StoredTokens | undefined = await state.get(tokensKey(prefixOf(where)));
      if (tokens?.isOfFilter) found.push({ where, tokens });
    }
    return found;
  });

/** For a closed filter. @returns whether the rows were still those of `before`, and have changed */
export const storeChange = (
  database: CacheDatabase,
  where: Filter | undefined,
  before: string,
  change: Change,
  tokens: Tokens,
) =>
  database.transact('readwrite', async (transaction) => {
    const known: StoredTokens | undefined = await transaction.objectStore('state').get(tokensKey(prefixOf(where)));
    // After a mere new token, a tab that has the filter open would store all its rows again.
    const isDue =
      known?.newest === before &&
      (change.isWhole || change.rows.size > 0 || (tokens.oldest ?? known.oldest) !== undefined);
    if (isDue) write(transaction, prefixOf(where), change, change.rows.keys(), tokens);
    return isDue;
  });

/** Deletes the rows of all filters. */
export async function deleteRows(transaction: Writing): Promise<void> {
  const state = transaction.objectStore('state');
  const [filters = [], tokens, writes]: [string[] | undefined, StoredTokens | undefined, number] = await Promise.all([
    state.get('filters'),
    state.get('tokens'),
    transaction.objectStore('writes').count(),
  ]);
  for (const filter of [undefined, ...filters]) clear(transaction, filter);
  unwrap(state).delete('filters');
  // The unsent writes of a released adapter are based on its tokens.
  if (writes > 0 && tokens && !tokens.isOfFilter) unwrap(state).put(tokens, 'tokens');
}

function clear(transaction: Writing, filter: string | undefined): void {
  const state = unwrap(transaction.objectStore('state'));
  state.delete(under(filter ?? 'conflicts'));
  if (filter !== undefined) return;
  unwrap(transaction.objectStore('rows')).clear();
  state.delete('tokens');
}

function write(transaction: Writing, prefix: Prefix, change: Change, ids: Iterable<string>, tokens: Tokens): void {
  const [{ isWhole, rows, conflicts }, [filter]] = [change, prefix];
  const state = unwrap(transaction.objectStore('state'));
  const stored = filter ? state : unwrap(transaction.objectStore('rows'));
  if (isWhole) clear(transaction, filter);
  for (const id of ids) {
    const [row, key] = [rows.get(id), filter && [filter, 'rows', id]];
    if (row === undefined) stored.delete(key ?? id);
    else stored.put(row, key);
    if (conflicts.has(id)) state.put([id, conflicts.get(id)], [...prefix, 'conflicts', id]);
    else if (!isWhole) state.delete([...prefix, 'conflicts', id]);
  }
  state.put({ ...tokens, isOfFilter: true } satisfies StoredTokens, tokensKey(prefix));
}
