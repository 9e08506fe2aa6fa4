/** Queries and mutations run on the browser's copy of these collections: at once, live, and also offline. */
import { createClient, indexedDbStorage } from 'tideline/client';
import type collections from '../collections.ts';
import { accessToken } from './session.ts';

export const client = createClient<typeof collections>({
  url: '/graphql',
  accessToken,
  storage: indexedDbStorage('notes'),
  sync: [{ collection: 'notes' }],
});
