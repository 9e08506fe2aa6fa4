/** Files on slow lines, behind proxies and behind firewalls. */
import type { IncomingMessage } from 'node:http';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { answerFetch } from '../../../../server/http/fetch.ts';
import { bearer } from '../../../server/identity/tokens.ts';
import type { Device } from '../../../world/device.ts';
import { World } from '../../../world/world.ts';
import { expel } from '../site.ts';
import { app, hashOf, imagesAt, jobAt, photoOf, setJob, snap, withFiles } from './crew.ts';
import { downloadedBy, hashAt, openScene, uploadedBy } from './scene.ts';

let world: World;
beforeEach(async () => {
  world = await World.open();
});
afterEach(() => world[Symbol.asyncDispose]());

const size = 800_000;
const bytesPerSecond = 4_000;
const bareMilliseconds = (1_000 * size) / bytesPerSecond;

function slowDown({ line }: Device): void {
  line.limit(bytesPerSecond);
  line.delay(400);
  line.cutEvery(60_000);
}

const isUpload = (_: Buffer, { method }: IncomingMessage) => method === 'PATCH';

describe.each([
  { way: 'a proxy that streams', behaviour: {}, hasStreams: true },
  {
    way: 'a proxy that buffers and caches',
    behaviour: { buffersRequests: true, buffersResponses: true, caches: true },
    hasStreams: true,
  },
  { way: 'the fetch of React Native', behaviour: {}, hasStreams: false },
])('at 32 kbit/s with a cut each minute, through $way', ({ behaviour, hasStreams }) => {
  it('an upload arrives with little sent twice', async () => {
    const { server, device, client } = await openScene(behaviour, { hasStreams });
    const blob = photoOf(size);
    slowDown(device);

    const id = await snap(client, 'job', blob);
    await world.within(2 * bareMilliseconds, client.synced());

    expect(await imagesAt(server, 'job')).toMatchObject([{ id, sha256: await hashOf(blob) }]);
    expect(device.line.bytes.up).toBeLessThan(1.25 * size);
  });

  it('a download arrives with little sent twice', async () => {
    const { device, client, share } = await openScene(behaviour, { hasStreams, replicas: 2 });
    const blob = photoOf(size);
    const id = await share(blob);
    slowDown(device);

    expect(await world.within(2 * bareMilliseconds, hashAt(client, id))).toBe(await hashOf(blob));
    expect(device.line.bytes.down).toBeLessThan(1.25 * size);
  });
});

describe('on a slow line', () => {
  it('an upload never begins anew because a load balancer chooses among three replicas at random', async () => {
    const { site, server, proxy, device, client } = await openScene({}, { replicas: 3 });
    const random = world.randomOf('balancer');
    proxy.upstream.leadTo(...Array.from(random.bytes(999), (byte) => site.at(byte % 3)));
    slowDown(device);

    const id = await snap(client, 'job', photoOf(size));
    await world.within(6 * bareMilliseconds, client.synced());
    await world.settled();

    expect(await imagesAt(server, 'job')).toMatchObject([{ id }]);
  });

  it('a download goes on within a chunk after a kill', async () => {
    const { device, tab, client, share } = await openScene();
    const blob = photoOf(size);
    const id = await share(blob);
    slowDown(device);
    void client.files.get(id);
    await world.until(() => downloadedBy(client) > 400_000);

    tab.kill();
    device.line.heal();

    expect(await hashAt(device.openTab(app).client, id)).toBe(await hashOf(blob));
    expect(device.line.bytes.down).toBeLessThan(1.1 * size);
  });

  it('half a chunk leaves with the right to its file', async () => {
    const { server, member, device, client, share } = await openScene();
    await share(photoOf(size));
    slowDown(device);
    client.sync({ collection: 'photos', files: true });
    await world.until(() => downloadedBy(client) > 50_000);

    await expel(server, 'board', member);
    await world.pass(30_000);

    expect([...(await device.storage.read('')).keys()].filter((key) => /file (chunk|entry)/.test(key))).toEqual([]);
  });

  it('a mutation passes the transfers, and the status stays healthy', async () => {
    const { server, device, client, share } = await openScene();
    for (let count = 0; count < 3; count += 1) await share(photoOf(size));
    slowDown(device);
    for (const { id } of await imagesAt(server, 'job')) void client.files.get(String(id));
    await snap(client, 'job', photoOf(size));
    const states = new Set<unknown>();
    client.status.subscribe(() => states.add(client.status.get().error ?? client.status.get().isConnected));
    await world.pass(30_000);

    await client.execute(setJob, { job: 'other', set: { title: 'passed' } });
    await world.pass(5_000);

    expect(await jobAt(server, 'other')).toMatchObject({ title: 'passed' });
    expect([...states]).toEqual([true]);
  });

  it.for([8_000, 45_000, 200_000])('both directions go on soon after a dead spot of %i ms', async (milliseconds) => {
    const { device, client, share } = await openScene();
    await share(photoOf(size));
    device.line.limit(50_000);
    client.sync({ collection: 'photos', files: true });
    await snap(client, 'job', photoOf(size));
    await world.pass(3_000);

    await device.line.deadSpot(milliseconds);
    const { up, down } = device.line.bytes;
    await world.pass(5_000);

    expect(device.line.bytes.up - up).toBeGreaterThan(15_000);
    expect(device.line.bytes.down - down).toBeGreaterThan(15_000);
    await world.within(30_000, client.synced());
    expect(client.status.get().refused).toEqual([]);
  });

  it('an upload follows a line that has been fast', async () => {
    const { device, client } = await openScene({ buffersRequests: true });
    await snap(client, 'job', photoOf(size));
    await device.line.freezeAfter(20_000);

    device.line.reopen();
    slowDown(device);
    await world.within(2 * bareMilliseconds, client.synced());

    expect(client.status.get().refused).toEqual([]);
  });
});

describe('behind a proxy', () => {
  it.for([413, 403, 'reset'] as const)('an upload arrives although bodies above 8 KiB get %s', async (answer) => {
    const { server, device, client } = await openScene({
      firewall: { blocks: ({ length }) => length > 8_192, answer },
    });

    const id = await snap(client, 'job', photoOf(300_000));
    await client.synced();

    expect(await imagesAt(server, 'job')).toMatchObject([{ id }]);
    expect(device.line.bytes.up).toBeLessThan(1.5 * 300_000);
  });

  it("no answer about a user's file is cached", async () => {
    const paths = new Set<string>();
    const blocks = (_: Buffer, { url = '' }: IncomingMessage) => !paths.add(url);
    const { proxy, member, client } = await openScene({ caches: true, firewall: { blocks, answer: 403 } });
    const id = await snap(client, 'job', photoOf(100));
    await client.synced();

    for (const path of [...paths, '/attachments', `/attachments/${id}`].filter((one) => one.includes('attachments')))
      for (const headers of [bearer(member.token), {}]) await (await fetch(proxy.url + path, { headers })).text();

    expect(proxy.counts.cached).toBe(0);
  });

  it('the page of a captive portal is no file', async () => {
    const { proxy, client, share } = await openScene();
    const id = await share(photoOf(100));

    proxy.behaviour = { firewall: { blocks: () => true, answer: 200 } };

    await expect(client.files.get(id)).rejects.toMatchObject({ code: 'NOT_FOUND' });
  });

  it('files pass a route that has only fetch', async () => {
    const { server, device, tab } = await openScene();
    await tab.close();
    const route = answerFetch(server.tideline.handler);
    const { client } = device.openTab({ ...app, fetch: (url, init) => route(new Request(url, init)) });
    const blob = photoOf(size);

    const id = await snap(client, 'job', blob);
    await world.within(60_000, client.synced());
    await client.files.evict(id);

    expect(await hashAt(client, id)).toBe(await hashOf(blob));
  });
});

describe.each([404, 502, 'reset', 'hang'] as const)('a firewall that answers %s', (answer) => {
  it.for([
    { what: 'the pieces', blocks: isUpload },
    { what: 'all requests', blocks: (_: Buffer, { url }: IncomingMessage) => url?.startsWith('/attachments') === true },
  ])('to $what of an upload gets its mutation refused, and the file stays', async ({ blocks }) => {
    const { server, proxy, client } = await openScene({ firewall: { blocks, answer } });
    const blob = photoOf(50_000);
    const id = await snap(client, 'job', blob);
    await client.execute(setJob, { job: 'job', set: { title: 'later' } });

    await world.pass(50_000);
    expect(client.status.get()).toMatchObject({
      waiting: 2,
      error: { message: expect.stringContaining('/attachments') },
    });
    await world.within(400_000, client.synced());

    const { refused, error } = client.status.get();
    expect([refused, error]).toMatchObject([[{ error: { code: 'REQUEST_BLOCKED' }, files: [id] }], undefined]);
    expect(await jobAt(server, 'job')).toMatchObject({ title: 'later' });
    proxy.behaviour = {};
    await refused[0]?.retry();
    await client.synced();
    expect(await imagesAt(server, 'job')).toMatchObject([{ id, sha256: await hashOf(blob) }]);
  });

  it('to everything gets nothing refused', async () => {
    const { server, proxy, device, client } = await openScene();
    device.line.limit(50_000);
    const id = await snap(client, 'job', photoOf(size));
    await world.until(() => uploadedBy(client) > 0);

    proxy.behaviour = { firewall: { blocks: () => true, answer } };
    await world.pass(300_000);
    expect(client.status.get()).not.toMatchObject({ isConnected: true, error: undefined });
    proxy.behaviour = {};
    await client.synced();

    expect(await imagesAt(server, 'job')).toMatchObject([{ id }]);
  });

  it('to one download holds up no other, and shows in the status', async () => {
    const { proxy, device, tab, share } = await openScene();
    const blocked = await share(photoOf(100));
    const passing = await share(photoOf(100));
    await tab.close();
    proxy.behaviour = { firewall: { blocks: (_, { url }) => url?.includes(blocked) === true, answer } };

    const { client } = device.openTab(withFiles);
    await world.within(400_000, client.synced());

    expect(await client.files.state(passing)).toBe('SYNCED');
    expect(client.files.status.get().error).toMatchObject({ code: 'REQUEST_BLOCKED' });
    proxy.behaviour = {};
    await world.pass(61_000);
    expect([await client.files.state(blocked), client.files.status.get().error]).toEqual(['SYNCED', undefined]);
  });
});
