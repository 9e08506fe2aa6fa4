/** A tool has the same parameters and the same result wherever an app's code gets it. */
import { expect, it } from 'vitest';
import type { Optimistic } from '../../clients/client/api/collection-types.ts';
import {
  anyone,
  collection,
  dateTime,
  decimal,
  defineCollections,
  type MutationTools,
  type Resolvers,
  reference,
  type ServerContext,
  type ServerResolvers,
  schedule,
  sink,
  string,
} from '../../definitions/language.ts';
import { createTestSite } from '../../testing/testing.ts';

const access = { read: anyone, create: anyone, update: anyone, remove: anyone };
const where = { roomId: { eq: 'blue' } };
const seen = new Map<string, unknown>();

const rooms = collection('Room', { name: string() }, { access });
const bookings = collection(
  'Booking',
  { room: reference('rooms'), startsAt: dateTime(), endsAt: dateTime(), price: decimal({ scale: 2 }), notes: string() },
  {
    access,
    beforeCommit({ after, count }) {
      if (!after) return undefined;
      const overlap = {
        _id: { ne: after._id },
        roomId: { eq: after.room },
        startsAt: { lt: after.endsAt },
        endsAt: { gt: after.startsAt },
      };
      return count('bookings', { where: overlap }) > 0 ? { code: 'TAKEN', message: 'The room is taken' } : undefined;
    },
  },
);
const probes = collection(
  'Probe',
  { name: string() },
  {
    access,
    beforeCommit({ get, find, count, aggregate }) {
      const page = find<typeof bookings>('bookings', { where, orderBy: [{ startsAt: 'DESC' }], first: 1, offset: 1 });
      const sums = aggregate<typeof bookings>('bookings', { where, groupBy: ['room'] });
      seen.set('beforeCommit', [
        get('rooms', 'blue')?.name,
        get('rooms', null),
        page,
        count('bookings', { where }),
        sums,
      ]);
      return undefined;
    },
  },
);
const collections = { rooms, bookings, probes };

type Tools = MutationTools<typeof collections>;
type Reader = ReturnType<ServerContext<typeof collections>['reader']>;

const reads = ({ get, find, count, aggregate }: Reader | Pick<Tools, keyof Reader>) =>
  [
    get('rooms', 'blue')?.name,
    get('rooms', null),
    find('bookings', { where, orderBy: [{ startsAt: 'DESC' }], first: 1, offset: 1 }),
    count('bookings', { where }),
    aggregate('bookings', { where, groupBy: ['room'] }),
  ] as const;

function writes({ upsert, update, remove }: Tools) {
  const room = upsert('rooms', { name: 'Red' });
  const { name } = update('rooms', room._id, { set: { name: 'Green' } });
  return [room.name, name, remove('rooms', 'none')];
}

const both = (place: string) => (tools: Tools) => void seen.set(place, [...reads(tools), ...writes(tools)]);

const resolvers = {
  Mutation: {
    shared: (_, __, tools) => both('shared')(tools),
    wrapped: { resolve: (_, __, tools) => both('{ resolve }')(tools) },
    desk: () => ({}),
  },
  Desk: {
    plain: (_: unknown, __: unknown, tools: Tools) => both('namespace')(tools),
    wrapped: { resolve: (_, __, tools: Tools) => both('{ resolve } of a namespace')(tools) },
  },
  Room: { label: { resolve: (room, _, { count }) => `${room.name} of ${count('rooms')}` } },
} satisfies Resolvers<typeof collections>;

const serverResolvers = {
  Query: { read: (_, __, { reader }) => void seen.set('reader', reads(reader())) },
  Mutation: { server: (_, __, { transaction }) => transaction(both('transaction')) },
} satisfies ServerResolvers<typeof collections>;

const optimistic = { server: (_, tools) => both('optimistic')(tools) } satisfies Optimistic<typeof collections>;

const definitions = defineCollections(collections, {
  typeDefs: `
    extend type Query { read: ID }
    extend type Mutation { shared: ID, wrapped: ID, server: ID, desk: Desk }
    extend type Room { label: String }
    type Desk { plain: ID, wrapped: ID }
  `,
  resolvers,
  serverResolvers,
  sinks: {
    probed: sink({
      collections: ['probes'],
      async handle(_, tools) {
        seen.set('sink', reads(tools));
        await tools.transaction(both('transaction of a sink'));
      },
    }),
  },
  schedules: {
    hourly: schedule('@hourly', async (tools) => {
      seen.set('schedule', reads(tools));
      await tools.transaction(both('transaction of a schedule'));
    }),
  },
});

const book = (from: string, to: string) => `createBooking(booking: {
  room: "blue", startsAt: "2030-01-01T${from}:00:00Z", endsAt: "2030-01-01T${to}:00:00Z", price: "0.10", notes: "${from}"
}) { __typename }`;

it('each place gives the same results for the same calls', async () => {
  await using site = await createTestSite({ collections: definitions });
  const ann = site.user('ann');
  const room = 'createRoom(room: { _id: "blue", name: "Blue" }) { __typename }';
  await ann.execute(`mutation { ${room} a: ${book('10', '12')} b: ${book('12', '14')} }`);
  expect((await ann.execute(`mutation { ${book('11', '13')} }`)).errors).toMatchObject([
    { extensions: { code: 'TAKEN' } },
  ]);

  await ann.execute('{ read }');
  await ann.execute('mutation { shared wrapped desk { plain wrapped } server createProbe(probe: {}) { __typename } }');
  await site.clock.advance({ hours: 1 });
  const device = await ann.device({ sync: [{ collection: 'rooms' }, { collection: 'bookings' }], optimistic });
  await device.goOffline();
  await device.execute('mutation { server }');

  const group = { key: { room: 'blue' }, count: 2, price: { sum: '0.2' } };
  const read = ['Blue', undefined, [{ notes: '10' }], 2, { groups: [group] }];
  const written = [...read, 'Red', 'Green', false];
  const results = await Promise.all(Array.from(seen, async ([place, all]) => [place, await Promise.all(Object(all))]));
  expect(Object.fromEntries(results)).toMatchObject({
    reader: read,
    beforeCommit: read,
    sink: read,
    schedule: read,
    shared: written,
    '{ resolve }': written,
    namespace: written,
    '{ resolve } of a namespace': written,
    transaction: written,
    'transaction of a sink': written,
    'transaction of a schedule': written,
    optimistic: written,
  });
});
