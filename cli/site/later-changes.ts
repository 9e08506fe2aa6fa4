/**
 * Searches the newer copies of a site for what must outlast a restore. docs/guide/backup.md, "What a restore keeps".
 *
 * A backup from before an erasure still has the erased data. So a restore lists the erasures of later states of the
 * site, and the restored site serves nothing until it has repeated them. later-records.ts has the rest.
 */
import { mkdtemp, readdir, rm, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import { asError } from '../../common/as-error.ts';
import { ConfigurationError } from '../../common/errors.ts';
import type { Head } from '../../replica/crdt/version.ts';
import { tombstoneId } from '../../replica/erasure/tombstones.ts';
import { copyStore, type FolderSummary, formerLogsOf, summaryOf } from '../../replica/lmdb/copy.ts';
import { describeAddress, parseRedisUrl } from '../../replica/redis/connection/address.ts';
import { openRedisSite } from '../../replica/redis/site.ts';
import { readSnapshot, readStored } from '../../replica/store/recover-store.ts';
import { type Backup, backupsIn, descriptionIn, findBackup } from '../../server/backup/backup-list.ts';
import type { Contents } from '../../server/backup/contents.ts';
import type { Place } from '../../server/backup/place-port.ts';
import { type Erased, isFirst } from '../../server/erasure/carried.ts';
import { type BucketAddress, formatBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { openBucket } from '../../uploads/blobs/open-bucket.ts';
import type { CopyOptions } from './backup-folder.ts';
import { openEmbedded } from './embedded-copy.ts';
import { erasedIn, erasedInList, type Records } from './erasure-lists.ts';
import { LaterRecords } from './later-records.ts';
import { headOf } from './site-head.ts';
import { fetchStore } from './verify.ts';

export interface CopySearch extends CopyOptions {
  readonly place: Place;
  /** The backup that is restored, and its contents. */
  readonly backup: Backup;
  readonly contents: Contents;
  readonly dataFolder: string;
  readonly snapshotBucket: BucketAddress | undefined;
  /** The data folders, lists and Redis URLs that the operator has named. */
  readonly erasuresFrom?: readonly string[] | undefined;
  /** A folder with room for one more copy of the documents. */
  readonly work: string;
}

type LogPlace = Pick<Head, 'log' | 'position'>;

interface Search extends CopySearch {
  /** Takes the records of a copy that stands at a head. @returns its erasures */
  take(copy: Records, head: LogPlace | undefined): readonly Erased[];
}

export interface LaterChanges {
  readonly erased: readonly Erased[];
  readonly records: LaterRecords;
  /** A line for each source: what it had, or why it could not be read. */
  readonly notes: readonly string[];
}

interface Source {
  readonly name: string;
  /** A source that the operator has named must be read. No other source stops a restore. */
  readonly isNamed?: true;
  /** @param scratch an empty folder */
  read(scratch: string): Promise<readonly Erased[]>;
}

export const isRedisUrl = (source: string): boolean => /^rediss?(?:\+\w+)?:\/\//.test(source);

/** @throws {ConfigurationError} a named source cannot be read */
export async function findLaterChanges(search: CopySearch): Promise<LaterChanges> {
  const { contents, work, signal } = search;
  const records = new LaterRecords(contents.collections);
  const take: Search['take'] = (copy, head) => {
    records.add(copy, isBefore(head, contents.head));
    return erasedIn(copy);
  };
  const isLacking = (erased: Erased) => Number(contents.tombstoneTimes.get(tombstoneId(erased)) ?? -1) < erased.time;
  const byDocument = new Map<string, Erased>();
  const notes: string[] = [];
  for await (const { name, isNamed, read } of sourcesOf({ ...search, take })) {
    signal.throwIfAborted();
    const scratch = await mkdtemp(join(work, 'erasures-'));
    try {
      const lacking = (await read(scratch)).filter(isLacking);
      for (const erased of lacking) addTo(byDocument, erased);
      const { size } = new Set(lacking.map(({ erasure }) => erasure));
      notes.push(`Found ${size} later erasure${size === 1 ? '' : 's'} in ${name}`);
    } catch (error) {
      signal.throwIfAborted();
      const { message } = asError(error);
      if (isNamed) throw new ConfigurationError([`--erasures-from: ${name}: ${message}`, 'Nothing was restored.']);
      notes.push(`The later changes in ${name} could not be read: ${message}`);
    } finally {
      await rm(scratch, { recursive: true, force: true });
    }
  }
  return { erased: [...byDocument.values()], records, notes };
}

const isBefore = (head: LogPlace | undefined, other: LogPlace | undefined): boolean =>
  head === undefined || (head.log === other?.log && head.position < other.position);

/** A document's own erasure comes before one that took it as a dependent. */
function addTo(byDocument: Map<string, Erased>, erased: Erased): void {
  const former = byDocument.get(tombstoneId(erased)) ?? erased;
  byDocument.set(tombstoneId(erased), {
    ...(isFirst(former) ? former : erased),
    time: Math.max(former.time, erased.time),
    subject: former.subject ?? erased.subject,
  });
}

async function* sourcesOf(search: Search): AsyncGenerator<Source> {
  const { erasuresFrom = [], snapshotBucket } = search;
  for (const source of erasuresFrom) {
    const name = isRedisUrl(source) ? `the Redis at ${describeAddress(parseRedisUrl(source))}` : source;
    const readFrom = isRedisUrl(source) ? inRedis : inPath;
    yield { name, isNamed: true, read: (scratch) => readFrom(source, scratch, search) };
  }
  for (const folder of await foldersMovedAside(search.dataFolder))
    if (!erasuresFrom.includes(folder)) yield { name: folder, read: (scratch) => inReplaced(folder, scratch, search) };
  yield* newerBackups(search);
  if (snapshotBucket === undefined) return;
  const name = `the snapshots in ${formatBucketAddress(snapshotBucket)}`;
  yield { name, read: (scratch) => inSnapshots(snapshotBucket, scratch, search) };
}

/** A copy for tests has the log of its original, so only a name such as `data.old` tells the replaced folder. */
async function foldersMovedAside(dataFolder: string): Promise<readonly string[]> {
  const own = basename(dataFolder);
  const names = await readdir(dirname(dataFolder)).catch(() => []);
  return names
    .filter((name) => name.startsWith(own) && /^[._-](?:old|bak)(?![a-z])/.test(name.slice(own.length)))
    .map((name) => join(dirname(dataFolder), name));
}

/** The newest backup does not do for all: a restore in between may have dropped erasures. */
async function* newerBackups(search: Search): AsyncGenerator<Source> {
  const { place, backup, contents, signal } = search;
  const backups = await backupsIn(place);
  const seen = new Set([contents.erasuresHash]);
  for (const { name, prefix } of backups.slice(backups.findIndex((one) => one.name === backup.name) + 1)) {
    const hash = (await descriptionIn(place, prefix))?.erasures;
    if (hash !== undefined && seen.has(hash) && name !== backups.at(-1)?.name) continue;
    const read = async (scratch: string) => {
      const newer = await fetchStore(place, await findBackup(place, name), scratch, signal);
      const erased = await inCopy(scratch, newer, search);
      seen.add(newer.erasuresHash);
      return erased;
    };
    yield { name: `the backup ${name}`, read };
  }
}

async function inReplaced(folder: string, scratch: string, search: Search): Promise<readonly Erased[]> {
  const { head } = await summaryOf(folder);
  const logs = [head?.log, ...(await formerLogsOf(folder))];
  if (logs.includes(search.contents.head?.log)) return await inPath(folder, scratch, search);
  throw new ConfigurationError(['it has another log than the backup: if it is this site, name it in --erasures-from']);
}

async function inPath(path: string, scratch: string, search: Search): Promise<readonly Erased[]> {
  const found = await stat(path).catch(() => undefined);
  if (found === undefined) throw new ConfigurationError(['it does not exist: name a data folder, or a list']);
  if (!found.isDirectory()) return await erasedInList(path);
  await copyStore(path, scratch);
  const summary = await summaryOf(scratch);
  if (summary.namespace === search.contents.namespace) return await inCopy(scratch, summary, search);
  throw new ConfigurationError([`it is of the namespace ${summary.namespace}: name a folder of this site`]);
}

const inCopy = (folder: string, summary: FolderSummary, { take }: Search): Promise<readonly Erased[]> =>
  openEmbedded(folder, summary, async (replica) => take(replica.watches.reader, replica.status.version[0]));

async function inRedis(url: string, folder: string, search: Search): Promise<readonly Erased[]> {
  const { snapshotBucket, timers, logger } = search;
  const { namespace } = search.contents;
  using bucket = snapshotBucket && (await openBucket(snapshotBucket));
  const site = openRedisSite({ url, namespace, logger });
  try {
    const { log, snapshots } = site;
    const head = await headOf(log, timers);
    if (head)
      return await readStored({ log, snapshots, bucket, folder, namespace, logger }, head, (copy) =>
        search.take(copy, head),
      );
    throw new ConfigurationError([`it has no site of the namespace ${namespace}: name the former REDIS_URL`]);
  } finally {
    await site.close();
  }
}

async function inSnapshots(address: BucketAddress, folder: string, search: Search): Promise<readonly Erased[]> {
  const { contents, logger, signal } = search;
  using bucket = await openBucket(address);
  signal.addEventListener('abort', () => bucket[Symbol.dispose]());
  const options = { bucket, folder, logger, namespace: contents.namespace, report() {} };
  const erased = await readSnapshot(options, (snapshot) => {
    if (snapshot.logs.some((log) => log === contents.head?.log)) return search.take(snapshot, snapshot.head);
    throw new ConfigurationError(["they do not continue the backup's log"]);
  });
  return erased ?? [];
}
