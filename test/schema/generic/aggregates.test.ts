import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Api, openApi } from '../api.ts';

let api: Api;
beforeAll(async () => {
  api = await openApi();
});
afterAll(() => api[Symbol.asyncDispose]());

const write = (collection: string, documents: readonly unknown[]) =>
  api.run('mutation ($c: String!, $d: [JSON!]!) { upsertMany(collection: $c, documents: $d) { documents { _id } } }', {
    c: collection,
    d: documents,
  });

const query = `query ($collection: String!, $where: Filter, $groupBy: [String!], $compute: [Computation!], $first: Int) {
  aggregate(collection: $collection, where: $where, groupBy: $groupBy, compute: $compute, first: $first) {
    groupCount groups { key count values }
  }
}`;
const compute = [{ sum: 'price' }, { avg: 'price' }, { min: 'price' }, { max: 'price' }, { countValues: 'price' }];

describe('aggregate', () => {
  beforeAll(() =>
    write('cars', [
      { make: 'VW', price: 0.1, owner: { city: 'Bern' } },
      { make: 'VW', price: 0.2 },
      { make: 'VW', price: 0.3 },
      { make: 'BMW', price: { $int64: '9007199254740993' } },
      { make: 'BMW', price: 1 },
      { make: 'BMW', price: 'a lot' },
      { price: null },
      { make: null },
    ]),
  );

  it('counts and computes by groups, in the order of their keys', async () => {
    expect(await api.run(query, { collection: 'cars', groupBy: ['make'], compute })).toEqual({
      aggregate: {
        groupCount: 3,
        groups: [
          { key: [null], count: 2, values: [null, null, null, null, 0] },
          {
            key: ['BMW'],
            count: 3,
            values: [9007199254740994, 4503599627370497, 1, { $int64: '9007199254740993' }, 3],
          },
          { key: ['VW'], count: 3, values: [0.6, 0.2, 0.1, 0.3, 3] },
        ],
      },
    });
  });

  it('is one group without groupBy, and none without documents', async () => {
    const where = { path: 'make', eq: 'VW' };
    expect(await api.run(query, { collection: 'cars', where })).toEqual({
      aggregate: { groupCount: 1, groups: [{ key: [], count: 3, values: [] }] },
    });
    expect(await api.run(query, { collection: 'nothing' })).toEqual({ aggregate: { groupCount: 0, groups: [] } });
  });

  it('cuts the groups after `first`, and counts them all', async () => {
    expect(await api.run(query, { collection: 'cars', groupBy: ['make', 'owner.city'], first: 1 })).toEqual({
      aggregate: { groupCount: 4, groups: [{ key: [null, null], count: 2, values: [] }] },
    });
  });

  it('refuses what is no keypath, and too many of them', async () => {
    expect(await api.refused(query, { collection: 'cars', groupBy: ['a..b'] })).toMatchObject({
      argument: 'groupBy.0',
    });
    expect(await api.refused(query, { collection: 'cars', compute: [{ sum: '' }] })).toMatchObject({
      argument: 'compute.0.sum',
    });
    const groupBy = Array.from({ length: 17 }, (_, n) => `a${n}`);
    expect(await api.refused(query, { collection: 'cars', groupBy })).toMatchObject({ argument: 'groupBy' });
  });
});

const subscription = `subscription ($collection: String!, $groupBy: [String!], $compute: [Computation!], $after: CausalToken) {
  aggregate(collection: $collection, groupBy: $groupBy, compute: $compute, after: $after) {
    initial groups { key count values } changed { key count } removed token
  }
}`;

describe('a live aggregate', () => {
  it('sends the groups that change, and resumes after a token', async () => {
    const variables = { collection: 'live', groupBy: ['kind'], compute: [{ max: 'n' }] };
    await write('live', [
      { _id: '1', kind: 'a', n: 1 },
      { _id: '2', kind: 'a', n: 5 },
      { _id: '3', kind: 'b', n: 2 },
    ]);
    const first = await api.subscribe(subscription, variables);
    expect(await first.next()).toMatchObject({
      aggregate: { initial: true, changed: [{ key: ['a'] }, { key: ['b'] }] },
    });
    await write('live', [{ _id: '2', kind: 'b' }]);
    const event = await first.next();
    expect(event).toMatchObject({
      aggregate: {
        initial: false,
        groups: [
          { key: ['a'], count: 1, values: [1] },
          { key: ['b'], count: 2, values: [5] },
        ],
        changed: [
          { key: ['a'], count: 1 },
          { key: ['b'], count: 2 },
        ],
        removed: [],
      },
    });
    await first[Symbol.asyncDispose]();

    await write('live', [{ _id: '1', kind: 'b' }]);
    const { token } = JSON.parse(JSON.stringify(event)).aggregate;
    const second = await api.subscribe(subscription, { ...variables, after: token });
    expect(await second.next()).toMatchObject({
      aggregate: { initial: false, changed: [{ key: ['b'], count: 3 }], removed: [['a']] },
    });
    await second[Symbol.asyncDispose]();
  });

  it('has the groups of a fresh query after each of many writes', async () => {
    const documents = fc.record({
      _id: fc.constantFrom('1', '2', '3', '4', '5'),
      kind: fc.constantFrom('a', 'b', null),
      n: fc.constantFrom(0.1, 0.2, 3, 'x'),
    });
    const variables = { collection: 'random', groupBy: ['kind'], compute: compute.map((each) => renamed(each)) };
    const watched = await api.subscribe(subscription, variables);
    await watched.next();
    let shown: unknown = [];
    await fc.assert(
      fc.property(documents, async (document) => {
        const before = JSON.stringify(await fresh(variables));
        await write('random', [document]);
        const groups = await fresh(variables);
        if (JSON.stringify(groups) !== before)
          shown = JSON.parse(JSON.stringify(await watched.next())).aggregate.groups;
        expect(shown).toEqual(groups);
      }),
    );
    await watched[Symbol.asyncDispose]();
  });
});

const renamed = (computation: object) => Object.fromEntries(Object.entries(computation).map(([kind]) => [kind, 'n']));

const fresh = async (variables: Readonly<Record<string, unknown>>): Promise<unknown> =>
  JSON.parse(JSON.stringify(await api.run(query, variables))).aggregate.groups;
