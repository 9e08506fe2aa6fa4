/** Redis behind a proxy that adds or replaces replies. An uncaught error fails the run of this file. */
import { connect, type Socket } from 'node:net';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { listen } from '../../../replica/contracts/gossip.ts';
import { batch, transactions } from '../../../replica/contracts/transactions.ts';
import { openRedisSite } from '../../../replica/redis/site.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { eventually } from '../../servers/wait.ts';
import { appendAtLast, connected, hearing, listenOnLoopback, quiet } from './sites.ts';

let redis: RedisServer;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
});
afterAll(() => redis[Symbol.asyncDispose]());

/** @param change gets each request with its reply, and returns what the client reads instead */
async function startFaultyProxy(change: (request: string, reply: string) => string = (_, reply) => reply) {
  const clients = new Set<Socket>();
  const port = await listenOnLoopback((client) => {
    const server = connect(redis.port, '127.0.0.1');
    let request = '';
    clients.add(client);
    client.on('data', (bytes) => {
      request = String(bytes);
    });
    client.pipe(server);
    server.on('data', (reply) => client.write(change(request, reply.toString('latin1')), 'latin1'));
    for (const socket of [client, server]) socket.on('error', () => undefined);
    client.on('close', () => clients.delete(client) && server.destroy());
  });
  return { port, clients };
}

function openSite(url: string, namespace = 'test') {
  const site = openRedisSite({ url, namespace, logger: quiet });
  onTestFinished(() => site.close());
  return site;
}

const wrongReplies = [
  '_\r\n',
  '*1\r\n_\r\n',
  '>3\r\n+subscribe\r\n_\r\n_\r\n',
  '*1\r\n*3\r\n:0\r\n:16383\r\n*2\r\n:7\r\n_\r\n',
  'HTTP/1.1 400 Bad Request\r\n',
];

it('each connection ends at a reply that nothing waits for, and is made again', async () => {
  const { port, clients } = await startFaultyProxy();
  const site = openSite(`redis://127.0.0.1:${port}`);
  await connected(site.log);
  const { heard } = await listen(site.gossip);
  const head = await site.log.create('log');

  for (const [index, reply] of wrongReplies.entries()) {
    await eventually('all are connected', () => clients.size === 4);
    const disturbed = [...clients];
    // More of them than commands can be waiting.
    for (const client of disturbed) client.write(reply.repeat(8));
    await eventually('all have ended', () => disturbed.every((client) => !clients.has(client)));
    await appendAtLast(site.log, head, index + 1, index + 1);
  }

  await hearing(site, heard);
  await expect.poll(() => site.log.head().catch(String)).toMatchObject({ position: wrongReplies.length });
});

it('a push without a type is no reply, and no connection asks for the pushes of a maintenance', async () => {
  const requests: string[] = [];
  const { port } = await startFaultyProxy((request, reply) => {
    requests.push(request);
    return request.includes('eval') && reply.startsWith('*') ? `>1\r\n_\r\n${reply}` : reply;
  });
  const site = openSite(`redis://127.0.0.1:${port}`, 'pushes');
  await connected(site.log);
  const head = await site.log.create('log');

  await appendAtLast(site.log, head, 1, 1);

  expect(await site.log.head()).toMatchObject({ position: 1 });
  expect(requests.join()).toMatch(/eval/);
  expect(requests.join()).not.toMatch(/maint_notifications/i);
});

it('a subscriber drops a message that has no bytes', async () => {
  const { port, clients } = await startFaultyProxy();
  const site = openSite(`redis://127.0.0.1:${port}`, 'empty');
  const { heard } = await listen(site.gossip);

  for (const client of clients) client.write('>3\r\n+message\r\n+{empty}:heartbeats\r\n_\r\n');

  await expect.poll(() => heard).toEqual(['interrupted']);
  await hearing(site, heard);
});

it.each([':1\r\n', '*1\r\n_\r\n', '*2\r\n:1\r\n*0\r\n'])(
  'a reply of another shape than its command has, %j, says nothing about the site',
  async (wrong) => {
    const { port } = await startFaultyProxy((request, reply) => (request.includes('shapes') ? wrong : reply));
    const { log, snapshots } = openSite(`redis://127.0.0.1:${port}`, 'shapes');
    await connected(log);
    const seen = { log: 'log', position: 0, mark: 'a'.repeat(40) };

    for (const ask of [
      () => log.head(),
      () => log.read('log', 0, 10),
      () => log.append(batch(...transactions('a.x', 1, 1)), seen, 'secret'),
      () => snapshots.manifest(),
      () => snapshots.readChunk('a'.repeat(32), 0),
    ]) {
      // The proxy may have replaced the reply to a ping as well, which ends the connection.
      await expect
        .poll(() => ask().catch((error: unknown) => error))
        .toMatchObject({ code: 'LOG_UNAVAILABLE', refused: false, message: expect.stringMatching(/step|decode/) });
    }
  },
);

it.each([
  ['a server', 'redis://', 'info'],
  ['a cluster', 'redis+cluster://', 'cluster'],
  ['sentinels', 'redis+sentinel://tide@', 'sentinel'],
])('a site keeps trying after wrong replies about the master, from %s', async (_, scheme, command) => {
  let asked = 0;
  const { port } = await startFaultyProxy((request, reply) =>
    request.includes(`\n${command}\r`) ? (wrongReplies[asked++ % wrongReplies.length] ?? '').repeat(2) : reply,
  );
  const site = openSite(`${scheme}127.0.0.1:${port}`);

  await eventually('it has had each reply, and asks again', () => asked > 2 * wrongReplies.length);

  expect(site.log.problem).toContain('cannot be used');
  await expect(site.snapshots.readChunk('a'.repeat(32), 0)).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE' });
});
