/** The site on a real Redis Cluster of three masters: it follows the slot of its keys. */
import { describe, it, vi } from 'vitest';
import { listen } from '../../../replica/contracts/gossip.ts';
import { freePort } from '../../servers/free-port.ts';
import { startRedisCluster } from '../../servers/redis-cluster.ts';
import { eventually } from '../../servers/wait.ts';
import {
  appendAtLast,
  connected,
  connectedSite,
  hearing,
  positionsAtLast,
  presenceEcho,
  recordingLogger,
  replicated,
  siteAt,
} from './sites.ts';

const nowhere = await freePort();

const key = '{test}:log';

// Most of their time is spent in waiting for the nodes to agree.
describe.concurrent('a cluster', () => {
  it('is found from any node, and the node that owns the slot receives the appends', async ({ expect }) => {
    await using cluster = await startRedisCluster();
    const owner = await cluster.ownerOf(key);

    for (const { port } of cluster.masters) {
      await using site = await connectedSite(`redis+cluster://127.0.0.1:${port}`);
      const { log } = site;
      await log.create('log');
      expect(await log.head()).toMatchObject({ log: 'log', position: 0 });
    }

    expect(await owner.client.keys('*')).toEqual([key]);
    await using away = await connectedSite(
      `redis+cluster://127.0.0.1:${nowhere},127.0.0.1:${cluster.masters[0]?.port}`,
    );
    expect(await away.log.head()).toMatchObject({ log: 'log' });
  });

  it('is followed when the slot moves, with the log and the channels', async ({ expect }) => {
    await using cluster = await startRedisCluster();
    await using one = await connectedSite(cluster.url);
    await using other = await connectedSite(cluster.url);
    const { heard } = await listen(other.gossip);
    const messages: string[] = [];
    await other.channel('b.1').subscribe((bytes) => messages.push(`${Buffer.from(bytes)}`));
    const head = await one.log.create('log');
    await appendAtLast(one.log, head, 1, 2);
    await expect.poll(() => heard).toEqual(['a.x 1-2']);

    await using echo = presenceEcho(one);
    await echo.comes('before');

    const before = await cluster.ownerOf(key);
    await cluster.moveSlot(key);
    await echo.comes('after');
    await appendAtLast(one.log, head, 3, 3);
    await eventually('the new place is subscribed to', async () => {
      one.gossip.sendHeartbeat(Buffer.from('alive'));
      await one
        .channel('a.1')
        .send('b.1', Buffer.from('to b'))
        .catch(() => undefined);
      return heard.includes('heartbeat alive') && messages.includes('to b');
    });
    await appendAtLast(one.log, head, 4, 4);

    await expect.poll(() => heard).toContain('a.x 4-4');
    expect(heard).toContain('interrupted');
    expect(await positionsAtLast(other.log)).toEqual([2, 3, 4]);
    expect((await cluster.ownerOf(key)).port).not.toBe(before.port);
    expect(await before.client.keys('*')).toEqual([]);
  });

  it('delivers messages on sharded channels, which only the owner of the slot carries', async ({ expect }) => {
    await using cluster = await startRedisCluster();
    await using site = await connectedSite(cluster.url);
    const owner = await cluster.ownerOf(key);
    const { heard } = await listen(site.gossip);

    const version = /redis_version:(\d+)/.exec(await owner.client.info('server'))?.[1];
    const channels = Number(version) >= 7 ? 'SHARDCHANNELS' : 'CHANNELS';
    const subscribed = await Promise.all(cluster.masters.map(({ client }) => client.call('PUBSUB', channels)));
    const head = await site.log.create('log');
    await appendAtLast(site.log, head, 1, 1);

    expect(subscribed.map((names) => (Array.isArray(names) ? names.length : 0)).toSorted()).toEqual([0, 0, 2]);
    await expect.poll(() => heard).toEqual(['a.x 1-1']);
  });

  it('delivers messages on plain channels if the server reports no others, like Redis 6.2', async ({ expect }) => {
    using _warned = vi.spyOn(console, 'warn').mockImplementation(() => undefined);
    await using cluster = await startRedisCluster();
    for (const { client } of cluster.masters)
      await client.acl('SETUSER', 'old', 'on', '>pass', '~*', '&*', '+@all', '-info');
    const url = cluster.url.replace('://', '://old:pass@');
    await using one = await connectedSite(url);
    await using other = await connectedSite(url);
    const { heard } = await listen(other.gossip);
    const head = await one.log.create('log');

    await appendAtLast(one.log, head, 1, 1);
    one.gossip.sendHeartbeat(Buffer.from('alive'));

    await expect.poll(() => heard).toEqual(['a.x 1-1', 'heartbeat alive']);
    const shards = await Promise.all(
      cluster.masters.map(({ client }) => client.call('PUBSUB', 'SHARDCHANNELS').catch(() => [])),
    );
    expect(shards.flat()).toEqual([]);
  });

  it.for(['kill', 'pause'] as const)(
    'continues at the replica that takes over when the owner is lost (%s)',
    async (fault, { expect }) => {
      await using cluster = await startRedisCluster({ replicas: true });
      await using site = await connectedSite(cluster.url);
      const { heard } = await listen(site.gossip);
      const owner = await cluster.ownerOf(key);
      const head = await site.log.create('log');
      await appendAtLast(site.log, head, 1, 2);
      await replicated(owner);
      const lost = connected(site.log, false);

      await owner[fault]();
      await lost;
      await connected(site.log);
      await appendAtLast(site.log, head, 3, 3);
      if (fault === 'pause') owner.resume();
      else await owner.restart();
      await eventually('the old owner is a replica', async () => /role:slave/.test(await owner.client.info()));
      await appendAtLast(site.log, head, 4, 4);

      expect(await positionsAtLast(site.log)).toEqual([2, 3, 4]);
      await hearing(site, heard);
      expect(heard).toContain('interrupted');
    },
  );

  it('reports the problem if no node answers, or none owns the slot', async ({ expect }) => {
    await using cluster = await startRedisCluster();
    const owner = await cluster.ownerOf(key);
    const slot = Number(await owner.client.cluster('KEYSLOT', key));
    for (const { client } of cluster.masters) await client.cluster('DELSLOTS', slot).catch(() => undefined);
    const { logger, said } = recordingLogger();
    await using _ownerless = siteAt(cluster.url, logger);
    await using _away = siteAt(`redis+cluster://127.0.0.1:${nowhere}`, logger);

    await expect.poll(said).toContain('no node owns the slot');
    await expect.poll(said).toContain('ECONNREFUSED');
  });
});
