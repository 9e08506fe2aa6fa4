import { expect, it, vi } from 'vitest';
import { startRedis } from '../servers/redis.ts';
import { openServer } from '../servers/tideline.ts';
import { Bank, expectOneVersion, exported } from './bank.ts';

it('an export shows one version when its requests alternate between two replicas', async () => {
  await using redis = await startRedis();
  await using left = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'left' });
  await using right = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'right' });
  const bank = new Bank(left, 4);
  for (const collection of ['checking', 'savings']) await bank.open(collection, 300);
  const send = fetch;
  let pages = 0;
  using _ = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    if (!String(init?.body).includes('changes(')) return send(url, init);
    for (let count = 0; count < 5; count += 1) await bank.transfer();
    return send(`${(pages++ % 2 === 0 ? right : left).url}/graphql`, init);
  });

  expectOneVersion(await exported(left, 'checking', 'savings'));
  expect(pages).toBeGreaterThan(4);
});
