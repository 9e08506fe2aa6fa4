/**
 * N7. Deletes the objects of a bucket that no generation needs any more.
 *
 * It keeps each snapshot whose manifest was the newest within the grace period, as Redis may fail over to an older one.
 * Ages are measured by the bucket's clock. The objects of another log go only if that log is closed and has been silent
 * for long, because a recovered site shares the bucket of its original.
 */
import { bucketLimits } from '../../../common/limits/snapshots.ts';
import type { LogId } from '../../crdt/version.ts';
import type { Bucket, BucketObject } from '../../log/bucket.ts';
import { chunkKey, logOfKey, logsFolder, runKey, tableKey } from '../../log/bucket-keys.ts';
import { isGrown } from '../../log/ids.ts';
import type { GenerationName, Manifest } from '../../log/snapshots.ts';
import { readTable, unlessUnusable } from './chunk-source.ts';
import { listCopies, type ManifestCopy } from './copies.ts';

/** What a bucket had before a generation was begun. */
export interface Listing {
  readonly objects: ReadonlyMap<string, BucketObject>;
  /** Newest first. */
  readonly copies: readonly ManifestCopy[];
}

export interface Sweep {
  readonly bucket: Bucket;
  /** Made under the lease with which the manifest was named afterwards. */
  readonly listing: Listing;
  readonly manifest: Manifest;
  /** The generations that replicas are loading. */
  readonly loading: readonly GenerationName[];
  readonly graceMilliseconds: number;
  readonly step: () => Promise<void>;
}

const deletedAtOnce = 1_000;

export async function listBucket(bucket: Bucket): Promise<Listing> {
  const objects = new Map<string, BucketObject>();
  for await (const object of bucket.list(logsFolder)) objects.set(object.key, object);
  return { objects, copies: await listCopies(bucket) };
}

export async function sweep(parts: Sweep): Promise<void> {
  const { bucket, listing, manifest, graceMilliseconds, step } = parts;
  const { log } = manifest.generation.begin;
  // Ages go by the bucket's clock alone: the replica's may be wrong.
  let now: number | undefined;
  for await (const table of bucket.list(tableKey(log, manifest.generation.name))) now = table.modifiedAtMilliseconds;
  if (now === undefined) return;
  const oldest = now - graceMilliseconds;
  const kept = keptGenerations(parts, oldest);
  const needed = new Set<string>();
  for (const name of kept) {
    await step();
    const { rows = [], runs = 0 } = (await readTable(bucket, log, name).catch(unlessUnusable)) ?? {};
    // Without its table, nobody knows which chunks a generation needs, and an operator may restore the table.
    if (rows.length === 0) return;
    needed.add(tableKey(log, name));
    for (const row of rows) needed.add(chunkKey(log, row));
    for (let index = 0; index < runs; index += 1) needed.add(runKey(log, name, index));
  }
  const ended = endedLogs(parts, now);
  const copies = listing.copies.filter((copy) => (copy.log === log ? !kept.has(copy.generation) : ended.has(copy.log)));
  const objects = [...listing.objects.values()].filter(({ key, modifiedAtMilliseconds }) => {
    const own = logOfKey(key);
    if (own !== log) return own !== undefined && ended.has(own);
    return !needed.has(key) && modifiedAtMilliseconds <= oldest;
  });
  await deleteInOrder(bucket, copies, objects, step);
}

type Keyed = readonly { readonly key: string }[];

/** The copies go first, so that none of them names what is gone. */
export async function deleteInOrder(bucket: Bucket, copies: Keyed, objects: Keyed, step: Sweep['step']): Promise<void> {
  for (const keys of [copies, objects].map((some) => some.map(({ key }) => key)))
    for (let from = 0; from < keys.length; from += deletedAtOnce) {
      await step();
      await bucket.delete(keys.slice(from, from + deletedAtOnce));
    }
}

/** Those of the manifest, those that are being loaded, and those that were the newest at some time since `oldest`. */
function keptGenerations({ listing, manifest, loading }: Sweep, oldest: number): ReadonlySet<GenerationName> {
  const { generation, before } = manifest;
  const copies = listing.copies.filter(({ log }) => log === generation.begin.log);
  const young = copies.findLastIndex(({ writtenAtMilliseconds }) => writtenAtMilliseconds > oldest);
  const lately = copies.slice(0, young + 2).map((copy) => copy.generation);
  const inUse = loading.filter((name) => listing.objects.has(tableKey(generation.begin.log, name)));
  return new Set([generation.name, ...(before ? [before.name] : []), ...lately, ...inUse]);
}

/** The logs that this site has closed, and those that a healer never began, if nobody writes to them any more. */
function endedLogs({ listing, manifest }: Sweep, now: number): ReadonlySet<LogId> {
  const writtenAt = new Map<LogId, number>();
  for (const { key, modifiedAtMilliseconds } of listing.objects.values()) {
    const log = logOfKey(key);
    if (log !== undefined) writtenAt.set(log, Math.max(modifiedAtMilliseconds, writtenAt.get(log) ?? 0));
  }
  const isClosed = (log: LogId) => manifest.closedLogs.some((closed) => closed.log === log);
  const neverBegan = (log: LogId) => isGrown(log) && !listing.copies.some((copy) => copy.log === log);
  const silent = [...writtenAt].filter(([, at]) => now - at >= bucketLimits.closedLogMilliseconds);
  return new Set(silent.map(([log]) => log).filter((log) => isClosed(log) || neverBegan(log)));
}
