/** The imports and settings of the pages docs/guide/from-*.md, on small exports in each product's format. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { parseEnv, promisify } from 'node:util';
import { gzipSync } from 'node:zlib';
import { Source } from 'graphql';
import type { JWTPayload } from 'jose';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { proposalOfSchema } from '../../cli/infer/sdl/proposal.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { startPostgres } from '../servers/postgres.ts';
import { type Environment, openServer, type TestServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf, blocksOf } from './pages.ts';

let folder: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tideline-coming-from-'));
});
afterEach(() => rm(folder, { recursive: true }));

const shellBlock = (page: string, part: string): string =>
  blocksOf(page).find(({ language, text }) => language === 'sh' && text.includes(part))?.text ?? expect.fail(part);

/** The server knows the tests' secret in place of the provider's keys. */
async function open(page: string, hasSettings = false) {
  const COLLECTIONS = join(folder, 'collections.ts');
  await writeFile(COLLECTIONS, blockOf(page, 'ts', 'collections').text);
  const { JWT_JWKS_URL: _, ...settings } = hasSettings ? parseEnv(shellBlock(page, 'JWT_')) : {};
  return openServer({ ...(settings as Environment), COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
}

/** Outside a project, npx would look for the command in the registry. */
const npx = `npx() { "${process.execPath}" "${join(root, 'scripts/cli.js')}" "\${@:2}"; }`;

async function runImport(page: string, server: TestServer, more: Environment = {}): Promise<void> {
  const env = { ...process.env, PORT: new URL(server.url).port, ADMIN_SECRET: adminSecret, ...more };
  const script = `${npx}\n${shellBlock(page, 'tideline import')}`;
  await promisify(execFile)('bash', ['-euo', 'pipefail', '-c', script], { cwd: folder, env });
}

const ask = async (server: TestServer, claims: JWTPayload, query: string) =>
  (await server.ask(query, {}, bearer(await tokenOf(claims)))).data;

const lines = (rows: readonly object[]): string => rows.map((row) => `${JSON.stringify(row)}\n`).join('');
const createdAt = '2024-03-01T10:00:00.000Z';

it('A user of Cognito finds their own items of a DynamoDB export, without the deleted ones', async () => {
  const page = 'docs/guide/from-amplify.md';
  const item = (id: string, owner: string, more = {}) => ({
    Item: {
      id: { S: id },
      __typename: { S: 'Todo' },
      name: { S: 'Milk' },
      owner: { S: owner },
      createdAt: { S: createdAt },
      _version: { N: '3' },
      _lastChangedAt: { N: '1709287200000' },
      ...more,
    },
  });
  const nested = { M: { tags: { L: [{ S: 'a' }] } } };
  const files = [
    [item('a', 'u1::ada', { priority: { N: '2' }, done: { BOOL: false }, nested }), item('b', 'u2::bob')],
    [item('c', 'u1::ada', { _deleted: { BOOL: true } }), item('d', 'u1::ada', { priority: { NULL: true } })],
  ];
  await mkdir(join(folder, 'Todo'));
  for (const [index, items] of files.entries()) {
    await writeFile(join(folder, `Todo/${index}.json.gz`), gzipSync(lines(items)));
  }
  const { definitions } = proposalOfSchema([new Source(blockOf(page, 'graphql').text, 'schema.graphql')]);
  expect(definitions).toContain(blockOf(page, 'ts', 'collections').text);
  expect(definitions).toContain(shellBlock(page, 'tideline import'));
  await using server = await open(page, true);
  await runImport(page, server);

  const iss = 'https://cognito-idp.REGION.amazonaws.com/POOL_ID';
  const ada = { iss, sub: 'u1', token_use: 'access', client_id: 'CLIENT_ID', 'cognito:groups': ['staff'] };
  const query = '{ viewer { roles } todos { nodes { _id name priority done createdAt } } }';
  expect(await ask(server, ada, query)).toEqual({
    viewer: { roles: ['staff'] },
    todos: {
      nodes: [
        { _id: 'a', name: 'Milk', priority: 2, done: false, createdAt },
        { _id: 'd', name: 'Milk', priority: null, done: null, createdAt },
      ],
    },
  });
  expect(await ask(server, { ...ada, client_id: 'another' }, query)).toBeUndefined();
});

it('A user finds their own objects of mongoexport', async () => {
  const page = 'docs/guide/from-atlas.md';
  const _id = '65e1a7a0c3b2a1d4e5f60718';
  const values = { summary: 'Roof', place: { city: 'Oslo' }, tags: ['a', 'b'] };
  const items = [
    { _id: { $oid: _id }, ...values, dueAt: { $date: createdAt }, visits: { $numberLong: '3' }, owner_id: 'u1' },
    { _id: { $oid: _id.replace(/8$/, '9') }, summary: 'Door', owner_id: 'u2' },
  ];
  await writeFile(join(folder, 'items.json'), lines(items));
  await using server = await open(page);
  await runImport(page, server);

  const query = '{ items { nodes { _id summary dueAt place { city } tags visits } } }';
  expect(await ask(server, { sub: 'u1' }, query)).toEqual({
    items: { nodes: [{ _id, ...values, dueAt: createdAt, visits: 3 }] },
  });
});

it('A user with a token for Hasura finds their own rows of PostgreSQL', async () => {
  const page = 'docs/guide/from-hasura.md';
  await using postgres = await startPostgres();
  await postgres.sql(`
    create table todos (id serial primary key, title text, is_done boolean, tags text[], user_id text, created_at timestamptz);
    insert into todos values
      (1, 'Milk, "fresh"', true, '{a,"b c"}', 'u1', '${createdAt}'),
      (2, 'Tea', false, null, 'u1', '${createdAt}'),
      (3, 'Salt', false, '{}', 'u2', now())`);
  await using server = await open(page, true);
  const PATH = `${postgres.programs}${delimiter}${process.env.PATH}`;
  await runImport(page, server, { DATABASE_URL: postgres.url, PATH });

  const ada = { sub: 'u1', 'https://hasura.io/jwt/claims': { 'x-hasura-allowed-roles': ['user', 'editor'] } };
  expect(await ask(server, ada, '{ viewer { roles } todos { nodes { _id title isDone tags createdAt } } }')).toEqual({
    viewer: { roles: ['user', 'editor'] },
    todos: {
      nodes: [
        { _id: '1', title: 'Milk, "fresh"', isDone: true, tags: ['a', 'b c'], createdAt },
        { _id: '2', title: 'Tea', isDone: false, tags: null, createdAt },
      ],
    },
  });
});
