import { afterEach, beforeEach, expect, it } from 'vitest';
import { tunnelLimits } from '../../../common/limits/tunnels.ts';
import { parseTunnelEvent } from '../../../common/tunnel-format.ts';
import { allowAnswer } from '../../servers/failure-guard.ts';
import type { Site } from '../../world/site.ts';
import { World } from '../../world/world.ts';
import { bearer, jwtSecret, tokenOf } from '../identity/tokens.ts';
import { collectionsWith, type SitePlugin } from '../plugins/collections.ts';

const greeting = '{"type":"connection_init"}\n';
const acknowledged = '{"type":"connection_ack","payload":{"sendsPieces":true}}';
const gone = '{"code":1006,"reason":""}';
const after = (received: number) => ({ received, characters: 1_000, waitMilliseconds: 1_000, streams: true });

let world: World;
let site: Site;

beforeEach(async () => {
  world = await World.open();
  site = await world.openSite({ settings: { JWT_SECRET: jwtSecret }, system: { maximumSockets: 4 }, replicas: 2 });
});
afterEach(() => world[Symbol.asyncDispose]());

async function post(tunnel: unknown, { replica = 1, sub = 'ann' } = {}) {
  const headers = { 'content-type': 'application/json', 'x-app': 'shop', ...bearer(await tokenOf({ sub })) };
  const body = JSON.stringify({ tunnel });
  const response = await fetch(`${site.at(replica).url}/graphql`, { method: 'POST', headers, body });
  const text = await response.text();
  const events = text.split('\n\n').slice(0, -1);
  const [id, ...data] = events.map((event) => parseTunnelEvent(event).data);
  return { status: response.status, text, id, data };
}

const open = (sub = 'ann') => post({ write: { offset: 0, text: greeting }, read: after(0) }, { replica: 0, sub });

it('a repeated write counts once, and a repeated read brings the same', async () => {
  const { id, data } = await open();
  expect(data).toEqual([acknowledged]);

  for (const text of ['{"type"', '{"type":"ping"}\n', '{"type":"ping"}\n'])
    await post({ id, write: { offset: greeting.length, text } });

  expect((await post({ id, read: after(0) })).data).toEqual([acknowledged, '{"type":"pong"}']);
  expect((await post({ id, read: after(1) })).data).toEqual(['{"type":"pong"}']);
  expect((await post({ id, read: after(2) })).data).toEqual([]);
});

it('another user can neither read nor close a tunnel', async () => {
  const { id } = await open();

  expect((await post({ id, read: after(0) }, { sub: 'bob' })).data).toEqual([gone]);
  await post({ id, closes: true }, { sub: 'bob' });

  expect((await post({ id, read: after(0) })).data).toEqual([acknowledged]);
});

it.each([{ closes: true }, { write: { offset: 99, text: '' } }, { read: after(2) }])(
  'ends after %j',
  async (request) => {
    const { id } = await open();

    await post({ id, ...request });

    expect((await post({ id, read: after(0) })).data).toEqual([gone]);
  },
);

it.each(['stop', 'kill'] as const)('after a %s of its replica, another one closes the tunnel', async (end) => {
  const { id } = await open();

  await site.at(0)[end]();

  expect(await post({ id, read: after(1) })).toMatchObject({ status: 200, data: [gone] });
});

it('a replica that is cut from Redis does not call the tunnel of another one closed', async () => {
  allowAnswer(503, '/graphql');
  const { id } = await open();

  site.at(1).cutFromRedis();

  expect((await post({ id, read: after(0) })).status).toBe(503);
  expect((await post({ id, read: after(0) }, { replica: 0 })).data).toEqual([acknowledged]);
});

it('a tunnel counts as a socket until it is abandoned', async () => {
  allowAnswer(503, '/graphql');
  await open();
  expect((await open()).data).toEqual([expect.stringContaining('too many connections')]);
  for (const sub of ['bob', 'cy', 'di']) await open(sub);
  expect((await open('ed')).status).toBe(503);

  await world.pass(tunnelLimits.abandonedMilliseconds + 5_000);

  expect((await open()).data).toEqual([acknowledged]);
});

it.each([
  ['tunnel', null],
  ['tunnel.id', { id: 'mine' }],
  ['tunnel.read.received', { read: after(-1) }],
  ['tunnel.write.text', { write: { offset: 0, text: 'x'.repeat(5_000) } }],
])('refuses a wrong %s', async (field, tunnel) => {
  expect(await post(tunnel)).toMatchObject({ status: 400, text: expect.stringContaining(`${field}: `) });
});

it('plugins see each operation, with the headers of the opening request', async () => {
  const seen: unknown[] = [];
  const plugin: SitePlugin = {
    onParams: ({ params, request }) => void seen.push([params.query, request.headers.get('x-app')]),
  };
  await site.deploy({ collections: collectionsWith([plugin]) });
  const { id } = await open();

  const text = '{"id":"1","type":"subscribe","payload":{"query":"{ __typename }"}}\n';
  const { data } = await post({ id, write: { offset: greeting.length, text }, read: after(1) });

  expect(data[0]).toContain('"__typename":"Query"');
  expect(seen).toEqual([['{ __typename }', 'shop']]);
});
