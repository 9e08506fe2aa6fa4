/** The recovery of a site from its bucket, with the clock and the disk of this machine. */

import { heapBytes } from '../../common/heap.ts';
import type { Head, LogId } from '../crdt/version.ts';
import { openDataFolder } from '../lmdb/folder.ts';
import { bucketOfNamespace } from '../log/bucket.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { loadNewest, type Recovered, type RecoverParts, recover } from '../running/recover.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import { listCopies } from '../sync/snapshots/copies.ts';
import { LoadInterrupted, loadStored } from '../sync/snapshots/load.ts';
import { random, recentDocumentBytesIn, timers, turns } from './machine.ts';

export type { Recovered };

export interface RecoverStoreOptions extends Pick<RecoverParts, 'log' | 'snapshots' | 'logger' | 'report'> {
  /** The whole bucket. */
  readonly bucket: RecoverParts['bucket'];
  readonly namespace: string;
  /** An empty folder with room for the site's documents, which the caller deletes afterwards. */
  readonly folder: string;
}

type LoadOptions = Omit<RecoverStoreOptions, 'log' | 'snapshots'>;

interface StoredOptions extends Omit<RecoverStoreOptions, 'bucket' | 'report'> {
  readonly bucket: RecoverParts['bucket'] | undefined;
}

export interface LoadedSnapshot {
  readonly head: Head;
  /** Its log, and the logs that this one continues. */
  readonly logs: readonly LogId[];
  all(collection: string): Iterable<Pick<StoredDocument, 'id' | 'state'>>;
}

export function recoverStore({ log, snapshots, ...options }: RecoverStoreOptions): Promise<Recovered> {
  return withParts(options, (parts) => recover({ ...parts, log, snapshots }));
}

/** Reads the newest whole snapshot, and begins no site. @returns undefined if the bucket has no snapshots */
export function readSnapshot<Result>(
  options: LoadOptions,
  read: (snapshot: LoadedSnapshot) => Result,
): Promise<Result | undefined> {
  return withParts(options, async (parts) => {
    if ((await listCopies(parts.bucket)).length === 0) return undefined;
    const { prefix } = await loadNewest(parts);
    return read(viewOf(prefix));
  });
}

/** Reads a site up to the end of its log, and writes nothing there. @throws if a part of it cannot be read */
export function readStored<Result>(
  { log, snapshots, bucket, ...options }: StoredOptions,
  head: Head,
  read: (site: LoadedSnapshot) => Result,
): Promise<Result> {
  return withMachine(options, async (machine) => {
    const snapshotBucket = bucket && bucketOfNamespace(bucket, options.namespace);
    const { prefix } = await loadStored({ ...machine, logger: options.logger, log, snapshots, snapshotBucket }, head);
    if (prefix.head.position >= head.position) return read(viewOf(prefix));
    throw new LoadInterrupted(`its log does not decode after position ${prefix.head.position}`);
  });
}

const viewOf = (prefix: Prefix): LoadedSnapshot => ({
  head: prefix.head,
  logs: [prefix.head, ...prefix.closedLogs].map(({ log }) => log),
  *all(collection) {
    for (const id of prefix.documents.ids(collection)) {
      const state = prefix.state(collection, id);
      if (state) yield { id, state };
    }
  },
});

function withParts<Result>(
  options: LoadOptions,
  use: (parts: Omit<RecoverParts, 'log' | 'snapshots'>) => Promise<Result>,
): Promise<Result> {
  const { logger, report, namespace } = options;
  const bucket = bucketOfNamespace(options.bucket, namespace);
  return withMachine(options, (machine) => use({ ...machine, logger, report, bucket }));
}

async function withMachine<Result>(
  { folder: path, namespace }: Pick<LoadOptions, 'folder' | 'namespace'>,
  use: (machine: Omit<RecoverParts, keyof RecoverStoreOptions>) => Promise<Result>,
): Promise<Result> {
  const folder = await openDataFolder({ path, kind: 'REPLICA', namespace, turns });
  try {
    const recentDocumentBytes = recentDocumentBytesIn(heapBytes);
    return await use({ timers, turns, random, recentDocumentBytes, tables: folder.tables });
  } finally {
    await folder.close();
  }
}
