/** The SDL of a server that was a subgraph of Apollo Federation. */
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { loadSchema } from '../../../schema/load-schema.ts';
import { createTestSite } from '../../../testing/testing.ts';

const collections = { posts: t.collection('Post', { title: t.string() }, { access: { read: t.anyone } }) };
const typeDefs = `
  extend schema @link(url: "https://specs.apollo.dev/federation/v2.4", import: ["@key", "@shareable"])
  type Post @key(fields: "id") { id: ID!, title: String }
  type Place @shareable { town: String }
  type Query { posts: [Post!]! }
`;
const Query = { posts: (_, __, { find }) => find('posts') };

const definitionsWith = (options) =>
  t.defineCollections(collections, {
    typeDefs,
    resolvers: { Query },
    federation: true,
    api: { generated: false },
    ...options,
  });

it.each([false, true])('serves a gateway, with generated: %s', async (generated) => {
  const settings = { introspection: 'everyone' };
  await using site = await createTestSite({ collections: definitionsWith({ api: { generated } }), settings });
  await site.admin.execute('mutation { upsertPost(post: { _id: "a", title: "Tides" }) { __typename } }');

  const { data, errors } = await site.user('ann').execute(`{
    _service { sdl }
    _entities(representations: [{ __typename: "Post", id: "a" }]) { ... on Post { id title } }
  }`);

  expect(errors).toBeUndefined();
  expect(data._entities).toEqual([{ id: 'a', title: 'Tides' }]);
  expect(data._service.sdl).toMatch(generated ? /type Post .*@key\(fields: "id"\)/ : 'type Post @key(fields: "id") {');
});

it.each([
  [{ federation: undefined }, 'line 3: @key belongs to Apollo Federation: add the option federation: true'],
  [{ typeDefs: `${typeDefs} type User @key(fields: "id") { id: ID! }` }, 'line 6: User cannot have @key(fields: "id")'],
  [{ typeDefs: `${typeDefs} extend type Post @key(fields: "title")` }, 'Post cannot have @key(fields: "title")'],
  [{ typeDefs: `${typeDefs} type A { a: ID @external }` }, '@external of Apollo Federation is not supported'],
  [{ resolvers: { Query, Post: { __resolveReference() {} } } }, 'finds the documents of collections by itself'],
])('says what to change: %#', async (options, problem) => {
  await expect(loadSchema(checkDefinitions(definitionsWith(options)))).rejects.toThrow(problem);
});
