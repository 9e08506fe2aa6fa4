/** The browser keeps what your queries read. Queries and mutations run on that copy: at once, live, and also offline. */
import { createClient, indexedDbStorage } from 'tideline/client/early';
import type collections from '../collections.ts';
import { resolvers } from '../resolvers.ts';
import { accessToken } from './session.ts';

export const client = createClient<typeof collections>({
  url: '/graphql',
  accessToken,
  storage: indexedDbStorage('notes'),
  resolvers,
});
