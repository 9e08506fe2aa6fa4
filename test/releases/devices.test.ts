/** The device client and the server of the previous release work with those of today. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Client } from '../../clients/client/api/types.ts';
import { blockSyncAt } from '../clients/device/deploys/faults.ts';
import { refusals } from '../clients/device/shop.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import type { Device } from '../world/device.ts';
import { openWorld, pass, settled } from '../world/present.ts';
import { World } from '../world/world.ts';
import { loadRelease, type Release } from './in-world.ts';
import { openTracker, today, vote } from './tracker.ts';

/** A manifest and a few changes. The issues take over 100 kB, even if compressed. */
const returnBytes = 25_000;

const crossings = [
  ['released', 'present'],
  ['present', 'released'],
] as const;

/** Stops the line once some of the rows have come. */
async function loadPartly({ line }: Device, client: Client): Promise<void> {
  line.limit(100_000);
  await new Promise<void>((begun) => client.status.subscribe(() => client.status.get().loading?.loaded && begun()));
  await line.freezeAfter(5_000);
  expect(client.status.get().loading).toBeDefined();
}

async function expectNoPieces({ storage }: Device): Promise<void> {
  const keys = [...(await storage.read('')).keys()];
  expect(keys.filter((key) => / load\b/.test(key))).toEqual([]);
}

let release: Release;
beforeAll(async () => {
  release = await loadRelease();
});
afterAll(() => release[Symbol.asyncDispose]());
beforeEach(openWorld);

describe.each(crossings)('the %s client at the %s server', (ofClient, ofServer) => {
  it.each(['all', 'only trusted'])('loads, writes, adds a scope and returns, with %s documents', async (allowed) => {
    await using folder = await temporaryFolder();
    const TRUSTED_DOCUMENTS = join(folder.path, 'manifest.json');
    await writeFile(TRUSTED_DOCUMENTS, JSON.stringify({ vote }));
    const trusting = { TRUSTED_DOCUMENTS, TRUSTED_DOCUMENTS_ONLY: 'true', TRUSTED_COLLECTIONS: 'issues,drafts' };
    const tracker = await openTracker(release, ofServer, allowed === 'all' ? {} : trusting);
    const { device } = tracker;
    const tab = tracker.openTab(ofClient);
    await tracker.expectInSync(tab.client, 0);

    await tab.client.execute(vote);
    await tracker.edit();
    tab.client.sync({ collection: 'drafts' });
    await tracker.expectInSync(tab.client, 1, 'drafts');

    device.goOffline();
    await tab.client.execute(vote);
    tab.kill();
    await tracker.edit();
    device.goOnline();
    const before = device.line.bytes.down;
    await tracker.expectInSync(tracker.openTab(ofClient).client, 2);
    expect(device.line.bytes.down - before).toBeLessThan(returnBytes);
  });
});

it.each(crossings)(
  'the %s client counts by key offline, and uploads a file, at the %s server',
  async (ofClient, ofServer) => {
    const world = World.present;
    const { program, language: t } = ofServer === 'released' ? release : today;
    const shops = t.collection('Shop', { stock: t.mapOf(t.counter()), photo: t.attachment() });
    const server = (await world.openSite({ program, collections: t.defineCollections({ shops }) })).at(0);
    await server.run('mutation { upsertShop(shop: { _id: "s" }) { __typename } }');
    const device = await world.openDevice({ name: 'ann', server });
    const { client } = device.openTab(
      { sync: [{ collection: 'shops' }] },
      ofClient === 'released' ? release.client : undefined,
    );
    await client.synced();
    device.goOffline();
    const { id } = await client.files.add(new Blob(['a photo']));

    const edit = `updateShop(id: "s", increment: { stock: { jam: 2 } }, set: { photo: "${id}" })`;
    const { data } = await client.execute(`mutation { ${edit} { shop { stock } } }`);
    device.goOnline();
    await world.within(60_000, client.synced());

    expect(data).toEqual({ updateShop: { shop: { stock: { jam: 2 } } } });
    expect(await server.run('{ shop(id: "s") { stock photo { size } } }')).toEqual({
      shop: { stock: { jam: 2 }, photo: { size: 7 } },
    });
  },
);

describe.each(['released', 'present'] as const)('the %s client', (ofClient) => {
  it('follows a rolling deploy and its rollback, and adds scopes while the replicas differ', async () => {
    const tracker = await openTracker(release, 'released');
    const { client } = tracker.openTab(ofClient);
    await client.synced();
    let votes = 0;

    for (const version of ['present', 'released'] as const) {
      for (const replica of [0, 1]) {
        await Promise.all([tracker.restart(replica, version), client.execute(vote)]);
        votes += 1;
        const drafts = client.sync({ collection: 'drafts' });
        await tracker.edit();
        await tracker.expectInSync(client, votes, 'drafts');
        await drafts.evict();
        await tracker.expectInSync(client, votes);
      }
    }
  });

  it('keeps its rows over the upgrade of the servers', async () => {
    const tracker = await openTracker(release, 'released');
    const { line } = tracker.device;
    const { client } = tracker.openTab(ofClient);
    await client.synced();
    await settled();
    const before = line.bytes.down;

    await tracker.deploy('present');
    await tracker.edit();

    await tracker.expectInSync(client, 0);
    expect(line.bytes.down - before).toBeLessThan(returnBytes);
  });

  it.each([0, 1])('makes its first load while only replica %i is upgraded', async (replica) => {
    const tracker = await openTracker(release, 'released');
    await tracker.restart(replica, 'present');

    await tracker.expectInSync(tracker.openTab(ofClient).client, 0);
  });

  it.each(crossings)('begins a load at the %s server, and ends it at the %s server', async (first, second) => {
    // A site that the present server has begun is in a format that the released one does not read.
    const tracker = await openTracker(release, 'released');
    if (first === 'present') await tracker.deploy(first);
    const { client } = tracker.openTab(ofClient);
    await loadPartly(tracker.device, client);

    tracker.device.goOffline();
    await tracker.edit();
    await tracker.deploy(second);
    tracker.device.goOnline();

    await tracker.expectInSync(client, 0);
    await expectNoPieces(tracker.device);
  });
});

describe.each(crossings)('a store of the %s client', (writer, reader) => {
  it.each(['released', 'present'] as const)(
    `opens in the ${reader} client with its rows and unsent writes, and resumes at the %s server`,
    async (ofServer) => {
      const tracker = await openTracker(release, 'released');
      const { device } = tracker;
      const former = tracker.openTab(writer);
      former.client.sync({ collection: 'drafts' });
      await tracker.expectInSync(former.client, 0);
      // The first vote counts, but its answer is lost.
      device.line.freeze('answers');
      await former.client.execute(vote);
      await pass(1_000);
      device.goOffline();
      await former.client.execute(vote);
      former.kill();
      await tracker.deploy(ofServer);
      await tracker.edit();

      const { client } = tracker.openTab(reader);
      const { data } = await client.execute('{ issue(id: "i0") { votes } drafts { totalCount } }');
      expect(data).toEqual({ issue: { votes: 2 }, drafts: { totalCount: 200 } });

      const before = device.line.bytes.down;
      device.goOnline();
      await tracker.expectInSync(client, 2);
      expect(device.line.bytes.down - before).toBeLessThan(returnBytes);
    },
  );

  it(`serves a tab of the ${reader} client too, which opens in the middle of a load`, async () => {
    const tracker = await openTracker(release, 'present');
    const first = tracker.openTab(writer);
    await loadPartly(tracker.device, first.client);

    const second = tracker.openTab(reader);
    tracker.device.line.heal();
    await tracker.expectInSync(second.client, 0);
    for (const { client } of [first, second]) await client.execute(vote);
    await tracker.edit();
    for (const { client } of [first, second]) await tracker.expectInSync(client, 2);
    second.kill();
    await tracker.edit();

    await tracker.expectInSync(first.client, 2);
    await expectNoPieces(tracker.device);
  });
});

describe.each(['released', 'present'] as const)('the %s server', (of) => {
  it.each([true, false])("V39: hands a released client's vote back only if it is lost (%s)", async (isLost) => {
    const { site, proxy, device, openTab, deploy } = await openTracker(release, 'present');
    const former = openTab('released');
    await former.client.synced();
    const before = await site.backup();
    blockSyncAt(proxy, device);
    await former.client.execute(vote);
    await pass(10_000);
    former.kill();
    await site.restore(isLost ? before : await site.backup());
    await settled();
    await deploy(of);
    proxy.behaviour = {};

    const { client } = openTab('present');
    await client.synced();

    expect(refusals(client)).toEqual(isLost ? ['IDEMPOTENCY_EXPIRED'] : []);
    const { data } = await client.execute('{ issue(id: "i0") { votes } }');
    expect(data).toEqual({ issue: { votes: isLost ? 0 : 1 } });
  });
});
