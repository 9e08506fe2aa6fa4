/** P34. When a Redis counts as durable, and what that means for a replica without a disk. */
import { expect, it, onTestFinished } from 'vitest';
import { collection, defineCollections, string } from '../../../definitions/language.ts';
import { whyVolatile } from '../../../replica/redis/durability.ts';
import { openRedisSite } from '../../../replica/redis/site.ts';
import { createTideline } from '../../../server/embedded.ts';
import { quiet } from '../../replica/redis/sites.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { startRedis } from '../../servers/redis.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { openServer } from '../../servers/tideline.ts';

const write = 'mutation { upsert(collection: "cars", document: { _id: "vw" }) { document { _id } } }';

function logOf(url: string) {
  const site = openRedisSite({ url, namespace: 'test', logger: quiet });
  onTestFinished(() => site.close());
  return site.log;
}

it.each([
  [{}, {}, undefined],
  [{}, { appendonly: 'no' }, 'Redis has appendonly no, not yes'],
  [{}, { appendfsync: 'everysec' }, 'Redis has appendfsync everysec, not always'],
  [{}, { 'no-appendfsync-on-rewrite': 'yes' }, 'Redis has no-appendfsync-on-rewrite yes, not no'],
  [{ connected_slaves: '1' }, {}, 'a failover of Redis loses its last writes'],
  [{ maxmemory: '1000', maxmemory_policy: 'allkeys-lru' }, {}, 'Redis may evict the log'],
])('judges a Redis with the state %j and the settings %j', (info, settings, cause) => {
  const durable = { appendonly: 'yes', appendfsync: 'always', 'no-appendfsync-on-rewrite': 'no' };
  const fields = new Map(Object.entries({ connected_slaves: '0', ...info }));

  expect(whyVolatile(fields, new Map(Object.entries({ ...durable, ...settings })))).toBe(cause);
});

it('asks Redis at each connection, and takes hidden settings for a Redis that may lose writes', async () => {
  await using redis = await startRedis();
  const log = logOf(redis.url);
  await expect.poll(() => log.durability).toEqual({ kind: 'durable' });

  await redis.client.acl('SETUSER', 'default', '-config');
  await redis.client.call('CLIENT', 'KILL', 'TYPE', 'normal');

  await expect.poll(() => log.durability).toEqual({ kind: 'volatile', cause: 'Redis does not show its settings' });
});

it('starts a replica without a disk on a Redis that may lose writes only with REDIS_IS_DURABLE', async () => {
  allowLoggedError('this replica cannot serve');
  await using redis = await startRedisWithLog({ appendOnly: false });
  const settings = { REDIS_URL: redis.url, DATA_DIR: '' };

  await expect(openServer(settings)).rejects.toMatchObject({
    code: 'CONFIGURATION',
    faults: [expect.stringMatching(/^DATA_DIR: .*Redis has appendonly no, not yes.* REDIS_IS_DURABLE=true$/)],
  });
  await using server = await openServer({ ...settings, REDIS_IS_DURABLE: 'true' });

  expect(await server.run(write)).toEqual({ upsert: { document: { _id: 'vw' } } });
});

it('takes the option redisIsDurable of createTideline', async () => {
  allowLoggedError('this replica cannot serve');
  await using redis = await startRedisWithLog({ appendOnly: false });
  const collections = defineCollections({ notes: collection('Note', { text: string() }) });
  const options = { collections, dataDir: '', redisUrl: redis.url, access: 'open', logger: quiet } as const;
  const start = async (more: { readonly redisIsDurable?: boolean }) => {
    const tideline = await createTideline({ ...options, ...more });
    await tideline.ready.finally(() => tideline.close());
    return 'ready';
  };

  await expect(start({})).rejects.toThrow(/^dataDir: .* redisIsDurable/);
  expect(await start({ redisIsDurable: true })).toBe('ready');
});

it('refuses the writes of a running replica without a disk once its Redis may lose them', async () => {
  await using redis = await startRedisWithLog();
  await using server = await openServer({ REDIS_URL: redis.url, DATA_DIR: '' });
  await server.run(write);

  await redis.configure('appendfsync', 'everysec');
  await redis.client.call('CLIENT', 'KILL', 'TYPE', 'normal');

  await expect
    .poll(async () => (await server.ask(write)).errors)
    .toMatchObject([
      { message: expect.stringContaining('appendfsync everysec'), extensions: { code: 'STORE_UNAVAILABLE' } },
    ]);
});
