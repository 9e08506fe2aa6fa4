/** What each entry does in `createClient`. */
import { addressLimits } from '../../common/limits/addresses.ts';
import type { Fetch } from '../connection/http.ts';
import { badInput } from '../connection/request-error.ts';
import type { OptimisticFunctions } from '../device/engine.ts';
import type { Addresses } from './addresses/addresses.ts';
import type { Client, ClientOptions } from './api/types.ts';
import { type FetchChunks, optionalChunksOf } from './chunks/optional-chunks.ts';
import { DeviceClient } from './device-client.ts';
import { ChunkLoader } from './session/chunk-loader.ts';

type Options = Omit<ConstructorParameters<typeof DeviceClient>[0], 'url' | 'answersEarly'>;

export function clientOf<Collections>(
  options: ClientOptions<Collections>,
  chunk: ChunkLoader,
  fetchChunks: FetchChunks,
  deviceChunk: Options['deviceChunk'],
  firstVisit?: Options['firstVisit'],
): Client<Collections> {
  // The types of collections and documents exist only for the compiler.
  const optimistic = options.optimistic as OptimisticFunctions | undefined;
  const optional = optionalChunksOf(fetchChunks);
  const passCode = { load: () => optional.sites.load(), app: options };
  const given = { ...options, optimistic, optional, deviceChunk, firstVisit, passCode };
  const { url } = options;
  const client = isList(url) ? withList(url, given, chunk) : withOne(url, given, chunk);
  return client as Client<Collections>;
}

const isList = (url: unknown): url is readonly string[] => Array.isArray(url);

/** A path is relative to the page, so it needs one. */
const isAddress = (url: unknown): boolean =>
  typeof url === 'string' && (/^https?:\/\/[^\s/]/i.test(url) || (/^[./]/.test(url) && 'location' in globalThis));

const withOne = (url: string | (() => string), options: Options, chunk: ChunkLoader): DeviceClient =>
  new DeviceClient({ ...options, url, answersEarly: true }, chunk);

function withList(given: readonly string[], options: Options, chunk: ChunkLoader): DeviceClient {
  const urls = [...new Set(given)];
  const [first] = urls;
  if (first === undefined || urls.length > addressLimits.addresses || !urls.every(isAddress))
    throw badInput(`url: list 1 to ${addressLimits.addresses} addresses, such as http://127.0.0.1:4000/graphql`);
  if (urls.length === 1) return withOne(first, options, chunk);
  let addresses: Addresses | undefined;
  const open = async (): Promise<Addresses> => {
    const code = await options.optional.sites.load();
    addresses ??= new code.Addresses({ ...options, urls, connection: client.connection, signal });
    return addresses;
  };
  const fetch: Fetch = async (url, init) => (addresses ?? (await open())).list.fetch(url, init);
  // The sync waits for the list's code, so a page that has synced has that code for an offline start too.
  const chunks = new ChunkLoader(async () => (await open()).extend(await chunk.load())).begin();
  const url = () => addresses?.list.url ?? first;
  const client = new DeviceClient({ ...options, url, fetch, answersEarly: false }, chunks);
  const signal = client.connection.lifetime;
  return client;
}
