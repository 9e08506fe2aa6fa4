/** Presence over a real Redis, for members under a rule that follows references. */
import { expect, it } from 'vitest';
import type { Logger } from '../../../common/logger.ts';
import { user, write } from '../../access/closed-site.ts';
import { documentedRights } from '../../replica/redis/sites.ts';
import { startProxy } from '../../servers/proxy.ts';
import type { RedisServer } from '../../servers/redis.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { openServer } from '../../servers/tideline.ts';
import { addIssue, definitions, Page } from './page.ts';
import { metric, openWith } from './site.ts';

const open = (REDIS_URL: string, REPLICA_ID: string, logger?: Logger) =>
  openWith((environment) => openServer({ ...environment, REDIS_URL, REPLICA_ID }, logger && { logger }), definitions);

const presenceConnections = async ({ client }: RedisServer) =>
  String(await client.client('LIST')).match(/name=tideline:presence/g)?.length ?? 0;

it('members of two replicas see each other, until they lose access or their replica stops', async () => {
  await using redis = await startRedisWithLog();
  await using a = await open(redis.url, 'a');
  await using b = await open(redis.url, 'b');
  const token = await addIssue(a, 'i', 'ann', 'bob', 'cyd');
  expect(await presenceConnections(redis)).toBe(0);
  await using ann = new Page(a, await user('ann'));
  await using bob = new Page(b, await user('bob'));
  await using cyd = new Page(b, await user('cyd'));
  await ann.set('i', { x: 1 });
  await bob.set('i', 2, token);
  await cyd.set('i', 3, token);
  const [anns, bobs, cyds] = [ann.read('i'), bob.read('i'), cyd.read('i')];
  const all = ['ann: {"x":1}', 'bob: 2', 'cyd: 3'];
  await expect.poll(() => [anns.shown(), bobs.shown(), cyds.shown()]).toEqual([all, all, all]);
  expect(bobs.events.at(-1)).toEqual(anns.events.at(-1));
  expect([await presenceConnections(redis), await metric(a, 'tideline_presence_remote_members')]).toEqual([4, 2]);

  await redis.client.publish('{tideline}:presence', Buffer.of(0, 255, 1));
  await expect.poll(() => metric(a, 'tideline_presence_malformed_messages_total')).toBe(1);

  await write(a, 'remove(collection: "memberships", id: "i cyd") { __typename }');
  await expect.poll(anns.shown).toEqual(['ann: {"x":1}', 'bob: 2']);
  await expect.poll(() => cyds.errors).toMatchObject([{ extensions: { code: 'DOCUMENT_NOT_FOUND' } }]);

  await b.tideline.close();
  await expect.poll(anns.shown).toEqual(['ann: {"x":1}']);
  await expect.poll(() => presenceConnections(redis)).toBe(2);
  expect(await metric(a, 'tideline_presence_peers')).toBe(0);
});

it('a cut-off replica shows its own clients, and the others catch up once it is back', async () => {
  await using redis = await startRedisWithLog();
  await using proxy = await startProxy(redis);
  await using a = await open(redis.url, 'a');
  await using b = await open(`redis://127.0.0.1:${proxy.port}`, 'b');
  const token = await addIssue(a, 'i', 'ann', 'bob');
  await using ann = new Page(a, await user('ann'));
  await using bob = new Page(b, await user('bob'));
  await bob.set('i', 1, token);
  const anns = ann.read('i');
  await expect.poll(anns.shown).toEqual(['bob: 1']);

  proxy.cut();
  await ann.set('i', 2);
  await bob.set('i', 3);
  const bobs = bob.read('i');
  await expect.poll(bobs.shown).toEqual(['bob: 3']);
  proxy.heal();

  await expect.poll(() => [anns.shown(), bobs.shown()].join()).toBe('ann: 2,bob: 3,ann: 2,bob: 3');
});

it('without the right to its channels a site works, warns once, and needs no restart once it has it', async () => {
  await using redis = await startRedisWithLog();
  const channels = ['deltas', 'heartbeats', 'transfer*'].map((name) => `&{tideline}:${name}`);
  const rights = documentedRights('tideline').flatMap((rule) => (rule.startsWith('&') ? channels : [rule]));
  await redis.client.acl('SETUSER', 'tide', ...rights);
  const url = redis.url.replace('://', '://tide:password@');
  const warnings: string[] = [];
  const logger: Logger = { info() {}, warn: (_, message) => void warnings.push(message), error() {} };
  await using a = await open(url, 'a', logger);
  await using b = await open(url, 'b');
  const token = await addIssue(a, 'i', 'ann', 'bob');
  warnings.length = 0;
  await using ann = new Page(a, await user('ann'));
  await using bob = new Page(b, await user('bob'));
  await ann.set('i', 1);
  await bob.set('i', 2, token);
  const anns = ann.read('i');
  await expect.poll(anns.shown).toEqual(['ann: 1']);
  await b.tideline.replica.waitFor(String(await addIssue(a, 'later')), 20_000);

  await redis.client.acl('SETUSER', 'tide', '&{tideline}:presence*');
  await expect.poll(anns.shown).toEqual(['ann: 1', 'bob: 2']);
  expect(warnings).toEqual(['Redis refuses the channels of presence: this replica shows only its own clients']);
});
