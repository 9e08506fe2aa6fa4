/** Clients that return while their replica is still starting. */
import { setTimeout as sleep } from 'node:timers/promises';
import { createClient } from 'graphql-ws';
import { expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { upsert } from '../../clients/adapters/members.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { listenServer, openServer } from '../../servers/tideline.ts';
import { as, clubSite, foundClub } from '../compression/club.ts';

it('a stock client gets its subscription once the replica is ready', async () => {
  await using redis = await startRedisWithLog();
  await using peer = await openServer({ ...clubSite, REDIS_URL: redis.url, REPLICA_ID: 'peer' });
  await foundClub(peer, 'ann');
  await upsert(peer, 'posts', { _id: 'opening', club: 'chess' });
  await using proxy = await startProxy({ port: Number(new URL(redis.url).port) });
  proxy.cut();
  await using starting = await listenServer({ ...clubSite, REDIS_URL: `redis://127.0.0.1:${proxy.port}` });
  const closes: string[] = [];
  const client = createClient({
    url: starting.socketUrl,
    webSocketImpl: WebSocket,
    connectionParams: await as('ann'),
    retryAttempts: Number.POSITIVE_INFINITY,
    retryWait: () => sleep(20),
    on: { closed: (event) => closes.push(`${Object(event).code} ${Object(event).reason}`) },
  });
  await using _ = { [Symbol.asyncDispose]: async () => client.dispose() };

  const first = client.iterate({ query: 'subscription { posts { nodes { _id } } }' }).next();
  await expect.poll(() => closes[0]).toMatch(/^1013 this replica is not ready/);
  proxy.heal();

  expect((await first).value.data).toEqual({ posts: { nodes: [{ _id: 'opening' }] } });
});
