/** A change of scopes costs its difference, and holds up no other scope. */
import { beforeEach, expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { openWorld } from '../../../world/present.ts';
import { gzippedBytes, idOf, issues, loaded, openWorkspaces, ranks, vote, workspaces } from './workspaces.ts';

beforeEach(openWorld);

const below = (rank: number) => ({ ...issues, where: { rank: { lt: rank } } });
const listed = (from: number, to: number) => ({ ...issues, where: { _id: { in: ranks(from, to).map(idOf) } } });

const fromDevice = (data: object) => ({ data, extensions: { source: 'device' } });
const votesOf = (client: Client, rank: number) => client.execute(`{ issue(id: "${idOf(rank)}") { votes } }`);

it('adds and evicts a scope on the same socket, without sending the other scopes again', async () => {
  const { device, openTab, costOf, expectInSync } = await openWorkspaces(1_000);
  const large = listed(0, 900);
  const { client } = openTab(large);
  await client.synced();

  const cost = await costOf(async () => {
    const added = client.sync(listed(900, 905));
    await expectInSync(client, 5, listed(900, 905));
    await added.evict();
    await expectInSync(client, 900, large);
  });

  expect(cost).toBeLessThan(JSON.stringify(large).length / 2);
  expect(device.line.webSockets).toBe(1);
  expect((await votesOf(client, 900)).extensions.source).toBe('server');
});

it('shows edits, confirms writes and loads a small scope while a large scope loads', async () => {
  const { world, device, openTab, upsert, edit, remove, expectInSync } = await openWorkspaces(3_000);
  const { client } = openTab(below(5));
  await client.synced();
  device.line.limit(8_000);
  client.sync(issues);
  await loaded(client, 300);

  client.sync(workspaces);
  await client.execute(vote, { id: idOf(1) }, { waitFor: 'device' });
  await upsert('issues', [{ _id: idOf(2), votes: 7 }]);
  await edit(ranks(100, 300));
  await remove(400);
  await world.pass(5_000);

  expect(await votesOf(client, 2)).toEqual(fromDevice({ issue: { votes: 7 } }));
  expect(await client.execute('{ workspaces { totalCount } }')).toEqual(fromDevice({ workspaces: { totalCount: 1 } }));
  expect(client.status.get()).toMatchObject({ waiting: 0, loading: { total: 3_000 } });
  await expectInSync(client, 2_999);
  expect(await votesOf(client, 1)).toEqual(fromDevice({ issue: { votes: 1 } }));
  expect(device.line.webSockets).toBe(1);
});

it.each(['before', 'after'])('widens a scope for its difference, if the app evicts the former %s', async (when) => {
  const { openTab, costOf, expectInSync } = await openWorkspaces(1_000);
  const { client } = openTab();
  const former = client.sync(below(900));
  await client.synced();

  const cost = await costOf(async () => {
    if (when === 'before') await former.evict();
    client.sync(below(901));
    await former.evict();
    await expectInSync(client, 901, below(901));
  });

  expect(cost).toBeLessThan(0.06 * gzippedBytes(900));
});

it('keeps a declared scope until its successor has loaded its difference', async () => {
  const { openTab, edit, costOf, expectInSync } = await openWorkspaces(1_000);
  const former = openTab(below(900), workspaces);
  await former.client.synced();
  await former.close();
  await edit([3]);
  const sources = new Set();

  const cost = await costOf(async () => {
    const { client } = openTab(below(903), workspaces);
    client.watch(`{ issue(id: "${idOf(3)}") { text } }`, {}, ({ extensions }) => sources.add(extensions.source));
    await expectInSync(client, 903, below(903));
  });

  expect([...sources]).toEqual(['device']);
  expect(cost).toBeLessThan(0.06 * gzippedBytes(900));
});

it('resumes an added scope after a kill, and deletes the pieces of an evicted scope', async () => {
  const { device, openTab, traffic, expectInSync } = await openWorkspaces(2_000);
  const first = openTab(below(5));
  await first.client.synced();
  device.line.limit(50_000);
  first.client.sync(issues);
  await loaded(first.client, 1_000);
  first.kill();

  const { client } = openTab(below(5));
  await loaded(client, 1_500);
  await client.sync(issues).evict();

  await expectInSync(client, 5, below(5));
  expect(traffic()).toBeLessThan(gzippedBytes(2_000));
});

it('adds many scopes at once, of which one is refused', async () => {
  const { world, device, openTab } = await openWorkspaces(100);
  const { client } = openTab(workspaces);
  await client.synced();

  for (const rank of ranks(0, 40)) client.sync(rank === 20 ? { collection: 'isues' } : listed(rank, rank + 1));
  await world.settled();

  const answers = await Promise.all(ranks(0, 40).map((rank) => votesOf(client, rank)));
  expect(answers.flatMap(({ extensions }, rank) => (extensions.source === 'server' ? rank : []))).toEqual([20]);
  expect(client.status.get()).toMatchObject({
    loading: undefined,
    error: { message: expect.stringContaining('isues') },
  });
  expect(device.line.webSockets).toBe(1);
});
