/** An application's store that hangs, is slow, or ends a call late. */
import { readdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { handled } from '../../../common/handled.ts';
import { attachmentLimits } from '../../../common/limits/attachments.ts';
import { diagnoseBlobStore } from '../../../server/inspection/blob-store-findings.ts';
import type { BlobStore } from '../../../uploads/blobs/blob-store.ts';
import type { Blobs } from '../../../uploads/blobs/blobs.ts';
import { openOutsideBlobs } from '../../../uploads/blobs/outside.ts';
import { silentLogger } from '../../servers/silent-logger.ts';
import { there } from '../../servers/there.ts';
import { keepBlob } from './contract.ts';
import { newFolder, openVolume } from './volume.ts';

const { bucketPartBytes, storeSilenceMilliseconds: silence, storeWriteBytesPerSecond } = attachmentLimits;

const bytes = Buffer.from('text');
const timeFor = (size: number) => silence + Math.ceil((1_000 * size) / storeWriteBytesPerSecond);
const pass = (milliseconds: number) => vi.advanceTimersByTimeAsync(milliseconds);
const sleep = (milliseconds: number) => new Promise((resolve) => setTimeout(resolve, milliseconds));
const never = () => new Promise<never>(() => {});
const timedOut = { code: 'STORE_UNAVAILABLE', cause: { code: 'ETIMEDOUT' } };

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

function gate() {
  let open = () => {};
  const opened = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { open, opened };
}

async function openBlobs() {
  const volume = (await openVolume()).store;
  const store: BlobStore = { ...volume, list: (prefix) => volume.list(prefix), signedUrl: async () => '/signed' };
  const folder = await newFolder();
  const error = vi.fn();
  const logger = { ...silentLogger, error };
  const blobs = await openOutsideBlobs({ blobStore: store, folder, redirects: true, nowMilliseconds: 0, logger });

  /** Replaces a method for one call. Resolves once that call has begun. */
  function next<Method extends keyof BlobStore>(method: Method, call: NonNullable<BlobStore[Method]>): Promise<void> {
    const usual = store[method];
    return new Promise((resolve) => {
      const once = (...given: unknown[]) => {
        store[method] = usual;
        resolve();
        return Reflect.apply(call, store, given);
      };
      Object.assign(store, { [method]: once });
    });
  }

  return { blobs, volume, folder, error, next, hash: await keepBlob(blobs, bytes) };
}

const textIn = async (blobs: Blobs, hash: string) => await text(there(await blobs.open(hash), 'blob'));

async function sizesIn(blobs: Blobs): Promise<readonly number[]> {
  const sizes: number[] = [];
  for await (const { size } of blobs.list()) sizes.push(size);
  return sizes;
}

const presentation = { contentType: 'text/plain', contentDisposition: 'inline' };

it.each<[keyof BlobStore, (blobs: Blobs, hash: string) => Promise<unknown> | undefined]>([
  ['put', (blobs) => keepBlob(blobs, bytes)],
  ['create', (blobs, hash) => blobs.uploadObjects?.create(hash, 'plan', bytes)],
  ['get', textIn],
  ['stat', (blobs, hash) => blobs.size(hash)],
  ['delete', (blobs, hash) => blobs.delete(hash)],
  ['list', sizesIn],
  ['signedUrl', (blobs, hash) => blobs.directUrl?.(hash, presentation)],
])('gives up a %s that hangs, logs it, and asks again the next time', async (method, use) => {
  const { blobs, hash, error, next } = await openBlobs();
  const endless = () => ({ [Symbol.asyncIterator]: () => ({ next: never, return: never }) });
  const begun = next(method, method === 'list' ? endless : never);

  const call = handled(there(use(blobs, hash), 'call'));
  await begun;
  await pass(timeFor(bytes.length));

  await expect(call).rejects.toMatchObject(timedOut);
  expect(error.mock.calls).toMatchObject([[{ problem: expect.stringContaining(method) }, expect.any(String)]]);
  await use(blobs, hash);
  expect(vi.getTimerCount()).toBe(0);
});

it('gives a put time by its size', async () => {
  const { blobs, volume, next } = await openBlobs();
  const large = Buffer.alloc(100 * storeWriteBytesPerSecond);
  const begun = next('put', (key, path) => sleep(silence + 99_000).then(() => volume.put(key, path)));

  const keeping = keepBlob(blobs, large);
  await begun;
  await pass(silence + 99_000);

  expect(await blobs.size(await keeping)).toBe(large.length);
});

it('waits for a put as long as it reports progress, and then no longer than for one part', async () => {
  const { blobs, next } = await openBlobs();
  const begun = next('put', async (_key, _path, progressed) => {
    for (let step = 0; step < 100; step += 1) await sleep(silence).then(progressed);
    await never();
  });
  const failed = vi.fn();

  const keeping = keepBlob(blobs, Buffer.alloc(2 * bucketPartBytes)).catch(failed);
  await begun;
  await pass(100 * silence + timeFor(bucketPartBytes) - 1);
  expect(vi.getTimerCount()).toBe(1);
  await pass(1);
  await keeping;

  expect(failed.mock.calls).toMatchObject([[timedOut]]);
});

it('reads a blob that comes slowly', async () => {
  const { blobs, hash, next } = await openBlobs();
  void next('get', async () =>
    (async function* () {
      for (const byte of bytes) yield await sleep(silence - 1).then(() => Uint8Array.of(byte));
    })(),
  );

  const reading = textIn(blobs, hash);
  for (const _ of bytes) await pass(silence - 1);

  expect(await reading).toBe('text');
});

it('does not count the time that the reader of a blob or of a list takes', async () => {
  const { blobs } = await openBlobs();
  const large = 'x'.repeat(1_000_000);
  const stream = there(await blobs.open(await keepBlob(blobs, Buffer.from(large))), 'blob');
  const pieces = stream[Symbol.asyncIterator]();
  const list = blobs.list()[Symbol.asyncIterator]();
  let { length } = (await pieces.next()).value;
  await list.next();
  while (stream.readableLength < stream.readableHighWaterMark) await new Promise(setImmediate);

  await pass(10 * silence);

  for await (const piece of pieces) length += piece.length;
  expect(length).toBe(large.length);
  expect([(await list.next()).done, (await list.next()).done]).toEqual([false, true]);
});

function stalledInNode(closed: () => void) {
  const stream = new PassThrough().on('close', closed);
  stream.write('te');
  return stream;
}

const stalledOnWeb = (cancel: () => void) =>
  new ReadableStream<Uint8Array>({ start: (controller) => controller.enqueue(bytes.subarray(0, 2)), cancel });

it.each([stalledInNode, stalledOnWeb])('ends a stream that stalls midway, and closes it: %o', async (stalled) => {
  const { blobs, hash, next } = await openBlobs();
  const closed = gate();
  void next('get', async () => stalled(closed.open));

  const reading = handled(textIn(blobs, hash));
  await pass(0);
  await pass(silence);

  await expect(reading).rejects.toMatchObject(timedOut);
  await closed.opened;
});

it('closes the stream of a reader that leaves, which is no fault of the store', async () => {
  const { blobs, hash, error, next } = await openBlobs();
  const closed = gate();
  void next('get', async () => stalledInNode(closed.open));

  for await (const _ of there(await blobs.open(hash), 'blob')) break;
  await closed.opened;
  await pass(silence);

  expect(error).not.toHaveBeenCalled();
});

it('takes a stream that breaks for a fault of the store', async () => {
  const { blobs, hash, error, next } = await openBlobs();
  void next('get', async () => new Readable().destroy(new Error('reset')));

  const reading = blobs.uploadObjects?.read(hash, 'plan');

  await expect(reading).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE', cause: { message: 'reset' } });
  expect(error).toHaveBeenCalledOnce();
});

it('closes a stream that comes late', async () => {
  const { blobs, hash, next } = await openBlobs();
  const closed = gate();
  void next('get', () => sleep(2 * silence).then(() => stalledInNode(closed.open)));

  const opening = handled(blobs.open(hash));
  await pass(2 * silence);

  await expect(opening).rejects.toMatchObject(timedOut);
  await closed.opened;
});

it('U7: accepts no upload that a late delete would take away', async () => {
  const { blobs, hash, next } = await openBlobs();
  const begun = next('delete', never);
  const deleting = handled(blobs.delete(hash));
  await begun;
  await pass(silence);
  await expect(deleting).rejects.toMatchObject(timedOut);
  // Another delete ends, and the first is still on its way.
  await blobs.delete(hash);

  await expect(keepBlob(blobs, bytes)).rejects.toMatchObject({ code: 'STORE_UNAVAILABLE' });
});

it('lets a late put read no part of the next transfer of its content', async () => {
  const { blobs, volume, folder, hash, next } = await openBlobs();
  let latePut = async () => {};
  const begun = next('put', (key, path) => {
    latePut = () => volume.put(key, path);
    return never();
  });
  const first = await blobs.openPartial(hash);
  await first.append(bytes);
  const keeping = handled(first.keep(hash));
  await begun;
  await pass(timeFor(bytes.length));
  await expect(keeping).rejects.toMatchObject(timedOut);
  expect(await blobs.partialSize(hash)).toBe(bytes.length);
  await first.discard();

  await using second = await blobs.openPartial(hash);
  await second.append(bytes.subarray(0, 2));
  await latePut().catch(() => {});

  expect(await textIn(blobs, hash)).toBe('text');
  expect(await readdir(join(folder, 'partial'))).toHaveLength(1);
});

it("has the guide's store reject a put whose file is gone, and not end the process", async () => {
  const { store, folder } = await openVolume();
  // Without its volume, the store never begins to read. A stream that it has opened would fail unheard.
  const away = `${folder}.away`;
  await rename(folder, away);
  onTestFinished(() => rename(away, folder));

  await expect(store.put('key', join(away, 'gone'))).rejects.toMatchObject({ code: 'ENOENT' });
  expect(await readdir(away)).toEqual([]);
});

it('has doctor name a store that hangs', async () => {
  const { store } = await openVolume();
  const list = async function* () {
    yield { key: 'key', size: 1, writtenAt: 0 };
  };

  const findings = diagnoseBlobStore({ ...store, list, stat: never });
  await pass(attachmentLimits.bucketConnectMilliseconds);

  expect(await findings).toMatchObject([{ kind: 'fault', text: expect.stringContaining('no answer in 5 s') }]);
});
