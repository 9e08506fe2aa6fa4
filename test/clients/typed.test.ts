/** Tools that generate TypeScript types from the schema. The tests type-check their output with an app's operations. */
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { minifyIntrospection, outputIntrospectionFile } from '@gql.tada/internal';
import { preset } from '@graphql-codegen/client-preset';
import { codegen } from '@graphql-codegen/core';
import {
  buildASTSchema,
  buildClientSchema,
  getIntrospectionQuery,
  introspectionFromSchema,
  parse,
  printSchema,
} from 'graphql';
import { beforeAll, describe, expect, it } from 'vitest';
import { z } from 'zod';
import { type Block, blocksOf, taggedIn } from '../guide/pages.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';

async function schemaOf(environment: Record<string, string> = {}): Promise<string> {
  await using server = await openServer(environment);
  const introspection = z.custom<Parameters<typeof buildClientSchema>[0]>(
    (data) => z.object({ __schema: z.object({}) }).safeParse(data).success,
  );
  return printSchema(buildClientSchema(introspection.parse(await server.run(getIntrospectionQuery()))));
}

let sampleSdl: string;
/** The page's components are for a generated app. */
let templateSdl: string;
beforeAll(async () => {
  sampleSdl = await schemaOf();
  templateSdl = await schemaOf({ COLLECTIONS: join(root, 'create-tideline/template/collections.ts') });
});

function componentWith(path: string): Block {
  const blocks = blocksOf('docs/clients/codegen.md');
  const block = blocks.find(({ tag, text }) => tag === 'generated' && text.includes(`from '${path}'`));
  if (block === undefined) throw new Error(`no component of the page imports from ${path}`);
  return block;
}

const compilerOptions = {
  noEmit: true,
  strict: true,
  allowImportingTsExtensions: true,
  skipLibCheck: true,
  target: 'es2023',
  module: 'esnext',
  moduleResolution: 'bundler',
  types: [],
};

/** @returns the compiler's errors for these files, with the settings of an app with a bundler */
async function check(files: Readonly<Record<string, string>>): Promise<string> {
  const folder = await mkdtemp(join(root, 'test/clients/node_modules/.typed-'));
  try {
    for (const [name, text] of Object.entries(files)) {
      await mkdir(dirname(join(folder, name)), { recursive: true });
      await writeFile(join(folder, name), text);
    }
    await writeFile(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, files: ['app.ts'] }));
    return await compilerErrors(folder);
  } finally {
    await rm(folder, { recursive: true });
  }
}

const scalars = { JSON: 'unknown', DateTime: 'string', CausalToken: 'string', File: 'File' };
const query = `query People($where: PersonFilter) { people(where: $where) { totalCount nodes { id _id name age } } }`;

/** Uses the document `people` with the device client: rightly twice, and wrongly twice. */
const onDevice = `import type { Client } from '${join(root, 'clients/client/api/types.ts')}';
  declare const client: Client;
  export const total: number | undefined = (await client.execute(people, { where: {} })).data?.people.totalCount;
  client.watch(people, {}, ({ data }) => data?.people.totalCount.toFixed());
  client.execute(people, { wehre: {} });
  client.watch(people, {}, ({ data }) => data?.poeple);`;
const errorsOnDevice = [expect.stringContaining("'wehre'"), expect.stringContaining("'poeple'")];

describe('GraphQL Code Generator with its client preset', () => {
  async function generate(query: string, sdl = sampleSdl): Promise<Record<string, string>> {
    const schemaAst = buildASTSchema(parse(sdl));
    const sections = await preset.buildGeneratesSection({
      baseOutputDir: 'gql/',
      schema: parse(sdl),
      schemaAst,
      documents: [{ location: 'app.ts', document: parse(query), rawSDL: query }],
      config: { scalars },
      presetConfig: {},
      pluginMap: {},
      plugins: [],
      documentTransforms: [],
    });
    const outputs = await Promise.all(
      sections.map(async (section) => [section.filename, await codegen(section)] as const),
    );
    return Object.fromEntries(outputs);
  }
  const app = (use: string) => `import { graphql } from './gql/index';
    import type { ResultOf, VariablesOf } from '@graphql-typed-document-node/core';
    const people = graphql(\`${query}\`);
    ${use}`;

  it('generates types that an app compiles with, and that reject an unknown field', async () => {
    const generated = await generate(query);
    const uses = `export const name = (data: ResultOf<typeof people>): string | null | undefined => data.people.nodes[0]?.name;
      export const variables: VariablesOf<typeof people> = { where: { name: { eq: 'Ada' } } };`;
    expect(await check({ ...generated, 'app.ts': app(uses) })).toBe('');
    const wrong = `export const variables: VariablesOf<typeof people> = { where: { nmae: { eq: 'Ada' } } };`;
    expect(await check({ ...generated, 'app.ts': app(wrong) })).toContain("'nmae'");
  });

  it('generates documents that keep their types in the device client', async () => {
    const errors = await check({ ...(await generate(query)), 'app.ts': app(onDevice) });
    expect(errors.match(/^app\.ts.*/gm)).toEqual(errorsOnDevice);
  });

  it('generates types with which the component of its page compiles', async () => {
    const block = componentWith('./gql');
    expect(await check({ ...(await generate(taggedIn(block).join('\n'), templateSdl)), 'app.ts': block.text })).toBe(
      '',
    );
  });
});

describe('gql.tada', () => {
  const typesOfSchema = (sdl = sampleSdl) =>
    outputIntrospectionFile(minifyIntrospection(introspectionFromSchema(buildASTSchema(parse(sdl)))), {
      fileType: '.d.ts',
    });

  it('infers types with which the component of its page compiles', async () => {
    const { text } = componentWith('gql.tada');
    expect(await check({ 'introspection.d.ts': typesOfSchema(templateSdl), 'app.ts': text })).toBe('');
  });

  it('infers types from the schema, and rejects an unknown field, in the device client too', async () => {
    const typed = typesOfSchema();
    const app = (use: string) => `import { initGraphQLTada, type ResultOf, type VariablesOf } from 'gql.tada';
      import type { introspection } from './introspection';
      const graphql = initGraphQLTada<{ introspection: introspection; scalars: { JSON: unknown; DateTime: string; CausalToken: string; File: File } }>();
      const people = graphql(\`${query}\`);
      ${use}`;
    const uses = `export const name = (data: ResultOf<typeof people>): string | null | undefined => data.people.nodes[0]?.name;
      export const variables: VariablesOf<typeof people> = { where: { name: { eq: 'Ada' } } };`;
    expect(await check({ 'introspection.d.ts': typed, 'app.ts': app(uses) })).toBe('');
    const wrong = `export const nmae = (data: ResultOf<typeof people>) => data.people.nodes[0]?.nmae;`;
    expect(await check({ 'introspection.d.ts': typed, 'app.ts': app(wrong) })).toContain("'nmae'");
    const errors = await check({ 'introspection.d.ts': typed, 'app.ts': app(onDevice) });
    expect(errors.match(/^app\.ts.*/gm)).toEqual(errorsOnDevice);
  });
});
