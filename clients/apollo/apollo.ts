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
import { ApolloClient, ApolloLink, InMemoryCache, Observable } from './library.ts';
import { deviceCaller, withoutTransport } from './links.ts';

/** Those of `new ApolloClient`, all optional. The device client takes the place of an `HttpLink` in `link`. */
export type ApolloOptions = Partial<ConstructorParameters<typeof Apollo.ApolloClient>[0]>;

/** By the cache, which is all that a link of Apollo 3 gets of its instance. */
const connectedCaches = new WeakSet<object>();
const connected = new WeakSet<object>();
const adapters = new WeakMap<object, Adapter>();

function adapterOf(client: OperationClient, apollo: Apollo.ApolloClient): Adapter {
  if (!/^(3\.14|4)\./.test(apollo.version)) throw new UnsupportedVersionError('@apollo/client', apollo.version);
  const known = adapters.get(apollo);
  if (known) return known;
  const adapter = new Adapter(client, apollo);
  installHooks(apollo, adapter);
  adapters.set(apollo, adapter);
  connectedCaches.add(apollo.cache);
  return adapter;
}

/**
 * The last link of an Apollo Client, in the place of its `HttpLink` and `GraphQLWsLink`. It connects an instance of
 * Apollo 4 by itself, because without the adapter the next user would see the cache (V25).
 */
export function tidelineLink(client: OperationClient): Apollo.ApolloLink {
  const call = deviceCaller(client);
  return new ApolloLink((operation) => {
    const { tidelineCall, cache } = operation.getContext();
    const results = call(operation);
    const apollo: Apollo.ApolloClient | undefined = operation.client;
    if (tidelineCall) return results;
    if (apollo) return adapterOf(client, apollo).adopt(results);
    if (!cache || connectedCaches.has(cache)) return results;
    const problem = 'the next user would see the cache of Apollo 3: call connectApollo(client, apollo) first';
    return new Observable((observer) => observer.error(badInput(problem)));
  });
}

/**
 * Keeps the queries of the app's own Apollo Client live. Its last link must be `tidelineLink(client)`.
 * @throws {UnsupportedVersionError} @throws {RequestError} the instance is connected already
 */
export function connectApollo<Instance extends InstanceType<typeof Apollo.ApolloClient>>(
  client: OperationClient,
  apollo: Instance,
): Instance {
  adapterOf(client, apollo);
  if (connected.has(apollo)) throw badInput('apollo: this instance is connected already, so call connectApollo once');
  connected.add(apollo);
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
