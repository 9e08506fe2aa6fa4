/** The browser keeps what your queries read. Queries and mutations run on that copy: at once, live, and also offline. */
import { createClient, indexedDbStorage } from 'tideline/client/early';
import { resolvers } from '../resolvers.ts';
import { accessToken } from './session.ts';

export const client = createClient({
  url: '/graphql',
  accessToken,
  storage: indexedDbStorage('notes'),
  resolvers,
});
