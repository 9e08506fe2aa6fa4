/** An SDL that extends the generated schema, and names its types without declaring them. */
import { isInputObjectType, printSchema } from 'graphql';
import { describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { appSchema } from '../../../schema/app-schema.ts';
import { loadSchema } from '../../../schema/load-schema.ts';
import { createTestSite } from '../../../testing/testing.ts';

const access = { read: t.signedIn(true), create: t.signedIn, update: t.signedIn };
const collections = {
  rooms: t.collection('Room', { name: t.string() }, { access }),
  bookings: t.collection(
    'Booking',
    {
      name: t.string(),
      room: t.reference('rooms'),
      startsAt: t.dateTime(),
      price: t.decimal(),
      state: t.enumeration('State', ['OPEN', 'CANCELLED']),
      fallback: t.map({ town: t.string(), room: t.reference('rooms') }),
      plan: t.attachment(),
    },
    { access },
  ),
};

const typeDefs = `
  scalar DateTime
  interface Named { name: String }
  extend type Booking implements Named { isCheap: Boolean! }
  type Advert implements Named & Node { id: ID!, name: String }
  union Hit = Booking | Room | BookingFallback
  type Feed { rows: [Booking!]!, pageInfo: PageInfo! }
  extend type Query {
    list(where: BookingFilter = { state: { eq: OPEN } }, orderBy: [BookingOrder!] = [{ price: DESC }]): [Booking!]!
    page: BookingConnection!
    feed: Feed!
    fallbackOf(id: ID!): BookingFallback
    planOf(id: ID!): Attachment
    echo(at: DateTime = "2026-03-01T12:00:00+02:00", price: Decimal, count: Int64, state: State = OPEN): JSON
    today: Date
    total: Decimal
    hits: [Hit!]!
    named: [Named!]!
    things: [Node!]!
  }
  extend type Mutation {
    book(booking: BookingInput!): BookingPayload!
    cancel(id: ID!): Booking @merges
  }
`;

const advert = { __typename: 'Advert', id: 'ad', name: 'Buy' };
const resolvers = {
  Booking: { isCheap: ({ price }) => Number(price) < 10 },
  Query: {
    list: (_, args, { find }) => find('bookings', args),
    page: (_, __, { find }) => find('bookings'),
    feed: (_, __, { find }) => ({ rows: find('bookings'), pageInfo: { hasNextPage: true, hasPreviousPage: false } }),
    fallbackOf: (_, { id }, { get }) => get('bookings', id)?.fallback,
    planOf: (_, { id }, { get }) => get('bookings', id)?.plan,
    echo: (_, args) => args,
    today: () => new Date(0),
    total: () => 12.5,
    hits: (_, __, { get }) => [
      get('bookings', 'a'),
      get('rooms', 'red'),
      { __typename: 'BookingFallback', town: 'Ulm' },
    ],
    named: (_, __, { get }) => [get('bookings', 'a'), advert],
    things: (_, __, { get }) => [get('rooms', 'red'), advert],
  },
  Mutation: {
    book: (_, { booking }, { upsert }) => upsert('bookings', booking),
    cancel: (_, { id }, { update }) => update('bookings', id, { set: { state: 'CANCELLED' } }),
  },
};

const answers = [
  ['{ today total }', { today: '1970-01-01', total: '12.5' }],
  [
    '{ list { _id isCheap room { name } } }',
    { list: ['b', 'a'].map((_id) => ({ _id, isCheap: _id === 'a', room: null })) },
  ],
  ['{ list(where: { startsAt: { eq: "2026-03-01T11:00:00+01:00" } }) { _id } }', { list: [{ _id: 'a' }] }],
  [
    '{ page { totalCount nodes { _id } edges { node { name } } pageInfo { hasNextPage } } }',
    {
      page: {
        totalCount: 2,
        nodes: [{ _id: 'a' }, { _id: 'b' }],
        edges: [{ node: { name: 'Ann' } }, { node: { name: 'Bob' } }],
        pageInfo: { hasNextPage: false },
      },
    },
  ],
  ['{ feed { pageInfo { hasNextPage endCursor } } }', { feed: { pageInfo: { hasNextPage: true, endCursor: null } } }],
  [
    '{ fallbackOf(id: "a") { town roomId room { name } } planOf(id: "a") { id } }',
    { fallbackOf: { town: 'Kiel', roomId: 'red', room: { name: 'Red' } }, planOf: null },
  ],
  ['{ echo(price: 1.50) }', { echo: { at: '2026-03-01T10:00:00.000Z', price: '1.50', state: 'OPEN' } }],
  [
    '{ hits { __typename ... on BookingFallback { town } } }',
    { hits: [{ __typename: 'Booking' }, { __typename: 'Room' }, { __typename: 'BookingFallback', town: 'Ulm' }] },
  ],
  [
    '{ named { name } things { __typename } }',
    { named: [{ name: 'Ann' }, { name: 'Buy' }], things: [{ __typename: 'Room' }, { __typename: 'Advert' }] },
  ],
];

async function openSite(api) {
  const site = await createTestSite({ collections: t.defineCollections(collections, { typeDefs, resolvers, api }) });
  const { errors } = await site.admin.execute(`mutation {
    upsertRoom(room: { _id: "red", name: "Red" }) { __typename }
    upsertBookings(documents: [
      { _id: "a", name: "Ann", price: 5, state: OPEN, startsAt: "2026-03-01T10:00:00Z", fallback: { town: "Kiel", room: "red" } }
      { _id: "b", name: "Bob", price: 20, state: OPEN }
    ]) { __typename }
  }`);
  expect(errors).toBeUndefined();
  return site;
}

describe.each([undefined, { generated: false }])('with the option api %j', (api) => {
  it('the server and an offline device answer alike, and the queued mutations arrive', async () => {
    await using site = await openSite(api);
    const ann = site.user('ann');
    const phone = await ann.device({ sync: [{ collection: 'rooms' }, { collection: 'bookings' }], resolvers });
    await phone.goOffline();

    for (const [query, data] of answers)
      for (const caller of [ann, phone]) {
        const result = await caller.execute(query);
        expect({ query, data: result.data, errors: result.errors }).toEqual({ query, data });
      }

    const written = await phone.execute(
      `mutation ($at: DateTime) {
        cancel(id: "b") { state }
        book(booking: { _id: "c", room: "red", startsAt: $at, state: OPEN, price: 1 }) { booking { startsAt } }
      }`,
      { at: '2026-06-01T09:00:00+02:00' },
    );
    const startsAt = '2026-06-01T07:00:00.000Z';
    expect(written.data).toEqual({ cancel: { state: 'CANCELLED' }, book: { booking: { startsAt } } });
    await phone.goOnline();
    expect((await ann.execute('{ list { _id roomId } }')).data.list).toEqual([
      { _id: 'a', roomId: null },
      { _id: 'c', roomId: 'red' },
    ]);

    const served = appSchema((await load({ typeDefs, resolvers, api })).schema);
    expect('bookings' in served.getQueryType().getFields()).toBe(api === undefined);
    expect(printSchema(served)).not.toMatch(/@merges|BuiltIn/);
  });
});

async function load(options) {
  const definitions = checkDefinitions(t.defineCollections(collections, options));
  return { schema: await loadSchema(definitions) };
}

const cancel = { Mutation: { cancel: resolvers.Mutation.cancel } };

it.each(['', 'directive @merges on FIELD_DEFINITION'])('@merges sets the extension, beside %j', async (declaration) => {
  const sdl = `${declaration} extend type Mutation { cancel(id: ID!): Booking @merges }`;

  const { schema } = await load({ typeDefs: sdl, resolvers: cancel });

  expect(schema.getMutationType().getFields().cancel.extensions.merges).toBe(true);
  expect(printSchema(appSchema(schema)).includes('@merges')).toBe(declaration !== '');
});

it('@merges holds for the fields of a namespace', async () => {
  const sdl = 'extend type Mutation { bookings: Ops @merges } type Ops { cancel(id: ID!): Booking }';

  const { schema } = await load({
    typeDefs: sdl,
    resolvers: { Mutation: { bookings: () => ({}) }, Ops: cancel.Mutation },
  });

  expect(schema.getType('Ops').getFields().cancel.extensions.merges).toBe(true);
});

it('can name each generated type, and a root type', async () => {
  const { schema: generated } = await load({});
  const types = Object.values(generated.getTypeMap()).filter(({ name }) => !/^__|^File$/.test(name));
  const fields = types.map((type, at) => (isInputObjectType(type) ? `f${at}(given: ${type}): ID` : `f${at}: ${type}`));

  const { schema } = await load({ typeDefs: `type All { ${fields.join(' ')} }` });

  expect(Object.keys(schema.getTypeMap()).sort()).toEqual([...Object.keys(generated.getTypeMap()), 'All'].sort());
});

it("gives a name that the app declares to the app's type", async () => {
  const sdl =
    'scalar Date input BookingFilter { word: String } extend type Booking { id: Int } type A { a(b: BookingFilter, c: Date): Booking }';

  const { schema } = await load({ typeDefs: sdl, resolvers: { Booking: { id: () => 1 } } });

  expect(Object.keys(schema.getType('BookingFilter').getFields())).toEqual(['word']);
  expect(String(schema.getType('Booking').getFields().id.type)).toBe('Int');
  expect(schema.getType('Date').parseValue('2026-03-01T10:00')).toBe('2026-03-01T10:00');
});

it.each([
  ['extend type Query { a: ID @merges }', {}, 'line 1: @merges belongs on a field of Mutation'],
  ['extend type Mutation @merges { a: ID }', {}, 'line 1: @merges belongs on a field of Mutation'],
  ['extend input BookingInput { a: ID }', {}, 'line 1: BookingInput is generated, and only Query, Mutation'],
  ['type A { a: Boking }', {}, 'line 1: Unknown type "Boking"'],
  ['type A { a: Booking }', { Booking: { name: () => '' } }, 'no such field: add it with extend type Booking'],
  ['type A { a: State }', { State: { OPEN: 1 } }, 'resolvers.State: this type is generated'],
])('refuses %s with %j', async (sdl, given, problem) => {
  await expect(load({ typeDefs: sdl, resolvers: given })).rejects.toThrow(problem);
});
