/** Published Pothos plugins in custom resolvers. */
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import SchemaBuilder, { BasePlugin, type SchemaTypes } from '@pothos/core';
import { type GraphQLSchema, isObjectType, printType } from 'graphql';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, defineCollections, string } from '../../../definitions/language.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { jwtSecret } from '../../server/identity/tokens.ts';
import { type User, userOf } from '../../server/plugins/site.ts';
import { soon } from '../../server/watched-queries/watchers.ts';
import { compilerErrors } from '../../servers/compiler.ts';
import { type ServerProcess, startServer } from '../../servers/tideline.ts';

const file = fileURLToPath(new URL('pothos-collections.ts', import.meta.url));

let server: ServerProcess;
let ann: User;
let bob: User;
beforeAll(async () => {
  server = await startServer({ COLLECTIONS: file, JWT_SECRET: jwtSecret });
  [ann, bob] = [await userOf(server, 'ann'), await userOf(server, 'bob')];
});
afterAll(async () => {
  for (const one of [ann, bob, server]) await one[Symbol.asyncDispose]();
});

const add = (title: string) =>
  bob.ask({
    query: `mutation { addNote(title: "${title}") { ... on MutationAddNoteSuccess { data { title } } ... on Taken { message } } }`,
  });

it('Arguments are validated, and errors are members of a union', async () => {
  expect((await add('no')).errors).toMatchObject([
    { message: expect.stringContaining('title'), extensions: { code: 'BAD_USER_INPUT' } },
  ]);
  expect((await add('milk')).data).toEqual({ addNote: { data: { title: 'milk' } } });
  expect((await add('milk')).data).toEqual({ addNote: { message: 'milk exists' } });
});

it('Scopes guard a custom field for each subscriber', async () => {
  const query = 'subscription { note(id: "bread") { note { size { letters } } } }';
  const readers = [ann, bob].map((user) => user.overSocket({ query }).messages);
  await soon(() => readers.flat()).toHaveLength(2);
  await add('bread');
  await soon(() => readers.map((messages) => messages[1])).toMatchObject([
    { data: { note: { note: { size: { letters: 5 } } } } },
    { data: { note: { note: { size: null } } }, errors: [{ message: expect.stringContaining('Not authorized') }] },
  ]);
});

it('The compiler knows the options of the plugins', async () => {
  const folder = await mkdtemp(join(import.meta.dirname, '.types-'));
  try {
    const text = await readFile(file, 'utf8');
    await writeFile(
      join(folder, 'wrong.ts'),
      text.replace('authScopes: { staff: true }', 'authScopes: { stuff: true }'),
    );
    const configuration = { extends: '../../../../tsconfig.json', include: ['*.ts'], exclude: [] };
    await writeFile(join(folder, 'tsconfig.json'), JSON.stringify(configuration));
    expect((await compilerErrors(folder)).match(/^\S.*/gm)).toEqual([expect.stringContaining("'stuff'")]);
  } finally {
    await rm(folder, { recursive: true });
  }
});

const schemaWith = (pothos: unknown): GraphQLSchema =>
  buildSchema(
    checkDefinitions(
      defineCollections(
        { notes: collection('Note', { title: string() }) },
        {
          pothos: pothos && Object(pothos),
          extend: (builder) => builder.objectField('Note', 'mine', (t) => t.int({ resolve: () => 1 })),
        },
      ),
    ),
  );

it('A plugin that wraps every resolver leaves the generated fields as they are', () => {
  class Wrapping extends BasePlugin<SchemaTypes> {
    override wrapResolve = () => () => 'wrapped';
  }
  Reflect.apply(SchemaBuilder.registerPlugin, SchemaBuilder, ['wrapping', Wrapping]);
  const generatedIn = (schema: GraphQLSchema) =>
    Object.values(schema.getTypeMap())
      .filter(isObjectType)
      .map((type) => [printType(type), Object.values(type.getFields()).map(({ resolve }) => String(resolve))]);
  const wrapped = schemaWith({ plugins: ['wrapping'] });

  expect(generatedIn(wrapped)).toEqual(generatedIn(schemaWith(undefined)));
  expect(Object(wrapped.getType('Note')).getFields().mine.extensions.pothosResolveWrapped).toBe(true);
});

it.each([
  [{ plugins: ['relay'] }, 'relay adds Node'],
  [{ plugins: ['tracing'] }, 'has no plugin tracing: import its package'],
  [{ plugins: [], defaultFieldNullability: true }, 'would change the generated types'],
  [[], 'pothos must be the options'],
])('%j is refused at the start', (pothos, problem) => {
  expect(() => schemaWith(pothos)).toThrow(problem);
});
