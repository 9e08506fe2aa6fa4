/**
 * Apollo's classes. Bundlers take library-bundled.ts instead, by `browser` in package.json, and drop the rest of
 * Apollo.
 */
import * as exported from '@apollo/client';

// In Node, Apollo 3 is a CommonJS package without named exports.
const library: typeof exported = 'ApolloClient' in exported ? exported : Reflect.get(exported, 'default');

export const ApolloClient: typeof exported.ApolloClient = library.ApolloClient;
export const ApolloLink: typeof exported.ApolloLink = library.ApolloLink;
export const InMemoryCache: typeof exported.InMemoryCache = library.InMemoryCache;
export const Observable: typeof exported.Observable = library.Observable;
