import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';
import * as Y from 'yjs';
import { Connection, joinRoom } from '../../../../clients/presence/presence.ts';
import { TidelineProvider } from '../../../../clients/yjs/provider.ts';
import { answerFetch } from '../../../../server/http/fetch.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import type { ProxyBehaviour } from '../../../world/network/proxy.ts';
import { newMember, votesOn } from '../site.ts';
import { appOptions, vote } from '../site-app.ts';
import { connectedness, openScene, withoutRows } from './scene.ts';

const refusing: ProxyBehaviour = { upgrades: 'refuse' };
const buffering: ProxyBehaviour = { upgrades: 'strip', buffersRequests: true, buffersResponses: true, caches: true };

describe.each<[string, ProxyBehaviour, boolean]>([
  ['refuses upgrades', refusing, true],
  ['lets upgrades hang', { upgrades: 'hang' }, true],
  ['buffers and caches', buffering, true],
  ['ends requests after 5 s', { ...buffering, timeoutMilliseconds: 5_000 }, true],
  [
    'blocks bodies above 8 kB',
    { ...refusing, firewall: { blocks: ({ length }) => length > 8_000, answer: 403 } },
    true,
  ],
  ['refuses the upgrades of React Native', refusing, false],
])('behind a proxy that %s', (_, behaviour, hasStreams) => {
  it('a device syncs, writes, and hears of changes at once', async () => {
    await using scene = await openScene(behaviour);
    const { world, device, card } = scene;
    device.hasStreams = hasStreams;
    const { client } = device.openTab(appOptions);
    await world.within(5_000, client.synced());
    const titles = scene.watchTitle(client);
    const states = connectedness(client);

    await client.execute(vote, { card });
    await world.within(1_000, client.synced());
    await world.pass(100_000);
    await scene.retitle('second');
    await world.pass(400);

    expect(titles).toEqual(['first', 'second']);
    expect(await votesOn(client)).toEqual({ [card]: 1 });
    expect([...states]).toEqual([true]);
    expect(client.status.get().error).toBeUndefined();
    expect(world.errors).toEqual([]);
  });

  it('the server answers 50 watches', async () => {
    await using scene = await openScene(behaviour);
    scene.device.hasStreams = hasStreams;
    const { client } = scene.device.openTab(withoutRows);
    const watches = Array.from({ length: 50 }, (_, index) => scene.watchTitle(client, `Title${index}`));
    await scene.world.pass(5_000);

    await scene.retitle('second');
    await scene.world.pass(1_000);

    expect(watches).toEqual(Array(50).fill(['first', 'second']));
  });
});

it('works through a route that forwards only the body and the token, and awaits the whole answer', async () => {
  await using scene = await openScene({});
  const route = createServer(async (request, response) => {
    const headers = { 'content-type': 'application/json', authorization: request.headers.authorization ?? '' };
    const forwarded = new Request('http://localhost/graphql', { method: 'POST', headers, body: await text(request) });
    const answer = await answerFetch(scene.site.at(0).tideline.handler)(forwarded);
    const body = await answer.text();
    response.writeHead(answer.status, { 'content-type': 'application/json' }).end(body);
  });
  scene.device.line.leadTo(scene.world.listen(route));
  const titles = scene.watchTitle(scene.device.openTab(withoutRows).client);
  await scene.world.pass(30_000);

  await scene.retitle('second');
  await scene.world.pass(500);

  expect(titles).toEqual(['first', 'second']);
});

it('carries presence and Yjs on a page that may open no WebSocket', async () => {
  await using scene = await openScene(buffering);
  const { world, proxy, ann, card } = scene;
  class Forbidden {
    constructor() {
      throw new DOMException('the policy forbids it', 'SecurityError');
    }
  }
  const join = (name: string) => {
    const url = `${proxy.url}/graphql`;
    const connection = new Connection({ url, accessToken: () => ann.token, webSocketImpl: Forbidden });
    const room = joinRoom(connection, { collection: 'cards', id: card }, name);
    const provider = new TidelineProvider(new Y.Doc(), { connection, collection: 'textUpdates', text: card });
    return { room, text: provider.doc.getText() };
  };
  const left = join('left');
  const right = join('right');
  await world.pass(3_000);

  left.room.set('moved');
  left.text.insert(0, 'typed');
  await world.pass(2_000);

  const values = right.room.members.get().map(({ value }) => value);
  expect(values.sort()).toEqual(['moved', 'right']);
  expect(String(right.text)).toBe('typed');
});

it('streams where nothing buffers, and polls again once something does', async () => {
  await using scene = await openScene(refusing);
  const { world, proxy } = scene;
  const titles = scene.watchTitle(scene.device.openTab(withoutRows).client);
  await world.pass(25_000);
  const before = proxy.counts.requests;
  for (let index = 0; index < 10; index += 1) {
    await scene.retitle(`title ${index}`);
    await world.pass(500);
  }
  expect(titles).toHaveLength(11);
  expect(proxy.counts.requests).toBe(before);

  proxy.behaviour = buffering;
  await world.pass(35_000);
  await scene.retitle('polled');
  await world.pass(500);

  expect(titles.at(-1)).toBe('polled');
});

it('an idle device makes three requests a minute, and none once WebSockets pass', async () => {
  await using scene = await openScene(buffering);
  const { world, proxy } = scene;
  proxy.behaviour = { ...buffering, ...refusing };
  const { client } = scene.device.openTab(appOptions);
  await client.synced();
  const titles = scene.watchTitle(client);
  await world.pass(10_000);
  const states = connectedness(client);
  const requestsIn = async (milliseconds: number) => {
    const before = proxy.counts.requests;
    await world.pass(milliseconds);
    return proxy.counts.requests - before;
  };
  expect(await requestsIn(300_000)).toBe(15);

  proxy.behaviour = {};
  await world.pass(125_000);
  await scene.retitle('second');

  expect(await requestsIn(60_000)).toBe(0);
  expect(titles).toEqual(['first', 'second']);
  expect([...states]).toEqual([true]);
});

it('of eight tabs, three keep a request waiting, and all hear of a change', async () => {
  await using scene = await openScene(refusing);
  const waiting = new Set<number>();
  const watches = Array.from({ length: 8 }, (_, tab) => {
    const noting = (url: string, init: RequestInit) => {
      if (JSON.parse(String(init.body)).tunnel?.read?.waitMilliseconds > 1_000) waiting.add(tab);
      return fetch(url, init);
    };
    return scene.watchTitle(scene.device.openTab({ ...withoutRows, fetch: noting }).client);
  });
  await scene.world.pass(10_000);
  waiting.clear();

  await scene.retitle('second');
  await scene.world.pass(2_500);

  expect(watches).toEqual(Array(8).fill(['first', 'second']));
  expect(waiting.size).toBe(3);
});

it('takes a renewed token, reports an expired token, and shows the next user nothing', async () => {
  await using scene = await openScene(buffering);
  const { world, device, ann } = scene;
  const shortToken = () => tokenOf({ sub: ann.name, exp: Math.floor(Date.now() / 1_000) + 100 });
  device.token = await shortToken();
  const { client } = device.openTab(appOptions);
  await client.synced();
  const titles = scene.watchTitle(client);
  await world.pass(90_000);
  device.token = await shortToken();
  await world.pass(90_000);
  await scene.retitle('second');
  await world.pass(500);
  expect(titles).toEqual(['first', 'second']);

  await world.pass(120_000);
  expect(client.status.get().error?.code).toBe('UNAUTHENTICATED');

  device.token = (await newMember('bob')).token;
  await world.pass(5_000);
  expect(await votesOn(client)).toEqual({});
  expect(client.status.get().error).toBeUndefined();
});

it.each(['kill', 'stop'] as const)('goes on at the other replica after a %s', async (end) => {
  await using scene = await openScene(buffering);
  const { world, site, proxy } = scene;
  proxy.upstream.leadTo(site.at(0));
  const { client } = scene.device.openTab(withoutRows);
  const titles = scene.watchTitle(client);
  await world.pass(1_000);
  proxy.upstream.leadTo(site.at(1));
  await world.pass(25_000);

  await site.at(0)[end]();
  const codes: unknown[] = [];
  client.watch('{ boards { totalCount } }', {}, ({ errors }) => codes.push(errors?.[0]?.extensions?.code));
  await scene.retitle('second', site.at(1));
  await world.pass(end === 'kill' ? 15_000 : 1_000);

  expect(codes).not.toContain('STORE_UNAVAILABLE');
  expect(titles).toEqual(['first', 'second']);
  expect(world.errors).toEqual([]);
});

it.each([
  ['refuse', 'tunnel', 'opens no WebSocket'],
  ['hang', 'tunnel', 'opens no WebSocket'],
  ['refuse', 'subscribe', 'answers 400'],
] as const)('the status has an error if upgrades %s, and the word "%s" is blocked', async (upgrades, word, message) => {
  await using scene = await openScene({ upgrades, firewall: { blocks: (body) => body.includes(word), answer: 400 } });
  const { client } = scene.device.openTab(appOptions);

  await scene.world.pass(45_000);

  expect(client.status.get().error?.message).toContain(message);
});
