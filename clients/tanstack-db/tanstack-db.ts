/**
 * TanStack DB with a collection of a Tideline server. The page shows writes at once, and keeps them while there is no
 * network. The server's version takes their place in the moment in which it has them.
 */

import { BasicIndex, type CollectionConfig, type Transaction } from '@tanstack/db';
import type { Connection } from '../connection/connection.ts';
import type { Filter } from '../connection/filter.ts';
import type { Renamed } from '../connection/renamed.ts';
import { badInput } from '../connection/request-error.ts';
import type { Synced } from '../connection/status.ts';
import { Outbox } from '../outbox/outbox.ts';
import { encryptions } from '../storage/encryption-port.ts';
import { CollectionWrites } from './collection-writes.ts';
import { Copies } from './copies.ts';
import { type Listeners, Reports } from './reports.ts';
import { Seen } from './seen.ts';
import { Sessions } from './sessions.ts';
import { syncAll, syncOnDemand } from './sync.ts';
import { type Identified, noBasis } from './write.ts';

export { Connection, type ConnectionOptions } from '../connection/connection.ts';
export type { Filter } from '../connection/filter.ts';
export { newKey as newId } from '../connection/random.ts';
export { RequestError } from '../connection/request-error.ts';
export { membersOf, type StoredSet, withMembers, withoutMembers } from '../connection/sets.ts';
export type { Conflict, RefusedRow, RefusedWrite, Synced, SyncStatus, Variant } from '../connection/status.ts';
export type { Store } from '../connection/store.ts';
export { clearStored } from '../outbox/clear-stored.ts';

export interface TidelineCollection<Row = Identified> extends Listeners<Row> {
  readonly connection: Connection;
  /** The name of the collection on the server. */
  readonly collection: string;
  /** Selects the documents that the page has. */
  readonly where?: Filter;
  /**
   * Stores the rows and unsent writes in IndexedDB under this name, for pages that start or end without a network.
   * Give each user a name of their own: a page without a token shows the data of the name's user.
   */
  readonly offline?: string;
  /** `on-demand` loads only what the page's queries ask for, and stores only unsent writes. The default loads all. */
  readonly syncMode?: 'eager' | 'on-demand';
  /** Keypaths of counters that the server's definitions do not name. */
  readonly counters?: readonly string[];
  /** Shows fields that were renamed with `was` under their new names: `{ notes: 'remarks' }`. */
  readonly renamed?: Renamed | undefined;
}

/** What a collection has as its `utils`. */
export interface TidelineUtils<Row = Identified> extends Synced<Row> {
  /**
   * The token of a row as it is shown now. A form keeps it, and saves with `{ metadata: { basedOn } }`: a value that
   * arrives while the user types then becomes a conflict.
   */
  readonly basedOn: (id: string) => string;
}

/** The handlers use no `utils`, so the options also fit a `CollectionConfig` that names none. */
type TidelineConfig<Row extends Identified> = Pick<
  CollectionConfig<Row, string>,
  'onInsert' | 'onUpdate' | 'onDelete'
> &
  CollectionConfig<Row, string, never, TidelineUtils<Row>> & { readonly utils: TidelineUtils<Row> };

/** Options for `createCollection`. The server knows documents by `_id`, so each row has one, also before it is sent. */
export function tidelineCollectionOptions<Row extends Identified>(
  source: TidelineCollection<NoInfer<Row>>,
): TidelineConfig<Row> {
  const { connection, collection, offline, syncMode = 'eager', counters } = source;
  if (offline !== undefined && encryptions.has(connection))
    throw badInput(
      'offline would store rows unencrypted beside an encrypted client: leave it out, or use a Connection of its own',
    );
  const place = offline === undefined ? undefined : `${collection} ${offline}`;
  const reports = new Reports<Row>(collection, source);
  const copies: Copies = new Copies(place, (error) => reports.storage(copies, error));
  const seen = new Seen(() => Outbox.of(connection).now());
  const sessions: Sessions<Row> = new Sessions<Row>({
    connection,
    collection,
    copies,
    seen,
    status: reports.status,
    counters,
    renamed: source.renamed,
    writes: new CollectionWrites<Row>({
      ...source,
      database: copies.first?.database,
      reports,
      arrived: (writes) => sessions.show(writes),
      rested: () => sessions.letThrough(),
    }),
    keepsUser: offline !== undefined,
    sync: (sink) => (syncMode === 'eager' ? syncAll : syncOnDemand)(source, copies, reports, sink),
  });
  const write = ({ transaction }: { readonly transaction: Transaction<Row> }) => sessions.write(transaction);
  return {
    getKey: ({ _id }) => _id,
    syncMode,
    // The nearest to the server's order of strings with which TanStack DB still asks for the first rows only.
    defaultStringCollation: { stringSort: 'lexical' },
    autoIndex: 'eager',
    defaultIndexType: BasicIndex,
    sync: { rowUpdateMode: 'full', sync: (sink) => sessions.start(sink) },
    utils: {
      status: reports.status,
      conflicts: seen.conflicts,
      settle: (id, path, value) => sessions.settle(id, path, value),
      basedOn: (id) => (seen.basisOf(id) ?? noBasis).token,
    },
    onInsert: write,
    onUpdate: write,
    onDelete: write,
  };
}
