/** C61. All writes of a checked mutation show, or none does, however long ago its client made it. */
import { beforeEach, expect, it } from 'vitest';
import type { Optimistic } from '../../../clients/client/api/collection-types.ts';
import { defineCollections } from '../../../definitions/language.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { collections, createRoom, openHotel, read, resolvers, write } from './hotel.ts';

beforeEach(openWorld);

const longAgo = { causality: { basedOn: '', writtenAt: 1e12 } };

it.each([
  ['redeem', ['ok', 'USED', 'USED'], 10],
  ['tearOff', ['ok', 'USED', 'USED'], 10],
  ['spend', Array(3).fill('PRECONDITION_FAILED'), 0],
])('C61: a backdated %s pays for a coupon at most once', async (mutation, expected, euros) => {
  const server = (await openHotel({ replicas: 1 })).at(0);
  await write(server, 'upsertCoupon(coupon: { _id: "c", isUsed: false, note: "ten euros" }) { __typename }');
  await write(server, 'upsertWallet(wallet: { _id: "ann" }) { __typename }');

  const outcomes = [];
  for (const _ of expected) outcomes.push(await write(server, `${mutation}(id: "c") { __typename }`, longAgo));

  expect(outcomes).toEqual(expected);
  expect(await read(server, 'wallet(id: "ann") { euros }')).toEqual({ wallet: { euros } });
});

it('C61: a room that was held offline is not given away again, and the value that it replaced is a conflict', async () => {
  const site = await openHotel();
  await write(site.at(0), createRoom('blue'));
  const device = await World.present.openDevice({ name: 'ann', server: site.at(0) });
  const { client } = device.openTab({ sync: [{ collection: 'rooms' }], resolvers });
  await client.synced();
  device.goOffline();
  await client.execute('mutation { hold(id: "blue", name: "Ann") { holder } }');
  await pass(1_000);
  await write(site.at(1), 'hold(id: "blue", name: "Bob") { __typename }');
  await write(site.at(1), 'updateRoom(id: "blue", set: { holder: "" }) { __typename }');

  device.goOnline();
  await settled();

  expect(await write(site.at(1), 'hold(id: "blue", name: "Cy") { __typename }')).toBe('TAKEN');
  expect((await client.execute('{ room(id: "blue") { holder } }')).data).toEqual({ room: { holder: 'Ann' } });
  const { document } = await read(
    site.at(1),
    'document(collection: "rooms", id: "blue") { conflicts { shown { value } retained { value } } }',
  );
  expect(document.conflicts).toEqual([{ shown: { value: 'Ann' }, retained: [{ value: '' }] }]);
  expect(client.status.get().refused).toEqual([]);
});

it('a device keeps a checked mutation queued while its replica lacks Redis, and lists it if the room is taken', async () => {
  const site = await openHotel();
  const device = await World.present.openDevice({ name: 'ann', server: site.at(0) });
  const { client } = device.openTab({ sync: [{ collection: 'stays' }], resolvers, waitFor: 'device' });
  await client.synced();
  site.at(0).cutFromRedis();
  for (const room of ['blue', 'red'])
    await client.execute(`mutation { book(room: "${room}", from: 1, to: 2) { __typename } }`);
  await write(site.at(1), 'book(room: "blue", from: 1, to: 3) { __typename }');
  await pass(10_000);
  expect(client.status.get()).toMatchObject({ unsent: { length: 2 }, refused: [] });

  site.at(0).healRedis();
  await pass(60_000);

  expect(client.status.get()).toMatchObject({ unsent: [], refused: [{ error: { code: 'TAKEN' } }] });
  expect(await read(site.at(1), 'stays { totalCount }')).toEqual({ stays: { totalCount: 2 } });
});

it('a server resolver removes what it has found by itself, but not the unseen changes of a row that the user saw', async () => {
  const definitions = defineCollections(collections, {
    typeDefs: 'extend type Mutation { leave(id: ID!): Boolean }',
    serverResolvers: {
      Mutation: {
        leave: (_, { id }, { transaction }) =>
          transaction(({ find, remove }) => {
            for (const coupon of find('coupons')) remove('coupons', coupon._id);
            return remove('rooms', id);
          }),
      },
    },
  });
  const server = (await openHotel({ collections: definitions, replicas: 1 })).at(0);
  await write(server, `${createRoom('blue')} ${createRoom('red')}`);
  const device = await World.present.openDevice({ name: 'ann', server });
  const optimistic: Optimistic = { leave: ({ id }, { remove }) => remove('rooms', id) };
  const { client } = device.openTab({ sync: [{ collection: 'rooms' }], optimistic });
  await client.synced();
  device.goOffline();
  for (const id of ['blue', 'red']) await client.execute(`mutation { leave(id: "${id}") }`);
  await pass(1_000);
  await write(server, 'upsertCoupon(coupon: { note: "new" }) { __typename }');
  await write(server, 'updateRoom(id: "red", set: { holder: "Bob" }) { __typename }');

  device.goOnline();
  await settled();

  expect(client.status.get().refused).toMatchObject([{ error: { message: expect.stringContaining('"red"') } }]);
  expect(await read(server, 'coupons { totalCount } rooms { nodes { _id } }')).toEqual({
    coupons: { totalCount: 0 },
    rooms: { nodes: [{ _id: 'red' }] },
  });
});
