/** Writes that were made earlier, by members, at two replicas that share a Redis. */
import { expect, it, onTestFinished } from 'vitest';
import { startProxy } from '../../servers/proxy.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { eventually } from '../../servers/wait.ts';
import { edit, longAgo, openApp, openReplica, remove, upsert } from './site.ts';

/** The second replica reaches Redis through a proxy. */
async function openTwo() {
  const redis = await startRedisWithLog();
  onTestFinished(async () => await redis[Symbol.asyncDispose]());
  const proxy = await startProxy(redis);
  onTestFinished(async () => await proxy[Symbol.asyncDispose]());
  const at = (REPLICA_ID: string, port: number) => ({
    variables: { REPLICA_ID, REDIS_URL: `redis://127.0.0.1:${port}` },
    system: { timing: { retryMilliseconds: [20, 50], heartbeatMilliseconds: 100 } } as const,
  });
  const a = await openApp(at('a', redis.port));
  const b = await openReplica(at('b', proxy.port));
  const isConnected = async () =>
    (await b.admin.post('graphql', { query: '{ replica { connected } }' })).data.replica.connected;
  async function cut() {
    proxy.cut();
    await eventually('b is cut off', async () => !(await isConnected()));
  }
  async function heal() {
    proxy.heal();
    await eventually('b is back', isConnected);
  }
  return { a, b, cut, heal };
}

it('W1, W2: an old offline edit does not erase a newer one, and a write that has seen both settles them', async () => {
  const { a, b } = await openTwo();
  await b.bob.read('tasks', 't', await a.bob.write(edit('set: { title: "newer", state: "begun" }')));

  const token = await b.ann.write(edit('set: { title: "old", text: "old" }'), a.offline);

  const merged = await a.bob.read('tasks', 't', token);
  expect(merged).toMatchObject({ title: 'newer', state: 'begun', text: 'old' });
  expect(merged.conflicts).toEqual({ title: ['newer', 'old'] });
  expect(await b.ann.read()).toEqual(merged);

  const settled = await a.bob.write(edit('set: { title: "old" }'), { basedOn: token });
  const { title, conflicts } = await b.ann.read('tasks', 't', settled);
  expect({ title, conflicts }).toEqual({ title: 'old', conflicts: {} });
});

it('W1, W3: the writes of one client follow each other from replica to replica', async () => {
  const { a, b } = await openTwo();
  const causality = { ...a.offline, client: 'phone' };
  await b.ann.read('tasks', 't', await a.ann.write(edit('set: { title: "one" }'), causality));
  const token = await b.ann.write(edit('set: { title: "two" }'), causality);
  expect(await a.ann.read('tasks', 't', token)).toEqual(expect.objectContaining({ title: 'two', conflicts: {} }));

  const removed = await a.ann.write(remove('tasks', 't'), causality);

  expect(await b.admin.read('tasks', 't', removed)).toBeUndefined();
});

it('W4: a replica that is cut off takes a write whose token it lacks, and refuses none for good', async () => {
  const { a, b, cut, heal } = await openTwo();
  await b.ann.read('tasks', 't', await a.ann.write(edit('set: { text: "both have it" }'), a.offline));
  await cut();
  const basedOn = await a.bob.write(`${edit('set: { title: "newer" }')} ${upsert('notes', '_id: "n", text: "a"')}`);
  const ofNote = 'updateNote(id: "n", set: { text: "b" }) { __typename }';

  const token = await b.ann.write(edit('set: { state: "begun" }'), { basedOn, writtenAt: longAgo });
  expect((await b.ann.send(ofNote, { basedOn })).outcome).toBe('REPLICA_BEHIND');
  await heal();
  await b.ann.write(ofNote, { basedOn });

  expect(await a.bob.read('tasks', 't', token)).toMatchObject({ title: 'newer', state: 'begun' });
  expect(await b.ann.read('notes', 'n')).toEqual({ _id: 'n', text: 'b', conflicts: {} });
});
