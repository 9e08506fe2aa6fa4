/** A chat whose users get erased. */
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { documentValue } from '../../../replica/crdt/document.ts';
import { adminSecret, bearer, jwtSecret } from '../../server/identity/tokens.ts';
import type { EmbeddedServer, TestServer } from '../../servers/tideline.ts';

export const admin = bearer(adminSecret);
export const secrets = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
export const environment = {
  ...secrets,
  COLLECTIONS: fileURLToPath(new URL('./chat-collections.ts', import.meta.url)),
};
export const system = { timing: { heartbeatMilliseconds: 100, retryMilliseconds: [20, 50] } } as const;

export async function run(
  at: TestServer,
  query: string,
  variables = {},
  headers: Readonly<Record<string, string>> = admin,
) {
  const { data, errors } = await at.ask(query, variables, headers);
  expect(errors).toEqual([]);
  return JSON.parse(JSON.stringify(data));
}

/** In one transaction. */
export function put(at: TestServer, documents: Readonly<Record<string, readonly object[]>>) {
  const names = Object.keys(documents);
  const fields = names.map((name) => `${name}: upsertMany(collection: "${name}", documents: $${name}) { __typename }`);
  return run(at, `mutation (${names.map((name) => `$${name}: [JSON!]!`)}) { ${fields} }`, documents);
}

export const remove = (at: TestServer, collection: string, id: string) =>
  run(at, `mutation { remove(collection: "${collection}", id: "${id}") { __typename } }`);

export const eraseAda = 'mutation { erase(collection: "users", id: "ada") { state } }';

const report = '{ state problem files counts { collection erased cleared } pending { place remedy } }';
export const reportAt = async (at: TestServer) =>
  (await run(at, `{ erasure(collection: "users", id: "ada") ${report} }`)).erasure;

export async function reaches(at: TestServer, state: string) {
  await expect.poll(() => reportAt(at), { timeout: 90_000, interval: 100 }).toMatchObject({ state });
  return reportAt(at);
}

export function stored({ tideline }: EmbeddedServer, collection: string) {
  using view = tideline.replica.read();
  return Object.fromEntries(Array.from(view.all(collection), ({ id, state }) => [id, documentValue(state)]));
}

export const idsAt = (at: EmbeddedServer, collection: string) => Object.keys(stored(at, collection)).sort();
