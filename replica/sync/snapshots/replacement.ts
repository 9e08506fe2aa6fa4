/** After an erasure, one snapshot replaces all others (X28): it reuses no chunk, and nothing from before it stays. */
import type { LogId, Position } from '../../crdt/version.ts';
import type { Bucket } from '../../log/bucket.ts';
import { logOfKey, logsFolder } from '../../log/bucket-keys.ts';
import { isGrown } from '../../log/ids.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import type { Buckets } from './places.ts';
import { deleteInOrder, listBucket } from './sweep.ts';

export interface Replacement {
  /** Asked under the lease: another replica may have been first. */
  isDue(): boolean;
  /** A closed log whose objects have nothing to forget. */
  readonly spared: LogId | undefined;
  /**
   * The logs that this process has followed. Any other closed log may belong to a site that still runs, whose snapshots
   * must stay.
   */
  readonly followed: ReadonlySet<LogId>;
  beforeTrim(position: Position): Promise<void>;
  /** Runs under the lease, once all else is gone. @param left the folders of other logs, which stay */
  done(left: readonly string[]): Promise<unknown>;
}

/**
 * Lists the site's objects in each bucket, before the generation is begun (N7).
 * @returns what deletes them, once the generation is named, and gives the folders that it has left
 */
export async function listReplaced(buckets: Buckets, { head, closedLogs }: Prefix, { spared, followed }: Replacement) {
  const own = new Set([head.log, ...closedLogs.map(({ log }) => log).filter((log) => followed.has(log))]);
  const left = new Set<string>();
  const lists: (readonly [Bucket, copies: readonly { key: string }[], objects: readonly { key: string }[]])[] = [];
  for (const bucket of [buckets.snapshotBucket, buckets.formerSnapshotBucket]) {
    if (bucket === undefined) continue;
    const { objects, copies } = await listBucket(bucket);
    const begun = new Set(copies.map(({ log }) => log));
    // A log without a copy may be the work of the other site's healer.
    const isShared = [...begun].some((log) => log !== spared && !own.has(log));
    const isReplaced = (log: LogId | undefined) =>
      log !== undefined && log !== spared && (own.has(log) || (!isShared && isGrown(log) && !begun.has(log)));
    const replaced = [...objects.values()].filter(({ key }) => isReplaced(logOfKey(key)));
    for (const log of [...objects.keys()].map(logOfKey))
      if (log !== undefined && log !== spared && !isReplaced(log))
        left.add(`${logsFolder}${log}/ in ${bucket.address}`);
    lists.push([bucket, copies.filter(({ log }) => isReplaced(log)), replaced]);
  }
  return async (step: () => Promise<void>) => {
    for (const [bucket, copies, objects] of lists) await deleteInOrder(bucket, copies, objects, step);
    return [...left];
  };
}
