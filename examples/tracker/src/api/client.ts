/**
 * The browser stores what the page's queries read. Queries and mutations run on that copy, so they answer at once,
 * stay live and need no network. A write waits there until the server has it.
 */
import { createClient, indexedDbStorage } from 'tideline/client/early';
import { useSyncStatus } from 'tideline/react';
import { tidelineExchange } from 'tideline/urql';
import { Client } from 'urql';
import { resolvers } from '../../resolvers.ts';
import type { Collections } from '../../server/data.ts';
import { accessToken, storageName, userId } from './session.ts';

const url = '/graphql';

export const client = createClient<Collections>({
  url,
  accessToken: () => accessToken,
  ...(userId && { storage: indexedDbStorage(storageName), resolvers }),
  // A dialog closes as soon as the browser has stored its write.
  waitFor: 'device',
  // A refusal that reaches its caller is shown there.
  listRefusals: false,
});

/** Offline, a user also searches, opens other issues and founds workspaces. The access rules are the only filter. */
const everything = `
  query Everything {
    users { nodes { _id } }
    workspaces { nodes { _id } }
    memberships { nodes { _id } }
    issues { nodes { _id } }
    comments { nodes { _id } }
    uploads { nodes { _id } }
  }
`;
// If that exceeds the budget, the browser still keeps the screens that the user has visited.
if (userId) client.preload(everything).catch(console.warn);

export const urql = new Client({ url, exchanges: [tidelineExchange(client)] });

/** Presence and descriptions share it with the client. */
export const { connection } = client;

/** Of operations and descriptions together. */
export const useStatus = () => useSyncStatus(connection);
