/** An app whose rule tests a field with a default, and what a visitor sees of a diary that lacks the field. */
import { randomUUID } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect } from 'vitest';
import { temporaryFolder } from '../../replica/replicas.ts';
import { adminSecret, bearer, jwtSecret } from '../../server/identity/tokens.ts';
import { answerOf, type Environment, listenServer, openServer, type TestServer } from '../../servers/tideline.ts';

export type Client = Pick<TestServer, 'ask' | 'url'>;

const scratch = await temporaryFolder();
afterAll(async () => await scratch[Symbol.asyncDispose]());

export const newPath = () => join(scratch.path, randomUUID());
export const newSite = () => ({ DATA_DIR: newPath() });

export interface App {
  readonly field?: string;
  readonly read?: string;
  readonly api?: string;
  readonly options?: string;
}

export const audience = "audience: t.enumeration('Audience', ['ALL', 'ME'], { required: true, default: 'ALL' })";
export const first: App = { field: '', read: '[]' };
export const nonNull = { api: 'nonNull: true' };

export async function settingsOf(site: Environment, app: App = {}) {
  const { field = audience, read = "t.anyone({ audience: { eq: 'ALL' } })", api = '', options = '' } = app;
  const COLLECTIONS = `${newPath()}.ts`;
  const source = `import * as t from 'tideline';
    const posts = t.collection('Post', { author: t.string(), ${field} }, { access: { read: ${read} } });
    export default t.defineCollections({ posts }, { api: { ${api} }, ${options} });`;
  await writeFile(COLLECTIONS, source);
  // The hub's JWT_SECRET signs the token of a spoke, which therefore must not have it.
  const JWT_SECRET = site.HUB_URL ? `${jwtSecret}, at a spoke` : jwtSecret;
  return { ADMIN_SECRET: adminSecret, JWT_SECRET, REPLICA_ID: randomUUID(), COLLECTIONS, ...site };
}

export async function asAdmin(server: Client, query: string, variables = {}) {
  const { data, errors } = await server.ask(query, variables, bearer(adminSecret));
  expect(errors).toEqual([]);
  return data;
}

export const store = (server: Client, ...documents: readonly object[]) =>
  asAdmin(
    server,
    'mutation ($documents: [JSON!]!) { upsertMany(collection: "posts", documents: $documents) { __typename } }',
    {
      documents,
    },
  );

/** Typed reads would leave out an incomplete document even if a rule opened it. */
export async function askAsVisitor({ url }: Client) {
  const query = '{ documents(collection: "posts") { nodes { _id } } }';
  const body = JSON.stringify({ query, extensions: { generic: true } });
  const headers = { 'content-type': 'application/json' };
  return await answerOf(await fetch(`${url}/graphql`, { method: 'POST', headers, body }));
}

export async function seenByVisitor(server: Client) {
  const { data, errors } = await askAsVisitor(server);
  expect(errors).toEqual([]);
  return JSON.stringify(data).includes('diary');
}

export async function showsDiary(site: Environment, app?: App) {
  await using server = await openServer(await settingsOf(site, app));
  return await seenByVisitor(server);
}

/** @returns the message with which the start stops */
export async function refusalAt(site: Environment, app?: App): Promise<string> {
  await using server = await listenServer(await settingsOf(site, app));
  const codes = async () => (await askAsVisitor(server)).errors.map(({ extensions }) => extensions.code);
  expect(await codes()).toEqual(['STORE_UNAVAILABLE']);
  const error = await server.tideline.ready.catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: 'CONFIGURATION' });
  expect(await codes()).toEqual(['STORE_UNAVAILABLE']);
  expect((await fetch(`${server.url}/health/ready`)).status).toBe(503);
  return String(error);
}
