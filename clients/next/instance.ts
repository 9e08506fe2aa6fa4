/** An Apollo Client of the class that Apollo's integration needs. Each of Next's three bundles has its own class. */
import { ApolloLink } from '@apollo/client';
import { ApolloClient, InMemoryCache } from '@apollo/client-integration-nextjs';
import { withoutTransport } from '../apollo/links.ts';
import { badInput } from '../connection/request-error.ts';

/** Makes the options of `new ApolloClient`, all optional. `link` runs before Tideline's link. */
export type MakeApolloOptions = () => Partial<ConstructorParameters<typeof ApolloClient>[0]>;

/** The links around those of the app. */
interface Links {
  readonly first?: ApolloLink;
  readonly last: ApolloLink;
}

const usedCaches = new WeakSet<object>();

/** @throws {RequestError} an option is wrong */
export function newApollo(makeOptions: MakeApolloOptions | undefined, { first, last }: Links): ApolloClient {
  if (makeOptions !== undefined && typeof makeOptions !== 'function')
    throw badInput('apollo: pass a function that returns the options');
  const { cache = new InMemoryCache(), link: own, ...options } = makeOptions?.() ?? {};
  if (usedCaches.has(cache)) throw badInput('apollo: create the cache inside the function, or all users share it');
  if (own && withoutTransport(own)[0] !== own) throw badInput('apollo: remove the HttpLink at the end of `link`');
  usedCaches.add(cache);
  const link = ApolloLink.from([first, own, last].filter((one) => one !== undefined));
  return new ApolloClient({ ...options, cache, link });
}
