/** N3. Loads a generation from the bucket alone. */
import type { Position } from '../../crdt/version.ts';
import type { Bucket } from '../../log/bucket.ts';
import { runKey } from '../../log/bucket-keys.ts';
import { decodeRun } from '../../log/run.ts';
import type { Manifest } from '../../log/snapshots.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { chunksInBucket, decodedPart, PartUnusable, readTable } from './chunk-source.ts';
import { type GenerationParts, LoadInterrupted, loadGeneration } from './load.ts';

/**
 * @returns the exact state of the generation's log at the generation's end
 * @throws {LoadInterrupted} names the object that is gone or damaged
 * @throws {BucketUnavailableError} @throws {UnknownFormatError}
 */
export async function loadCopy(
  parts: Omit<GenerationParts, 'log'>,
  bucket: Bucket,
  { generation, closedLogs }: Manifest,
): Promise<Prefix> {
  const { name, begin } = generation;
  const end = generation.bucket?.end ?? begin;
  try {
    const table = await readTable(bucket, begin.log, name);
    let runs = 0;
    // A load asks for each page of the log once, in their order.
    const read = async (_: string, after: Position) => {
      if (after >= end.position) return [];
      const key = runKey(begin.log, name, runs++);
      return decodedPart(`the part of the log ${key}`, await bucket.get(key), decodeRun);
    };
    const log = { read, head: async () => end };
    const chunks = chunksInBucket(bucket, begin.log, table);
    const prefix = await loadGeneration({ ...parts, log }, generation, closedLogs, chunks);
    if (prefix.head.mark === end.mark) return prefix;
    throw new PartUnusable(`the log of the snapshot ${name} does not decode after position ${prefix.head.position}`);
  } catch (error) {
    throw error instanceof PartUnusable ? new LoadInterrupted(error.message) : error;
  }
}
