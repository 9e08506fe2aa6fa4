/** An interface whose types have a collection each, so that an id does not say where its document is. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const typeDefs = `
  interface Task { id: ID!, title: String! }
  type Bug implements Task { id: ID!, title: String! }
  type Chore implements Task { id: ID!, title: String! }
  type Query { chores: [Chore!]!, task(id: ID!): Task!, place(id: ID): String }
  type Mutation { rename(id: ID!, title: String!): Task! }
`;

const places = ['bugs', 'chores'];

const resolvers = {
  Query: {
    chores: (_, __, { find }) => find('chores'),
    task(_, { id }, { locate, get }) {
      const collection = locate(places, id);
      return collection && get(collection, id);
    },
    place: (_, { id }, { locate }) => locate(places, id),
  },
  Mutation: { rename: (_, { id, title }, { locate, update }) => update(locate(places, id), id, { set: { title } }) },
};

const visible = t.signedIn({ title: { ne: 'Hidden' } });
const options = { access: { read: visible, update: t.through(['rename'], t.signedIn) } };
const collections = {
  bugs: t.collection('Bug', { title: t.string() }, options),
  chores: t.collection('Chore', { title: t.string() }, options),
};

const task = 'query ($id: ID!) { task(id: $id) { __typename title } }';
const place = 'query ($id: ID) { place(id: $id) }';

async function openSite() {
  const api = { generated: false, maskErrors: false };
  const site = await createTestSite({ collections: t.defineCollections(collections, { typeDefs, resolvers, api }) });
  const { errors } = await site.admin.execute(`mutation {
    upsertBug(bug: { _id: "leak", title: "Leak" }) { __typename }
    hidden: upsertBug(bug: { _id: "hidden", title: "Hidden" }) { __typename }
    upsertChore(chore: { _id: "sweep", title: "Sweep" }) { __typename }
  }`);
  expect(errors).toBeUndefined();
  return site;
}

describe('locate', () => {
  it('names the collection in which the caller sees the id', async () => {
    await using site = await openSite();
    const placeOf = async (id) => (await site.user('ann').execute(place, { id })).data.place;

    const found = await Promise.all(['leak', 'sweep', 'hidden', 'none', null].map(placeOf));

    expect(found).toEqual(['bugs', 'chores', null, null, null]);
  });

  it('opens and changes a listed row offline, although the device knows nothing of the other collection', async () => {
    await using site = await openSite();
    const phone = await site.user('ann').device({ autoSync: true, resolvers });
    await phone.client.preload('{ chores { id title } }');
    await phone.goOffline();

    await phone.execute('mutation { rename(id: "sweep", title: "Mop") { id } }');
    await phone.restart();

    const renamed = { task: { __typename: 'Chore', title: 'Mop' } };
    expect((await phone.execute(task, { id: 'sweep' })).data).toEqual(renamed);
    expect((await phone.execute(place, { id: 'leak' })).errors?.[0].extensions.code).toBe('NOT_SYNCED');
    await phone.goOnline();
    expect((await site.user('bob').execute(task, { id: 'sweep' })).data).toEqual(renamed);
  });

  it('lets autoSync load a row of any of the collections', async () => {
    await using site = await openSite();
    const phone = await site.user('ann').device({ autoSync: true, resolvers });
    await phone.client.preload(task, { id: 'sweep' });
    await phone.goOffline();
    await phone.restart();

    const { data, extensions } = await phone.execute(task, { id: 'sweep' });

    expect(data).toEqual({ task: { __typename: 'Chore', title: 'Sweep' } });
    expect(extensions).toEqual({ source: 'device' });
  });
});

it("a missing value of a non-null field has GraphQL's message with maskErrors: false", async () => {
  await using site = await openSite();

  const { errors } = await site.user('ann').execute(task, { id: 'none' });

  expect(errors).toMatchObject([{ message: 'Cannot return null for non-nullable field Query.task.' }]);
});

describe('a device', () => {
  async function offlineWith(ofPage) {
    const site = await openSite();
    onTestFinished(() => site[Symbol.asyncDispose]());
    const phone = await site
      .user('ann')
      .device({ autoSync: true, sync: [{ collection: 'chores' }], resolvers: ofPage });
    await phone.goOffline();
    return phone;
  }

  it.each([
    ['{ chores { id } }', (chore) => chore, 'chores must be a list'],
    ['{ chores { id } }', () => [null], 'chores.0 must be a value, because its type is non-null'],
    ['{ chores { id } }', (chore) => [{ ...chore }], 'chores.0 must be a Chore that a tool has given, not a copy'],
    ['{ task(id: "sweep") { id } }', () => ({ id: 'sweep' }), 'task must be a document, or have a __typename'],
  ])('says how the result of a resolver misses its type: %s %#', async (query, resultOf, message) => {
    const resolve = (_, __, { get }) => resultOf(get('chores', 'sweep'));
    const phone = await offlineWith({ Query: { chores: resolve, task: resolve } });

    expect((await phone.execute(query)).errors?.[0].message).toContain(message);
  });

  it('recommends locate to a mutation that tries one collection after the other', async () => {
    const warning = new Promise((resolve) => {
      const warn = vi.spyOn(console, 'warn').mockImplementation(resolve);
      onTestFinished(() => warn.mockRestore());
    });
    const rename = (_, { id, title }, { get, update }) =>
      update(get('bugs', id) ? 'bugs' : 'chores', id, { set: { title } });
    const phone = await offlineWith({ Mutation: { rename } });

    await phone.execute('mutation { rename(id: "sweep", title: "Mop") { id } }');

    expect(await warning).toContain('use the tool locate');
  });
});
