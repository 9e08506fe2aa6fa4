/** The rise of a site's format on a real Redis. test/simulation/formats.test.ts has more cases over a simulated one. */
import { expect, it } from 'vitest';
import { baseFormat, type FormatRange, firstFormat } from '../../replica/log/formats.ts';
import { startRedis } from '../servers/redis.ts';
import { eventually } from '../servers/wait.ts';
import { openOnRedis, readAll, upsert } from './replicas.ts';

const fast = { heartbeatMilliseconds: 20, retryMilliseconds: [20, 50] } as const;
const nextFormat = baseFormat + 1;
const presentReads: FormatRange = [firstFormat, baseFormat];
const nextReads: FormatRange = [firstFormat, nextFormat];

it('P83: a site adopts the next format once all replicas read it, and then refuses the others', async () => {
  await using redis = await startRedis();
  const open = (name: string, reads: FormatRange) =>
    openOnRedis({ url: redis.url, name, path: undefined, timing: fast, reads });
  const format = async () => Number(await redis.client.hget('{test}:log', 'format'));
  {
    await using b = await open('b', presentReads);
    await upsert(b, 'cars', { _id: 'one' });
    expect(await format()).toBe(baseFormat);
  }

  await using a = await open('a', nextReads);
  await eventually('the format is raised', async () => (await format()) === nextFormat);
  await upsert(a, 'cars', { _id: 'two' });

  await expect(open('b', presentReads)).rejects.toThrow(`the site is of format ${nextFormat}`);
  await using again = await open('b', nextReads);
  expect(Object.keys(readAll(again, 'cars')).sort()).toEqual(['one', 'two']);
});

it('refuses to start beside a replica that cannot read the base format, and leaves the site as it is', async () => {
  await using redis = await startRedis();
  // Its heartbeats are ten times as frequent, so that the new replica hears one even on a busy machine.
  const reads: FormatRange = [firstFormat, baseFormat - 1];
  await using older = await openOnRedis({ url: redis.url, name: 'older', path: undefined, timing: fast, reads });

  const opening = openOnRedis({ url: redis.url, name: 'new', path: undefined, timing: { heartbeatMilliseconds: 200 } });

  await expect(opening).rejects.toThrow(/cannot read site format \d+: older\..*stop all replicas/);
  await upsert(older, 'cars', { _id: 'one' });
  expect(older.replica.siteFormat).toBe(baseFormat - 1);
});
