/** The recovery of a site from its bucket, with the clock and the disk of this machine. */

import { heapBytes } from '../../common/heap.ts';
import type { LogId } from '../crdt/version.ts';
import { openDataFolder } from '../lmdb/folder.ts';
import { bucketOfNamespace } from '../log/bucket.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { loadNewest, type Recovered, type RecoverParts, recover } from '../running/recover.ts';
import { listCopies } from '../sync/snapshots/copies.ts';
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

export interface LoadedSnapshot {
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
    return read({
      logs: [prefix.head, ...prefix.closedLogs].map(({ log }) => log),
      *all(collection) {
        for (const id of prefix.documents.ids(collection)) {
          const state = prefix.state(collection, id);
          if (state) yield { id, state };
        }
      },
    });
  });
}

async function withParts<Result>(
  { folder: path, namespace, ...given }: LoadOptions,
  use: (parts: Omit<RecoverParts, 'log' | 'snapshots'>) => Promise<Result>,
): Promise<Result> {
  const folder = await openDataFolder({ path, kind: 'REPLICA', namespace, turns });
  try {
    const machine = { timers, turns, random, recentDocumentBytes: recentDocumentBytesIn(heapBytes) };
    const bucket = bucketOfNamespace(given.bucket, namespace);
    return await use({ ...given, ...machine, bucket, tables: folder.tables });
  } finally {
    await folder.close();
  }
}
