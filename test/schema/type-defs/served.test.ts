/** An app's SDL and resolver maps, at a real server and on a device. */
import { buildClientSchema, buildSchema, findBreakingChanges, getIntrospectionQuery, parse } from 'graphql';
import { describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { appSchema } from '../../../schema/app-schema.ts';
import { loadSchema } from '../../../schema/load-schema.ts';
import { examplesFor } from '../../../server/graphiql/graphiql.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { collections, forum, moreTypeDefs, resolvers, seed, typeDefs } from './forum.ts';

async function openForum(options?: object) {
  const site = await createTestSite({ collections: forum(options), settings: { introspection: 'everyone' } });
  expect((await site.admin.execute(seed)).errors).toBeUndefined();
  return site;
}

const schemaFor = async (user) => buildClientSchema((await user.execute(getIntrospectionQuery())).data);

const codesOf = ({ errors }) => errors?.map(({ extensions }) => extensions.code);

const everything = `{
  feed { sort rows { id _id title mood score authorId extra grid at _pending author { id name } followers { id } } }
  member(id: "ann") { address { town } topics { id } follows { title } }
  search { __typename ... on Named { name } ... on Topic { id } }
  named { __typename name }
}`;

const tides = {
  id: 1,
  _id: 'tides',
  title: 'Tides',
  mood: 'SAD',
  score: 0,
  authorId: 'ann',
  extra: { a: [1] },
  grid: [[1, 2]],
  at: 1_767_225_600,
  _pending: false,
  author: { id: 'ann', name: 'Ann' },
  followers: [{ id: 'ann' }],
};

const shown = {
  feed: { sort: 'NEW', rows: [tides] },
  member: { address: { town: 'Kiel' }, topics: [{ id: 1 }], follows: [{ title: 'Tides' }] },
  search: [
    { __typename: 'Member', name: 'Ann' },
    { __typename: 'Topic', id: 1 },
    { __typename: 'Advert', name: 'Buy boats' },
  ],
  named: [
    { __typename: 'Member', name: 'Ann' },
    { __typename: 'Advert', name: 'Buy boats' },
  ],
};

describe('the served schema', () => {
  const original = buildSchema(typeDefs + moreTypeDefs);

  it('is the SDL and nothing else, without the generated API', async () => {
    await using site = await openForum();
    const served = await schemaFor(site.user('ann'));

    expect(findBreakingChanges(original, served)).toEqual([]);
    expect(findBreakingChanges(served, original)).toEqual([]);
    expect(served.getType('Member').description).toBe('Somebody who writes.');
    expect(served.getType('Mood').getValue('SAD').deprecationReason).toBe('Cheer up');
  });

  it.each([{}, { generic: true }, { nonNull: false }])('has the SDL beside the generated API of %j', async (api) => {
    await using site = await openForum({ api: { generated: true, ...api } });
    const ann = site.user('ann');

    expect(findBreakingChanges(original, await schemaFor(ann))).toEqual([]);
    expect((await ann.execute(everything)).data).toEqual(shown);
    expect((await ann.execute('{ topics { totalCount } }')).data).toEqual({ topics: { totalCount: 1 } });
  });

  it('keeps the generated API without an option if typeDefs only extends types', async () => {
    const notes = t.collection('Note', { text: t.string() }, { access: { read: t.signedIn, create: t.signedIn } });
    const sdl = `extend type Query { hi: String }
      extend type Mutation { jot(text: String!): Note }
      extend type Note { loud: String }`;
    const own = {
      Query: { hi: () => 'hi' },
      Mutation: { jot: (_, { text }, { upsert }) => upsert('notes', { text }) },
      Note: { loud: ({ text }) => text.toUpperCase() },
    };
    await using site = await createTestSite({
      collections: t.defineCollections({ notes }, { typeDefs: sdl, resolvers: own }),
    });
    const ann = site.user('ann');

    expect((await ann.execute('mutation { jot(text: "ebb") { text loud } }')).data).toEqual({
      jot: { text: 'ebb', loud: 'EBB' },
    });
    expect((await ann.execute('{ hi notes { nodes { loud } } }')).data).toEqual({
      hi: 'hi',
      notes: { nodes: [{ loud: 'EBB' }] },
    });
  });

  it.each([true, false])('keeps root types of other names, with generated: %s', async (generated) => {
    const sdl = `schema { query: Root, mutation: Writes } type Root { hi: String } type Writes { echo(text: String): String }`;
    const options = {
      typeDefs: parse(sdl),
      resolvers: { Query: { hi: () => 'hi' } },
      serverResolvers: { Writes: { echo: (_, { text }) => text } },
      api: { generated },
    };
    await using site = await openForum(options);
    const ann = site.user('ann');
    const phone = await ann.device({ autoSync: true, resolvers: options.resolvers });

    expect(findBreakingChanges(buildSchema(sdl), await schemaFor(ann))).toEqual([]);
    expect((await phone.execute('{ ... on Root { hi } }')).data).toEqual({ hi: 'hi' });
    expect((await ann.execute('mutation { __typename echo(text: "a") }')).data).toEqual({
      __typename: 'Writes',
      echo: 'a',
    });
  });

  it('takes further fields from extend', async () => {
    const extend = (builder) =>
      builder.objectField('Topic', 'loud', (field) => field.string({ resolve: () => 'TIDES' }));
    await using site = await openForum({ extend });

    expect((await site.user('ann').execute('{ feed { rows { loud } } }')).data.feed.rows).toEqual([{ loud: 'TIDES' }]);
  });
});

describe('resolvers', () => {
  it('show stored values, references, unions and scalars at the server, also to the admin', async () => {
    await using site = await openForum();

    expect((await site.user('ann').execute(everything)).data).toEqual(shown);
    expect((await site.admin.execute(everything)).data).toEqual(shown);
  });

  it('show the same on a device after an offline restart, with its offline writes', async () => {
    await using site = await openForum();
    const phone = await site.user('ann').device({ autoSync: true, resolvers });
    await phone.client.preload(everything);
    await phone.goOffline();
    await phone.restart();

    expect(await phone.execute(everything)).toEqual({ data: shown, extensions: { source: 'device' } });

    const posted = await phone.execute('mutation { post(input: { title: "Waves" }) { id mood author { name } } }');
    await phone.execute('mutation { vote(id: "tides") { score } }');
    await phone.restart();
    const feed = '{ feed { rows { title score } } member(id: "ann") { topics { title } } }';
    const offline = await phone.execute(feed);
    await phone.goOnline();

    expect(posted.data).toEqual({ post: { id: 2, mood: 'HAPPY', author: { name: 'Ann' } } });
    expect(offline.extensions?.stale).toBeUndefined();
    expect(offline.data.feed.rows).toEqual([
      { title: 'Waves', score: 0 },
      { title: 'Tides', score: 1 },
    ]);
    expect((await site.user('bob').execute(feed)).data).toEqual(offline.data);
  });

  it('of the server read, write and await, and a device keeps their last value', async () => {
    await using site = await openForum();
    const phone = await site.user('ann').device({ autoSync: true, resolvers });
    const text = '{ secret member(id: "ann") { name } }';

    expect((await phone.execute('mutation { rename(name: "Anna") }')).data).toEqual({ rename: true });
    await phone.client.preload(text);
    await phone.goOffline();
    await phone.restart();

    expect(await phone.execute(text)).toMatchObject({
      data: { secret: 'hash', member: { name: 'Anna' } },
      extensions: { stale: true },
    });
  });

  it.each([
    [{}, 1],
    [{ maySkip: true }, 0],
  ])('take the extensions %j from serverResolvers', async (extensions, refused) => {
    const vote = (_, { id }, { get, update }) =>
      get('topics', id) ? update('topics', id, { increment: { score: 1 } }) : null;
    const own = { Query: { hi: () => 'hi' }, Mutation: { vote } };
    await using site = await openForum({
      typeDefs: 'extend type Topic { score: Int } type Query { hi: String } type Mutation { vote(id: ID!): Topic }',
      resolvers: own,
      serverResolvers: { Mutation: { vote: { extensions } } },
    });
    const phone = await site.user('ann').device({ sync: [{ collection: 'topics' }], resolvers: own });
    await phone.goOffline();

    expect((await phone.execute('mutation { vote(id: "tides") { score } }')).data).toEqual({ vote: { score: 1 } });

    await site.admin.execute('mutation { removeTopic(id: "tides") { ids } }');
    await phone.goOnline();

    expect(phone.client.status.get().refused).toHaveLength(refused);
  });

  it('queue a mutation that is in both maps, and the server runs its own', async () => {
    const shown = {
      ...resolvers,
      Mutation: {
        ...resolvers.Mutation,
        rename: (_, { name }, { update }) => !!update('members', 'ann', { set: { name: `${name}?` } }),
      },
    };
    await using site = await openForum({ resolvers: shown });
    const phone = await site.user('ann').device({ sync: [{ collection: 'members' }], resolvers: shown });
    const nameNow = async () => (await phone.execute('{ member(id: "ann") { name } }')).data.member.name;
    await phone.goOffline();
    await phone.execute('mutation { rename(name: "Anna") }');

    expect(await nameNow()).toBe('Anna?');

    await phone.goOnline();

    expect(await nameNow()).toBe('Anna');
  });

  it('are told that orderBy is a list', async () => {
    const feed = (_, __, { find }) => ({ rows: find('topics', { orderBy: { number: 'ASC' } }) });
    await using site = await openForum({ resolvers: { ...resolvers, Query: { ...resolvers.Query, feed } } });

    const { errors } = await site.user('ann').execute('{ feed { rows { id } } }');

    expect(errors).toMatchObject([{ message: expect.stringContaining('must be a list, such as [{ createdAt') }]);
  });

  it('obey the rules of their caller', async () => {
    await using site = await openForum();

    expect((await site.anonymous.execute('{ feed { rows { id } } }')).data?.feed.rows ?? []).toEqual([]);
    expect(codesOf(await site.anonymous.execute('mutation { post(input: { title: "Hi" }) { id } }'))).toEqual([
      'FORBIDDEN',
    ]);
  });

  it('may show the documents of one collection as several types', async () => {
    const shapes = { shapes: t.collection('ShapeRow', { size: t.int() }, { access: { read: t.anyone } }) };
    const own = {
      Shape: { __resolveType: ({ size }) => (size > 1 ? 'Big' : 'Small') },
      Query: { all: (_, __, { find }) => find('shapes') },
    };
    const sdl = `interface Shape { id: ID! } type Query { all: [Shape!]! }
      type Big implements Shape { id: ID!, size: Int } type Small implements Shape { id: ID! }`;
    await using site = await createTestSite({
      collections: t.defineCollections(shapes, { typeDefs: sdl, resolvers: own, api: { generated: false } }),
    });
    await site.admin.execute(
      'mutation { upsertShapes(documents: [{ _id: "a", size: 1 }, { _id: "b", size: 2 }]) { __typename } }',
    );
    const text = '{ all { __typename id ... on Big { size } } }';
    const data = {
      all: [
        { __typename: 'Small', id: 'a' },
        { __typename: 'Big', id: 'b', size: 2 },
      ],
    };
    const phone = await site.user('ann').device({ autoSync: true, resolvers: own });
    await phone.client.preload(text);
    await phone.goOffline();

    expect((await site.anonymous.execute(text)).data).toEqual(data);
    expect(await phone.execute(text)).toEqual({ data, extensions: { source: 'device' } });
  });
});

describe('a plain Error', () => {
  const untitled = 'mutation { post(input: { title: "" }) { id } }';
  const buggy = 'mutation { post(input: { title: "bug" }) { id } }';
  const taken = 'mutation { rename(name: "Ann") }';
  const told = ({ errors: [{ message, extensions }] }) => [message, extensions.code];
  const hidden = ['Unexpected error', 'INTERNAL_SERVER_ERROR'];

  it('is masked by default', async () => {
    allowLoggedError('Write a title');
    allowLoggedError('That name is taken');
    await using site = await openForum();

    expect(told(await site.user('ann').execute(untitled))).toEqual(hidden);
    expect(told(await site.user('ann').execute(taken))).toEqual(hidden);
  });

  it('keeps its message and code with maskErrors: false, at both ends, but a mistake in code does not', async () => {
    allowLoggedError("reading 'member'");
    await using site = await openForum({ api: { generated: false, maskErrors: false } });
    const ann = site.user('ann');
    const phone = await ann.device({ sync: [{ collection: 'topics' }], resolvers });
    await phone.goOffline();

    expect(told(await ann.execute(untitled))).toEqual(['Write a title', 'BAD_USER_INPUT']);
    expect(told(await phone.execute(untitled))).toEqual(['Write a title', 'BAD_USER_INPUT']);
    expect(told(await ann.execute(taken))).toEqual(['That name is taken', 'TAKEN']);
    expect(told(await ann.execute(buggy))).toEqual(hidden);
    expect(told(await phone.execute(buggy))).toEqual(hidden);
  });
});

describe('api: { generated: false }', () => {
  const cheat = 'mutation { updateTopic(id: "tides", increment: { score: 1000 }) { __typename } }';
  const scoreAt = async (site) => (await site.admin.execute('{ topic(id: "tides") { score } }')).data.topic.score;
  const post = (user, path, body) =>
    user.fetch(path, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) });

  it.each([
    cheat,
    'mutation { update(collection: "topics", id: "tides", operations: []) { __typename } }',
    '{ members { totalCount } }',
    '{ viewer { roles } }',
    '{ member(id: "ann") { password } }',
    '{ member(id: "ann") { _id } }',
    '{ member(id: "ann") { derivedId } }',
  ])('refuses %s, whatever the request claims', async (query) => {
    await using site = await openForum();

    const codesWith = async (extensions) =>
      codesOf(await (await post(site.user('ann'), '/graphql', { query, extensions })).json());

    for (const extensions of [{}, { generic: true }, { asAdmin: true }])
      expect(await codesWith(extensions)).toEqual(['GRAPHQL_VALIDATION_FAILED']);
    // Commands send both, and need to hear that they lack the admin's secret.
    expect(await codesWith({ asAdmin: true, generic: true })).toEqual(['FORBIDDEN']);
  });

  it('closes the JSON API to users, and leaves it and all else to the admin', async () => {
    await using site = await openForum();
    const write = (user) =>
      post(user, '/api/v1/store/write', {
        commands: [{ method: 'upsert', collection: 'topics', value: { title: 'New' } }],
      });

    expect(codesOf(await (await write(site.user('ann'))).json())).toEqual(['FORBIDDEN']);
    expect((await write(site.admin)).status).toBe(200);
    expect((await site.admin.execute(cheat)).errors).toBeUndefined();
    expect(await scoreAt(site)).toBe(1000);
  });

  it('lets a device sync, but not queue a generated mutation', async () => {
    await using site = await openForum();
    const sync = [{ collection: 'topics', where: { score: { lt: 5 } }, orderBy: [{ number: 'ASC' }], first: 5 }];
    const phone = await site.user('ann').device({ sync, resolvers });
    await phone.goOffline();
    const refused = await phone.execute(cheat);
    const voted = await phone.execute('mutation { vote(id: "tides") { score } }');
    await phone.goOnline();

    expect(codesOf(refused)).toEqual(['NOT_SYNCED']);
    expect(voted.data).toEqual({ vote: { score: 1 } });
    expect(await scoreAt(site)).toBe(1);
  });

  it.each(['scalar Upload', ''])('lets a device queue a file, and number a document offline: %j', async (scalar) => {
    const access = { read: t.signedIn(true), create: t.through(['add'], t.signedIn) };
    const photos = t.collection(
      'Photo',
      { number: t.sequence({ reserve: 5, read: t.anyone }), file: t.attachment({ read: t.anyone }) },
      { access },
    );
    const own = {
      Photo: { id: ({ number }) => number, url: ({ file }, _, { fileUrl }) => fileUrl(file) },
      Query: { photo: (_, { id }, { find }) => find('photos', { where: { number: { eq: id } } })[0] },
      Mutation: { add: (_, { file }, { upsert }) => upsert('photos', { file }) },
    };
    const sdl = `${scalar} type Photo { id: Int!, url: String! }
      type Query { photo(id: Int!): Photo } type Mutation { add(file: Upload!): Photo! }`;
    await using site = await createTestSite({
      collections: t.defineCollections({ photos }, { typeDefs: sdl, resolvers: own, api: { generated: false } }),
    });
    const bob = site.user('bob');
    const phone = await site.user('ann').device({ autoSync: true, resolvers: own });
    const read = 'query ($id: Int!) { photo(id: $id) { url } }';
    await phone.goOffline();
    const added = await phone.execute('mutation ($file: Upload!) { add(file: $file) { id } }', {
      file: new File(['tide'], 'a.txt'),
    });
    await phone.restart();

    expect(added.data).toEqual({ add: { id: 1 } });
    expect(await (await fetch((await phone.execute(read, { id: 1 })).data.photo.url)).text()).toBe('tide');

    await phone.goOnline();

    expect(await (await bob.fetch((await bob.execute(read, { id: 1 })).data.photo.url)).text()).toBe('tide');
  });

  it('gives GraphiQL a tab that runs', async () => {
    const definitions = checkDefinitions(forum());
    const schema = appSchema(await loadSchema(definitions));

    expect(examplesFor(schema, definitions)).toEqual([{ query: expect.stringContaining('query Start') }]);
  });

  it('leaves the stored fields to a type that only extend names', async () => {
    const extend = (builder, { shared }) =>
      builder.queryField('first', (field) =>
        field.field({ type: 'Topic', resolve: shared((_, __, { get }) => get('topics', 'tides')) }),
      );
    await using site = await createTestSite({
      collections: t.defineCollections(collections, { extend, api: { generated: false } }),
    });
    await site.admin.execute(seed);
    const ann = site.user('ann');

    expect((await ann.execute('{ first { title author { name } } }')).data.first).toEqual({
      title: 'Tides',
      author: { name: 'Ann' },
    });
    expect(codesOf(await ann.execute('{ first { document { value } } }'))).toEqual(['GRAPHQL_VALIDATION_FAILED']);
    expect((await ann.execute(cheat)).errors).toHaveLength(1);
    expect(await scoreAt(site)).toBe(0);
  });
});
