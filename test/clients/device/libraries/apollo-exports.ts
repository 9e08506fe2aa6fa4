/** Is bundled once for each version of Apollo. */
export { ApolloLink, HttpLink, InMemoryCache, Observable } from '@apollo/client';
export { relayStylePagination } from '@apollo/client/utilities';
export { connectApollo, createApolloClient } from '../../../../clients/apollo/apollo.ts';
