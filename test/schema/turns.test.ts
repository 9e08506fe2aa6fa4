/** Large requests are interrupted wherever they can be, while others write. */
import * as fc from 'fast-check';
import { getIntrospectionQuery, graphqlSync } from 'graphql';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { applyEvent, type LiveEvent } from '../../examples/live-list.ts';
import { buildSchema } from '../../schema/schema.ts';
import { scaled } from '../seed.ts';
import { type Api, idsAt, openApi, sample } from './api.ts';

const count = 3_000;
const cities = ['Bern', 'Rome', 'Oslo'];
let api: Api;
beforeAll(async () => {
  api = await openApi(await sample(), { turnMilliseconds: 0 });
  const people = Array.from({ length: count }, (_, n) => ({
    _id: `p${String(n).padStart(4, '0')}`,
    name: `name ${(n * 7) % count}`,
    age: (n * 31) % 97,
    address: { city: cities[n % cities.length] },
  }));
  await api.run(
    'mutation ($people: [JSON!]!) { upsertMany(collection: "people", documents: $people) { documents { _id } } }',
    {
      people,
    },
  );
});
afterAll(() => api[Symbol.asyncDispose]());

const write = (id: number, age: number, isRemoved: boolean) =>
  isRemoved
    ? api.run('mutation ($id: ID!) { remove(collection: "people", id: $id) { ids } }', { id: `p${id}` })
    : api.run('mutation ($person: JSON!) { upsert(collection: "people", document: $person) { document { _id } } }', {
        person: { _id: `p${id}`, age, address: { city: cities[age % cities.length] } },
      });

const writes = fc.array(fc.tuple(fc.nat(2 * count), fc.nat(97), fc.boolean()), { minLength: 1, maxLength: 40 });

interface Shown {
  readonly _id: string;
}

/** The event of a subscription to `documents`. */
function eventIn(data: unknown): LiveEvent<Shown> {
  const { documents } = Object(data);
  return documents;
}

describe('large requests', () => {
  it.each([
    [
      'a scan',
      '{ documents(collection: "people", where: { path: "address.city", eq: "Rome" }) { totalCount nodes { value } } }',
    ],
    [
      'a sort',
      '{ documents(collection: "people", orderBy: [{ path: "age", direction: DESC }], first: 900) { nodes { _id at(path: "age") } } }',
    ],
    [
      'a page by index',
      '{ people(orderBy: [{ name: DESC }], last: 1300) { edges { cursor node { name age } } pageInfo { hasPreviousPage } } }',
    ],
    [
      'a filtered order',
      '{ people(orderBy: [{ name: ASC }], where: { age: { lt: 5 } }, first: 30) { nodes { name } totalCount } }',
    ],
    [
      'many fields',
      `{ ${cities.map((city) => `${city}: documents(collection: "people", where: { path: "address.city", eq: "${city}" }, first: 1) { totalCount }`).join(' ')} }`,
    ],
  ])('L65: show the version at which they began, however often they are interrupted: %s', async (_, query) => {
    await fc.assert(
      fc.property(writes, async (meanwhile) => {
        const { data: expected } = await api.answer(query);
        let isAnswered = false;
        const answer = api.answer(query).finally(() => {
          isAnswered = true;
        });
        for (const one of meanwhile) if (!isAnswered) await write(...one);
        const { data, errors } = await answer;
        expect(errors).toBeUndefined();
        expect(JSON.stringify(data)).toBe(JSON.stringify(expected));
      }),
      { numRuns: scaled(10) },
    );
  });

  it('L65: show the whole schema, and every error', async () => {
    const source = getIntrospectionQuery();
    expect(await api.answer(source)).toEqual(graphqlSync({ schema: buildSchema(await sample()), source }));
    const { data, errors } = await api.answer(
      '{ documents(collection: "people", first: 2000) { nodes { at(path: "") } } }',
    );
    expect(data).toMatchObject({ documents: { nodes: Array(2_000).fill({ at: null }) } });
    expect(errors).toHaveLength(2_000);
    for (const error of errors ?? []) expect(error.extensions.code).toBe('BAD_USER_INPUT');
  });

  it('a live query that is opened while others write loses nothing, and repeats nothing', async () => {
    const [order, ids] = ['orderBy: [{ path: "age" }]', '{ _id }'];
    const events = `initial inserted { index node ${ids} } removed { index } moved { from to }`;
    await fc.assert(
      fc.property(writes, async (meanwhile) => {
        const opening = api.subscribe(`subscription { documents(collection: "people", ${order}) { ${events} } }`);
        for (const one of meanwhile) await write(...one);
        await using watched = await opening;
        // The last event that the reader has to get.
        await write(2 * count + 1, -3, false);
        let shown: readonly Shown[] = [];
        do shown = applyEvent(shown, eventIn(await watched.next()));
        while (shown[0]?._id !== `p${2 * count + 1}`);
        const fresh = await api.run(`{ documents(collection: "people", ${order}, first: 10000) { nodes ${ids} } }`);
        expect(shown.map(({ _id }) => _id).join('')).toBe(idsAt(fresh, 'documents.nodes'));
        await write(2 * count + 1, -3, true);
      }),
      { numRuns: scaled(20) },
    );
  });
});

describe('a large mutation', () => {
  const operations = 'operations: [{ increment: { path: "visits", by: 1 } }]';
  const visitAll = `mutation { updateMany(collection: "people", where: { path: "age", gte: 0 }, ${operations}) { documents { _id } } }`;
  const visitOne = `mutation { upsert(collection: "others", document: {}) { __typename } }`;
  const visited = `{ documents(collection: "people", where: { path: "visits", eq: 2 }, first: 0) { totalCount } }`;

  it('is shown as a whole or not at all, beside another one and small ones', async () => {
    const everybody = await api.run('{ documents(collection: "people", first: 0) { totalCount } }');
    const nobody = { documents: { totalCount: 0 } };
    let isOver = false;
    const both = Promise.all([api.run(visitAll), api.run(visitAll)]).finally(() => {
      isOver = true;
    });
    while (!isOver) {
      const [shown] = await Promise.all([api.run(visited), api.run(visitOne)]);
      expect([nobody, everybody]).toContainEqual(shown);
    }
    await both;
    expect(await api.run(visited)).toEqual(everybody);
  });
});
