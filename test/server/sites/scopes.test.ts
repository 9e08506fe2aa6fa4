/** Linked sites inside applications, below a path, with members whose rule follows a reference. */

import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import {
  claim,
  collection,
  defineCollections,
  reference,
  type ScopeSource,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { createTideline, type EmbeddedTideline, type TidelineOptions } from '../../../server/embedded.ts';
import { signSpokeToken } from '../../../server/identity/spoke-tokens.ts';
import { freePort } from '../../servers/free-port.ts';
import { startProxy } from '../../servers/proxy.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { clientOf } from '../../servers/tideline.ts';
import { spokeSecret } from '../identity/tokens.ts';
import { asUser, errorsOf, idsAt, secrets } from './shop.ts';

const inMyStore = signedIn({ store: { is: { manager: { eq: claim('sub') } } } });
const sources = {
  menu: collection('Dish', { name: string() }),
  stores: collection('Store', { manager: string() }),
  orders: collection('Order', { store: reference('stores') }, { access: { read: inMyStore, create: inMyStore } }),
};
const withScope = (shop: ScopeSource<typeof sources>) =>
  defineCollections(sources, { api: { generic: true }, spokes: { shop } });

/** An application that has Tideline below /api, and can start it again with other options. */
async function openApplication(options: TidelineOptions) {
  const [dataDir, port] = [await mkdtemp(join(tmpdir(), 'tideline-linked-')), await freePort()];
  const publicUrl = `http://127.0.0.1:${port}/api`;
  const keys = { jwtSecret: secrets.JWT_SECRET, adminSecret: secrets.ADMIN_SECRET };
  const ofHub = options.hubUrl === undefined && { spokeSecret };
  const open = (more: TidelineOptions) =>
    createTideline({ dataDir, publicUrl, ...keys, ...ofHub, logger: silentLogger, ...options, ...more });
  let tideline: EmbeddedTideline = await open({});
  const server = createServer((request, response) => tideline.handler(request, response));
  server.on('upgrade', (request, socket, head) => tideline.upgrade(request, socket, head));
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(async () => {
    await tideline.close();
    server.close().closeAllConnections();
    await rm(dataDir, { recursive: true });
  });
  await tideline.ready;
  return {
    ...clientOf(publicUrl),
    async restart(more: TidelineOptions) {
      await tideline.close();
      tideline = await open(more);
      await tideline.ready;
    },
  };
}

const ordering = (id: string, store: string) =>
  `mutation { upsertOrder(order: { _id: "${id}", store: "${store}" }) { order { _id } } }`;

it('S1: a changed scope takes effect at a spoke that is connected', async () => {
  const own = { eq: claim('store') };
  const collections = withScope({ stores: { where: { _id: own } }, orders: { where: { storeId: own }, write: true } });
  const hub = await openApplication({ collections });
  const seeding = `mutation {
    a: upsertStore(store: { _id: "7", manager: "ada" }) { __typename }
    b: upsertStore(store: { _id: "8", manager: "bob" }) { __typename }
    upsertDish(dish: { _id: "tea" }) { __typename }
  }`;
  expect([...(await errorsOf(hub, seeding)), ...(await errorsOf(hub, ordering('of-8', '8')))]).toEqual([]);
  const hubToken = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: { store: '7' } }, spokeSecret);
  const spoke = await openApplication({ collections, hubUrl: hub.url, hubToken });
  const [ada, bob] = [await asUser('ada'), await asUser('bob')];
  const shown = async () => [await idsAt(spoke, 'menu'), await idsAt(spoke, 'stores'), await idsAt(spoke, 'orders')];

  expect(await errorsOf(spoke, ordering('of-7', '7'), ada)).toEqual([]);
  expect(await errorsOf(spoke, ordering('of-bob', '7'), bob)).toHaveLength(1);
  await expect.poll(() => idsAt(hub, 'orders', ada)).toEqual(['of-7']);
  expect(await shown()).toEqual([[], ['7'], ['of-7']]);

  await hub.restart({
    collections: withScope({ menu: { read: true }, stores: { read: true }, orders: { read: true } }),
  });
  await expect.poll(shown).toEqual([['tea'], ['7', '8'], ['of-7', 'of-8']]);
  expect(await idsAt(spoke, 'orders', bob)).toEqual(['of-8']);
  expect(await errorsOf(spoke, ordering('late', '7'), ada)).toEqual([expect.stringContaining('for reading')]);

  await hub.restart({ collections: withScope({ stores: { where: { _id: own } } }) });
  await expect.poll(shown).toEqual([[], ['7'], []]);
});

it.each<[string, ScopeSource<typeof sources>]>([
  ['becomes read-only', { stores: { read: true }, orders: { read: true } }],
  ['is not shared any more', { menu: { read: true } }],
  ['gets a narrower filter', { stores: { read: true }, orders: { where: { storeId: { eq: '8' } }, write: true } }],
])('a write that waits at a spoke is kept if its collection %s', async (_, scope) => {
  const collections = withScope({ stores: { read: true }, orders: { write: true } });
  const hub = await openApplication({ collections });
  await using link = await startProxy({ port: Number(new URL(hub.url).port) });
  const hubToken = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, spokeSecret);
  const spoke = await openApplication({ collections, hubUrl: `http://127.0.0.1:${link.port}/api`, hubToken });
  link.cut();
  expect(await errorsOf(spoke, ordering('waiting', '7'))).toEqual([]);

  await hub.restart({ collections: withScope(scope) });
  link.heal();
  await expect.poll(() => spoke.run('{ replica { hub { backlog } } }')).toEqual({ replica: { hub: { backlog: 0 } } });
  expect(await errorsOf(hub, 'mutation { applyRefusedWrites(until: "2200-01-01T00:00:00Z") { applied } }')).toEqual([]);

  expect(await idsAt(hub)).toEqual(['waiting']);
});
