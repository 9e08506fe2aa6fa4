import { expect, it } from 'vitest';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { shopDefinitions } from '../servers/sites.ts';
import { World } from './world.ts';

const settings = { COLLECTIONS: shopDefinitions, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
const attach = 'mutation ($id: ID!, $file: ID!) { upsertOrder(order: { _id: $id, receipt: $file }) { __typename } }';
const receipts = '{ orders { nodes { _id receipt { size } } } }';

it.each([
  { at: 0, scope: { collection: 'orders' } },
  { at: 1, scope: { collection: 'orders' } },
  { at: 1, scope: { collection: 'orders', orderBy: { _id: 'ASC' }, first: 5 } },
])(
  'a device at replica $at reads null for an erased file that replica 1 attached, in $scope',
  async ({ at, scope }) => {
    await using world = await World.open();
    const site = await world.openSite({ settings, replicas: 2 });
    const admin = bearer(adminSecret);
    const device = await world.openDevice({ name: 'ann', server: site.at(at), token: await tokenOf({ sub: 'ann' }) });
    const { client } = device.openTab({ sync: [scope] });
    const erase = (id: string) =>
      site.at(0).ask(`mutation { erase(collection: "orders", id: "${id}") { state } }`, {}, admin);
    await client.synced();
    const { id: file } = await client.files.add(new Blob(['a receipt']));
    await client.execute(attach, { id: 'first', file });
    // The first erasure raises the site's format, which takes all replicas.
    await erase('none');
    await world.settled();
    site.at(1).cutFromRedis();
    await erase('first');
    await world.settled();
    await site.at(1).ask(attach, { id: 'second', file }, admin);
    await world.settled();
    site.at(1).healRedis();
    await world.settled();
    const { data } = await client.execute(receipts);

    device.goOffline();

    expect(data).toEqual({ orders: { nodes: [{ _id: 'second', receipt: null }] } });
    expect(await client.execute(receipts)).toEqual({ data, extensions: { source: 'device' } });
  },
);
