/** S21. A spoke's files behind a load balancer that limits bodies. */
import { once } from 'node:events';
import { createServer, request as forward, type ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { pipeline } from 'node:stream';
import { expect, it, onTestFinished } from 'vitest';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { freePort } from '../../servers/free-port.ts';
import { startRedis } from '../../servers/redis.ts';
import type { Site } from '../../servers/sites.ts';
import { download, largeText, openShops, order } from './files.ts';

/** Gives the replicas the requests in turn, and refuses bodies above 600 kB. @returns its URL */
async function openBalancer(hub: Site, refuse: (response: ServerResponse) => unknown): Promise<string> {
  let turn = 0;
  const server = createServer(async (request, response) => {
    const { url, method, headers } = request;
    const body = Buffer.concat(await request.toArray());
    if (body.length > 600_000) return void refuse(response);
    forward(`${hub.replicas[turn++ % hub.replicas.length]?.url}${url}`, { method, headers })
      .on('response', (answer) => answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers)))
      .on('error', () => response.destroy())
      .end(body);
  });
  server.on('upgrade', ({ url, headers }, socket) => {
    const link = connect(Number(new URL(hub.url).port), '127.0.0.1');
    link.write([`GET ${url} HTTP/1.1`, ...Object.entries(headers).map((pair) => pair.join(': ')), '\r\n'].join('\r\n'));
    pipeline(socket, link, socket, () => {});
  });
  const port = await freePort();
  await once(server.listen(port, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${port}`;
}

it('S21: a file arrives in pieces although replicas without a bucket take turns', async () => {
  await using redis = await startRedis({ appendOnly: false });
  await using hub = await openShops({ redisUrl: redis.url, replicas: 2 });
  const HUB_URL = await openBalancer(hub, (response) => response.writeHead(413).end());
  await using spoke = await hub.openSpoke('store-7', { environment: { HUB_URL } });
  const content = largeText(3 * 2 ** 20);

  await order(spoke, '7a', content);

  await expect.poll(async () => (await download(hub, '7a')) === content).toBe(true);
});

it('S21: a file arrives through a proxy that hangs up on large bodies', async () => {
  allowLoggedError('files cannot be sent to the hub');
  await using hub = await openShops();
  const HUB_URL = await openBalancer(hub, (response) => response.destroy());
  await using spoke = await hub.openSpoke('store-7', { environment: { HUB_URL } });
  const content = largeText(2 ** 20);

  await order(spoke, '7a', content);

  await expect.poll(async () => (await download(hub, '7a')) === content).toBe(true);
});
