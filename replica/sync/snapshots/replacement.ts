/** X28. A generation that replaces all others: it names no earlier chunk, and nothing from before it stays. */
import type { LogId, Position } from '../../crdt/version.ts';
import type { Bucket } from '../../log/bucket.ts';
import { isGrown } from '../../log/ids.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { logOfKey } from './bucket-keys.ts';
import type { Buckets } from './places.ts';
import { deleteInOrder, listBucket } from './sweep.ts';

export interface Replacement {
  /** Asked under the lease: another replica may have been first. */
  isDue(): boolean;
  /** A closed log whose objects have nothing to forget. */
  readonly spared: LogId | undefined;
  beforeTrim(position: Position): Promise<void>;
  /** Runs under the lease, once all else is gone. */
  done(): Promise<unknown>;
}

/**
 * Lists the site's objects in each bucket, before the generation is begun (N7).
 * @returns what deletes them, once the generation is named
 */
export async function listReplaced(buckets: Buckets, { head, closedLogs }: Prefix, spared: LogId | undefined) {
  const own = new Set([head, ...closedLogs].map(({ log }) => log));
  const lists: (readonly [Bucket, copies: readonly { key: string }[], objects: readonly { key: string }[]])[] = [];
  for (const bucket of [buckets.snapshotBucket, buckets.formerSnapshotBucket]) {
    if (bucket === undefined) continue;
    const { objects, copies } = await listBucket(bucket);
    const begun = new Set(copies.map(({ log }) => log));
    const isReplaced = (log: LogId | undefined) =>
      log !== undefined && log !== spared && (own.has(log) || (isGrown(log) && !begun.has(log)));
    const replaced = [...objects.values()].filter(({ key }) => isReplaced(logOfKey(key)));
    lists.push([bucket, copies.filter(({ log }) => isReplaced(log)), replaced]);
  }
  return async (step: () => Promise<void>) => {
    for (const [bucket, copies, objects] of lists) await deleteInOrder(bucket, copies, objects, step);
  };
}
