/** A hub and a spoke of two replicas each, on a real Redis, with users. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { type HubSite, openHub } from '../../servers/sites.ts';
import {
  asAdmin,
  asUser,
  endSessions,
  errorsOf,
  idsAt,
  order,
  quickRetries,
  recordingLogger,
  secrets,
} from './shop.ts';

let redis: RedisServer;
let hub: HubSite;
beforeAll(async () => {
  redis = await startRedis({ appendOnly: false });
  hub = await openHub({ redisUrl: redis.url, replicas: 2, environment: secrets });
});
afterAll(async () => {
  await hub[Symbol.asyncDispose]();
  await redis[Symbol.asyncDispose]();
});

const connectedTo = ({ replicas }: HubSite) =>
  replicas.flatMap(({ tideline }) => tideline.replica.spokes.connected.map(({ name }) => name));

it('one replica of a spoke links, sends the writes of all after a cut, and hands the link over', async () => {
  await order(hub, 'a', '7');
  await order(hub, 'b', '8');
  await using spoke = await hub.openSpoke('store-7', { redisUrl: redis.url, replicas: 2 });
  const [first = spoke, second = spoke] = spoke.replicas;
  expect(await idsAt(second, 'orders', await asUser('ada'))).toEqual(['a']);
  expect(spoke.replicas.map(({ tideline }) => tideline.replica.id.slice(0, -9))).toEqual([
    'store-7.spoke.r0',
    'store-7.spoke.r1',
  ]);
  await expect.poll(() => connectedTo(hub)).toEqual(['store-7']);

  spoke.link.cut();
  await order(second, 'c', '7');
  await order(hub, 'd', '7');
  await expect.poll(() => idsAt(first)).toEqual(['a', 'c']);
  spoke.link.heal();
  for (const replica of spoke.replicas) await expect.poll(() => idsAt(replica)).toEqual(['a', 'c', 'd']);

  await first.tideline.close();
  await order(second, 'e', '7');
  for (const replica of hub.replicas) await expect.poll(() => idsAt(replica)).toEqual(['a', 'b', 'c', 'd', 'e']);
});

it('S22: ended sessions revoke a spoke at another replica of the hub, which keeps its writes for a new token', async () => {
  allowLoggedError('the token of store-9 was revoked by endSessions');
  allowLoggedError('the hub refused the link');
  const logger = recordingLogger();
  await using spoke = await hub.openSpoke('store-9', { at: 1, system: { logger, linkLimits: quickRetries } });

  await endSessions(hub, 'store-9');
  await expect.poll(() => logger.about('the hub refused the link: the token of store-9 was revoked')).toHaveLength(1);
  await order(spoke, 'late', '9');

  expect(connectedTo(hub)).not.toContain('store-9');
  expect(await idsAt(hub)).not.toContain('late');
  await spoke.tideline.close();
  await using _ = await hub.openSpoke('store-9', { environment: { DATA_DIR: spoke.dataFolder } });
  await expect.poll(() => idsAt(hub)).toContain('late');
});

it('S22: sessions that the hub ends are over at its spokes, and those that a spoke ends only there', async () => {
  await using spoke = await hub.openSpoke('store-10');
  const [eve, bob] = [await asUser('eve'), await asUser('bob')];
  const refusal = ['the sessions of this subject ended: sign in again'];

  await endSessions(hub, 'eve');
  await endSessions(spoke, 'bob');
  await order(spoke, 'after-bob', '10');
  await expect.poll(() => idsAt(hub)).toContain('after-bob');

  await expect.poll(() => errorsOf(spoke, '{ __typename }', eve)).toEqual(refusal);
  expect(await errorsOf(spoke, '{ __typename }', bob)).toEqual(refusal);
  expect(await errorsOf(hub, '{ __typename }', bob)).toEqual([]);
  await endSessions(spoke, 'eve');
  expect((await spoke.ask('{ replica { endedSessions(first: 2) { subject } } }', {}, asAdmin)).data).toEqual({
    replica: { endedSessions: [{ subject: 'eve' }, { subject: 'bob' }] },
  });
});

it('S22: the keys of signed URLs never leave their site', async () => {
  await using spoke = await hub.openSpoke('region-1', { kind: 'region' });
  await order(spoke, 'after-keys', '1');
  await expect.poll(() => idsAt(hub)).toContain('after-keys');

  const [ofHub = [], ofSpoke = []] = [hub, spoke].map(({ tideline }) => {
    using view = tideline.replica.read();
    return Array.from(view.all('__attachmentKeys'), ({ id }) => id);
  });

  expect(ofHub).not.toEqual([]);
  expect(ofSpoke).toHaveLength(1);
  expect(ofHub).not.toContain(ofSpoke[0]);
});
