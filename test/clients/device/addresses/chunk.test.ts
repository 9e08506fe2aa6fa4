/** The code for a list of addresses as a chunk of its own. size.test.ts has what the bundlers make of it. */
import { beforeEach, expect, it } from 'vitest';
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import { bundledChunks } from '../../../../clients/client/chunks/bundled.ts';
import * as sitesChunk from '../../../../clients/client/chunks/sites-chunk.ts';
import { memoryStorage } from '../../../../clients/client/client.ts';
import { clientOf } from '../../../../clients/client/create-client.ts';
import { ChunkLoader } from '../../../../clients/client/session/chunk-loader.ts';
import * as deviceChunk from '../../../../clients/client/session/device-chunk.ts';
import * as secondChunk from '../../../../clients/client/session/second-chunk.ts';
import { Connection } from '../../../../clients/connection/connection.ts';
import { openWorld, pass } from '../../../world/present.ts';
import { openShop, ownOrders, urlOf } from './shop.ts';

beforeEach(openWorld);

const item = '{ order(id: "own") { item } }';

const engine = { loaded: deviceChunk, load: async () => deviceChunk };

const lazyClient = (options: ClientOptions, loadSites: () => Promise<typeof sitesChunk>) =>
  clientOf(options, new ChunkLoader(async () => secondChunk).begin(), { ...bundledChunks, sites: loadSites }, engine);

it('a client with one address does not load the chunk', async () => {
  const { device, atSpoke = '' } = await (await openShop()).openTill('ann');
  let loads = 0;
  const loadSites = async () => {
    loads += 1;
    return sitesChunk;
  };

  for (const url of [atSpoke, () => atSpoke, [atSpoke], [atSpoke, atSpoke]])
    await lazyClient({ url, accessToken: () => device.token, sync: [ownOrders] }, loadSites).synced();

  expect(loads).toBe(0);
});

it('without the chunk, a device shows its rows and queues mutations, and syncs once the chunk loads', async () => {
  const { device, toSpoke, atHub } = await (await openShop()).openTill('ann');
  const options = { url: device.urls, accessToken: () => device.token, sync: [ownOrders], storage: memoryStorage() };
  const first = lazyClient(options, async () => sitesChunk);
  await first.synced();
  await first.close();
  let isCached = false;

  const client = lazyClient(options, async () => (isCached ? sitesChunk : Promise.reject(new Error('offline'))));
  await client.execute('mutation { updateOrder(id: "own", set: { item: "jam" }) { __typename } }');
  expect((await client.execute(item)).data).toEqual({ order: { item: 'jam' } });

  toSpoke.cut();
  isCached = true;
  await pass(15_000);
  expect(urlOf(client)).toBe(atHub);
  expect(client.status.get()).toMatchObject({ waiting: 0, error: undefined });
});

it('a Connection says that only the device client takes a list', () => {
  expect(() => Reflect.construct(Connection, [{ url: ['/graphql'] }])).toThrow('url: only createClient takes a list');
});
