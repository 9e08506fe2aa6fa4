/** A response cache whose entries never expire, set up as docs/guide/plugins.md says. */
import { useResponseCache } from '@graphql-yoga/plugin-response-cache';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createTestSite, type TestSite } from '../../../testing/testing.ts';
import { collectionsWith, seed } from '../../server/plugins/collections.ts';

const cache = useResponseCache({
  session: (_, context) => Reflect.get(context, 'principal').subject,
  includeExtensionMetadata: true,
});
const collections = collectionsWith([cache]);
const hit = { extensions: { responseCache: { hit: true } } };

let site: TestSite<typeof collections>;
beforeAll(async () => {
  site = await createTestSite({ collections, history: { days: 30 } });
  await site.admin.execute(seed);
});
afterAll(() => site.close());

it('A visitor and the admin each get their own answer to the same query', async () => {
  const query = '{ task(id: "dig") { title } }';
  const before = await site.anonymous.execute(query);
  expect((await site.admin.execute(query)).data).toEqual({ task: { title: 'Dig' } });
  expect((await site.anonymous.execute(query)).data).toEqual(before.data);
});

it('A user with a new role gets a new answer', async () => {
  const query = '{ viewer { roles } }';
  await site.user('ann').execute(query);
  expect((await site.user('ann', { roles: ['staff'] }).execute(query)).data).toEqual({ viewer: { roles: ['staff'] } });
});

it("A device's history has its latest write, and that of another", async () => {
  const device = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });
  const history = '{ history(collection: "tasks", id: "dig") { nodes { subject } } }';
  const like = 'mutation { updateTask(id: "dig", increment: { likes: 1 }) { __typename } }';
  await device.execute(history);
  await site.user('bob').execute(like);
  expect((await device.execute(history)).data).toMatchObject({ history: { nodes: [{ subject: 'bob' }, {}] } });
  await device.execute(like);
  await device.synced();
  expect((await device.execute(history)).data).toMatchObject({ history: { nodes: [{ subject: 'ann' }, {}, {}] } });
});

it('An erasure shows its progress, and no earlier entry is served after it', async () => {
  const bob = site.user('bob');
  const query = '{ tasks { nodes { title } } }';
  await bob.execute(query);
  expect(await bob.execute(query)).toMatchObject({ data: { tasks: { nodes: [{ title: 'Dig' }] } }, ...hit });

  const progress = '{ erasure(collection: "tasks", id: "dig") { state } }';
  await site.admin.execute('mutation { erase(collection: "tasks", id: "dig") { state } }');
  await site.admin.execute(progress);
  expect((await bob.execute(query)).data).toEqual({ tasks: { nodes: [] } });
  await site.settled();
  await expect
    .poll(() => site.admin.execute(progress), { timeout: 30_000 })
    .toMatchObject({ data: { erasure: { state: 'DONE' } } });
  await site.settled();
  expect((await bob.execute(query)).data).toEqual({ tasks: { nodes: [] } });

  const later = '{ projects { nodes { _id } } }';
  await bob.execute(later);
  expect(await bob.execute(later)).toMatchObject(hit);
});
