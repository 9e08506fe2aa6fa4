/** A page whose second chunk comes late, or not at all. */
import { beforeAll, expect, it } from 'vitest';
import type { Result } from '../../../clients/client/api/types.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import type { ClientBundle } from '../../world/device.ts';
import { bundle } from '../../world/platform/bundles.ts';
import { World } from '../../world/world.ts';
import { asAdmin, upsert } from '../adapters/members.ts';
import collections from './files/collections.ts';
import { addPhoto, app, hashOf, photoOf, setJob, snap, withFiles } from './files/crew.ts';

const titles = '{ jobs { nodes { title photos { nodes { image { id } } } } } }';
const job = (title: string, ...images: string[]) => ({
  jobs: { nodes: [{ title, photos: { nodes: images.map((id) => ({ image: { id } })) } }] },
});
const failure = { code: 'NOT_SYNCED', message: expect.stringContaining('could not load its code') };

let gated: ClientBundle;

beforeAll(async () => {
  const call = "import('./chunks/second-chunk.ts')";
  gated = await bundle('./clients/client/early.ts', ['client/early.ts', call, `fetchChunk().then(() => ${call})`]);
});

async function openCrew(world: World, options = app) {
  const site = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  const server = site.at(0);
  await upsert(server, 'boards', { _id: 'crew' });
  await upsert(server, 'memberships', { board: 'crew', user: 'ann' });
  await upsert(server, 'jobs', { _id: 'pump', board: 'crew', title: 'new' });
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server });
  const first = device.openTab(options);
  await first.client.execute(titles);
  await first.client.synced();
  const chunk: { state: 'late' | 'missing' | 'served' } = { state: 'missing' };
  const fetchChunk = async () => {
    if (chunk.state === 'late') await world.until(() => chunk.state !== 'late');
    if (chunk.state === 'missing') throw new TypeError('Failed to fetch');
  };
  const reload = async (state: typeof chunk.state) => {
    await first.close();
    chunk.state = state;
    return device.openTab(options, (globals) => gated({ ...globals, fetchChunk })).client;
  };
  return { server, device, first: first.client, chunk, reload };
}

it.each([
  ['late', 'scopes', app],
  ['missing', 'scopes', app],
  ['late', 'autoSync', { autoSync: true }],
  ['missing', 'autoSync', { autoSync: true }],
] as const)('reads, writes and sends while the chunk is %s, with %s, and then syncs', async (state, _, options) => {
  await using world = await World.open();
  const { server, device, chunk, reload } = await openCrew(world, options);
  device.goOffline();
  const client = await reload(state);

  await client.execute(setJob, { job: 'pump', set: { title: 'mine' } });
  expect(await client.execute(titles)).toEqual({ data: job('mine'), extensions: { source: 'device' } });
  await world.pass(100);
  expect(client.status.get().loading).toBeUndefined();
  device.goOnline();
  await world.pass(10_000);
  expect(await asAdmin(server, titles)).toEqual(job('mine'));
  const other = await world.within(20_000, client.execute('{ boards { nodes { _id } } }'));
  expect(other.data).toEqual({ boards: { nodes: [{ _id: 'crew' }] } });

  await upsert(server, 'jobs', { _id: 'pump', title: 'theirs' });
  chunk.state = 'served';
  await world.pass(10_000);
  expect((await client.execute(titles)).data).toEqual(job('theirs'));
  expect(client.status.get()).toMatchObject({ waiting: 0, error: undefined });
  expect(world.errors).toEqual([]);
});

it('names the missing chunk in each call that needs it', async () => {
  await using world = await World.open();
  const { first, reload } = await openCrew(world, { autoSync: true });
  const { id } = await first.files.add(photoOf(100));
  const client = await reload('missing');

  await expect(client.synced()).rejects.toMatchObject(failure);
  await expect(client.preload('{ boards { nodes { _id } } }')).rejects.toMatchObject(failure);
  await expect(client.files.get(id)).rejects.toMatchObject(failure);
  await expect(client.files.add(photoOf(100))).rejects.toMatchObject(failure);
  expect((await client.execute(addPhoto, { job: 'pump', image: id })).errors?.[0]?.message).toEqual(failure.message);
  await world.pass(1_000);
  expect(client.status.get()).toMatchObject({ error: failure, waiting: 0 });
  await client.close();
});

it('keeps stored files, and holds back the mutations from an unsent file on, until the chunk comes', async () => {
  await using world = await World.open();
  const { server, device, first, chunk, reload } = await openCrew(world, withFiles);
  const photo = photoOf(1_000);
  const sent = await snap(first, 'pump', photo);
  await first.synced();
  device.goOffline();
  const unsent = await snap(first, 'pump', photoOf(1_000));
  await first.execute(setJob, { job: 'pump', set: { status: 'DONE' } });
  const client = await reload('missing');
  device.goOnline();
  await world.pass(30_000);
  expect(client.status.get()).toMatchObject({ waiting: 2, refused: [] });

  device.goOffline();
  chunk.state = 'served';
  await world.pass(10_000);
  expect(await hashOf(await client.files.get(sent))).toBe(await hashOf(photo));
  device.goOnline();
  await client.synced();
  expect(JSON.stringify(await asAdmin(server, titles))).toContain(unsent);
  expect(client.status.get()).toMatchObject({ waiting: 0, refused: [], error: undefined });
});

const counted = '{ jobsAggregate { groups { count } } }';
const oneJob = { data: { jobsAggregate: { groups: [{ count: 1 }] } }, extensions: { source: 'device' } };

it('answers an aggregate offline once the chunk is here, with no error before', async () => {
  await using world = await World.open();
  const { device, chunk, reload } = await openCrew(world);
  device.goOffline();
  const client = await reload('late');
  const results: unknown[] = [];
  client.watch(counted, {}, (result) => results.push(result));
  const answer = client.execute(counted);
  await world.pass(2_000);
  chunk.state = 'served';

  expect(await answer).toEqual(oneJob);
  await world.pass(10_000);
  expect(results).toEqual([oneJob]);
});

it('leaves aggregates and validation to the server while the chunk is missing', async () => {
  await using world = await World.open();
  const { reload } = await openCrew(world);
  const client = await reload('missing');

  expect(await client.execute(counted)).toMatchObject({ ...oneJob, extensions: { source: 'server' } });
  for (const invalid of ['{ jobs { nodes { titel } } }', '{ jobs { ...A } } fragment A on Nothing { ...A }'])
    expect((await client.execute(invalid)).errors?.[0]?.extensions?.code).toBe('GRAPHQL_VALIDATION_FAILED');
});

it('when the chunk comes, an invalid watch gets its error, and a valid one hears nothing', async () => {
  await using world = await World.open();
  const { chunk, reload } = await openCrew(world);
  const client = await reload('late');
  const valid: Result[] = [];
  const invalid: Result[] = [];
  client.watch('subscription { jobs { initial nodes { title } } }', {}, (result) => valid.push(result));
  client.watch('query ($unused: Int) { jobs { nodes { title } } }', {}, (result) => invalid.push(result));
  await world.pass(1_000);
  chunk.state = 'served';
  await world.pass(10_000);

  expect(valid).toHaveLength(1);
  expect(invalid.at(-1)?.errors?.[0]?.message).toContain('$unused');
});

it('a watch that needs the server names the missing chunk, and is live once that comes', async () => {
  await using world = await World.open();
  const { chunk, reload } = await openCrew(world, { sync: [{ collection: 'jobs' }] });
  const client = await reload('missing');
  const results: Result[] = [];
  client.watch('{ memberships { nodes { user } } }', {}, (result) => results.push(result));
  await world.pass(1_000);
  expect(results).toMatchObject([{ errors: [{ message: failure.message }] }]);

  chunk.state = 'served';
  await world.pass(15_000);
  expect(results.at(-1)).toMatchObject({ data: { memberships: {} }, extensions: { source: 'server' } });
  expect(world.errors).toEqual([]);
});
