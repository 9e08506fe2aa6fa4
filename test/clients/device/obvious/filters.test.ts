/** Whatever `find` reads at the server, `autoSync` can load. */
import { beforeEach, expect, it } from 'vitest';
import * as t from '../../../../definitions/language.ts';
import { openWorld } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';

beforeEach(openWorld);

/** For each kind of field: its definition, the values of two documents, and operands that its GraphQL type refuses. */
const kinds = {
  text: [t.string(), ['a', 'b'], [5]],
  key: [t.id(), ['a', 'b'], [true]],
  whole: [t.int(), [1, 2], [1.5, 2 ** 40, 1n]],
  long: [t.int64(), [1, 2], [1.5, 2n ** 60n]],
  real: [t.float(), [1.5, 2.5], ['x']],
  price: [t.decimal(), ['1.50', '2.50'], ['x']],
  flag: [t.boolean(), [false, true], ['x']],
  day: [t.date(), ['2026-03-01', '2026-04-01'], ['2026-04']],
  time: [t.dateTime(), ['2026-03-01T00:00:00.000Z', '2026-04-01T00:00:00.000Z'], ['2026-04']],
  state: [t.enumeration('State', ['OPEN', 'SHUT']), ['OPEN', 'SHUT'], ['OTHER']],
  data: [t.json(), [{ a: 1 }, 'b'], []],
  words: [t.list(t.string()), [['a'], ['b']], ['a', 5]],
  tags: [t.setOf(t.string()), [['a'], ['b']], ['a', 5]],
  grid: [t.list(t.list(t.int())), [[[1]], [[2]]], [[1]]],
  owners: [t.setOf(t.reference('users')), [['u1'], ['u2']], ['u1']],
  image: [t.attachment(), [undefined, undefined], ['x']],
} as const;

const operators = ['eq', 'ne', 'gt', 'contains', 'startsWith'];

const conditionsOn = (operands: readonly unknown[]): readonly object[] => [
  { exists: true },
  { exists: false },
  { eq: null },
  { in: [...operands, null] },
  { eq: operands[0], mode: 'INSENSITIVE' },
  ...operators.flatMap((operator) => operands.map((operand) => ({ [operator]: operand }))),
];

const ofFields = Object.entries(kinds).map(([name, [, [first], others]]) => {
  const conditions = conditionsOn(first === undefined ? others : [first, ...others]);
  const sorted = { orderBy: [{ [name]: 'DESC' }], first: 1 };
  return [name, [...conditions.map((condition) => ({ where: { [name]: condition } })), sorted]] as const;
});

const hasImage = { image: { exists: true } };
const wheres = (...filters: readonly object[]) => filters.map((where) => ({ where }));

const queries = new Map<string, readonly object[]>([
  ...ofFields,
  ['_id', conditionsOn(['d1']).flatMap((condition) => ('mode' in condition ? [] : { where: { _id: condition } }))],
  ['ownerId', wheres({ ownerId: { gt: 'u1' } }, { ownerId: { startsWith: 'u' } }, { ownerId: { in: ['u1', null] } })],
  ['mapOf', wheres({ notes: { key: 'a', eq: 1 } }, { notes: { key: 'a', exists: true } })],
  ['maps', wheres({ meta: hasImage }, { meta: { size: { gt: 1.5 } } }, { files: { cover: { exists: false } } })],
  ['logic', wheres({ not: hasImage }, { or: [hasImage, { whole: { gt: 1.5 } }] }, { and: [{ not: hasImage }] })],
  ['references', wheres({ owner: { is: { photo: { exists: false } } } })],
  [
    'pages',
    [
      { orderBy: [{ owner: 'DESC' }], first: 1 },
      { where: { _id: { gt: 'd1' } }, orderBy: [{ _id: 'ASC' }], first: 1 },
    ],
  ],
]);

interface Tools {
  find(collection: string, query: object | undefined): unknown;
}

const resolvers = {
  Query: {
    pick: (_: unknown, { group, at }: { group: string; at: number }, { find }: Tools) =>
      find('things', queries.get(group)?.[at]),
  },
};

const fields = Object.fromEntries(Object.entries(kinds).map(([name, [field]]) => [name, field]));

const collections = t.defineCollections(
  {
    users: t.collection('User', { name: t.string(), photo: t.attachment() }),
    things: t.collection('Thing', {
      ...fields,
      owner: t.reference('users', { reverse: 'things' }),
      notes: t.mapOf(t.json()),
      meta: t.map({ image: t.attachment(), size: t.int() }),
      files: t.map({ cover: t.attachment() }),
    }),
  },
  {
    extend(builder, { shared }) {
      builder.queryField('pick', (f) =>
        f.field({
          type: ['Thing'],
          args: { group: f.arg.string({ required: true }), at: f.arg.int({ required: true }) },
          // The filters go beyond the types of `find`, as those of an app in JavaScript may.
          resolve: shared(resolvers.Query.pick as () => never),
        }),
      );
    },
  },
);

function thingAt(place: 0 | 1): object {
  const values = Object.entries(kinds).map(([name, [, both]]) => [name, both[place]]);
  const n = place + 1;
  return { _id: `d${n}`, ...Object.fromEntries(values), owner: `u${n}`, notes: { a: n }, meta: { size: n } };
}

async function openThings() {
  const site = await World.present.openSite({ collections });
  const server = site.at(0);
  const write = `mutation ($things: [ThingInput!]!) {
    upsertUsers(documents: [{ _id: "u1" }, { _id: "u2" }]) { __typename }
    upsertThings(documents: $things) { __typename }
  }`;
  expect((await server.ask(write, { things: [thingAt(0), thingAt(1), { _id: 'd3' }] })).errors).toEqual([]);
  return { server, openDevice: (name: string) => World.present.openDevice({ name, server }) };
}

const pick = 'query ($group: String!, $at: Int!) { pick(group: $group, at: $at) { _id } }';

it.each([...queries])('the device answers each query of %s that find takes', async (group, all) => {
  const { server, openDevice } = await openThings();
  let taken = 0;
  for (const [at, query] of all.entries()) {
    const { data, errors } = await server.ask(pick, { group, at });
    if (errors.length > 0) continue;
    taken += 1;
    // Each query has a device of its own, so that no other scope covers it.
    const device = await openDevice(`device${at}`);
    const tab = device.openTab({ autoSync: true, resolvers });
    const label = JSON.stringify(query, (_, value) => (typeof value === 'bigint' ? `${value}n` : value));
    await expect.soft(tab.client.preload(pick, { group, at }), label).resolves.toBeUndefined();
    device.goOffline();
    expect
      .soft(await tab.client.execute(pick, { group, at }), label)
      .toEqual({ data, extensions: { source: 'device' } });
    tab.kill();
  }
  expect(taken).toBeGreaterThan(all.length * 0.8);
});

it("an app's own scope may test an attachment", async () => {
  const { openDevice } = await openThings();
  const sync = [{ collection: 'things', where: { not: hasImage } }];
  const { client } = (await openDevice('ann')).openTab({ sync, resolvers });

  await client.synced();

  expect(await client.execute(pick, { group: 'logic', at: 0 })).toEqual({
    data: { pick: [{ _id: 'd1' }, { _id: 'd2' }, { _id: 'd3' }] },
    extensions: { source: 'device' },
  });
});

it.each([
  [{ ...hasImage, imge: { exists: true } }, /imge/],
  [{ ...hasImage, state: { eq: 'OPNE' } }, /OPNE/],
  [{ whole: { equals: 1 } }, /equals/],
  [{ image: { exist: true } }, /where\.image\.exist/],
])("a mistake in an app's own scope is still refused: %j", async (where, message) => {
  const { openDevice } = await openThings();
  const { client } = (await openDevice('ann')).openTab({ sync: [{ collection: 'things', where }] });

  await expect(client.synced()).rejects.toThrow(message);
});
