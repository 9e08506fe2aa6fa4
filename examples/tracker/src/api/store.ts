/**
 * The browser's copy of all that the user may read: the access rules are the only filter. It is stored, so
 * the page starts without a network. A write shows at once, and waits in the browser until the server has it.
 */
import { createCollection } from '@tanstack/react-db';
import type { RowOf } from 'tideline';
import { tidelineCollectionOptions } from 'tideline/tanstack-db';
import type { Collections } from '../../server/data.ts';
import { connection } from './client.ts';
import { storageName, userId } from './session.ts';

export type Row<Name extends keyof Collections> = RowOf<Collections, Name>;

const open = <Name extends keyof Collections>(collection: Name) =>
  createCollection({
    ...tidelineCollectionOptions<Row<Name>>({ connection, collection, offline: userId && storageName }),
    // It stays open while no component shows it, to send its writes and to be up to date when the network goes.
    gcTime: 0,
  });

export const store = {
  users: open('users'),
  workspaces: open('workspaces'),
  memberships: open('memberships'),
  invitations: open('invitations'),
  issues: open('issues'),
  comments: open('comments'),
  uploads: open('uploads'),
};

export function openStore(): void {
  for (const collection of Object.values(store)) collection.startSyncImmediate();
  // Otherwise the browser may evict unsent writes. A page over plain http cannot ask.
  navigator.storage?.persist?.().catch(() => undefined);
}
