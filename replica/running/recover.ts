/**
 * N3. Begins a site in an empty Redis with the newest generation of its bucket that loads as a whole. The new log grows
 * from the lost one, as after healing, so a replica that comes back with its disk adds the writes that it has.
 */

import { ConfigurationError } from '../../common/errors.ts';
import { snapshotLimits } from '../../common/limits/snapshots.ts';
import type { Logger } from '../../common/logger.ts';
import type { Random } from '../environment/random.ts';
import type { Timers } from '../environment/timers.ts';
import type { Turns } from '../environment/turns.ts';
import type { Bucket } from '../log/bucket.ts';
import { baseFormat } from '../log/formats.ts';
import type { Log } from '../log/log.ts';
import type { Snapshots } from '../log/snapshots.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import { heal } from '../sync/healing/heal.ts';
import { listCopies, readCopy } from '../sync/snapshots/copies.ts';
import { LoadInterrupted } from '../sync/snapshots/load.ts';
import { loadCopy } from '../sync/snapshots/load-copy.ts';
import { LoadProgress } from '../sync/snapshots/load-progress.ts';
import type { Tables } from '../table/table.ts';
import { isSystemCollection } from '../values/collections.ts';

export interface RecoverParts {
  /** The namespace's part of the bucket. */
  readonly bucket: Bucket;
  readonly log: Log;
  readonly snapshots: Snapshots;
  /** Hold the documents between the bucket and the new log. */
  readonly tables: Tables;
  readonly recentDocumentBytes: number;
  readonly timers: Timers;
  readonly turns: Turns;
  readonly random: Random;
  readonly logger: Logger;
  /** Gets a line for people at each step, and for each generation that cannot be used. */
  readonly report: (line: string) => void;
}

export interface Recovered {
  /** The time of the newest write that the site has. */
  readonly reachesMilliseconds: number;
  readonly documents: number;
}

/**
 * Redis has the whole site afterwards, or still none.
 * @throws {ConfigurationError} the bucket has no whole generation, or another process has begun a log
 * @throws {BucketUnavailableError} @throws {LogUnavailableError}
 */
export async function recover(parts: RecoverParts): Promise<Recovered> {
  const { prefix, recovered } = await loadNewest(parts);
  parts.report('The snapshot is intact: beginning a new log with it');
  const { leaseMilliseconds, chunkKeepMilliseconds } = snapshotLimits;
  const outcome = await heal({ ...parts, leaseMilliseconds, chunkKeepMilliseconds }, prefix, undefined);
  const head = outcome === 'healed' ? await parts.log.head() : undefined;
  if (head === undefined) {
    throw new ConfigurationError([
      'REDIS_URL: another process is beginning a site in that Redis, or was killed at it: if no replica is ready in a minute, run this again',
    ]);
  }
  // A new head has the first format, so a release that cannot read these documents would not refuse the site.
  await parts.log.raiseFormat(head.log, baseFormat);
  return recovered;
}

/** @throws {ConfigurationError} the bucket has no whole generation @throws {BucketUnavailableError} */
export async function loadNewest(
  parts: Omit<RecoverParts, 'log' | 'snapshots'>,
): Promise<{ readonly prefix: Prefix; readonly recovered: Recovered }> {
  const { bucket, report } = parts;
  const progress = new LoadProgress(parts.timers, parts.logger, report);
  const copies = await listCopies(bucket);
  for (const copy of copies) {
    report(`Loading the snapshot of ${new Date(copy.writtenAtMilliseconds).toISOString()}`);
    const manifest = await readCopy(bucket, copy);
    if (manifest?.generation.bucket === undefined) {
      report(`It cannot be used: ${copy.key} is damaged`);
      continue;
    }
    const { reachesMilliseconds } = manifest.generation.bucket;
    try {
      const prefix = await loadCopy({ ...parts, progress }, bucket, manifest);
      return { prefix, recovered: { reachesMilliseconds, documents: documentsIn(prefix) } };
    } catch (error) {
      if (!(error instanceof LoadInterrupted)) throw error;
      report(`It cannot be used: ${error.message}`);
    }
  }
  throw new ConfigurationError([
    copies.length === 0
      ? `SNAPSHOT_STORE: ${bucket.address} has no snapshot of this NAMESPACE: give both the values that the site had`
      : `SNAPSHOT_STORE: no snapshot in ${bucket.address} is whole, so nothing was recovered: put the objects named above back, or restore a backup`,
  ]);
}

/** A loaded prefix has whole indexes, and the one on `_id` has an entry for each document. */
const documentsIn = ({ documents }: Prefix): number =>
  documents
    .collections()
    .filter((collection) => !isSystemCollection(collection))
    .reduce((sum, collection) => sum + (documents.indexes.get(collection, ['_id'])?.length ?? 0), 0);
