/** Replicas of earlier releases count in the same keys during a rolling upgrade: a whole number with an expiry. */
import { expect, it, onTestFinished } from 'vitest';
import { openRedisSite } from '../../../replica/redis/site.ts';
import { startRedis } from '../../servers/redis.ts';
import { connected, quiet } from './sites.ts';

it('begins a period with the first amount, and keeps the period that another replica began', async () => {
  await using server = await startRedis();
  const { usage, log, close } = openRedisSite({ url: server.url, namespace: 'test', logger: quiet });
  onTestFinished(close);
  await connected(log);
  await server.client.set('{test}:usage:cost:ada', 7, 'EX', 9_000);
  await server.client.set('{test}:usage:cost:eve', 1);

  const counts = await Promise.all(['ada', 'bob', 'eve'].map((client) => usage.add('cost', client, 5, 3_600)));

  expect(counts.map(({ total }) => total)).toEqual([12, 5, 6]);
  expect(counts.map(({ milliseconds }) => Math.ceil(milliseconds / 3_600_000))).toEqual([3, 1, 1]);
  expect(await server.client.get('{test}:usage:cost:bob')).toBe('5');
});
