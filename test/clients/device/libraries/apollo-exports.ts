/** Is bundled once for each version of Apollo. */
export { ApolloLink, HttpLink, Observable } from '@apollo/client';
export { connectApollo, createApolloClient } from '../../../../clients/apollo/apollo.ts';
