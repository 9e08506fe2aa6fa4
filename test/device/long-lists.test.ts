/** A list without `first` has all matches, or fails. A page has three documents here, so that the tests are quick. */
import { describe, expect, it, vi } from 'vitest';
import * as t from '../../definitions/language.ts';
import { createTestSite } from '../../testing/testing.ts';

vi.mock(import('../../common/limits/queries.ts'), async (original) => {
  const { queryLimits } = await original();
  return { queryLimits: Object.assign({ ...queryLimits }, { pageSize: 3 }) };
});

const access = { read: t.signedIn, create: t.signedIn, update: t.signedIn };
const collections = {
  invoices: t.collection('Invoice', { name: t.string() }, { access }),
  lines: t.collection('Line', { invoice: t.reference('invoices', { reverse: 'lines' }) }, { access }),
};
const typeDefs = `
  type Query { found(first: Int, offset: Int): Int, bill: Invoice }
  type Mutation { add: ID }
  type Invoice { lines: [Line!]! }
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
});
