/** A ported app: its SDL has integer ids, and users can select no generated field. */
import { expect, it } from 'vitest';
import {
  anyone,
  collection,
  counter,
  defineCollections,
  type Resolvers,
  sequence,
  signedIn,
  string,
  through,
} from '../../../../definitions/language.ts';
import { createTestSite } from '../../../../testing/testing.ts';
import { type Collections, resolvers as ofForum } from './forum.ts';

const typeDefs = `
  type Topic { id: Int!, title: String, score: Int! }
  type Query { topics: [Topic!]!, topic(id: Int!): Topic }
  type Mutation { post(title: String!): Topic!, vote(number: Int!): Topic }`;

const resolvers = {
  Topic: { id: (topic) => topic.number },
  Query: {
    topics: (_, __, { find }) => find('topics', { orderBy: [{ title: 'ASC' }] }),
    topic: (_, { id }: { id: number }, { find }) => find('topics', { where: { number: { eq: id } } })[0],
  },
  Mutation: ofForum.Mutation,
} satisfies Resolvers<Collections>;

const list = '{ topics { id title score } }';

async function openApp(reserve: number | undefined) {
  const fields = { title: string(), number: sequence({ reserve, read: anyone }), score: counter() };
  const access = { read: anyone, create: through(['post'], signedIn), update: through(['vote'], signedIn) };
  const topics = collection('Topic', fields, { access });
  const collections = defineCollections({ topics }, { typeDefs, resolvers, api: { generated: false } });
  const site = await createTestSite({ collections });
  const device = await site.user('ann').device({ autoSync: true, resolvers });
  await device.client.preload(list);
  await device.goOffline();
  return { site, device, [Symbol.asyncDispose]: site.close };
}

it('a topic that is posted offline can be opened and voted on by its final id', async () => {
  await using app = await openApp(5);
  const { site, device } = app;
  await site.user('bob').execute('mutation { post(title: "online") { id } }');

  const { data } = await device.execute('mutation { post(title: "offline") { id } }');
  await device.restart();
  await device.execute('mutation { vote(number: 1) { id } }');

  expect(data).toEqual({ post: { id: 1 } });
  expect((await device.execute('{ topic(id: 1) { score } }')).data).toEqual({ topic: { score: 1 } });
  await device.goOnline();
  expect((await site.anonymous.execute(list)).data).toEqual({
    topics: [
      { id: 1, title: 'offline', score: 1 },
      { id: 6, title: 'online', score: 0 },
    ],
  });
});

it('without reserve, a topic that is posted offline is pending, and listed without its id', async () => {
  await using app = await openApp(undefined);
  const { device } = app;

  const posted = await device.execute('mutation { post(title: "offline") { id title } }');
  const listed = await device.execute(list);

  expect(posted).toMatchObject({ data: { post: { id: null, title: 'offline' } }, extensions: { pending: true } });
  expect(posted.errors).toBeUndefined();
  expect(listed.data).toEqual({ topics: [{ id: null, title: 'offline', score: 0 }] });
  expect(listed.errors).toMatchObject([{ path: ['topics', 0, 'id'], extensions: { code: 'NOT_SYNCED' } }]);
});
