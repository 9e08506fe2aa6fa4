/** Deleting a team or a user with more dependents than one transaction takes. */
import { expect, it, onTestFinished } from 'vitest';
import { pendingRemovalsCollection } from '../../../access/pending-removals.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { removalLimits } from '../../../common/limits/jobs.ts';
import { collection, defineCollections, reference, sink, string } from '../../../definitions/language.ts';
import { createTestSite, type TestUser } from '../../../testing/testing.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { startRedis } from '../../servers/redis.ts';
import { ask, Browser, password, startReplica } from './app.ts';
import { busyAuth, busyCollections, busyDefinitions, stoppedJob } from './busy-team.ts';

const tooMany = documentLimits.transactionDocuments + 1;
const patience = { timeout: 100_000 };
const counts = '{ tasks { totalCount } comments { totalCount } }';
const counted = (tasks: number, comments: number) => ({
  tasks: { totalCount: tasks },
  comments: { totalCount: comments },
});
const silent = { debug() {}, info() {}, warn() {}, error() {} };

async function openTeam(collections: Parameters<typeof createTestSite>[0]['collections']) {
  const busy = busyAuth();
  const site = await createTestSite({ collections, authenticate: busy.authenticate, logger: silent });
  onTestFinished(() => site.close());
  const app = { ...busy, site, fetch: site.anonymous.fetch };
  const owner = await Browser.signedUp(app);
  const { id: organizationId } = await owner.call(app, 'organization/create', { name: 'Acme', slug: 'acme' });
  const finished = () => expect.poll(() => busy.stored(pendingRemovalsCollection), patience).toBe(0);
  return { app, owner, organizationId, finished };
}

const tokenOf = async (user: TestUser) =>
  (await user.execute<{ changes: { token: string } }>('{ changes(collection: "members") { token } }')).data?.changes
    .token;

it("a team's rows are hidden at once under any read rule, and a restart finishes their removal", async () => {
  allowLoggedError(stoppedJob);
  const { app, owner, organizationId, finished } = await openTeam(busyDefinitions('t5'));
  await app.fill('tasks', 1, () => ({ _id: 'other', organization: 'another team' }));
  await app.fill('tasks', tooMany, (place) => ({ _id: `t${place}`, organization: organizationId }));
  await app.fill('comments', 4, (place) => ({ _id: `c${place}`, task: ['other', 't0', 't6', 't9'][place] ?? '' }));
  await app.fill('comments', 1, () => ({ _id: 'answer', answers: 'c3' }));
  const reader = app.site.user('bob');
  const device = await reader.device({ autoSync: true });
  const lists = '{ tasks(where: { _id: { in: ["other", "t9"] } }) { nodes { _id } } comments { nodes { _id } } }';
  const left = { tasks: { nodes: [{ _id: 'other' }] }, comments: { nodes: [{ _id: 'c0' }] } };
  let watched: unknown;
  device.client.watch(lists, {}, ({ data }) => {
    watched = data;
  });
  await device.client.preload(lists);
  await expect.poll(() => watched).toHaveProperty('comments.nodes.length', 5);

  await owner.call(app, 'organization/delete', { organizationId });

  expect((await reader.execute(counts)).data).toEqual(counted(1, 1));
  expect((await reader.execute('{ task(id: "t9") { _id } }')).data).toEqual({ task: null });
  const edit = await reader.execute('mutation { updateTask(id: "t9", set: { title: "Late" }) { __typename } }');
  expect(edit.errors?.[0]?.extensions?.code).toBe('DOCUMENT_NOT_FOUND');
  await expect.poll(() => watched, patience).toEqual(left);
  await device.synced();
  await device.goOffline();
  await device.restart();
  expect((await device.execute(lists)).data).toEqual(left);

  await expect.poll(() => app.stored('tasks'), patience).toBeLessThan(tooMany - 3_000);
  await app.site.deploy(busyDefinitions('t5'));
  expect(app.stored('tasks')).toBeGreaterThan(3_000);
  expect((await reader.execute(counts)).data).toEqual(counted(1, 1));

  await app.site.deploy(busyDefinitions());
  await finished();
  expect((await app.site.admin.execute(counts)).data).toEqual(counted(1, 1));
  await device.goOnline();
  expect((await device.execute(lists)).data).toEqual(left);
});

it('a busy author closes their account, and then their team goes without a change of rights', async () => {
  const { app, owner, organizationId, finished } = await openTeam(busyDefinitions());
  const author = await Browser.signedUp(app);
  const { adapter } = await app.auth.$context;
  const membership = { organizationId, userId: author.id, role: 'member', createdAt: new Date() };
  await adapter.create({ model: 'member', data: membership });
  await app.fill('notes', tooMany, (place) => ({ _id: `n${place}`, organization: organizationId, author: author.id }));
  const tagOfRights = async () => (await tokenOf(app.site.user('bob')))?.split('.').at(-1);
  const tag = await tagOfRights();
  expect(tag).toBeDefined();

  await author.call(app, 'delete-user', { password });

  expect(app.stored('members')).toBe(1);
  await finished();
  const { data } = await ask(app, owner, '{ notes(where: { authorId: { exists: false } }) { totalCount } }');
  expect(data.notes.totalCount).toBe(tooMany);

  await owner.call(app, 'organization/delete', { organizationId });

  expect(await tagOfRights()).toBe(tag);
  expect(app.stored('notes')).toBeGreaterThan(0);
  await finished();
  expect(app.stored('notes')).toBe(0);
});

it('a document that awaits its removal gives no role, however far it is from the deleted team', async () => {
  allowLoggedError(stoppedJob);
  const owned = { onRemove: 'removeDependents' } as const;
  const leads = collection(
    'Lead',
    { note: reference('notes', owned), user: string(), role: string() },
    { beforeCommit: ({ after }) => (after === undefined ? { code: 'HELD', message: stoppedJob } : undefined) },
  );
  const roles = { collection: 'leads', subject: 'user', role: 'role' } as const;
  const { app, owner, organizationId } = await openTeam(defineCollections({ ...busyCollections(), leads }, { roles }));
  await app.fill('notes', tooMany, (place) => ({ _id: `n${place}`, organization: organizationId }));
  await app.fill('notes', 1, () => ({ _id: 'other', organization: 'another team' }));
  await app.fill('leads', 1, () => ({ _id: 'doomed', note: 'n0', user: 'bob', role: 'approver' }));
  await app.fill('leads', 1, () => ({ _id: 'kept', note: 'other', user: 'bob', role: 'reader' }));
  const bob = app.site.user('bob');
  const query = '{ viewer { roles } }';
  let watched: unknown;
  (await bob.device()).client.watch(query, {}, ({ data }) => {
    watched = data;
  });
  await expect.poll(() => watched).toEqual({ viewer: { roles: ['approver', 'reader'] } });

  await owner.call(app, 'organization/delete', { organizationId });

  expect((await bob.execute(query)).data).toEqual({ viewer: { roles: ['reader'] } });
  await expect.poll(() => watched).toEqual({ viewer: { roles: ['reader'] } });
  expect(app.stored('leads')).toBe(2);
});

it('long chains and cycles of dependents go, and a sink with a role learns of each removal', async () => {
  const removed = new Set<string>();
  const audit = sink({
    collections: ['tasks'],
    role: 'auditor',
    handle({ changes }) {
      for (const { id, after } of changes) if (!after) removed.add(id);
    },
  });
  const { app, owner, organizationId, finished } = await openTeam(
    defineCollections(busyCollections(), { api: { generic: true }, sinks: { audit } }),
  );
  const length = removalLimits.depth * 3;
  await app.fill('notes', tooMany, (place) => ({ _id: `n${place}`, organization: organizationId }));
  await app.fill('tasks', 2, (place) => ({ _id: `t${place}`, organization: organizationId }));
  await app.fill('comments', length, (place) => ({ _id: `c${place + 1}`, answers: `c${place}` }));
  await app.fill('comments', 1, () => ({ _id: 'c0', task: 't0' }));
  await app.fill('comments', 2, (place) => ({ _id: `loop${place}`, task: 't1', answers: `loop${1 - place}` }));
  await app.fill('comments', removalLimits.batch * 2, (place) => ({ _id: `wide${place}`, task: 't1' }));

  await owner.call(app, 'organization/delete', { organizationId });
  await finished();
  await app.site.settled();

  expect(['notes', 'tasks', 'comments'].map(app.stored)).toEqual([0, 0, 0]);
  expect(removed).toEqual(new Set(['t0', 't1']));
});

it('a team that fits into one transaction goes in one', async () => {
  const { app, owner, organizationId } = await openTeam(busyDefinitions());
  await app.fill('tasks', removalLimits.batch * 2, (place) => ({ _id: `t${place}`, organization: organizationId }));

  await owner.call(app, 'organization/delete', { organizationId });

  expect(['tasks', pendingRemovalsCollection].map(app.stored)).toEqual([0, 0]);
});

it('another replica hides the rows too, and finishes a removal whose replica has stopped', async () => {
  allowLoggedError(stoppedJob);
  await using redis = await startRedis();
  const start = async (replicaId: string, keptTask?: string) => {
    const busy = busyAuth();
    const settings = { replicaId, redisUrl: redis.url, collections: busyDefinitions(keptTask) };
    return { ...busy, ...(await startReplica({ ...settings, authenticate: busy.authenticate }, busy.auth)) };
  };
  const a = await start('a', 't5');
  const owner = await Browser.signedUp(a);
  const { id: organizationId } = await owner.call(a, 'organization/create', { name: 'Acme', slug: 'acme' });
  await a.fill('tasks', tooMany, (place) => ({ _id: `t${place}`, organization: organizationId }));
  await owner.call(a, 'organization/delete', { organizationId });
  await expect.poll(() => a.stored('tasks'), patience).toBeLessThan(tooMany - 3_000);

  await using b = await start('b');
  expect(b.stored('tasks')).toBeGreaterThan(3_000);
  expect((await ask(b, owner, counts)).data).toEqual(counted(0, 0));
  await a[Symbol.asyncDispose]();

  await expect.poll(() => ['tasks', pendingRemovalsCollection].map(b.stored), patience).toEqual([0, 0]);
});
