/** What a removal that found nothing leaves on real disks after an erasure. */
import { expect, it } from 'vitest';
import { startProxy } from '../../servers/proxy.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { openServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { upsert } from '../earlier/site.ts';
import { system } from '../erasure/site.ts';
import { settings, withPeople } from './site.ts';
import { change, removal } from './two-sides.ts';

it.each(['before', 'after'])('no keypath stays of a removal that arrives %s the erasure', async (order) => {
  await using redis = await startRedisWithLog();
  await using link = await startProxy(redis);
  const open = async (REPLICA_ID: string, port: number) =>
    withPeople(await openServer({ ...settings, REPLICA_ID, REDIS_URL: `redis://127.0.0.1:${port}` }, system));
  await using near = await open('a', redis.port);
  await using far = await open('b', link.port);
  await near.bob.did(upsert('orders', '_id: "o", tags: ["Lovelace"]'));
  await far.tideline.replica.waitFor(near.tideline.replica.token, 60_000);
  link.cut();
  await near.ann.did(removal('o'));
  await far.bob.did(change('discard: { tags: ["Lovelace"] }')('o'));
  const arrive = () => {
    link.heal();
    return near.tideline.replica.waitFor(far.tideline.replica.token, 60_000);
  };
  const query = '{ erasure(collection: "orders", id: "o") { state } }';
  const state = async () => (await near.admin.post('graphql', { query })).data.erasure.state;
  if (order === 'before') await arrive();

  await near.admin.did('erase(collection: "orders", id: "o") { state }');
  await expect.poll(state, { timeout: 90_000 }).toMatch(/WAITING|DONE/);
  await arrive();

  await expect.poll(state, { timeout: 90_000 }).toBe('DONE');
  const folders = [near.dataFolder, far.dataFolder];
  await expect.poll(() => tracesOf(['Lovelace'], { folders }), { timeout: 60_000 }).toEqual([]);
});
