/** Writes that were made earlier, by members, at two replicas that share a Redis. */
import { beforeEach, describe, expect, it } from 'vitest';
import { openWorld, settled } from '../../world/present.ts';
import { type Causality, edit, longAgo, openTwo, remove, upsert } from './site.ts';

beforeEach(openWorld);

it('W1: an old offline edit does not erase a newer one, and a write that has seen both settles them', async () => {
  const { a, b } = await openTwo();
  await b.bob.read('tasks', 't', await a.bob.write(edit('set: { title: "newer", state: "begun" }')));

  const token = await b.ann.write(edit('set: { title: "old", text: "old" }'), a.offline);

  const merged = await a.bob.read('tasks', 't', token);
  expect(merged).toMatchObject({ title: 'newer', state: 'begun', text: 'old' });
  expect(merged.conflicts).toEqual({ title: ['newer', 'old'] });
  expect(await b.ann.read()).toEqual(merged);

  const chosen = await a.bob.write(edit('set: { title: "old" }'), { basedOn: token });
  const { title, conflicts } = await b.ann.read('tasks', 't', chosen);
  expect({ title, conflicts }).toEqual({ title: 'old', conflicts: {} });
});

it('W1: the writes of one client follow each other from replica to replica', async () => {
  const { a, b } = await openTwo();
  const causality = { ...a.offline, client: 'phone' };
  await b.ann.read('tasks', 't', await a.ann.write(edit('set: { title: "one" }'), causality));
  const token = await b.ann.write(edit('set: { title: "two" }'), causality);
  expect(await a.ann.read('tasks', 't', token)).toEqual(expect.objectContaining({ title: 'two', conflicts: {} }));

  const removed = await a.ann.write(remove('tasks', 't'), causality);

  expect(await b.admin.read('tasks', 't', removed)).toBeUndefined();
});

it('W4: a replica that is cut off takes a write whose token it lacks, and refuses none for good', async () => {
  const { a, b } = await openTwo();
  const isConnected = async () =>
    (await b.admin.post('graphql', { query: '{ replica { connected } }' })).data.replica.connected;
  await b.ann.read('tasks', 't', await a.ann.write(edit('set: { text: "both have it" }'), a.offline));
  b.server.cutFromRedis();
  await settled();
  expect(await isConnected()).toBe(false);
  const basedOn = await a.bob.write(`${edit('set: { title: "newer" }')} ${upsert('notes', '_id: "n", text: "a"')}`);
  const ofNote = 'updateNote(id: "n", set: { text: "b" }) { __typename }';

  const token = await b.ann.write(edit('set: { state: "begun" }'), { basedOn, writtenAt: longAgo });
  expect((await b.ann.send(ofNote, { basedOn })).outcome).toBe('REPLICA_BEHIND');
  b.server.healRedis();
  await settled();
  expect(await isConnected()).toBe(true);
  await b.ann.write(ofNote, { basedOn });

  expect(await a.bob.read('tasks', 't', token)).toMatchObject({ title: 'newer', state: 'begun' });
  expect(await b.ann.read('notes', 'n')).toEqual({ _id: 'n', text: 'b', conflicts: {} });
});

describe.each([
  ['basedOn', (token: string): Causality => ({ basedOn: token })],
  [
    'the token of a shown row',
    (token: string, after: string): Causality => ({
      basedOn: after,
      after,
      collections: [],
      lastContact: token,
      shown: [{ token, rows: ['tasks t'] }],
    }),
  ],
])('W4: a replica that is cut off, and lacks %s,', (_, causalityOf) => {
  const begun = 'set: { state: "begun" }';
  it.each([
    ['of a field', edit(`${begun}, remove: [text]`), { text: null, labels: ['a', 'b'] }],
    ['of a member', edit(`${begun}, discard: { labels: ["a"] }`), { text: 'seen', labels: ['b'] }],
    ['by a new set', edit('set: { state: "begun", labels: ["c"] }'), { text: 'seen', labels: ['c'] }],
    ['of a document', remove('tasks', 't'), null],
  ])('puts off the removal %s', async (_, removal, left) => {
    const { a, b } = await openTwo();
    const after = await a.bob.write(edit('set: { text: "seen" }'));
    await b.ann.read('tasks', 't', after);
    b.server.cutFromRedis();
    await settled();
    const causality = causalityOf(await a.bob.write(upsert('notes', '_id: "n", text: "later"')), after);

    expect((await b.ann.send(removal, causality)).outcome).toBe('REPLICA_BEHIND');
    b.server.healRedis();
    await settled();
    const token = await b.ann.write(removal, causality);

    const { data } = await a.admin.post(
      'graphql',
      { query: '{ task(id: "t") { text labels } }' },
      { 'causality-token': token },
    );
    expect(data.task).toEqual(left);
  });
});

describe('a pushed removal', () => {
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
