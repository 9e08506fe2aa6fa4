/** A deploy gives the set `tags` the default a, b. */
import { expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { storedSet } from '../../../replica/values/sets.ts';
import { createTestSite, type TestUser } from '../../../testing/testing.ts';
import { dataOf, defaults, openTeam, release, store, tryUndo, undoLast } from './releases.ts';

type User = Pick<TestUser, 'execute'>;

const add = (tag: string) => `updateTask(id: "old", add: { tags: ["${tag}"] })`;
const discard = (tag: string) => `updateTask(id: "old", discard: { tags: ["${tag}"] })`;
const replace = (tags: unknown) => `updateTask(id: "old", set: { tags: ${JSON.stringify(tags)} })`;
const upsert = (tags: readonly string[], strategy: string) =>
  `upsertTask(task: { _id: "old", tags: ${JSON.stringify(tags)} }, strategy: ${strategy})`;

const run = (user: User, write: string, id = 'old') =>
  dataOf(user.execute(`mutation { ${write.replace('"old"', `"${id}"`)} { __typename } }`));

async function expectTags(user: User, tags: readonly string[], id = 'old'): Promise<void> {
  const query = `{
    task(id: "${id}") { _id tags conflicts { path } }
    tasks(where: { title: { eq: "${id}" }, tags: { contains: "a" } }) { totalCount }
  }`;
  expect(await dataOf(user.execute(query))).toEqual({
    task: { _id: id, tags, conflicts: [] },
    tasks: { totalCount: tags.includes('a') ? 1 : 0 },
  });
}

const stories = [
  { writes: [], tags: ['a', 'b'] },
  { writes: [add('x')], tags: ['a', 'b', 'x'] },
  { writes: [add('x'), discard('x')], tags: ['a', 'b'] },
  { writes: [discard('a'), discard('b')], tags: [] },
  { writes: [discard('a'), add('a')], tags: ['a', 'b'] },
  { writes: [add('a'), discard('a')], tags: ['b'] },
  { writes: [add('x'), replace([])], tags: [] },
  { writes: [replace([]), add('x')], tags: ['x'] },
  ...['MERGE', 'UPDATE_DIFFERENT'].flatMap((strategy) =>
    [[], ['a'], ['a', 'b'], ['b', 'y'], ['a', 'b', 'y']].flatMap((tags) => [
      { writes: [upsert(tags, strategy)], tags },
      { writes: [add('x'), upsert(tags, strategy)], tags },
    ]),
  ),
].map((story, index) => ({ ...story, id: String(index) }));

it.each(['server', 'device'])('writes at a %s change the default like a stored set', async (place) => {
  await using site = await openTeam(stories.map(({ id }) => ({ _id: id, title: id })));
  await site.deploy(release({ defaults }));
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });
  const writer = place === 'device' ? phone : site.user('ann');
  await phone.goOffline();

  for (const { id, writes, tags } of stories) {
    for (const write of writes) await run(writer, write, id);
    await expectTags(writer, tags, id);
  }
  await phone.goOnline();
  await site.settled();

  for (const { id, tags } of stories) {
    for (const reader of [phone, site.admin]) await expectTags(reader, tags, id);
    const { data } = await site.admin.execute(`{ document(collection: "tasks", id: "${id}") { value } }`);
    expect(data).toHaveProperty('document.value.tags', storedSet(tags));
  }
});

it('a set that was emptied before the deploy stays empty', async () => {
  const writes = Object.entries({ discarded: discard('a'), replaced: replace([]), nulled: replace(null) });
  await using site = await openTeam(writes.map(([id]) => ({ _id: id, title: id, tags: ['a'] })));
  for (const [id, write] of writes) await run(site.admin, write, id);

  await site.deploy(release({ defaults }));

  for (const [id] of writes) {
    await expectTags(site.admin, [], id);
    await run(site.admin, add('x'), id);
    await expectTags(site.admin, ['x'], id);
  }
});

it('an undo brings back the members that the set showed', async () => {
  await using site = await openTeam([{ _id: 'old', title: 'old' }]);
  await site.deploy(release({ defaults }));
  const ann = site.user('ann');
  async function expectUndos(tags: readonly string[]): Promise<void> {
    for (const write of [add('y'), discard('a'), replace([]), upsert([], 'MERGE'), 'removeTask(id: "old")']) {
      await run(ann, write);
      expect(await undoLast(ann, 'old'), write).toEqual({ undo: { restored: 1, skipped: [] } });
      expect(await dataOf(ann.execute('{ task(id: "old") { tags } }')), write).toEqual({ task: { tags } });
    }
  }

  await expectUndos(['a', 'b']);
  for (const write of [add('x'), discard('b')]) await run(ann, write);
  await expectUndos(['a', 'x']);
});

it('a set within a map keeps its default, whether the document has the map or not', async () => {
  await using site = await createTestSite({ collections: { notes: t.collection('Note', { title: t.string() }) } });
  await store(site.admin, 'notes', [{ _id: 'a' }, { _id: 'b', look: null }, { _id: 'c', look: {} }]);
  const look = t.map({ sizes: t.setOf(t.int(), { required: true, default: [1, 2] }) }, { required: true });
  await site.deploy(t.defineCollections({ notes: t.collection('Note', { look }) }, { api: { nonNull: true } }));

  const operations = '[{ discard: { path: "look.sizes", value: [1] } }, { add: { path: "look.sizes", value: [3] } }]';
  for (const id of 'abc')
    await run(site.admin, `update(collection: "notes", id: "old", operations: ${operations})`, id);

  expect(await dataOf(site.admin.execute('{ notes { nodes { look { sizes } } } }'))).toEqual({
    notes: { nodes: Array(3).fill({ look: { sizes: [2, 3] } }) },
  });
});

it('rules judge the undo of a first edit as a write of its member', async () => {
  const tags = t.setOf(t.string(), { required: true, default: ['ann'] });
  const open = {
    read: t.signedIn,
    update: t.signedIn({ title: { eq: 'open' } }, { only: { set: [t.path('tags', t.claim('sub'))] } }),
  };
  const options = { api: { nonNull: true }, history: { days: 1 } };
  const withAccess = (access: Partial<typeof open>) =>
    t.defineCollections(
      { tasks: t.collection('Task', { title: t.string(), tags }, { access, migrate: () => undefined }) },
      options,
    );
  await using site = await createTestSite({ collections: { tasks: t.collection('Task', { title: t.string() }) } });
  await store(site.admin, 'tasks', [
    { _id: 'old', title: 'open' },
    { _id: 'other', title: 'open' },
  ]);
  await site.deploy(withAccess(open));

  await run(site.user('bob'), add('bob'));
  expect.soft(await tryUndo(site.user('bob'), 'old')).toMatchObject({ data: { undo: { restored: 1 } } });
  await run(site.user('ann'), discard('ann'), 'other');
  await site.deploy(withAccess({ read: open.read }));

  expect(await tryUndo(site.user('ann'), 'other')).toMatchObject({ errors: [{ extensions: { code: 'FORBIDDEN' } }] });
});
