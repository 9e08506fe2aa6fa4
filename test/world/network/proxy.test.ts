/** The world's proxy behaves as a test tells it to. */
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { beforeEach, expect, it } from 'vitest';
import { WebSocket, WebSocketServer } from 'ws';
import { openWorld } from '../present.ts';
import { World } from '../world.ts';
import { withoutStreams } from './fetch.ts';
import type { ProxyBehaviour } from './proxy.ts';

beforeEach(openWorld);

function proxyTo(listener: RequestListener, behaviour: ProxyBehaviour = {}) {
  const server = createServer(listener);
  new WebSocketServer({ server }).on('connection', (socket) => socket.on('message', (data) => socket.send(data)));
  return World.present.openProxy([World.present.listen(server)], behaviour);
}

const echo: RequestListener = (request, response) => request.pipe(response);
const slowly: RequestListener = (_, response) => {
  response.write('first ');
  setTimeout(() => response.end('second'), 10_000);
};
const textAt = async (url: string, init?: RequestInit) => (await fetch(url, init)).text();

it('passes a WebSocket, which the line counts', async () => {
  const line = World.present.openLine(proxyTo(echo));
  const socket = new WebSocket(line.url);
  await once(socket, 'open');
  socket.send('hello');
  expect(String((await once(socket, 'message'))[0])).toBe('hello');
  expect(line.webSockets).toBe(1);
});

it.each([
  ['refuse', 'response: 403'],
  ['strip', 'response: 200'],
  ['hang', 'not within'],
] as const)('can %s upgrades', async (upgrades, failure) => {
  const socket = new WebSocket(proxyTo(echo, { upgrades, buffersRequests: true }).url);
  await expect(World.present.within(60_000, once(socket, 'open'))).rejects.toThrow(failure);
});

it('streams a response, buffers it, or gives up on it', async () => {
  const proxy = proxyTo(slowly);
  await (await fetch(proxy.url)).body?.getReader().read();
  expect(World.present.now).toBeLessThan(100);
  proxy.behaviour = { buffersResponses: true };
  const response = await fetch(proxy.url);
  expect(World.present.now).toBeGreaterThan(10_000);
  expect(await response.text()).toBe('first second');
  proxy.behaviour = { buffersResponses: true, timeoutMilliseconds: 5_000 };
  expect((await fetch(proxy.url)).status).toBe(504);
});

it('caches what it may, and drops Range', async () => {
  let count = 0;
  const counting: RequestListener = ({ url, headers }, response) => {
    if (url === '/private') response.setHeader('cache-control', 'private');
    response.end(headers.range ?? String(++count));
  };
  const { url } = proxyTo(counting, { caches: true });
  const answers = [];
  for (const path of ['/', '/', '/private', '/private']) {
    answers.push(await textAt(url + path, { headers: { range: 'bytes=1-' } }));
  }
  expect(answers).toEqual(['1', '1', '2', '3']);
});

it('gives each request to the next server, and answers 502 without one', async () => {
  const servers = ['a', 'b'].map((name) => World.present.listen(createServer((_, response) => response.end(name))));
  const { url, upstream } = World.present.openProxy(servers);
  expect([await textAt(url), await textAt(url), await textAt(url)]).toEqual(['a', 'b', 'a']);
  upstream.cut();
  expect((await fetch(url)).status).toBe(502);
});

it.each([
  [413, '413'],
  ['reset', 'fetch failed'],
  ['hang', 'not within'],
] as const)('has a firewall that answers some requests with %s', async (answer, outcome) => {
  const { url } = proxyTo(echo, { firewall: { blocks: (body) => body.length > 5, answer } });
  const post = (body: string) => World.present.within(60_000, textAt(url, { method: 'POST', body })).catch(String);
  expect(await post('too long')).toContain(outcome);
  expect(await post('short')).toBe('short');
});

it('passes streamed bytes, which a fetch without streams gets whole', async () => {
  const bytes = World.present.randomOf('body').bytes(300_000);
  const init = { method: 'POST', body: new Blob([Buffer.from(bytes)]).stream(), duplex: 'half' };
  const response = await withoutStreams(fetch)(proxyTo(echo).url, init);
  expect(response.body).toBeUndefined();
  expect(Buffer.from(await response.arrayBuffer()).equals(bytes)).toBe(true);
});
