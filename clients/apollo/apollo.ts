/**
 * The entry `tideline/apollo`: the device client beneath Apollo Client.
 *
 * Apollo expects one response for each request. So the adapter answers with a watch's first result, and writes the
 * later ones into the app's cache. An operation passes the adapter's first link, the code that manages the watches, the
 * app's links, and then `tidelineLink`, which calls the device client.
 */
import type * as Apollo from '@apollo/client';
import type { OperationClient } from '../client/api/types.ts';
import { badInput } from '../connection/request-error.ts';
import { UnsupportedVersionError } from '../libraries/versions.ts';
import { Adapter } from './adapter.ts';
import { installHooks } from './hooks.ts';
import { ApolloClient, ApolloLink, InMemoryCache } from './library.ts';
import { checkedClients, tidelineLink, withoutTransport } from './links.ts';

export { tidelineLink };

/** Those of `new ApolloClient`, all optional. The device client takes the place of an `HttpLink` in `link`. */
export type ApolloOptions = Partial<ConstructorParameters<typeof Apollo.ApolloClient>[0]>;

const connected = new WeakSet<object>();

/**
 * Keeps the queries of the app's own Apollo Client live. Its last link must be `tidelineLink(client)`.
 * @throws {UnsupportedVersionError} @throws {RequestError} the instance is connected already
 */
export function connectApollo<Instance extends InstanceType<typeof Apollo.ApolloClient>>(
  client: OperationClient,
  apollo: Instance,
): Instance {
  if (!/^(3\.14|4)\./.test(apollo.version)) throw new UnsupportedVersionError('@apollo/client', apollo.version);
  if (connected.has(apollo)) throw badInput('apollo: this instance is connected already, so call connectApollo once');
  connected.add(apollo);
  checkedClients.add(client);
  installHooks(apollo, new Adapter(client, apollo));
  return apollo;
}

/** An Apollo Client whose queries are live, and whose operations work offline. */
export function createApolloClient(
  client: OperationClient,
  { cache = new InMemoryCache(), link: own, ...options }: ApolloOptions = {},
): InstanceType<typeof Apollo.ApolloClient> {
  const links = own ? withoutTransport(own) : [];
  if (own && links[0] !== own)
    console.warn('createApolloClient: the device client replaces the last link of `link`, so remove that link');
  const link = ApolloLink.from([...links, tidelineLink(client)]);
  // With deduplication, the second of two equal subscriptions would miss the first event.
  return connectApollo(client, new ApolloClient({ queryDeduplication: false, ...options, cache, link }));
}
