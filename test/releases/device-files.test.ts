/** The files of a device, between release 0.2.0 and today's client and server. */
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import type { Client } from '../../clients/client/api/types.ts';
import * as language from '../../definitions/language.ts';
import { openWorld } from '../world/present.ts';
import { presentProgram } from '../world/program.ts';
import { World } from '../world/world.ts';
import { loadRelease, type Release } from './in-world.ts';
import type { Version } from './tracker.ts';

let release: Release;
beforeAll(async () => {
  release = await loadRelease();
});
afterAll(() => release[Symbol.asyncDispose]());
beforeEach(openWorld);

const size = 1_500_000;

/** A device that has queued a photo. */
async function openAlbum(ofServer: Version, ofClient: Version) {
  const world = World.present;
  const { program, language: t } = ofServer === 'released' ? release : { program: presentProgram, language };
  const collections = t.defineCollections({ photos: t.collection('Photo', { image: t.attachment() }) });
  const proxy = world.openProxy((await world.openSite({ program, collections })).replicas);
  const device = await world.openDevice({ name: 'ann', server: proxy });
  const openTab = (of: Version) =>
    device.openTab({ sync: [{ collection: 'photos' }] }, of === 'released' ? release.client : undefined);
  const tab = openTab(ofClient);
  await tab.client.synced();
  device.line.limit(20_000);
  const bytes = Buffer.alloc(size, world.randomOf('photo').bytes(1_001));
  const { id } = await tab.client.files.add(new Blob([bytes]));
  await tab.client.execute(`mutation { upsertPhoto(photo: { image: "${id}" }) { __typename } }`);
  const hasPhoto = async ({ files }: Client) => bytes.equals(await files.bytes(id));
  return { proxy, line: device.line, tab, openTab, id, hasPhoto };
}

it.each([
  ['released', 'present', 'present'],
  ['released', 'present', 'released'],
  ['present', 'released', 'present'],
] as const)(
  'half transfers of the %s client go on in the %s client, at the %s server',
  async (first, second, ofServer) => {
    const { line, tab, openTab, id, hasPhoto } = await openAlbum(ofServer, first);
    await World.present.until(() => line.bytes.up > 700_000);
    tab.kill();
    const uploading = openTab(second);
    await uploading.client.synced();
    expect(await hasPhoto(uploading.client)).toBe(true);
    await uploading.client.files.evict(id);
    await uploading.close();

    const downloading = openTab(first);
    void hasPhoto(downloading.client);
    await World.present.until(() => line.bytes.down > 700_000);
    downloading.kill();

    expect(await hasPhoto(openTab(second).client)).toBe(true);
    expect(Math.max(line.bytes.up, line.bytes.down)).toBeLessThan(size + 300_000);
  },
);

it('V62: the client takes a whole file from the released server if a proxy drops the range', async () => {
  const { proxy, line, tab, id, hasPhoto } = await openAlbum('released', 'present');
  await tab.client.synced();
  await tab.client.files.evict(id);

  const fetched = hasPhoto(tab.client);
  await World.present.until(() => line.bytes.down > 200_000);
  proxy.behaviour = { caches: true };

  expect(await fetched).toBe(true);
});
