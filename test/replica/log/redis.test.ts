/** The Redis adapters pass the contract suites of their ports, on one server and on a cluster. */
import { afterAll, beforeAll, describe } from 'vitest';
import { describeHealing } from '../../../replica/contracts/healing.ts';
import { describeLog } from '../../../replica/contracts/log.ts';
import { describeSnapshots } from '../../../replica/contracts/snapshots.ts';
import { startRedis } from '../../servers/redis.ts';
import { type RedisCluster, startRedisCluster } from '../../servers/redis-cluster.ts';
import { logUnderTest, type Place, snapshotsUnderTest } from './redis-under-test.ts';

describe('one server', () => {
  describeAll(async () => {
    const server = await startRedis();
    return {
      url: server.url,
      namespace: 'test',
      servers: [server],
      owner: async () => server,
      restarted: async () => undefined,
      close: async () => server[Symbol.asyncDispose](),
    };
  });
});

describe('a cluster', { timeout: 60_000 }, () => {
  let cluster: RedisCluster;
  let namespaces = 0;
  beforeAll(async () => {
    cluster = await startRedisCluster();
  });
  afterAll(async () => cluster[Symbol.asyncDispose]());

  describeAll(async () => {
    namespaces += 1;
    const namespace = `test${namespaces}`;
    return {
      url: cluster.url,
      namespace,
      servers: cluster.masters,
      owner: () => cluster.ownerOf(`{${namespace}}`),
      restarted: () => cluster.settled(),
      close: async () => undefined,
    };
  });
});

function describeAll(find: () => Promise<Place>): void {
  describeLog('the log on Redis', async () => logUnderTest(await find()));
  describeSnapshots('snapshots on Redis', async () => snapshotsUnderTest(await find()));
  describeHealing('healing on Redis', async () => snapshotsUnderTest(await find()));
}
