/** The types that GraphQL Code Generator's `typescript-resolvers` makes of an SDL fit `resolvers` and `serverResolvers`. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { codegen } from '@graphql-codegen/core';
import * as typescript from '@graphql-codegen/typescript';
import * as typescriptResolvers from '@graphql-codegen/typescript-resolvers';
import { parse } from 'graphql';
import { expect, it } from 'vitest';
import { blockOf } from '../guide/pages.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { root } from '../tidy/source-files.ts';

const sdl = `
  scalar Seconds
  enum Sort { NEW OLD }
  union Hit = Topic | Advert
  type Topic { id: Int!, title: String, loud: String! }
  type Advert { name: String! }
  type Query { feed(first: Int!, sort: Sort): [Topic!]!, hits: [Hit!]!, total: Int! }
  type Mutation { post(title: String!): Topic!, drop(id: ID!): Boolean! }
  type Subscription { topicAdded: Topic! }`;

const model = `import { collection, int, string } from 'tideline';
  export const collections = { topics: collection('Topic', { number: int(), title: string() }) };`;

const app = (title: string) => `import { defineCollections } from 'tideline';
  import type { ClientOptions } from 'tideline/client';
  import type { Context, TopicDocument } from './context';
  import type { Resolvers } from './generated';
  import { collections } from './model';

  const resolvers: Resolvers = {
    Topic: { id: ({ number }) => number ?? 0, loud: ({ id, title }) => (title ?? id).toUpperCase() },
    Hit: { __resolveType: (hit) => ('name' in hit ? 'Advert' : 'Topic') },
    Query: {
      feed: (_, { first }, { find }) => find('topics', { first }),
      hits: (_, __, { find }) => [...find('topics'), { name: 'Boats' }],
    },
    Mutation: { post: (_, { title }, { upsert }) => upsert('topics', { title: ${title} }) },
  };
  const serverResolvers: Resolvers<Context> = {
    Query: { total: async (_, __, { reader }) => await reader().count('topics') },
    Mutation: { drop: (_, { id }, { transaction }) => transaction(({ remove }) => remove('topics', id)) },
    Subscription: {
      topicAdded: {
        subscribe: (_, __, { events }) => events('topics', 'created'),
        resolve: (topic: TopicDocument) => topic,
      },
    },
  };
  export default defineCollections(collections, { typeDefs: '', resolvers, serverResolvers });
  export const options: ClientOptions = { url: '/graphql', autoSync: true, resolvers };`;

const compilerOptions = {
  noEmit: true,
  strict: true,
  // The app imports Tideline's source, which relies on this option.
  noUncheckedIndexedAccess: true,
  allowImportingTsExtensions: true,
  skipLibCheck: true,
  target: 'esnext',
  module: 'esnext',
  moduleResolution: 'bundler',
  types: ['node'],
  paths: {
    tideline: [join(root, 'definitions/language.ts')],
    'tideline/client': [join(root, 'clients/client/api/types.ts')],
  },
};

it("an app compiles with the generated types and the manual's options, and a wrong value does not", async () => {
  const context = blockOf('docs/clients/codegen.md', 'ts', 'test').text;
  const config = new Function(`return ${/config = (.*);/s.exec(context)?.[1]}`)();
  const generated = await codegen({
    filename: 'generated.ts',
    schema: parse(sdl),
    documents: [],
    config,
    plugins: [{ typescript: {} }, { resolvers: {} }],
    pluginMap: { typescript, resolvers: typescriptResolvers },
  });
  const tsconfig = JSON.stringify({ compilerOptions, files: ['app.ts', 'wrong.ts'] });
  const files = { context, generated, model, app: app('title'), wrong: app('title.length') };
  const folder = await mkdtemp(join(root, 'test/clients/node_modules/.typed-'));
  try {
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, `${name}.ts`), text);
    await writeFile(join(folder, 'tsconfig.json'), tsconfig);

    expect((await compilerErrors(folder)).trim().split('\n')).toEqual([expect.stringMatching(/wrong\.ts.*'number'/)]);
  } finally {
    await rm(folder, { recursive: true });
  }
});
