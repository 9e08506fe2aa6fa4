/** Two sites that were given one blob store, as by a copied env file. */
import { cp } from 'node:fs/promises';
import { expect, it } from 'vitest';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { BlobInfo, BlobStore } from '../../uploads/blobs/blob-store.ts';
import { openOutsideBlobs } from '../../uploads/blobs/outside.ts';
import { Collector } from '../../uploads/collector.ts';
import { timers as realTimers } from '../replica/replicas.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { openServer } from '../servers/tideline.ts';
import { keepBlob, sha256 } from './blobs/contract.ts';
import { newFolder, openVolume } from './blobs/volume.ts';
import { patterned, upload } from './fixtures.ts';

const { expiredKeepMilliseconds, unusedLookMilliseconds } = attachmentLimits;

/** A store whose times follow a clock that the test moves on. */
async function openSharedStore() {
  const { store: volume } = await openVolume();
  let ahead = 0;
  const aheadByKey = new Map<string, number>();
  const dated = (key: string, { size, writtenAt }: BlobInfo) => ({
    key,
    size,
    writtenAt: writtenAt + (aheadByKey.get(key) ?? 0),
  });
  const store: BlobStore = {
    ...volume,
    put: (key, path) => volume.put(key, path).then(() => void aheadByKey.set(key, ahead)),
    create: (key, bytes) => volume.create(key, bytes).finally(() => aheadByKey.set(key, ahead)),
    stat: (key) => volume.stat(key).then((info) => info && dated(key, info)),
    async *list(prefix, limit) {
      for await (const found of volume.list(prefix, limit)) yield dated(found.key, found);
    },
  };
  const pass = (milliseconds: number) => {
    ahead += milliseconds;
  };
  return { store, pass, timers: { now: () => Date.now() + ahead, after: realTimers.after } };
}

async function openSite({ store, timers }: Awaited<ReturnType<typeof openSharedStore>>, dataFolder?: string) {
  const warnings: string[] = [];
  const logger = { ...silentLogger, warn: (_: object, text: string) => void warnings.push(text) };
  const options = { blobStore: store, folder: await newFolder(), redirects: false, logger };
  const blobs = await openOutsideBlobs({ ...options, nowMilliseconds: timers.now() });
  const server = await openServer({ DATA_DIR: dataFolder ?? (await newFolder()) }, { timers, blobs });
  const attachments = { deleteBlob: blobs.delete.bind(blobs) };
  const collector = new Collector({ replica: server.tideline.replica, blobs, attachments, timers, logger });
  async function attach(bytes: Uint8Array) {
    const { id } = await upload(server, bytes);
    await server.run('mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { document { _id } } }', {
      d: { file: { $attachment: id } },
    });
  }
  return { server, blobs, collector, warnings, attach, [Symbol.asyncDispose]: server[Symbol.asyncDispose] };
}

const file = patterned(100);

it.each(['a new site', 'a copy of the site'])('%s deletes no file of a site that uses the store', async (kind) => {
  const shared = await openSharedStore();
  const [folder, otherFolder] = [await newFolder(), await newFolder()];
  {
    await using earlier = await openSite(shared, folder);
    await earlier.attach(patterned(50));
    await earlier.collector.collect();
  }
  if (kind === 'a copy of the site') await cp(folder, otherFolder, { recursive: true });
  await using production = await openSite(shared, folder);
  await using staging = await openSite(shared, otherFolder);
  await production.attach(file);
  await staging.attach(patterned(70));

  for (const _ of Array(2)) {
    shared.pass(expiredKeepMilliseconds - unusedLookMilliseconds);
    await production.collector.collect();
    await staging.collector.collect();
  }

  expect(await production.blobs.size(sha256(file))).toBe(100);
  expect(await staging.blobs.size(sha256(patterned(70)))).toBe(70);
  expect(staging.warnings).toContainEqual(expect.stringContaining('another site'));
});

it('a site deletes no file of one that has been switched off for months', async () => {
  const shared = await openSharedStore();
  {
    await using seasonal = await openSite(shared);
    await seasonal.attach(file);
    await seasonal.collector.collect();
  }
  await using site = await openSite(shared);

  shared.pass(6 * expiredKeepMilliseconds);
  await site.collector.collect();

  expect(await site.blobs.size(sha256(file))).toBe(100);
});

it('a site deletes its unused bytes, and keeps one mark, once the marks are deleted as its warning says', async () => {
  const shared = await openSharedStore();
  {
    await using former = await openSite(shared);
    await former.collector.collect();
  }
  await using site = await openSite(shared);
  const unused = await keepBlob(site.blobs, file);
  await site.collector.collect();
  expect(site.warnings).toEqual([expect.stringContaining('delete the objects under sites/')]);

  for (const { key } of await Array.fromAsync(shared.store.list('sites/'))) await shared.store.delete(key);
  for (const _ of Array(2)) {
    await site.attach(patterned(70));
    shared.pass(expiredKeepMilliseconds / 2 + unusedLookMilliseconds);
    await site.collector.collect();
  }

  expect(await site.blobs.size(unused)).toBeUndefined();
  expect(await Array.fromAsync(shared.store.list('sites/'))).toHaveLength(1);
  expect(site.warnings).toHaveLength(1);
});
