/** A first load on slow lines, and through reloads. */
import { beforeEach, expect, it } from 'vitest';
import { openWorld } from '../../../world/present.ts';
import { gzippedBytes, idOf, issues, loaded, openWorkspaces, scopeKinds, workspaces } from './workspaces.ts';

beforeEach(openWorld);

const rows = 3_000;
const rowBytes = gzippedBytes(rows);
const kinds = Object.entries(scopeKinds);

it.each(kinds)(
  'loads %s at 32 kbit/s with a cut each minute, in 1.5 times what its gzipped rows need',
  async (_, scope) => {
    const { device, openTab, expectInSync } = await openWorkspaces(rows);
    device.line.limit(4_000);
    device.line.delay(200);
    device.line.cutEvery(60_000);
    const begun = Date.now();

    const { client } = openTab(scope, workspaces);
    await client.synced();

    expect((Date.now() - begun) / (rowBytes / 4)).toBeLessThan(1.5);
    await expectInSync(client, rows, scope);
  },
);

it('is compressed, and tells its progress and then its time', async () => {
  const { openTab, traffic } = await openWorkspaces(rows);
  const { client } = openTab(issues, workspaces);
  const seen = [client.status.get()];
  client.status.subscribe(() => seen.push(client.status.get()));

  await client.synced();

  const steps = seen.flatMap(({ loading }) => (loading?.loaded ? loading : []));
  expect(traffic() / rowBytes).toBeLessThan(1.2);
  expect(new Set(steps.map(({ total }) => total))).toEqual(new Set([rows + 1]));
  expect(steps).toEqual([...steps].sort((one, other) => one.loaded - other.loaded));
  expect(steps.at(-1)?.loaded).toBe(rows + 1);
  expect(steps.length).toBeGreaterThan(20);
  expect(seen[0]?.lastSyncedAt).toBeUndefined();
  expect(client.status.get()).toMatchObject({ loading: undefined, lastSyncedAt: expect.closeTo(Date.now(), -3) });
});

it.each(['leave', 'kill', 'freeze'] as const)(
  'goes on after the tab has to %s at 80 percent, with later writes',
  async (end) => {
    const { device, openTab, traffic, edit, remove, expectInSync } = await openWorkspaces(rows);
    device.line.limit(100_000);
    const first = openTab(issues);
    await loaded(first.client, 0.8 * rows);
    first[end]();
    device.line.reset();
    await edit([1, 2, 3]);
    await remove(4);

    await expectInSync(openTab(issues).client, rows - 1);

    expect(traffic() / rowBytes).toBeLessThan(1.2);
  },
);

it.each(kinds)('a second tab takes over the load of %s, and both tabs show its progress', async (_, scope) => {
  const { device, openTab, traffic, expectInSync } = await openWorkspaces(rows);
  device.line.limit(100_000);
  const first = openTab(scope, workspaces).client;
  await loaded(first, 0.5 * rows);

  const second = openTab(scope, workspaces).client;
  await loaded(first, 0.9 * rows);

  expect(first.status.get().loading?.total).toBeCloseTo(rows, -2);
  await expectInSync(second, rows, scope);
  await expectInSync(first, rows, scope);
  expect(traffic() / rowBytes).toBeLessThan(1.25);
});

it('V1: shows no stored piece offline, but takes and sends writes', async () => {
  const { world, device, openTab, expectInSync } = await openWorkspaces(rows);
  device.line.limit(20_000);
  const first = openTab(issues);
  await loaded(first.client, 500);
  first.kill();
  device.goOffline();

  const { client } = openTab(issues);
  const created = await client.execute(
    'mutation { createIssue(issue: { workspace: "ours", rank: 1 }) { issue { rank } } }',
  );
  const read = await client.execute(`{ issue(id: "${idOf(0)}") { rank } }`);

  expect(created.data).toEqual({ createIssue: { issue: { rank: 1 } } });
  expect(read.errors?.[0]?.extensions?.code).toBe('NOT_SYNCED');
  expect(client.status.get()).toMatchObject({ isConnected: false, loading: { total: rows } });
  device.goOnline();
  device.line.limit(20_000);
  await world.until(() => client.status.get().waiting === 0);
  expect(client.status.get().loading?.loaded).toBeLessThan(rows / 2);
  await expectInSync(client, rows + 1);
});

it.each([403, 502, 'reset', 'hang'] as const)(
  'takes the socket if a firewall meets its request with %s',
  async (answer) => {
    const { world, site, device, openTab, expectInSync } = await openWorkspaces(200);
    const blocks = (body: unknown) => String(body).includes('TidelineSync');
    device.line.leadTo(world.openProxy(site.replicas, { firewall: { blocks, answer } }));

    const { client } = openTab(workspaces);
    await world.within(600_000, client.synced());
    client.sync(issues);

    await expectInSync(client, 200);
  },
);

it('moves lastSyncedAt on while the sync is idle, and keeps it offline and across a restart', async () => {
  const { world, device, openTab } = await openWorkspaces(1);
  const tab = openTab(issues);
  await world.pass(600_000);
  const hungAt = Date.now();
  await device.line.deadSpot(600_000);
  device.goOffline();
  tab.kill();

  const { client } = openTab(issues);
  await world.pass(1_000);

  expect(client.status.get().lastSyncedAt).toBeGreaterThan(hungAt - 180_000);
  expect(client.status.get().lastSyncedAt).toBeLessThanOrEqual(hungAt);
});

it('leaves no request behind if the body of an ended load never settles', async () => {
  const { world, device } = await openWorkspaces(1);
  let requests = 0;
  const endless = async (url: string, init: RequestInit) => {
    requests += 1;
    const response = await fetch(url, init);
    if (!String(init.body).includes('TidelineSync')) return response;
    const bytes = new Uint8Array(await response.arrayBuffer());
    return new Response(new ReadableStream({ start: (body) => body.enqueue(bytes) }), response);
  };
  await device.openTab({ sync: [issues], fetch: endless }).client.synced();
  requests = 0;

  await world.pass(60_000);

  expect(requests).toBe(0);
});
