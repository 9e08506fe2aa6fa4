/** A reference has two names in the generated API and in definitions: `room` and `roomId`. */
import { describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const all = { read: t.signedIn, create: t.signedIn, update: t.signedIn };
const rooms = t.collection('Room', { name: t.string() }, { access: all });
const fields = { room: t.reference('rooms', { required: true }), spares: t.setOf(t.reference('rooms')), day: t.date() };
const collections = { rooms, bookings: t.collection('Booking', fields, { access: all }) };
const given = (_: unknown, { inputs }: { inputs: readonly { roomId?: string }[] }) =>
  JSON.stringify(inputs.map((input) => [input, input.roomId]));
const resolvers = { Query: { given }, Mutation: { given } };
const typeDefs = `
  extend type Query { given(inputs: [BookingInput!]!): String }
  extend type Mutation { given(inputs: [BookingInput!]!): String }`;
const app = t.defineCollections(collections, { typeDefs, resolvers });

describe.each(['server', 'device'] as const)('at the %s', (place) => {
  it('inputs, filters and groups take both names', async () => {
    await using site = await createTestSite({ collections: app });
    const ann = site.user('ann');
    const phone = await ann.device({ sync: [{ collection: 'bookings' }] });
    await phone.goOffline();
    const asker = place === 'server' ? ann : phone;
    const refusal = async (text: string) => (await asker.execute(text)).errors?.[0]?.message;
    const report = `{
      bookings(where: { room: { eq: "red" }, sparesIds: { contains: "green" } }) { nodes { _id sparesIds } }
      bookingsAggregate(groupBy: [roomId]) { groups { key { room } count } } }`;

    const written = await asker.execute(`mutation {
      a: createBooking(booking: { _id: "a", roomId: "red", sparesIds: ["blue"] }) { __typename }
      b: upsertBooking(booking: { _id: "b", room: "red", roomId: "red", spares: ["green"] }) { __typename }
      c: updateBooking(id: "a", add: { sparesIds: ["green"] }) { __typename }
      d: updateBooking(id: "b", set: { roomId: "blue" }, remove: [sparesIds]) { __typename } }`);

    expect(written.errors).toBeUndefined();
    const expected = {
      bookings: { nodes: [{ _id: 'a', sparesIds: ['blue', 'green'] }] },
      bookingsAggregate: { groups: ['blue', 'red'].map((id) => ({ key: { room: id }, count: 1 })) },
    };
    expect((await asker.execute(report)).data).toEqual(expected);
    expect(await refusal('mutation { createBooking(booking: {}) { __typename } }')).toMatch(/booking.room.*required/);
    expect(await refusal('mutation { createBooking(booking: { room: "a", roomId: "b" }) { __typename } }')).toMatch(
      /^booking.roomId: is the same field as room/,
    );
    await phone.goOnline();
    await site.settled();
    expect((await ann.execute(report)).data).toEqual(expected);
  });
});

it('a scope takes both names, and covers a query by the other', async () => {
  await using site = await createTestSite({ collections: app });
  const ann = site.user('ann');
  await ann.execute(
    'mutation { upsertBookings(documents: [{ _id: "a", room: "red" }, { _id: "b", room: "blue" }]) { __typename } }',
  );
  const phone = await ann.device({ sync: [{ collection: 'bookings', where: { room: { eq: 'red' } } }] });
  await phone.goOffline();
  const ask = (id: string) => phone.execute(`{ bookings(where: { roomId: { eq: "${id}" } }) { nodes { _id } } }`);

  expect((await ask('red')).data).toEqual({ bookings: { nodes: [{ _id: 'a' }] } });
  expect((await ask('blue')).errors?.[0]?.extensions?.code).toBe('NOT_SYNCED');
});

it('a conflict names the reference, not its id', async () => {
  await using site = await createTestSite({ collections: app });
  const ann = site.user('ann');
  const move = (room: string) => `mutation { upsertBooking(booking: { _id: "a", room: "${room}" }) { __typename } }`;
  await ann.execute(move('red'));
  const phone = await ann.device({ sync: [{ collection: 'bookings' }] });
  await phone.goOffline();
  await phone.execute(move('blue'));
  await ann.execute(move('green'));
  await phone.goOnline();
  await site.settled();

  for (const asker of [ann, phone])
    expect((await asker.execute('{ booking(id: "a") { conflicts { field } } }')).data).toEqual({
      booking: { conflicts: [{ field: 'room' }] },
    });
});

it.each(['query', 'mutation'])(
  'a resolver of a %s gets an input with the first name, so the second passes none of its checks',
  async (operation) => {
    await using site = await createTestSite({ collections: app });
    const ann = site.user('ann');
    const phone = await ann.device({ sync: [], resolvers });
    await phone.goOffline();

    for (const asker of [ann, phone]) {
      const ask = (inputs: string) => asker.execute(`${operation} { given(inputs: [${inputs}]) }`);
      const { data } = await ask('{ roomId: "red" }, { room: "blue" }');
      expect(JSON.parse(Object(data).given)).toEqual([
        [{ room: 'red' }, 'red'],
        [{ room: 'blue' }, 'blue'],
      ]);
      expect((await ask('{ room: "a", roomId: "b" }')).errors?.[0]?.message).toMatch(
        /^inputs.0.roomId: is the same field/,
      );
    }
  },
);

describe('definitions', () => {
  const checked = (options: object) =>
    checkDefinitions({ rooms, bookings: t.collection('Booking', fields, options) }).get('bookings');
  const optionsWith = (room: string, spares: string) => ({
    indexes: [[room, 'day'], [spares]],
    unique: [[room, 'day']],
    access: {
      read: t.signedIn({ [room]: { eq: t.claim('room') }, [spares]: { contains: 'red' } }),
      update: t.signedIn(t.path(room).eq('red'), { only: { set: [room] } }),
    },
  });

  it('mean the same by either name, in indexes, unique keys and rules', () => {
    const [first, second] = [optionsWith('room', 'spares'), optionsWith('roomId', 'sparesIds')].map(checked);

    expect(JSON.stringify(second)).toBe(JSON.stringify(first));
    expect(second?.unique).toEqual([[['room'], ['day']]]);
  });

  it('pass the type check with the second name', () => {
    const bookings = t.collection('Booking', fields, {
      indexes: [['roomId', 'day']],
      unique: [['roomId', 'day']],
      access: {
        update: t.signedIn({ room: { eq: 'red' }, sparesIds: { contains: 'red' } }, { only: { set: ['roomId'] } }),
      },
    });

    expect(checkDefinitions({ rooms, bookings }).get('bookings')?.unique).toEqual([[['room'], ['day']]]);
  });

  it('may not have a reference twice in an index or a key', () => {
    expect(() => checked({ indexes: [['room', 'roomId']] })).toThrow(/it has roomId twice/);
    expect(() => checked({ unique: [['room', 'roomId']] })).toThrow(/it has roomId twice/);
  });
});
