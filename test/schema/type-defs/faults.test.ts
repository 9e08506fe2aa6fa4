/** What stops the start of a site with `typeDefs`. */
import { parse } from 'graphql';
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { loadSchema } from '../../../schema/load-schema.ts';
import { collections } from './forum.ts';

const query = 'type Query { hi: String }';
const Query = { hi: () => 'hi' };

async function load(options, sources = collections) {
  const definitions = checkDefinitions(
    t.defineCollections(sources, { resolvers: { Query }, api: { generated: true }, ...options }),
  );
  return await loadSchema(definitions);
}

const faultOf = (options) =>
  load(options).then(
    () => expect.fail('the site starts'),
    (error) =>
      error.code === 'DEFINITION' || error.name === 'DefinitionError' ? error.message : Promise.reject(error),
  );

it('lists each field without a resolver or a stored value, with its line', async () => {
  const typeDefs = `type Topic {
    titel: String
    """
    A long description.
    """
    views: Int
  }
  type Query { hi: String, top: Topic }
  type Mutation { vote: Int }
  type Subscription { added: Topic }`;

  expect((await faultOf({ typeDefs })).split('\n')).toEqual([
    'typeDefs, line 2: Topic.titel has no resolver and no stored value: add it to resolvers, or to the collection topics (it has title)',
    'typeDefs, line 6: Topic.views has no resolver and no stored value: add it to resolvers, or to the collection topics',
    'typeDefs, line 8: Query.top has no resolver: add it to resolvers, or to serverResolvers',
    'typeDefs, line 9: Mutation.vote has no resolver: add it to resolvers, or to serverResolvers',
    'typeDefs, line 10: Subscription.added has no resolver: add { subscribe } to serverResolvers',
  ]);
});

it('counts the lines of each item of a list, also of a document whose nodes lack their places', async () => {
  const text = '\n\nextend type Query {\n  top: Int\n}';
  const tagged = { ...parse(text, { noLocation: true }), loc: { source: { body: text } } };

  expect(await faultOf({ typeDefs: [query, [tagged]] })).toContain('typeDefs[1], line 4: Query.top has no resolver');
});

it.each([
  ['type Topic { id: Int! }', 'Topic.id is a number, and would show _id, which is a text: store number: sequence'],
  ['type Topic { title: Int }', 'Topic.title is Int, but its stored value is string'],
  ['type Topic { title: [String] }', 'Topic.title is [String], but its stored value is string'],
  ['type Topic { title(max: Int): String }', 'Topic.title has arguments, which a stored value would ignore'],
  ['type Topic { author: Topic }', 'Topic.author is Topic, but its stored value is reference to members'],
  ['enum Mood { HAPPY } type Topic { mood: Mood }', 'Topic.mood is Mood, but its stored value is one of HAPPY, SAD'],
  ['interface Topic { title: String }', 'Topic is no object type, so it cannot show the collection topics'],
  ['type Topic { title: Text }', 'Unknown type "Text"'],
  ['type Topic { title: String @auth }', 'Unknown directive "@auth"'],
  ['interface Named { name: String } type Topic implements Named { title: String }', 'Interface field Named.name'],
  ['type Topic { title }', 'Syntax Error'],
])('refuses %s', async (sdl, problem) => {
  expect(await faultOf({ typeDefs: `${query}\n${sdl}` })).toContain(`typeDefs, line 2: ${problem}`);
});

it.each([
  [{ typeDefs: undefined }, 'resolvers needs typeDefs'],
  [{ typeDefs: 5 }, 'typeDefs must be SDL'],
  [{ typeDefs: './schema.graphql' }, 'Pass the text of the file, not its path'],
  [{ resolvers: [{ Query }] }, 'resolvers must be one object'],
  [{ resolvers: { Query, Querry: Query } }, 'resolvers.Querry: typeDefs has no such type: did you mean Query?'],
  [{ resolvers: { Query: { ...Query, hii: Query.hi } } }, 'resolvers.Query.hii: typeDefs has no such field'],
  [{ resolvers: { Query: { hi: async () => 'hi' } } }, 'remove async, or move it to serverResolvers'],
  [{ resolvers: { Query: { hi: 'hi' } } }, 'resolvers.Query.hi: pass a function'],
  [{ serverResolvers: { Query } }, 'resolvers.Query.hi: serverResolvers has it too'],
  [{ api: { generated: false, generic: true } }, 'api.generic needs api.generated'],
  [{ typeDefs: 'type Topic { title: String }', resolvers: {}, api: { generated: false } }, 'users would have no query'],
  [
    { typeDefs: 'schema { query: Root } type Root { hi: String }', resolvers: { Root: Query } },
    'resolvers.Root: devices know the root types by their usual names: call it Query there',
  ],
])('refuses the options %j', async (options, problem) => {
  expect(await faultOf({ typeDefs: query, ...options })).toContain(problem);
});

it.each([
  ['type Query { hi: String }', 'typeDefs, line 1: Query'],
  ['extend type Query { hi: String }\ntype Mutation { ho: String }', 'typeDefs, line 2: Mutation'],
  ['extend type Query { hi: String }\ntype Subscription { ho: String }', 'typeDefs, line 2: Subscription'],
  ['schema { query: Root }\ntype Root { hi: String }', 'typeDefs, line 2: Root'],
])('asks whether users get the generated API beside %j', async (typeDefs, place) => {
  for (const api of [undefined, { generic: false, nonNull: true }])
    expect((await faultOf({ typeDefs, api })).split('\n').slice(-3)).toEqual([
      expect.stringContaining(`${place} is a root type`),
      expect.stringContaining('api: { generated: false }'),
      expect.stringContaining('api: { generated: true }'),
    ]);
});

it('refuses to extend a type that neither typeDefs nor a collection has', async () => {
  expect(await faultOf({ typeDefs: `${query} extend type Topik { a: ID }` })).toContain('Cannot extend type "Topik"');
});

it('takes a type that several documents declare or extend', async () => {
  const typeDefs = ['extend type Query { hi: String }', 'type Query { ho: String }', 'type Query { hu: String }', ''];

  expect(
    (await load({ typeDefs, resolvers: { Query: { ...Query, ho: Query.hi, hu: Query.hi } } }))
      .getQueryType()
      ?.getFields(),
  ).toHaveProperty('ho');
});
