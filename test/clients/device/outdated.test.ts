/** Queued mutations that a deploy has made invalid. */
import { expect, it } from 'vitest';
import { collection, defineCollections, reference, signedIn, string } from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';

const access = { read: signedIn, create: signedIn, update: signedIn };
const checks = collection('Check', { job: reference('jobs', { mustExist: true }) }, { access });
const first = defineCollections({ checks, jobs: collection('Job', { title: string(), floor: string() }, { access }) });
const second = defineCollections({ checks, jobs: collection('Job', { title: string() }, { access }) });

const sync = [{ collection: 'jobs' }, { collection: 'checks' }] as const;
const addJob = (selection: string) =>
  `mutation AddJob($job: JobInput!) { upsertJob(job: $job) { job { ${selection} } } }`;
const addCheck = 'mutation ($job: ID!) { upsertCheck(check: { job: $job }) { __typename } }';

it.each([
  { where: 'variables', selection: '_id', job: { title: 'Pump', floor: '2' }, code: 'BAD_USER_INPUT' },
  { where: 'selection', selection: '_id floor', job: { title: 'Pump' }, code: 'GRAPHQL_VALIDATION_FAILED' },
])('hands back whole one with a removed field in its $where, for a retry', async ({ selection, job, code }) => {
  await using site = await createTestSite({ collections: first });
  const device = await site.user('ann').device({ sync });
  await device.goOffline();
  const { data } = await device.execute(addJob(selection), { job });
  await device.execute(addCheck, { job: Object(data).upsertJob.job._id });
  await device.execute(addJob('_id'), { job: { title: 'Valve' } });

  await site.deploy(second);
  await device.goOnline();
  await device.restart();
  await device.synced();

  const [outdated, dependent] = device.client.status.get().refused;
  expect(outdated).toMatchObject({
    ...{ document: addJob(selection), operationName: 'AddJob', variables: { job } },
    error: { code, message: expect.stringContaining('floor') },
  });
  expect((await outdated?.retry())?.errors?.[0]?.message).toContain('floor');
  expect(device.client.status.get().refused).toHaveLength(2);

  await outdated?.retry({ job: { title: 'Pump' } }, addJob('_id'));
  await dependent?.retry();
  await device.synced();

  expect(device.client.status.get().refused).toEqual([]);
  expect((await site.admin.execute('{ jobs { totalCount } checks { nodes { job { title } } } }')).data).toEqual({
    jobs: { totalCount: 2 },
    checks: { nodes: [{ job: { title: 'Pump' } }] },
  });
});

it('tells an updated app that starts offline to go online once', async () => {
  await using site = await createTestSite({ collections: second });
  const device = await site.user('ann').device({ sync });
  await device.goOffline();
  await site.deploy(first);
  const job = { floor: '2' };

  for (const result of [
    await device.execute('{ jobs { nodes { floor } } }'),
    await device.execute(addJob('_id'), { job }),
  ])
    expect(result.errors?.[0]?.message).toMatch(/floor.*go online once/s);
  await device.goOnline();

  expect((await device.execute(addJob('floor'), { job })).data).toEqual({ upsertJob: { job } });
});
