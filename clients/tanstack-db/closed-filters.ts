/** The stored rows of filters that are not open catch up in rounds, so a removed row does not stay in them. */
import { ignore } from '../../common/ignore.ts';
import type { Connection } from '../connection/connection.ts';
import { Reader, type Source, type Tokens } from '../connection/reader.ts';
import { raise } from '../connection/request-error.ts';
import { inRounds } from '../connection/rounds.ts';
import type { RowChange } from '../connection/row-change.ts';
import { anySignal } from '../connection/signals.ts';
import { Status } from '../connection/status.ts';
import type { User } from '../connection/users.ts';
import type { CacheDatabase } from '../storage/cache-database.ts';
import { storeChange, storedFilters } from './stored-rows.ts';
import type { Identified } from './write.ts';

/** By the name of a database, the sources that are open on it. */
const openSources = new WeakMap<Connection, Map<string, Set<Source>>>();

/** The rounds go on after `closed`, as long as the connection lasts. */
export function followClosedFilters(source: Source, database: CacheDatabase, user: User, closed: AbortSignal): void {
  if (closed.aborted) return;
  const { connection } = source;
  const byName = openSources.get(connection) ?? new Map<string, Set<Source>>();
  const open = byName.get(database.name) ?? new Set();
  open.add(source);
  closed.addEventListener('abort', () => open.delete(source));
  if (byName.has(database.name)) return;
  openSources.set(connection, byName.set(database.name, open));
  void database.deleted.then(() => byName.delete(database.name));
  const round = async (signal: AbortSignal) => {
    for (const { where, tokens } of (await storedFilters(database)) ?? []) {
      const isOpen = [...open].some((other) => JSON.stringify(other.where) === JSON.stringify(where));
      if (!isOpen) await catchUp({ ...source, where }, database, { user, tokens, signal }).catch(ignore);
    }
  };
  inRounds(connection, round, connection.lifetime);
}

interface Start {
  readonly user: User;
  readonly tokens: Tokens;
  readonly signal: AbortSignal;
}

async function catchUp(source: Source, database: CacheDatabase, start: Start): Promise<void> {
  const done = new AbortController();
  let before = start.tokens.newest;
  const next = async (change: RowChange<Identified>, tokens: Tokens) => {
    const isStored = await storeChange(database, source.where, before, change, tokens);
    before = tokens.newest;
    if (!isStored || tokens.oldest === undefined) done.abort();
  };
  const signal = anySignal([start.signal, done.signal]);
  await new Reader(source, { ...start, signal, next, status: new Status(), waiting: raise, isHidden: true }).run();
}
