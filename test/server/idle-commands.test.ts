/** What an idle replica costs at a Redis that is billed by command: docs/guide/redis.md. */
import { expect, it, onTestFinished } from 'vitest';
import { defineCollections, schedule, sink } from '../../definitions/language.ts';
import { startRedis } from '../servers/redis.ts';
import { openSite, sources } from './sinks/site.ts';

it('sends Redis fewer than twenty commands a second while it is idle', async () => {
  await using redis = await startRedis({ appendOnly: false });
  const definitions = defineCollections(sources, {
    sinks: { mail: sink({ collections: ['notes'], handle() {} }) },
    schedules: { yearly: schedule('0 3 1 1 *', async () => {}) },
  });
  const site = await openSite(definitions, { REDIS_URL: redis.url });
  await expect.poll(site.status).toMatchObject({ here: { isDelivering: true } });
  const monitor = await redis.client.monitor();
  onTestFinished(() => monitor.disconnect());

  const seconds: number[] = [];
  monitor.on('monitor', (time: string, _: unknown, source: string) => source !== 'lua' && seconds.push(Number(time)));

  // A busy machine sends fewer commands, never more.
  const secondsForSixty = () => Number(seconds.at(-1)) - Number(seconds.at(-60));
  await expect.poll(secondsForSixty).toBeGreaterThan(3);
  await site.close();
});
