/** `tideline/server/contracts` exports the contract suite for the option `blobStore`. It needs vitest. */
import { createHash } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { describe, expect, it } from 'vitest';
import type { BlobStore, ListedBlob } from '../blobs/blob-store.ts';
import type { ByteRange } from '../blobs/blobs.ts';

export interface BlobStoreUnderTest {
  readonly store: BlobStore;
}

/** Opens an empty store, and closes it when the test has finished. */
type Open = () => Promise<BlobStoreUnderTest>;

const hex = '0123456789abcdef'.repeat(4);
const key = `01/${hex}`;
const folder = `uploads/${hex}/`;

/** More than one page of the common services. */
const manyKeys = 1_010;

/** The file is gone afterwards, as with the server. */
async function put(store: BlobStore, at: string, content: string | Uint8Array): Promise<void> {
  const place = await mkdtemp(join(tmpdir(), 'tideline-contract-'));
  try {
    await writeFile(join(place, 'file'), content);
    await store.put(at, join(place, 'file'));
  } finally {
    await rm(place, { recursive: true });
  }
}

async function bytesIn(store: BlobStore, at: string, range?: ByteRange): Promise<Buffer | undefined> {
  const bytes = await store.get(at, range);
  if (bytes instanceof Uint8Array) return Buffer.from(bytes);
  return bytes && (await buffer(bytes));
}

const textIn = async (store: BlobStore, at: string, range?: ByteRange) => (await bytesIn(store, at, range))?.toString();

async function listed(store: BlobStore, prefix: string, limit?: number): Promise<readonly ListedBlob[]> {
  const blobs: ListedBlob[] = [];
  for await (const blob of store.list(prefix, limit)) blobs.push(blob);
  return blobs;
}

const keysOf = (blobs: readonly ListedBlob[]): string[] => blobs.map((blob) => blob.key);

export function describeBlobStore(name: string, open: Open): void {
  describe(name, { timeout: 120_000 }, () => {
    describeReads(open);
    describeWrites(open);
    describeLists(open);
  });
}

function describeReads(open: Open): void {
  it('gives the bytes of a file, as a whole and by ranges that include both ends', async () => {
    const { store } = await open();

    await put(store, key, 'hello, world');

    expect(await textIn(store, key)).toBe('hello, world');
    expect(await textIn(store, key, { start: 0, end: 0 })).toBe('h');
    expect(await textIn(store, key, { start: 7, end: 11 })).toBe('world');
  });

  it('tells an absent key from an empty file', async () => {
    const { store } = await open();
    expect(await store.stat(key)).toBeUndefined();
    expect(await store.get(key)).toBeUndefined();

    await put(store, key, '');

    expect(await store.stat(key)).toMatchObject({ size: 0 });
    expect(await textIn(store, key)).toBe('');
  });

  it('keeps megabytes of any value, also from a view into larger memory', async () => {
    const { store } = await open();
    const bytes = createHash('shake256', { outputLength: 6_000_000 }).digest().subarray(7, -7);

    await put(store, key, bytes);
    await store.create(`${folder}segment-1`, bytes);

    for (const at of [key, `${folder}segment-1`]) expect((await bytesIn(store, at))?.equals(bytes)).toBe(true);
  });
}

function describeWrites(open: Open): void {
  it('replaces the bytes and the time of a key at each put', async () => {
    const { store } = await open();
    await put(store, key, 'first, and longer');
    const first = await store.stat(key);
    const timeOfNext = async () => {
      await put(store, key, 'second');
      return (await store.stat(key))?.writtenAt;
    };

    // Some stores know only the second.
    await expect.poll(timeOfNext, { interval: 1_100, timeout: 30_000 }).toBeGreaterThan(first?.writtenAt ?? Number.NaN);

    expect(await textIn(store, key)).toBe('second');
  });

  it('lets one of several calls create a key, and keeps its bytes', async () => {
    const { store } = await open();
    const texts = ['a', 'b', 'c', 'd'];
    const create = (text: string) => store.create(`${folder}plan`, Buffer.from(text));

    const outcomes = await Promise.all(texts.map(create));

    expect(outcomes.toSorted()).toEqual([false, false, false, true]);
    expect(await create('late')).toBe(false);
    expect(await textIn(store, `${folder}plan`)).toBe(texts[outcomes.indexOf(true)]);
  });

  it('deletes one key, also twice, which is then free', async () => {
    const { store } = await open();
    for (const at of [key, `${key}0`]) await put(store, at, 'text');

    await store.delete(key);
    await store.delete(key);

    expect(await store.stat(key)).toBeUndefined();
    expect(await store.get(key)).toBeUndefined();
    expect(keysOf(await listed(store, ''))).toEqual([`${key}0`]);
    expect(await store.create(key, Buffer.from('new'))).toBe(true);
  });
}

function describeLists(open: Open): void {
  it('gives sizes, and times in milliseconds since 1970', async () => {
    const { store } = await open();

    await put(store, key, 'text');

    const [inList] = await listed(store, '');
    for (const found of [inList, await store.stat(key)]) {
      expect(found).toMatchObject({ size: 4, writtenAt: expect.any(Number) });
      expect(Math.abs(Date.now() - (found?.writtenAt ?? 0))).toBeLessThan(600_000);
    }
  });

  it('lists the whole keys below a prefix at any depth, and with a limit the first ones in order', async () => {
    const { store } = await open();
    const keys = ['segment-9', 'plan', 'segment-7', 'segment-8', 'length'].map((name) => folder + name);

    for (const at of [key, ...keys]) await store.create(at, Buffer.from(at));

    expect(keysOf(await listed(store, 'uploads/')).sort()).toEqual(keys.toSorted());
    expect(keysOf(await listed(store, folder, 3)).slice(0, 3)).toEqual(keys.toSorted().slice(0, 3));
    expect(await listed(store, 'other/')).toEqual([]);
  });

  it('lists all of many keys, although the reader deletes some meanwhile', async () => {
    const { store } = await open();
    const keys = Array.from({ length: manyKeys }, (_, place) => `${folder}segment-${place}`);
    for (let first = 0; first < manyKeys; first += 10)
      await Promise.all(keys.slice(first, first + 10).map((at) => store.create(at, new Uint8Array(1))));
    const seen: string[] = [];

    for await (const blob of store.list('')) {
      seen.push(blob.key);
      if (seen.length <= 5) await store.delete(blob.key);
    }

    expect(seen.sort()).toEqual(keys.sort());
  });
}
