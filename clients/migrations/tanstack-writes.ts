/**
 * Migrates the writes that the adapters for TanStack DB up to 0.1.0 have stored beside the rows of a collection.
 *
 * The first two releases stored a write without what its user had seen, and without saying whether it was ever
 * sent. It must neither erase a newer edit nor count twice.
 */

import { ignore } from '../../common/ignore.ts';
import { isMap } from '../connection/keypath.ts';
import type { Tokens } from '../connection/reader.ts';
import type { Refusal } from '../connection/refused-writes.ts';
import { stampFrom } from '../connection/site-clock.ts';
import type { User } from '../connection/users.ts';
import type { Made } from '../outbox/outbox-write.ts';
import type { WriteStore } from '../outbox/write-store.ts';
import type { CacheDatabase } from '../storage/cache-database.ts';
import { type Draft, rowWriteOf } from '../tanstack-db/row-write.ts';
import { type Identified, type IsSame, noBasis, type Write } from '../tanstack-db/write.ts';
import { refusalKeys } from './old-data.ts';

interface ReleasedWrite extends Write<Identified> {
  readonly id: number;
  /** Missing in the first format, like `made`. */
  readonly user?: User | null;
  readonly made?: Made;
  /** The key of the last write that its tab had seen. Missing in the first two formats. */
  readonly follows?: string | null;
  readonly client?: string;
  readonly since?: string;
}

interface ReleasedRefusal extends Omit<Refusal<Identified>, 'collection'> {
  readonly user: User | null;
  readonly madeAt: number;
}

/** A name under which writes were sent, and the key of the last. */
interface Client {
  readonly name: string;
  readonly last: string;
}

type Released = [ReleasedWrite[], ReleasedRefusal[], Client[] | undefined, Tokens | undefined];

type Common = Pick<Draft<Identified>, 'source' | 'collection' | 'counters' | 'address'>;

/** Moves them into the outbox's store. They keep their keys, so an old tab that still sends one does no harm. */
export async function migrateTanStackWrites(
  database: Pick<CacheDatabase, 'transact'>,
  store: WriteStore,
  common: Common,
  isSame?: IsSame,
): Promise<void> {
  const found = await database.transact('readonly', (transaction): Promise<Released> => {
    const state = transaction.objectStore('state');
    const refusals = state.getAll(refusalKeys());
    return Promise.all([
      transaction.objectStore('writes').getAll(),
      refusals,
      state.get('clients'),
      state.get('tokens'),
    ]);
  });
  if (found === undefined) return;
  const [writes, refusals] = found;
  const drafts = [...unsentIn(found, common), ...refusals.map((refusal) => refusedDraft(refusal, common))];
  const adopted = drafts.map((draft) => rowWriteOf(draft, isSame));
  await store.adopt(adopted, () => {
    // If this fails, the store's receipts keep the writes from being adopted twice.
    const removed = database.transact('readwrite', (transaction) =>
      Promise.all([
        ...writes.map(({ id }) => transaction.objectStore('writes').delete(id)),
        ...refusals.map(({ id }) => transaction.objectStore('state').delete(['refused', id])),
      ]),
    );
    removed.catch(ignore);
  });
}

function unsentIn([writes, , clients = [], tokens]: Released, common: Common): readonly Draft<Identified>[] {
  const lastByUser = new Map<unknown, string>();
  const clientAfter = new Map<unknown, string>(clients.map(({ last, name }) => [last, name]));
  let last = 0;
  return writes.map((write) => {
    const { key, rows, user, made, follows = lastByUser.get(user) } = write;
    lastByUser.set(user, key);
    // If two writes follow the same write, their tabs had not seen each other's.
    const client = write.client ?? clientAfter.get(follows) ?? key;
    clientAfter.delete(follows);
    clientAfter.set(key, client);
    // The stored order counts, whatever the clock said.
    last = Math.max(made?.last ?? 0, last + 0.001);
    // The first release stored no time, but its rows are nearly as old.
    const basis = write.basis ?? (made ? undefined : { ...noBasis, ...(tokens && { token: tokens.newest }) });
    // Writes were sent one after the other, so only the first can have arrived.
    const since = follows === undefined && mayCount(write) ? stampFrom(made?.first) : write.since;
    return {
      ...{ ...common, key, rows, basis, client, since, user: user ?? null, isOwnerUnknown: user === undefined },
      made: { first: made && made.first < made.last ? made.first : last, last },
      writtenAt: made?.last ?? 0,
      state: since === undefined ? 'queued' : 'sent',
    };
  });
}

const refusedDraft = ({ id, rows, errors, user, madeAt }: ReleasedRefusal, common: Common): Draft<Identified> => ({
  ...{ ...common, key: id, errors, user, made: { first: madeAt, last: madeAt }, writtenAt: madeAt },
  rows: rows.map(({ _id, before, after }) => ({
    assumedMasterState: before,
    newDocumentState: after ?? { _id, _deleted: true },
  })),
  state: 'refused',
  isReported: true,
});

/** Only the server knows which numbers are counters. */
const mayCount = ({ rows }: Write<Identified>): boolean =>
  rows.some((row) => hasNewNumber(row.assumedMasterState, row.newDocumentState));

const hasNewNumber = (was: unknown, is: unknown): boolean =>
  isMap(is)
    ? Object.entries(is).some(([key, value]) => hasNewNumber(isMap(was) ? was[key] : undefined, value))
    : typeof is === 'number' && is !== was;
