/** Writes that were made earlier, by members, at two replicas that share a Redis. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { startProxy } from '../../servers/proxy.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { eventually } from '../../servers/wait.ts';
import { type Causality, edit, longAgo, openApp, openReplica, remove, upsert } from './site.ts';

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

describe('A24: a pushed removal', () => {
  const comment = (fields: string) => upsert('comments', fields);
  async function open() {
    const { a, b } = await openTwo();
    const rows = [{ assumedMasterState: { _id: 't' }, newDocumentState: { _id: 't', _deleted: true } }];
    async function push(token: string, more: Causality = {}) {
      const body = { rows, causality: { ...a.offline, client: 'phone', ...more } };
      return (await b.ann.post('api/v1/replication/tasks/push', body, { 'causality-token': token })).outcome;
    }
    return { ...a, push };
  }

  it('is refused for a later comment, and succeeds when it is made again on the same base', async () => {
    const { bob, push } = await open();
    const token = await bob.write(comment('_id: "c", task: "t", text: "wait"'));

    expect(await push(token)).toBe('PRECONDITION_FAILED');
    expect(await bob.read('comments', 'c')).toMatchObject({ text: 'wait' });
    expect(await push(token, { writtenAt: Date.now() })).toBe('ok');
  });

  it('is refused for an earlier edit of an indirect dependent, until `seen` shows it', async () => {
    const { bob, push } = await open();
    await bob.write(upsert('tasks', '_id: "u", team: "red", title: "u"'));
    await bob.write(comment('_id: "c", task: "t"'));
    const seen = await bob.write(comment('_id: "d", task: "u", answers: "c"'));
    const token = await bob.write(comment('_id: "d", text: "edited"'));

    expect(await push(token, { seen: { tokens: [seen] }, writtenAt: Date.now() })).toBe('PRECONDITION_FAILED');
    expect(await push(token, { seen: 7 })).toBe('BAD_USER_INPUT');
    expect(await push(token, { seen: { tokens: [seen, token] } })).toBe('ok');
  });

  it('tells nothing of documents and fields that its user may not read', async () => {
    const { bob, admin, push } = await open();
    const seen = await bob.write(comment('_id: "c", task: "t", text: "bob"'));
    await admin.write(comment('_id: "c", flag: "spam"'));
    const token = await bob.write(upsert('reminders', 'task: "t", user: "bob"'));

    expect(await push(token, { seen: { tokens: [seen] } })).toBe('ok');
  });

  it.each(['phone', 'outbox of comments'])('takes its own unsent comment, which came from the %s', async (client) => {
    const { ann, offline, basedOn, push } = await open();
    const token = await ann.write(comment('task: "t", text: "mine"'), { ...offline, client });

    expect(await push(token, { seen: { tokens: [basedOn], clients: ['outbox of comments'] } })).toBe('ok');
  });
});
