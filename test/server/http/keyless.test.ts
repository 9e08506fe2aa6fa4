/** A server without keys starts on loopback, and cannot know then that a proxy will expose it. */
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { openServer } from '../../servers/tideline.ts';
import { jwtSecret } from '../identity/tokens.ts';

const fromElsewhere: readonly Record<string, string>[] = [
  { 'x-forwarded-for': '203.0.113.7' },
  { 'x-forwarded-for': '127.0.0.1, 192.168.1.20' },
  { 'x-real-ip': '2001:db8::9' },
  { forwarded: 'for=127.0.0.1, For="[2001:db8::9]:50123";proto=https' },
];

const fromThisMachine: readonly Record<string, string>[] = [
  {},
  { 'x-forwarded-for': '::ffff:127.0.0.1' },
  { 'x-forwarded-for': '::1, 127.0.0.1:50123' },
  { forwarded: 'for="[::1]:50123";host=localhost' },
];

const statusesOf = (url: string, cases: readonly Record<string, string>[]) =>
  Promise.all(cases.map(async (headers) => (await fetch(`${url}/graphql?query={__typename}`, { headers })).status));

it('refuses what a proxy forwards from another machine, and names the remedy', async () => {
  await using server = await openServer();
  const headers = fromElsewhere[0];

  expect(await statusesOf(server.url, fromElsewhere)).toEqual([403, 403, 403, 403]);
  expect(await statusesOf(server.url, fromThisMachine)).toEqual([200, 200, 200, 200]);
  const { errors } = await server.ask('mutation { upsert(collection: "a", document: {}) { __typename } }', {}, headers);
  expect(errors[0]?.message).toMatch(/203\.0\.113\.7.*ADMIN_SECRET.*ACCESS=open/);
  const [error] = await once(new WebSocket(server.socketUrl, 'graphql-transport-ws', { headers }), 'error');
  expect(error.message).toContain('403');
});

it.each<Record<string, string>>([{ ACCESS: 'open' }, { JWT_SECRET: jwtSecret }])(
  'answers with %o',
  async (environment) => {
    await using server = await openServer(environment);

    expect(await statusesOf(server.url, fromElsewhere)).toEqual([200, 200, 200, 200]);
  },
);
