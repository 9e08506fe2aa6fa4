/** Searches all that a site stores for some values, raw and decoded. */
import { copyFile, readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { brotliDecompressSync, unzipSync } from 'node:zlib';
import type { Redis } from 'ioredis';
import { decodeIndexRecord } from '../../replica/codec/index-codec.ts';
import { unsealRecord } from '../../replica/lmdb/sealed-records.ts';
import { Store, storeFile } from '../../replica/lmdb/store.ts';
import type { Bucket } from '../../replica/log/bucket.ts';
import { fold } from '../../replica/query/text/folding.ts';
import { temporaryFolder } from '../replica/replicas.ts';

export interface Places {
  /** Data folders and backups, with all that is below them. */
  readonly folders?: readonly string[];
  /** A Redis of the test's own: the search turns its compression of dumps off. */
  readonly redis?: Redis;
  readonly bucket?: Pick<Bucket, 'list' | 'get'>;
}

type Content = readonly [place: string, bytes: Buffer];

/** @param values rare words of at least six letters @returns `place: value` for each find */
export async function tracesOf(values: readonly string[], places: Places): Promise<readonly string[]> {
  const wanted = values.map((value) => ({ value, spellings: spellingsOf(value) }));
  const traces = new Set<string>();
  for await (const [place, stored] of contentsOf(places))
    for (const bytes of [stored, ...unpacked(stored)])
      for (const { value, spellings } of wanted)
        if (spellings.some((spelling) => bytes.includes(spelling))) traces.add(`${place}: ${value}`);
  return [...traces].sort();
}

function spellingsOf(value: string): readonly Buffer[] {
  const texts = new Set([value, value.toLowerCase(), value.normalize('NFD'), fold(value), encodeURIComponent(value)]);
  const narrow = [...texts].map((text) => Buffer.from(text));
  const wide = Buffer.from(value, 'utf16le');
  const once = [...narrow, wide].flatMap(inBase64);
  const twice = inBase64(Buffer.from(value)).flatMap(inBase64);
  // A search that begins with a zero is slow in empty pages.
  const others = [wide, Buffer.from(wide).swap16().subarray(1), Buffer.from(Buffer.from(value).toString('hex'))];
  const distinct = new Set([...narrow, ...others, ...once, ...twice].map((bytes) => bytes.toString('latin1')));
  return Array.from(distinct, (text) => Buffer.from(text, 'latin1'));
}

/** At each alignment, without the characters that depend on the neighbours. */
const inBase64 = (bytes: Buffer): readonly Buffer[] =>
  [0, 1, 2].flatMap((before) =>
    (['base64', 'base64url'] as const).map((encoding) => {
      const text = Buffer.concat([Buffer.alloc(before), bytes]).toString(encoding);
      return Buffer.from(text.slice(Math.ceil((before * 4) / 3), Math.floor(((before + bytes.length) * 4) / 3)));
    }),
  );

const unpacked = (bytes: Buffer): readonly Buffer[] =>
  [unzipSync, brotliDecompressSync].flatMap((unpack) => {
    try {
      return [unpack(bytes)];
    } catch {
      return [];
    }
  });

async function* contentsOf({ folders = [], redis, bucket }: Places): AsyncGenerator<Content> {
  for (const folder of folders) yield* filesIn(folder);
  if (redis) {
    await redis.config('SET', 'rdbcompression', 'no');
    // A dump also has the entries of a stream that are only marked as deleted.
    for (const key of await redis.keys('*'))
      yield [`redis ${key}`, Buffer.concat([Buffer.from(key), (await redis.dumpBuffer(key)) ?? Buffer.alloc(0)])];
  }
  for await (const { key } of bucket?.list('') ?? [])
    yield [`bucket ${key}`, Buffer.from((await bucket?.get(key)) ?? [])];
}

async function* filesIn(folder: string): AsyncGenerator<Content> {
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    const path = join(folder, entry.name);
    try {
      if (entry.isDirectory()) yield* filesIn(path);
      // Closing a lock file would release the locks that this process has on it.
      if (!entry.isFile() || entry.name.endsWith('-lock')) continue;
      yield [path, Buffer.concat([await readFile(path), Buffer.from(entry.name)])];
      if (entry.name === storeFile && !folder.endsWith('rewriting')) yield [`${path} indexes`, await indexesIn(folder)];
    } catch (error) {
      if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) throw error;
    }
  }
}

/** Only index pages need decoding: a key leaves out what it shares with the key before it. */
async function indexesIn(folder: string): Promise<Buffer> {
  await using copy = await temporaryFolder();
  // A backup has no lock file, and must not get one.
  const isLive = (await readdir(folder)).includes(`${storeFile}-lock`);
  if (!isLive) await copyFile(join(folder, storeFile), join(copy.path, storeFile));
  const store = new Store(isLive ? folder : copy.path, { readOnly: true });
  try {
    const pages = ['kept-indexes', 'kept-indexes-beside']
      .flatMap((name) => [...store.table(name).getRange()])
      .filter(({ key }) => key.some((byte) => byte !== 0))
      .map(({ value }) => JSON.stringify(decodeIndexRecord(unsealRecord(value, () => 'a page'))));
    return Buffer.from(pages.join('\n'));
  } finally {
    await store.close();
  }
}
