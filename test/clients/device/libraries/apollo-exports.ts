/** Is bundled once for each version of Apollo. */
export { ApolloClient, ApolloLink, HttpLink, InMemoryCache, Observable } from '@apollo/client';
export { relayStylePagination } from '@apollo/client/utilities';
export { connectApollo, createApolloClient, tidelineLink } from '../../../../clients/apollo/apollo.ts';
