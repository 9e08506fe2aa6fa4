/** Gossip and the channel between replicas, over Redis. */
import { createHash, randomBytes } from 'node:crypto';
import { describe, expect, it, onTestFinished } from 'vitest';
import { logLimits } from '../../../common/limits/log.ts';
import { transferLimits } from '../../../common/limits/transfers.ts';
import { describeGossip, listen } from '../../../replica/contracts/gossip.ts';
import { openRedisSite, type RedisSite } from '../../../replica/redis/site.ts';
import { startProxy } from '../../servers/proxy.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { connected, quiet } from '../redis/sites.ts';

async function openServer(): Promise<RedisServer> {
  const server = await startRedis();
  onTestFinished(() => server[Symbol.asyncDispose]());
  return server;
}

async function openSite(url: string): Promise<RedisSite> {
  const site = openRedisSite({ url, namespace: 'test', logger: quiet });
  onTestFinished(() => site.close());
  await connected(site.log);
  return site;
}

const digest = (bytes: Uint8Array) => createHash('sha256').update(bytes).digest('hex');

describeGossip('gossip on Redis', async () => {
  const server = await openServer();
  const [one, other] = [await openSite(server.url), await openSite(server.url)];
  return { log: one.log, gossip: one.gossip, another: other.gossip };
});

describe('gossip on Redis', () => {
  it('P2: reports malformed messages, and continues', async () => {
    const server = await openServer();
    const site = await openSite(server.url);
    const { heard } = await listen(site.gossip);

    await server.client.publish('{test}:deltas', 'nonsense');
    await server.client.publish('{test}:deltas', Buffer.from('9\nfrom the future\n'));
    await server.client.publish('{test}:heartbeats', Buffer.alloc(logLimits.heartbeatBytes + 1));
    site.gossip.sendHeartbeat(Buffer.from('alive'));

    await expect.poll(() => heard).toHaveLength(4);
    expect(heard.slice(0, 3)).toEqual([
      'malformed: a log entry is malformed: no format',
      expect.stringContaining('malformed: a log entry is of format 9'),
      `malformed: a heartbeat has ${logLimits.heartbeatBytes + 1} bytes`,
    ]);
  });

  it('P12: reports an interruption after it reconnects, and misses nothing after that', async () => {
    const server = await openServer();
    await using proxy = await startProxy(server);
    const site = await openSite(`redis://127.0.0.1:${proxy.port}`);
    const { heard } = await listen(site.gossip);

    proxy.cut();
    await connected(site.log, false);
    await server.client.publish('{test}:heartbeats', 'unheard');
    proxy.heal();
    await expect.poll(() => heard).toEqual(['interrupted']);
    await server.client.publish('{test}:heartbeats', 'heard');

    await expect.poll(() => heard).toEqual(['interrupted', 'heartbeat heard']);
  });

  it('P12: can be subscribed to while Redis is away, and reports an interruption when Redis is there', async () => {
    const server = await openServer();
    await server.stop();
    const site = openRedisSite({ url: server.url, namespace: 'test', logger: quiet });
    onTestFinished(() => site.close());
    const { heard } = await listen(site.gossip);
    expect(() => site.gossip.sendHeartbeat(Buffer.from('lost'))).not.toThrow();

    await server.restart();

    await expect.poll(() => heard).toEqual(['interrupted']);
  });

  it('delivers nothing after the subscription is disposed', async () => {
    const server = await openServer();
    const site = await openSite(server.url);
    const { heard, subscription } = await listen(site.gossip);

    await subscription[Symbol.asyncDispose]();

    expect(await server.client.publish('{test}:heartbeats', 'unheard')).toBe(0);
    expect(heard).toEqual([]);
  });

  it('uses channels for each database, because all databases share their channels', async () => {
    const server = await openServer();
    const [zero, three] = [await openSite(server.url), await openSite(`${server.url}/3`)];
    const inZero = await listen(zero.gossip);
    const inThree = await listen(three.gossip);

    zero.gossip.sendHeartbeat(Buffer.from('zero'));
    three.gossip.sendHeartbeat(Buffer.from('three'));

    await expect.poll(() => inZero.heard).toEqual(['heartbeat zero']);
    await expect.poll(() => inThree.heard).toEqual(['heartbeat three']);
  });
});

describe('the channel on Redis', () => {
  it('delivers messages to one replica, or to all', async () => {
    const server = await openServer();
    const [one, other] = [await openSite(server.url), await openSite(server.url)];
    const [a, b] = [one.channel('a.1'), other.channel('b.1')];
    const heard: string[] = [];
    await a.subscribe((bytes) => heard.push(`a: ${Buffer.from(bytes)}`));
    await b.subscribe((bytes) => heard.push(`b: ${Buffer.from(bytes)}`));

    await a.send('b.1', Buffer.from('to b'));
    await b.send('nobody.1', Buffer.from('to nobody'));
    await a.send(undefined, Buffer.from('to all'));

    await expect.poll(() => heard.toSorted()).toEqual(['a: to all', 'b: to all', 'b: to b']);
  });

  it('delivers long messages whole, between others', async () => {
    const server = await openServer();
    const [one, other] = [await openSite(server.url), await openSite(server.url)];
    const received: string[] = [];
    await other.channel('b.1').subscribe((bytes) => received.push(digest(bytes)));

    const lengths = [
      0,
      65_536,
      65_537,
      3,
      transferLimits.transferChunkBytes,
      transferLimits.transferChunkBytes,
      0,
      600_000,
      70_000,
      1,
    ];
    const messages = lengths.map((length) => randomBytes(length));
    await Promise.all(messages.map((message) => one.channel('a.1').send('b.1', message)));

    await expect.poll(() => received.length).toBe(messages.length);
    expect(received).toEqual(messages.map(digest));
  });

  it('rejects a message that it cannot hand over', async () => {
    const server = await openServer();
    const site = await openSite(server.url);
    await server.stop();
    await connected(site.log, false);

    await expect(site.channel('a.1').send(undefined, Buffer.from('lost'))).rejects.toMatchObject({
      code: 'LOG_UNAVAILABLE',
    });
  });
});
