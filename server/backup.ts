/**
 * Backups of a site in one folder: the store of a data folder, as of one version; the bytes of all attachments; and a
 * description. A restored folder begins a new history: docs/guide/operations.md, section "Backup and restore".
 */
import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { z } from 'zod';
import { everyRight } from '../access/rules.ts';
import { loadDefinitions } from '../definitions/load.ts';
import { ConfigurationError, LogUnavailableError } from '../errors.ts';
import { limits } from '../limits.ts';
import type { Head } from '../replica/crdt/version.ts';
import { pause, type Timers } from '../replica/environment/timers.ts';
import { copyStore } from '../replica/lmdb/copy.ts';
import { storeFile } from '../replica/lmdb/store.ts';
import type { Log } from '../replica/log/log.ts';
import { openRedisSite, type RedisSite } from '../replica/redis/site.ts';
import type { BlobStore } from '../uploads/blobs/blobs.ts';
import { openFolderBlobs } from '../uploads/blobs/folder.ts';
import { openBlobStore } from './blob-store.ts';
import type { Configuration } from './configuration.ts';
import type { System } from './system.ts';

const descriptionFile = 'backup.json';

const descriptionType = z.object({
  format: z.literal(1),
  storage: z.enum(['EMBEDDED', 'REDIS']),
  namespace: z.string(),
  /** The SHA-256 of the store. */
  sha256: z.string(),
  /** A hash of the definitions, as far as clients see them. */
  definitions: z.string(),
});

export interface Source {
  readonly sha256: string;
  /** Undefined if no replica has the bytes. */
  read(): Promise<AsyncIterable<Uint8Array> | undefined>;
}

/** The number of contents that are in the backup, and the hashes of those that no replica had. */
export interface BackedUp {
  readonly contents: number;
  readonly missing: readonly string[];
}

/**
 * @param target a folder that is created, or empty
 * @param attachments lists them once the store is copied, so that none is missing that a copied document contains
 * @throws {ConfigurationError}
 */
export async function backUp(
  configuration: Configuration,
  target: string,
  attachments: () => AsyncIterable<Source>,
): Promise<BackedUp> {
  const { dataFolder, redisUrl, namespace, definitionsFile } = configuration;
  if (dataFolder === undefined)
    throw new ConfigurationError(['DATA_DIR: a backup copies the data folder of a replica']);
  await checkEmpty(target, 'the backup');
  await copyStore(dataFolder, target);
  const blobs = await openFolderBlobs(join(target, 'blobs'), Date.now());
  const missing = new Set<string>();
  let contents = 0;
  for await (const { sha256, read } of attachments()) {
    if (missing.has(sha256) || (await blobs.size(sha256)) !== undefined) continue;
    const bytes = await read();
    if (bytes === undefined) missing.add(sha256);
    else await store(blobs, sha256, bytes);
    if (bytes !== undefined) contents += 1;
  }
  const description: z.input<typeof descriptionType> = {
    format: 1,
    storage: redisUrl === undefined ? 'EMBEDDED' : 'REDIS',
    namespace,
    sha256: await hashOf(createReadStream(join(target, storeFile))),
    definitions: everyRight(await loadDefinitions(definitionsFile)).key,
  };
  // Written last: a folder without it is no complete backup.
  await writeFile(join(target, descriptionFile), `${JSON.stringify(description, undefined, 2)}\n`);
  return { contents, missing: [...missing] };
}

/**
 * Copies a backup to where a server with this configuration looks for its data.
 * @returns whether the definitions are those of the backup
 * @throws {ConfigurationError} there is a site already, or the backup is incomplete or damaged; nothing was changed
 */
export async function restore(
  configuration: Configuration,
  source: string,
  { timers, logger }: Pick<System, 'timers' | 'logger'>,
): Promise<boolean> {
  const { dataFolder, redisUrl, namespace, definitionsFile } = configuration;
  if (dataFolder === undefined) throw new ConfigurationError(['DATA_DIR: name the folder to restore into']);
  const description = await readDescription(source);
  if (description.namespace !== namespace) {
    throw new ConfigurationError([`NAMESPACE: the backup is of ${description.namespace}: set this namespace`]);
  }
  if (description.storage === 'REDIS' && redisUrl === undefined) {
    throw new ConfigurationError(['REDIS_URL: the backup is of a site in Redis: set it to an empty one']);
  }
  if (redisUrl !== undefined) await checkNoSite(openRedisSite({ url: redisUrl, namespace, logger }), timers);
  if ((await hashOf(createReadStream(join(source, storeFile)))) !== description.sha256) {
    throw new ConfigurationError([`${join(source, storeFile)} is damaged: restore another backup`]);
  }
  await checkEmpty(dataFolder, 'DATA_DIR');
  const closers: (() => Promise<void>)[] = [];
  try {
    const from = await openFolderBlobs(join(source, 'blobs'), Date.now());
    const to = await openBlobStore(configuration, Date.now(), logger, closers);
    for await (const { sha256 } of from.list()) {
      const bytes = await from.open(sha256);
      if (bytes !== undefined) await store(to, sha256, bytes);
    }
    await copyFile(join(source, storeFile), join(dataFolder, storeFile));
  } catch (error) {
    await rm(dataFolder, { recursive: true, force: true });
    throw error;
  } finally {
    for (const close of closers) await close();
  }
  return everyRight(await loadDefinitions(definitionsFile)).key === description.definitions;
}

async function readDescription(folder: string): Promise<z.output<typeof descriptionType>> {
  const json = readFile(join(folder, descriptionFile), 'utf8').then(JSON.parse);
  const { data } = descriptionType.safeParse(await json.catch(() => undefined));
  if (data !== undefined) return data;
  throw new ConfigurationError([`${folder} has no complete backup that this version can read: see ${descriptionFile}`]);
}

/** Creates the folder if necessary. @throws {ConfigurationError} something is in it */
async function checkEmpty(folder: string, what: string): Promise<void> {
  await mkdir(folder, { recursive: true });
  if ((await readdir(folder)).length === 0) return;
  throw new ConfigurationError([`${what}: the folder ${folder} is not empty: name a new one`]);
}

/** @throws {ConfigurationError} Redis has a site, whose replicas may be running @throws {LogUnavailableError} */
async function checkNoSite(site: RedisSite, timers: Timers): Promise<void> {
  try {
    if ((await headOf(site.log, timers)) === undefined) return;
    throw new ConfigurationError([
      'REDIS_URL: that Redis has a site under this NAMESPACE already: stop its replicas and empty it, or name another',
    ]);
  } finally {
    await site.close();
  }
}

/** Tries again for a while, because the connection may not be open yet. @throws {LogUnavailableError} */
async function headOf(log: Log, timers: Timers): Promise<Head | undefined> {
  const until = timers.now() + limits.siteMilliseconds;
  for (;;) {
    try {
      return await log.head();
    } catch (error) {
      if (!(error instanceof LogUnavailableError) || timers.now() >= until) throw error;
    }
    await pause(timers, limits.redisProbeMilliseconds);
  }
}

/** @throws {ConfigurationError} the bytes have another hash */
async function store(blobs: BlobStore, sha256: string, bytes: AsyncIterable<Uint8Array>): Promise<void> {
  await using partial = await blobs.createPartial();
  const hash = createHash('sha256');
  for await (const chunk of bytes) {
    hash.update(chunk);
    await partial.append(chunk);
  }
  if (hash.digest('hex') !== sha256) throw new ConfigurationError([`the bytes of attachment ${sha256} are damaged`]);
  await partial.keep(sha256);
}

async function hashOf(bytes: AsyncIterable<Uint8Array>): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of bytes) hash.update(chunk);
  return hash.digest('hex');
}
