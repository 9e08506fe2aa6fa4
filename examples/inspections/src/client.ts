import { InMemoryCache } from '@apollo/client';
import { relayStylePagination } from '@apollo/client/utilities';
import { initGraphQLTada } from 'gql.tada';
import { createApolloClient } from 'tideline/apollo';
import { createClient, indexedDbStorage } from 'tideline/client/early';
import type { Collections } from '../data.ts';
import type { introspection } from './introspection.d.ts';
import { fieldWork, offline } from './offline.ts';
import { token } from './session.ts';

export const client = createClient<Collections>({
  url: '/graphql',
  accessToken: () => token,
  // A crew on a weak line goes on as soon as the phone has stored a write.
  waitFor: 'device',
  // A refusal that reaches its caller is shown there.
  listRefusals: false,
  ...(token && { storage: indexedDbStorage('inspections'), ...offline }),
});
if (token) client.preload(fieldWork).catch(console.warn);

// The pages of a chat make one list.
const typePolicies = { Query: { fields: { messages: relayStylePagination(['where']) } } };
export const apollo = createApolloClient(client, { cache: new InMemoryCache({ typePolicies }) });

/** Infers the types of an operation from the schema. `npm run types` writes introspection.d.ts. */
export const graphql = initGraphQLTada<{ introspection: introspection; scalars: { ID: string; DateTime: string } }>();
