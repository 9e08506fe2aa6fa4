/** A list without `first` has all matches, or fails. A page has three documents here, so that the tests are quick. */
import { describe, expect, it, vi } from 'vitest';
import * as t from '../../definitions/language.ts';
import { createTestSite } from '../../testing/testing.ts';

vi.mock(import('../../common/limits/queries.ts'), async (original) => {
  const { queryLimits } = await original();
  return { queryLimits: Object.assign({ ...queryLimits }, { pageSize: 3 }) };
});

const access = { read: t.signedIn(true), create: t.signedIn, update: t.signedIn };
const collections = {
  invoices: t.collection('Invoice', { name: t.string() }, { access }),
  lines: t.collection('Line', { invoice: t.reference('invoices', { reverse: 'lines' }) }, { access }),
};
const typeDefs = `
  type Query { found(first: Int, offset: Int): Int, bill: Invoice }
  type Mutation { add: ID }
  type Invoice { name: String, lines: [Line!]! }
  type Line { id: ID! }`;
const resolvers = {
  Query: {
    found: (_, page: { first?: number; offset?: number }, { find }) => find('lines', page).length,
    bill: (_, __, { get }) => get('invoices', 'one'),
  },
  Mutation: {
    add: (_, __, { upsert }) => upsert('lines', { invoice: upsert('invoices', { _id: 'one' })._id })._id,
  },
} satisfies t.Resolvers<typeof collections>;
const app = t.defineCollections(collections, { typeDefs, resolvers, api: { generated: false } });

const tooMany = /more than 3 documents of lines match.*`first`.*`offset`.*`count`.*`aggregate`/;

describe.each(['server', 'device'] as const)('at the %s', (place) => {
  it('find and a reverse list fail once more documents match than a page has', async () => {
    await using site = await createTestSite({ collections: app });
    const ann = site.user('ann');
    const phone = await ann.device({ sync: [{ collection: 'invoices' }, { collection: 'lines' }], resolvers });
    await phone.goOffline();
    const asker = place === 'server' ? ann : phone;
    await asker.execute('mutation { a: add b: add c: add }');
    expect((await asker.execute('{ found }')).data).toEqual({ found: 3 });

    await asker.execute('mutation { add }');

    expect((await asker.execute('{ found }')).errors?.[0]?.message).toMatch(tooMany);
    expect((await asker.execute('{ bill { lines { id } } }')).errors?.[0]?.message).toMatch(tooMany);
    expect((await asker.execute('{ a: found(first: 3) b: found(offset: 1) }')).data).toEqual({ a: 3, b: 3 });
  });

  it('a connection without a size fails then, unless its selection tells that there is more', async () => {
    await using site = await createTestSite({ collections: t.defineCollections(collections) });
    const ann = site.user('ann');
    const phone = await ann.device({ sync: [{ collection: 'invoices' }, { collection: 'lines' }] });
    await phone.goOffline();
    const asker = place === 'server' ? ann : phone;
    const add = 'mutation { createLine(line: { invoice: "one" }) { __typename } }';
    await asker.execute('mutation { createInvoice(invoice: { _id: "one" }) { __typename } }');
    for (let count = 0; count < 3; count++) await asker.execute(add);
    expect((await asker.execute('{ lines { nodes { _id } } }')).data).toHaveProperty('lines.nodes.length', 3);

    await asker.execute(add);

    for (const query of ['{ lines { nodes { _id } } }', '{ invoice(id: "one") { lines { edges { node { _id } } } } }'])
      expect((await asker.execute(query)).errors).toMatchObject([
        { message: expect.stringMatching(/^first: more than 3 documents of lines match/) },
      ]);
    const told = await asker.execute(`{
      sized: lines(first: 3) { nodes { __typename } }
      paged: lines { nodes { __typename } pageInfo { hasNextPage } }
      counted: lines { nodes { __typename } totalCount }
    }`);
    const nodes = Array(3).fill({ __typename: 'Line' });
    expect(told.data).toEqual({
      sized: { nodes },
      paged: { nodes, pageInfo: { hasNextPage: true } },
      counted: { nodes, totalCount: 4 },
    });
  });
});
