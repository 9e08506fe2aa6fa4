/** The site on a real master with three sentinels: it follows the master that they name. */
import { describe, it } from 'vitest';
import { listen } from '../../../replica/contracts/gossip.ts';
import { freePort } from '../../servers/free-port.ts';
import { startSentinelSite } from '../../servers/redis-sentinel.ts';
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

// Most of their time is spent in waiting for the sentinels.
describe.concurrent('a master that sentinels watch', () => {
  it.for([
    ['kill', 3],
    ['pause', 1],
  ] as const)(
    'is followed to the replica that takes over when it is lost (%s, by %i)',
    async ([fault, count], { expect }) => {
      await using sentinels = await startSentinelSite(count);
      const { master, replica, url, masterPort } = sentinels;
      await using site = await connectedSite(url);
      const { heard } = await listen(site.gossip);
      const head = await site.log.create('log');
      await appendAtLast(site.log, head, 1, 2);
      await replicated(master);
      await using echo = presenceEcho(site);
      await echo.comes('before');
      const lost = connected(site.log, false);

      await master[fault]();
      await lost;
      await connected(site.log);
      await appendAtLast(site.log, head, 3, 3);

      await expect.poll(masterPort).toBe(replica.port);
      expect(await replica.client.hget('{test}:log', 'position')).toBe('3');
      expect(await positionsAtLast(site.log)).toEqual([2, 3]);
      await hearing(site, heard);
      await echo.comes('after');
      expect(heard).toContain('interrupted');
    },
  );

  it('is left when another one takes over, although it still answers', async ({ expect }) => {
    await using sentinels = await startSentinelSite();
    const { master, replica, url, failOver } = sentinels;
    await using site = await connectedSite(url);
    const head = await site.log.create('log');
    await appendAtLast(site.log, head, 1, 2);
    await replicated(master);

    await failOver();
    // A sentinel looks at the old master every 10 s, and does nothing for 30 s after its own process has stalled.
    const follows = async () => /role:slave/.test(await master.client.info('replication'));
    await eventually('the old master follows', follows, 60_000);
    await appendAtLast(site.log, head, 3, 3);

    expect(await replica.client.hget('{test}:log', 'position')).toBe('3');
    expect(await positionsAtLast(site.log)).toEqual([2, 3]);
  });

  it('is never mistaken for a replica', async ({ expect }) => {
    await using sentinels = await startSentinelSite();
    const { master, replica } = sentinels;
    const { logger, said } = recordingLogger();
    await using site = siteAt(replica.url, logger);

    await expect.poll(said).toContain('read-only');
    await expect(site.log.head()).rejects.toMatchObject({ code: 'LOG_UNAVAILABLE', refused: true });

    await master.kill();
    await connected(site.log);
    expect(await site.log.head()).toBeUndefined();
  });

  it('is reported as missing if the sentinels do not know it, or are away', async ({ expect }) => {
    await using sentinels = await startSentinelSite();
    const { url } = sentinels;
    const { logger, said } = recordingLogger();
    await using _unknown = siteAt(url.replace('tide@', 'ebb@'), logger);
    await using _away = siteAt(`redis+sentinel://tide@127.0.0.1:${nowhere}`, logger);

    await expect.poll(said).toContain('no sentinel names a master ebb');
    await expect.poll(said).toContain(`master tide: 127.0.0.1:${nowhere}: connect ECONNREFUSED`);
  });
});
