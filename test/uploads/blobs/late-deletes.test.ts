/** U7. Two replicas share a store: one deletes a content while the other stores it again. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { attachmentLimits } from '../../../common/limits/attachments.ts';
import type { BlobStore } from '../../../uploads/blobs/blob-store.ts';
import { openFolderBlobs } from '../../../uploads/blobs/folder.ts';
import { openOutsideBlobs } from '../../../uploads/blobs/outside.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { keepBlob, sha256 } from './contract.ts';
import { newFolder } from './volume.ts';

const { lateDeleteMilliseconds } = attachmentLimits;

const bytes = Buffer.from('text');
const hash = sha256(bytes);
const key = `${hash.slice(0, 2)}/${hash}`;
const refused = { code: 'STORE_UNAVAILABLE', message: expect.stringContaining('deletes an equal file') };

/** A store with an old copy of the content. It keeps only times, and a call takes effect when `turn` resolves. */
function openService(turn = async () => {}) {
  const clock = { now: 1_000 };
  const timesByKey = new Map([[key, 0]]);
  const infoOf = (at: string) => ({ key: at, size: bytes.length, writtenAt: timesByKey.get(at) ?? 0 });
  const store: BlobStore = {
    put: (at) => turn().then(() => void timesByKey.set(at, clock.now)),
    create: (at) => turn().then(() => !timesByKey.has(at) && Boolean(timesByKey.set(at, clock.now))),
    get: (at) => turn().then(() => (timesByKey.has(at) ? bytes : undefined)),
    stat: (at) => turn().then(() => (timesByKey.has(at) ? infoOf(at) : undefined)),
    delete: (at) => turn().then(() => void timesByKey.delete(at)),
    async *list(prefix) {
      await turn();
      yield* [...timesByKey.keys()].filter((at) => at.startsWith(prefix)).map(infoOf);
    },
  };
  return { store, clock, keys: () => [...timesByKey.keys()] };
}

const openReplica = (blobStore: BlobStore, folder: string) =>
  openOutsideBlobs({ blobStore, folder, redirects: false, nowMilliseconds: 0, logger: silentLogger });

/** Leaves a delete of the content on its way, from a replica that has ended. */
async function leaveLateDelete(store: BlobStore): Promise<void> {
  const failing = {
    ...store,
    delete: (at: string) => (at === key ? Promise.reject(new Error('cut')) : store.delete(at)),
  };
  const replica = await openReplica(failing, await newFolder());
  await expect(replica.delete(hash, 1)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
}

it('U7: an accepted upload outlives the deletes of other replicas, in any order of their calls', async () => {
  const folder = await newFolder();
  const outcomes = new Set<string>();

  await fc.assert(
    fc.property(fc.iterator(fc.nat(), { minLength: Infinity }), async (choices) => {
      const waiting: (() => void)[] = [];
      let running = 3;
      // The next call takes effect once each replica waits for the store, or has finished.
      const goOn = () => {
        if (running > 0 && waiting.length === running) waiting.splice((choices.next().value ?? 0) % running, 1)[0]?.();
      };
      const turn = () =>
        new Promise<void>((resolve) => {
          waiting.push(resolve);
          goOn();
        });
      const finished = () => {
        running -= 1;
        goOn();
      };
      const { store, keys } = openService(turn);
      const writer = await openReplica(store, folder);
      const deleters = [await openReplica(store, folder), await openReplica(store, folder)];

      const [upload] = await Promise.allSettled([
        keepBlob(writer, bytes).finally(finished),
        ...deleters.map((replica) => replica.delete(hash, 1).finally(finished)),
      ]);

      outcomes.add(upload.status);
      if (upload.status === 'fulfilled') expect(keys()).toEqual([key]);
      else expect(upload.reason).toMatchObject(refused);
    }),
    { seed: 1, numRuns: 300 },
  );

  expect(outcomes).toEqual(new Set(['fulfilled', 'rejected']));
});

it('U7: takes an equal upload at once after a delete that has ended', async () => {
  const { store, keys } = openService();
  const replica = await openReplica(store, await newFolder());

  expect(await replica.delete(hash, 1)).toBe(true);
  expect(keys()).toEqual([]);
  await keepBlob(replica, bytes);

  expect(keys()).toEqual([key]);
});

it('U7: refuses only an equal upload, and only as long as a failed delete may still arrive', async () => {
  const { store, clock } = openService();
  await leaveLateDelete(store);
  const replica = await openReplica(store, await newFolder());

  clock.now += lateDeleteMilliseconds - 1;
  await replica.prune(clock.now);
  await expect(keepBlob(replica, bytes)).rejects.toMatchObject(refused);
  await keepBlob(replica, Buffer.from('more'));
  clock.now += 1;

  expect(await keepBlob(replica, bytes)).toBe(hash);
});

it('U7: expects an earlier try of a delete that the store has repeated', async () => {
  const { store } = openService();
  const repeating: BlobStore = { ...store, delete: (at, repeated) => store.delete(at).then(repeated) };
  const replica = await openReplica(repeating, await newFolder());

  expect(await replica.delete(hash, 1)).toBe(true);

  await expect(keepBlob(replica, bytes)).rejects.toMatchObject(refused);
});

it('U7: keeps a file in the data folder while a delete may take it from the store', async () => {
  const { store } = openService();
  await leaveLateDelete(store);
  const folder = await newFolder();
  const local = await openFolderBlobs(folder, 0, silentLogger);
  await keepBlob(local, bytes);

  await expect(openReplica(store, folder)).rejects.toMatchObject(refused);

  expect(await local.size(hash)).toBe(bytes.length);
});

it('U7: removes the notice of a failed delete with the other remains', async () => {
  const { store, clock, keys } = openService();
  await leaveLateDelete(store);
  const replica = await openReplica(store, await newFolder());
  expect(keys()).toHaveLength(2);

  await replica.prune(clock.now + attachmentLimits.partialKeepMilliseconds + 1);

  expect(keys()).toEqual([key]);
});

it.each([
  ['any object', () => true],
  ['blobs', (at: string) => at === key],
])('U7: leaves one notice for a blob, however often a store refuses to delete %s', async (_, isRefused) => {
  const { store, clock, keys } = openService();
  const refusing: BlobStore = {
    ...store,
    delete: (at) => (isRefused(at) ? Promise.reject(new Error('denied')) : store.delete(at)),
  };

  for (let attempt = 0; attempt < 5; attempt += 1) {
    clock.now += lateDeleteMilliseconds;
    const replica = await openReplica(refusing, await newFolder());
    await expect(replica.delete(hash, 1)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
  }

  expect(keys()).toEqual([key, expect.stringContaining(`deletes/${key}/`)]);
});

it('U7: expects a failed delete for the full time after each attempt', async () => {
  const { store, clock } = openService();
  await leaveLateDelete(store);
  clock.now += lateDeleteMilliseconds - 1;
  await leaveLateDelete(store);
  clock.now += lateDeleteMilliseconds - 1;

  await expect(keepBlob(await openReplica(store, await newFolder()), bytes)).rejects.toMatchObject(refused);
});
