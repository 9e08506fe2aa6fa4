/** `tideline infer` for an SDL within a module, and for the result of an introspection query. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buildSchema, introspectionFromSchema } from 'graphql';
import { expect, it } from 'vitest';
import { proposalOfSchema } from '../../cli/infer/sdl/proposal.ts';
import { isSchemaFile, readSchemaFile } from '../../cli/infer/sdl/schema-files.ts';
import { temporaryFolder } from '../replica/replicas.ts';

const sdl = 'type Post { id: ID!, title: String! }\ntype Query { posts: [Post] }';
const introspection = introspectionFromSchema(buildSchema(sdl));

async function inferred(name: string, text: string) {
  await using folder = await temporaryFolder();
  const path = join(folder.path, name);
  await writeFile(path, text);
  if (!(await isSchemaFile(path, undefined))) return 'data';
  return proposalOfSchema([await readSchemaFile(path, undefined)]).definitions;
}

it.each([
  [
    'schema.js',
    `// A \` here\nconst url = 'http://a'; const name = \`a \${url}\`;\nexport default gql\`\${base}\n${sdl}\`;`,
  ],
  ['schema.ts', `export const typeDefs: string = \`#graphql\n"With \\\`code\\\`"\n${sdl}\`;`],
  ['schema.mjs', `buildSchema(\`${sdl}\`); request(gql\`{ posts { id } }\`);`],
  ['schema.json', JSON.stringify({ data: introspection }, undefined, 2)],
  ['bare.json', JSON.stringify(introspection)],
])('proposes the types of %s', async (name, text) => {
  expect(await inferred(name, text)).toMatch(/posts: collection\(\s*'Post',\s*\{\s*title: string\(\{ required: true/);
});

it('takes other JSON for data', async () => {
  expect(await inferred('posts.json', '{ "data": { "posts": [{ "__schema": 1 }] } }')).toBe('data');
});

it.each([
  ['a.js', 'export const schema = new GraphQLSchema({});', 'a.js has no template with SDL'],
  ['a.js', '\n\nconst a = gql`\n  type Post { title }`;', 'a.js:4:21: Syntax Error'],
  ['a.json', '{ "__schema": {} }', 'a.json is no complete result of an introspection query'],
])('refuses %s with %j', async (name, text, problem) => {
  await expect(inferred(name, text)).rejects.toThrow(problem);
});
