/** Who may read the schema, and open GraphiQL. */
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { jwtSecret } from './identity/tokens.ts';

const secret = 'a-secret-that-nobody-can-guess-0123456789';
const admin = { authorization: `Bearer ${secret}` };

let server: EmbeddedServer;
beforeAll(async () => {
  server = await openServer({ ADMIN_SECRET: secret, INTROSPECTION: 'admin' });
});
afterAll(() => server[Symbol.asyncDispose]());

const forbidden = [expect.objectContaining({ extensions: { code: 'FORBIDDEN', retry: 'never' } })];

it.each([
  '{ __schema { queryType { name } } }',
  '{ __type(name: "Query") { name } }',
  'query { ...F } fragment F on Query { __typename a: __schema { types { name } } }',
])('%s is reserved for the admin', async (query) => {
  expect((await server.ask(query)).errors).toEqual(forbidden);
  expect((await server.ask(query, {}, admin)).errors).toEqual([]);
  const socket = createClient({ url: server.socketUrl, webSocketImpl: WebSocket });
  await expect(socket.iterate({ query }).next()).rejects.toEqual(forbidden);
  await socket.dispose();
});

it('__typename is for everybody, and so are queries that have such names only in a text', async () => {
  expect((await server.ask('{ __typename } # not __schema')).data).toEqual({ __typename: 'Query' });
});

it('errors suggest no names of fields or variables', async () => {
  const [field] = (await server.ask('{ docment { _id } }')).errors;
  expect(field?.message).toBe('Cannot query field "docment" on type "Query".');
  const people = 'query ($where: PersonFilter) { people(where: $where) { totalCount } }';
  const [variable] = (await server.ask(people, { where: { nme: { eq: 'Ada' } } })).errors;
  expect(variable?.message).toContain('Expected value of type "PersonFilter" not to include unknown field "nme"');
  expect(variable?.message).not.toContain('Did you mean');
});

it('GraphiQL opens only for the admin, for whose password browsers ask', async () => {
  const open = async (headers: Readonly<Record<string, string>>) => {
    const page = await fetch(`${server.url}/graphql`, { headers: { accept: 'text/html', ...headers } });
    await page.body?.cancel();
    return [page.status, page.headers.get('content-type'), page.headers.get('www-authenticate')];
  };
  const withPassword = (password: string) => ({ authorization: `Basic ${btoa(`anybody:${password}`)}` });
  const html = [200, 'text/html; charset=utf-8', null];
  const refused = [401, expect.stringContaining('json'), 'Basic realm="Tideline", charset="UTF-8"'];
  expect(await open({})).toEqual(refused);
  expect(await open(withPassword('wrong'))).toEqual(refused);
  expect(await open(withPassword(secret))).toEqual(html);
  expect(await open(admin)).toEqual(html);
});

it('a server without an ADMIN_SECRET asks nobody for it, and says what opens GraphiQL', async () => {
  await using server = await openServer({ JWT_SECRET: jwtSecret, INTROSPECTION: 'admin' });
  const page = await fetch(`${server.url}/graphql`, { headers: { accept: 'text/html' } });
  expect([page.status, page.headers.get('www-authenticate')]).toEqual([403, null]);
  expect(await page.text()).toMatch(/ADMIN_SECRET.*INTROSPECTION=everyone/);
});
