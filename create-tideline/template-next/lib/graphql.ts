/** `graphql()` infers the types of an operation from the schema. `npm run types` writes introspection.d.ts. */
import { initGraphQLTada } from 'gql.tada';
import type { introspection } from './introspection.d.ts';

export const graphql = initGraphQLTada<{ introspection: introspection; scalars: { ID: string; DateTime: string } }>();
