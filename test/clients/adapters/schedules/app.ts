/** What the schedules need of an adapter: a page that shows the collection `cards`, and stores it. */
import type { Connection } from '../../../../clients/connection/connection.ts';
import type { StoredSet } from '../../../../clients/connection/sets.ts';
import type { Synced } from '../../../../clients/connection/status.ts';

export interface Card {
  readonly _id: string;
  readonly board?: string;
  readonly title?: string;
  readonly text?: string;
  readonly code?: string;
  readonly votes?: number;
  readonly labels?: StoredSet;
  readonly updatedAt?: string;
}

export interface App {
  readonly synced: Synced;
  /** Without the fields that the library adds. */
  rows(): Promise<readonly Card[]>;
  /**
   * Inserts, changes or removes a row, and resolves once that would survive `close`.
   * @param change is called once, with the row that is shown when it is edited. It returns that row to write nothing.
   */
  edit(id: string, change: (shown: Card | undefined) => Card | undefined): Promise<void>;
  /** As if its tab was closed. The connection has been disposed, and sends nothing any more. */
  close(): Promise<void>;
}

/** @param name under which the device stores the cards; each page of one device gets the same */
export type OpenApp = (connection: Connection, name: string) => Promise<App>;
