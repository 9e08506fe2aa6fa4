/** Replaces library.ts in a bundle for a browser. */
export { ApolloClient, ApolloLink, InMemoryCache, Observable } from '@apollo/client';
