/** Ids are random, but a ported app expects its lists in the order of creation, as its database gave them. */
import { describe, expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const typeDefs = `
  type List { id: ID!, tasks: [Task!]!, first: Task }
  type Task { id: ID!, title: String! }
  type Query { list: List! }
  type Mutation { add(titles: [String!]!): [Task!]! }
`;

const resolvers = {
  Query: { list: (_, __, { get }) => get('lists', 'todo') },
  Mutation: {
    // The ids descend, so that their order is never the expected one by chance.
    add: (_, { titles }, { upsert }) =>
      titles.map((title) => upsert('tasks', { _id: `${9 - Number(title)}`, title, list: 'todo', head: 'todo' })),
  },
};

const access = { read: t.signedIn, create: t.signedIn };
const query = '{ list { tasks { title } first { title } } }';
const add = 'mutation ($titles: [String!]!) { add(titles: $titles) { id } }';
const shown = (...titles) => ({ list: { tasks: titles.map((title) => ({ title })), first: { title: titles[0] } } });

async function openSite(more) {
  const fields = {
    title: t.string(),
    list: t.reference('lists', { reverse: 'tasks' }),
    head: t.reference('lists', { reverse: 'first' }),
    ...more,
  };
  const collections = {
    lists: t.collection('List', { name: t.string() }, { access }),
    tasks: t.collection('Task', fields, { access }),
  };
  const site = await createTestSite({
    collections: t.defineCollections(collections, { typeDefs, resolvers, api: { generated: true } }),
  });
  await site.admin.execute('mutation { upsertList(list: { _id: "todo" }) { __typename } }');
  return site;
}

async function importTasks(site, ...tasks) {
  for (const task of tasks) {
    const upsert = 'mutation ($task: JSON!) { upsert(collection: "tasks", document: $task) { __typename } }';
    const { errors } = await site.admin.execute(upsert, { task: { ...task, list: 'todo', head: 'todo' } });
    expect(errors).toBeUndefined();
  }
}

const older = { _id: 'z', title: 'older', createdAt: '2020-01-01T00:00:00.000Z' };
const newer = { _id: 'y', title: 'newer', createdAt: '2021-01-01T00:00:00.000Z' };

describe('a reverse field without a resolver', () => {
  it('follows the time of creation, also with an unsent row', async () => {
    await using site = await openSite({ createdAt: t.dateTime({ onCreate: t.now }) });
    await importTasks(site, older, newer);
    const ann = site.user('ann');
    const phone = await ann.device({ autoSync: true, resolvers });
    await phone.client.preload(query);
    await phone.goOffline();
    await phone.execute(add, { titles: ['1'] });

    expect((await ann.execute(query)).data).toEqual(shown('older', 'newer'));
    expect((await phone.execute(query)).data).toEqual(shown('older', 'newer', '1'));
  });

  it('follows a sequence among the rows of one mutation', async () => {
    await using site = await openSite({ number: t.sequence(), createdAt: t.dateTime({ onCreate: t.now }) });
    const ann = site.user('ann');
    await ann.execute(add, { titles: ['1', '2', '3'] });
    const phone = await ann.device({ autoSync: true, resolvers });
    await phone.client.preload(query);
    await phone.goOffline();
    await phone.execute(add, { titles: ['4'] });

    expect((await ann.execute(query)).data).toEqual(shown('1', '2', '3'));
    expect((await phone.execute(query)).data).toEqual(shown('1', '2', '3', '4'));
  });

  it('passes over a time that the user may not read, as sorting by it would be refused', async () => {
    await using site = await openSite({ createdAt: t.dateTime({ onCreate: t.now, read: t.role('staff') }) });
    await importTasks(site, older, newer);

    expect((await site.user('ann').execute(query)).data).toEqual(shown('newer', 'older'));
  });
});
