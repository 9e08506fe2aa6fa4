/** Groups by time and the counts of resolvers, for members of shops: at two replicas, live, and on a device. */
import { join } from 'node:path';
import { createClient } from 'graphql-ws';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import type { ClientOptions } from '../../../clients/client/api/types.ts';
import { asAdmin, closedSite, type Member, upsert } from '../../clients/adapters/members.ts';
import { Device, newMember, replicated } from '../../clients/device/site.ts';
import { bearer } from '../../server/identity/tokens.ts';
import { settled, shareWorld } from '../../world/present.ts';
import type { Site } from '../../world/site.ts';
import { World } from '../../world/world.ts';

let site: Site;
shareWorld();
beforeAll(async () => {
  const settings = { ...closedSite, COLLECTIONS: join(import.meta.dirname, 'collections.ts') };
  site = await World.present.openSite({ settings, replicas: 2 });
});

/** @returns a new member of the shop */
async function hire(shop: string): Promise<Member> {
  const member = await newMember('clerk');
  await upsert(site.at(0), 'shops', { _id: shop });
  await upsert(site.at(0), 'memberships', { _id: member.name, shop, user: member.name });
  await replicated(site);
  return member;
}

const book = 'mutation ($shop: ID!, $at: DateTime!) { book(shop: $shop, at: $at) { number } }';
const bookAt = async (replica: 0 | 1, { token }: Member, shop: string, at: string) =>
  (await site.at(replica).ask(book, { shop, at }, bearer(token))).data;

/** Subscribes at the second replica. @returns what gives the data of the last event */
function watch({ token }: Member, query: string): () => unknown {
  let last: unknown;
  const url = site.at(1).socketUrl;
  const client = createClient({ url, webSocketImpl: WebSocket, connectionParams: bearer(token) });
  const note = (result: unknown) => {
    last = Object(result).data ?? result;
  };
  client.subscribe({ query }, { next: note, error: note, complete() {} });
  onTestFinished(() => client.dispose());
  return () => last;
}

const days = (field: string, zone: string) =>
  `{ days: bookingsAggregate(groupBy: [${field}], period: DAY, timeZone: "${zone}") { groups { key { day: ${field} } count } } }`;
const groups = (...all: readonly (readonly [string | null, number])[]) => ({
  days: { groups: all.map(([day, count]) => ({ key: { day: day && `${day}:00.000Z` }, count })) },
});

it('shows each member the days and the count of what rules and field rules leave, live', async () => {
  const [ann, bob, cat] = [await hire('red'), await hire('red'), await hire('blue')];
  await bookAt(0, ann, 'red', '2026-03-28T22:30:00Z');
  await bookAt(0, cat, 'blue', '2026-03-28T12:00:00Z');
  await replicated(site);
  const inBerlin = watch(ann, `subscription ${days('at', 'Europe/Berlin')}`);
  const inDelhi = watch(ann, `subscription ${days('at', 'Asia/Kolkata')}`);
  const paid = watch(bob, `subscription ${days('paidAt', 'Europe/Berlin')}`);
  const counted = watch(bob, 'subscription { shops { nodes { bookingCount } } }');
  await settled();
  expect(inBerlin()).toEqual(groups(['2026-03-27T23:00', 1]));
  expect(counted()).toEqual({ shops: { nodes: [{ bookingCount: 1 }] } });

  expect(await bookAt(0, bob, 'red', '2026-03-28T23:30:00Z')).toEqual({ book: { number: 2 } });

  await settled();
  expect(inBerlin()).toEqual(groups(['2026-03-27T23:00', 1], ['2026-03-28T23:00', 1]));
  expect(inDelhi()).toEqual(groups(['2026-03-28T18:30', 2]));
  expect(paid()).toEqual(groups([null, 1], ['2026-03-28T23:00', 1]));
  expect(counted()).toEqual({ shops: { nodes: [{ bookingCount: 2 }] } });
  const ask = (field: string) => site.at(1).ask(days(field, 'Europe/Berlin'), {}, bearer(bob.token));
  expect((await ask('paidAt')).data).toEqual(paid());
  expect((await ask('checkedAt')).errors).toMatchObject([{ message: expect.stringContaining('may not read') }]);

  await asAdmin(site.at(0), `mutation { removeMembership(id: "${ann.name}") { ids } }`);
  await settled();
  expect(inBerlin()).toEqual(groups());
});

it('gives a sink counts, also in its transaction', async () => {
  await bookAt(1, await hire('tallied'), 'tallied', '2026-01-01T00:00:00Z');
  await settled();
  expect(await asAdmin(site.at(0), '{ tallies { nodes { bookings } } }')).toEqual({
    tallies: { nodes: [{ bookings: 1 }, { bookings: 2 }] },
  });
});

it('finds, counts and groups on an offline device as far as its scopes cover, as the server does later', async () => {
  const dan = await hire('green');
  await upsert(site.at(0), 'memberships', { shop: 'blue', user: dan.name });
  await bookAt(0, dan, 'green', '2026-10-25T22:30:00Z');
  const optimistic: ClientOptions['optimistic'] = {
    book({ shop, at }, { find, count, upsert }) {
      const where = { shopId: { eq: shop } };
      const booking = upsert('bookings', { shop, at, paidAt: at, number: 1 + count('bookings', { where }) });
      return find('bookings', { where, orderBy: [{ number: 'DESC' }] }).find(({ _id }) => _id === booking._id);
    },
  };
  const where = { shopId: { eq: 'green' } };
  await using device = await Device.open(dan, ...site.replicas);
  const client = await device.syncedTab({ sync: [{ collection: 'bookings', where }], optimistic });
  const query = days('at', 'Europe/Berlin').replace('groupBy', 'where: { shopId: { eq: "green" } }, groupBy');
  const expected = groups(['2026-10-24T22:00', 2], ['2026-10-25T23:00', 1]);

  device.goOffline();
  const booked = async (shop: string, at: string) => (await client.execute(book, { shop, at })).data;
  expect(await booked('green', '2026-10-24T22:00:00Z')).toEqual({ book: { number: 2 } });
  expect(await booked('green', '2026-10-25T23:00:00Z')).toEqual({ book: { number: 3 } });
  expect(await booked('blue', '2026-10-25T23:00:00Z')).toEqual({ book: null });
  expect(await client.execute(query)).toEqual({ data: expected, extensions: { source: 'device' } });

  device.goOnline();
  await client.synced();
  expect((await site.at(0).ask(query, {}, bearer(dan.token))).data).toEqual(expected);
  expect((await client.execute(query)).data).toEqual(expected);
});
