/** Photos that are taken offline in Chromium, and arrive through a connection that is cut again and again. */
import { strictEqual } from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { openBrowser } from '../../test/browser/browser.ts';
import { startProxy } from '../../test/servers/proxy.ts';
import { root, Tideline } from '../app/tideline.ts';
import type { Compiled } from '../children.ts';
import { serveBundle } from './bundle.ts';

export interface PhotoFigures {
  /** All that the page has sent, with headers and mutations, as a share of the photos. */
  readonly sentShare: number;
  readonly cuts: number;
  readonly addMilliseconds: number;
  /** The tab's heap and buffers after a collection: with a tenth of the photos, with all, and the most while they leave. */
  readonly memoryBytes: { readonly few: number; readonly all: number; readonly sending: number };
}

export const photoBytes = 3_000_000;

/** No multiple of a photo or a chunk, so the cuts fall everywhere. */
export const bytesBetweenCuts = 7_300_000;

export async function measurePhotos(compiled: Compiled, folder: string, photos: number): Promise<PhotoFigures> {
  const collections = join(root, 'test/clients/device/files/collections.ts');
  await using server = await Tideline.start(compiled, folder, {
    COLLECTIONS: collections,
    CORS_ORIGINS: 'http://127.0.0.1:*',
  });
  await server.load({
    boards: () => [{ _id: 'board' }],
    memberships: () => [{ _id: 'ann', board: 'board', user: 'ann' }],
    jobs: () => [{ _id: 'job', board: 'board' }],
  });
  await using link = await startProxy({ port: Number(new URL(server.url).port) });
  using bundle = await serveBundle('test/clients/device/bench/photos-page.ts');
  await using browser = await openBrowser();
  const page = await browser.context.newPage();
  const url = `http://127.0.0.1:${link.port}/graphql`;
  await page.goto(`${bundle.url}/?${new URLSearchParams({ url, token: await server.tokenOf('ann') })}`);
  const session = await browser.context.newCDPSession(page);
  const memory = async () => {
    await session.send('HeapProfiler.collectGarbage');
    const { usedSize, backingStorageSize } = await session.send('Runtime.getHeapUsage');
    return usedSize + backingStorageSize;
  };
  await page.evaluate('client.synced()');
  link.cut();

  let [few, addMilliseconds] = [0, 0];
  for (let count = 1; count <= photos; count += 1) {
    const begun = performance.now();
    await page.evaluate(`takePhoto(${photoBytes})`);
    addMilliseconds += (performance.now() - begun) / photos;
    if (count === Math.ceil(photos / 10)) few = await memory();
  }
  const [all, before] = [await memory(), link.asked];

  let [cuts, sending] = [0, 0];
  const synced = page.evaluate('client.synced()').then(() => 'synced');
  for (;;) {
    const frozen = link.freezeAfter(bytesBetweenCuts);
    link.heal();
    await page.evaluate('dispatchEvent(new Event("online"))');
    if ((await Promise.race([synced, frozen])) === 'synced') break;
    sending = Math.max(sending, await memory());
    link.cut();
    cuts += 1;
    await sleep(50);
  }
  const stored = await server.request('admin', '{ photos(first: 10000) { nodes { image { size state } } } }', {});
  const whole = Object(stored).photos.nodes.filter(({ image }: { image: object }) => Object(image).state === 'LOCAL');
  strictEqual(whole.length, photos);
  const sentShare = (link.asked - before) / (photos * photoBytes);
  return { sentShare, cuts, addMilliseconds, memoryBytes: { few, all, sending } };
}
