import { gzipSync } from 'node:zlib';
import { beforeEach, expect, it } from 'vitest';
import { Connection } from '../../../clients/connection/connection.ts';
import type { Fetch } from '../../../clients/connection/http.ts';
import { BlockedError, RequestError } from '../../../clients/connection/request-error.ts';
import { signature } from '../../../common/bulk-format.ts';
import { openWorld } from '../../world/present.ts';
import { World } from '../../world/world.ts';
import { tokenOf } from '../identity/tokens.ts';
import { connectionTo, Load, notesOf, openSite } from './bulk-site.ts';

beforeEach(openWorld);

const byId = (notes: readonly Record<string, unknown>[]) => Object.fromEntries(notes.map((note) => [note._id, note]));
const valuesOf = ({ rows }: Load) => rows.map(({ value }) => value);
const answeredBy = (answer: Fetch) => new Connection({ url: 'http://127.0.0.1/graphql', fetch: answer });

it.each([
  ['without plugins', []],
  ['with a plugin', [{ onSubscribe: () => ({ onSubscribeResult: () => ({ onNext() {} }) }) }]],
])('one request brings the rows in 1.2 times their gzipped size, %s', async (_, plugins) => {
  const { server, token } = await openSite({ notes: 2_000, plugins });
  const line = World.present.openLine(server);
  const connection = connectionTo(line, token);
  const load = new Load(connection);

  expect(await load.attempt()).toBe('whole');

  expect(byId(valuesOf(load))).toEqual(byId(notesOf(2_000)));
  expect(line.bytes.down).toBeLessThan(1.2 * gzipSync(JSON.stringify(valuesOf(load))).length);
  expect(connection.status.get().isConnected).toBe(true);
});

it('colleagues get shared blocks with all their secrets, and none of these is compressed', async () => {
  const { server, upsert } = await openSite();
  const cards = notesOf(600).map((note, n) => ({ ...note, pin: `the pin ${n}.` }));
  await upsert('cards', cards);

  for (const sub of ['ann', 'bob']) {
    let body = '';
    const spy: Fetch = async (url, request) => {
      const response = await fetch(url, request);
      body = await response.clone().text();
      return response;
    };
    const load = new Load(connectionTo(server, await tokenOf({ sub }), spy), 'cards');
    await load.attempt();

    expect(byId(valuesOf(load))).toEqual(byId(cards));
    expect(cards.filter(({ pin }) => !body.includes(pin))).toEqual([]);
  }
});

it('COMPRESSION=off sends plain frames', async () => {
  const { server, token } = await openSite({ notes: 300, settings: { COMPRESSION: 'off' } });
  const line = World.present.openLine(server);
  const load = new Load(connectionTo(line, token));

  await load.attempt();

  expect(byId(valuesOf(load))).toEqual(byId(notesOf(300)));
  expect(line.bytes.down).toBeGreaterThan(JSON.stringify(load.rows).length);
});

it("throws Tideline's refusals", async () => {
  const { server, token } = await openSite();
  const forged = `${token.slice(0, -8)}AAAAAAAA`;

  await expect(new Load(connectionTo(server, token), 'unknown').attempt()).rejects.toBeInstanceOf(RequestError);
  await expect(new Load(connectionTo(server, forged)).attempt()).rejects.toBeInstanceOf(BlockedError);
});

it.each([
  ['a former release', 406, ''],
  ['a firewall', 403, '<html>'],
  ["a proxy's limit", 413, '{"message":"too large"}'],
  ['a portal', 200, '<html>'],
  ['a route that reads bytes as text', 200, Buffer.from(signature).toString()],
])('is unavailable through %s', async (_, status, body) => {
  const load = new Load(answeredBy(async () => new Response(body, { status })));

  expect(await load.attempt()).toBe('unavailable');
});

it.each([
  ['a bad gateway', 502, Uint8Array.of()],
  ['half a frame', 200, Uint8Array.of(...signature, 0, 0, 0, 9, 0, 0, 0, 0, 1)],
])('%s is a lost line', async (_, status, body) => {
  const load = new Load(answeredBy(async () => new Response(body, { status })));

  await expect(load.attempt()).rejects.toMatchObject({ name: 'Error' });
});

it('skips a sign of life, and throws the error in a frame, though the bytes come singly', async () => {
  const json = Buffer.from('{"errors":[{"message":"no","extensions":{"code":"FORBIDDEN"}}]}');
  const bytes = [...signature, ...Buffer.alloc(15), json.length, ...json];
  const body = new ReadableStream({ pull: (stream) => stream.enqueue(Uint8Array.from(bytes.splice(0, 1))) });

  await expect(new Load(answeredBy(async () => new Response(body))).attempt()).rejects.toMatchObject({
    code: 'FORBIDDEN',
  });
});

it('waits for the rate limit', async () => {
  const load = new Load(answeredBy(async () => new Response('', { status: 429, headers: { 'retry-after': '30' } })));

  await expect(load.attempt()).rejects.toMatchObject({ code: 'RATE_LIMITED' });
  await expect(load.attempt()).rejects.toMatchObject({ code: 'RATE_LIMITED' });

  expect(World.present.now).toBeGreaterThanOrEqual(30_000);
});

it('outlasts a slow line, and gives up on a silent line', async () => {
  const world = World.present;
  const { server, token } = await openSite({ notes: 2_000 });
  const line = world.openLine(server);
  line.limit(1_500);
  const connection = connectionTo(line, token);
  expect(await new Load(connection).attempt()).toBe('whole');

  const outcome = new Load(connection).attempt().catch(() => 'lost');
  await world.pass(5_000);
  line.hang();

  expect(await world.within(30_000, outcome)).toBe('lost');
  expect(connection.status.get().isConnected).toBe(false);
});

it('a request of 700 kB gets through 32 kbit/s', async () => {
  const { server, token } = await openSite({ notes: 1 });
  const line = World.present.openLine(server);
  line.limit(4_000);

  expect(await new Load(connectionTo(line, token)).attempt({ padding: 'x'.repeat(700_000) })).toBe('whole');
});

it('a fetch without streams gets each row once, at 32 kbit/s with a cut each minute', async () => {
  const { server, token } = await openSite({ notes: 5_000 });
  const line = World.present.openLine(server);
  line.limit(4_000);
  line.delay(200);
  line.cutEvery(60_000);
  const buffering: Fetch = async (url, init) => {
    const response = await fetch(url, init);
    return Object.defineProperty(new Response(await response.arrayBuffer(), response), 'body', { value: undefined });
  };
  const load = new Load(connectionTo(line, token, buffering));

  await load.finish();

  expect(byId(valuesOf(load))).toEqual(byId(notesOf(5_000)));
  expect(load.rows).toHaveLength(5_000);
});
