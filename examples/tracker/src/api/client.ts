/**
 * The browser stores all that the user may read: the access rules are the only filter. Queries and mutations run on
 * that copy, so they answer at once, stay live and need no network. A write waits there until the server has it.
 */
import { createClient, indexedDbStorage } from 'tideline/client';
import { useSyncStatus } from 'tideline/react';
import { tidelineExchange } from 'tideline/urql';
import { Client } from 'urql';
import type { Collections } from '../../server/data.ts';
import { accessToken, storageName, userId } from './session.ts';

const url = '/graphql';
const synced = ['users', 'workspaces', 'memberships', 'invitations', 'issues', 'comments', 'uploads'] as const;

export const client = createClient<Collections>({
  url,
  accessToken: () => accessToken,
  ...(userId && { storage: indexedDbStorage(storageName), sync: synced.map((collection) => ({ collection })) }),
});

export const urql = new Client({ url, exchanges: [tidelineExchange(client)] });

/** Presence and descriptions share it with the client. */
export const { connection } = client;

/** Of operations and descriptions together. */
export const useStatus = () => useSyncStatus(connection);
