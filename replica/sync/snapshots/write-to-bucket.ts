/** Writes a generation into a bucket, while the prefix keeps changing. N3. */
import { bucketLimits } from '../../../common/limits/snapshots.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import type { Head } from '../../crdt/version.ts';
import type { Timers } from '../../environment/timers.ts';
import type { Bucket, BucketObject } from '../../log/bucket.ts';
import { chunkKey, runKey, tableKey } from '../../log/bucket-keys.ts';
import { encodeStoredChunk } from '../../log/chunk.ts';
import { encodeChunkTable, type TableRow } from '../../log/chunk-table.ts';
import type { Log } from '../../log/log.ts';
import { encodeRun } from '../../log/run.ts';
import type { Generation, GenerationName } from '../../log/snapshots.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { chunksOf, type Reusable } from './bucket-chunks.ts';
import { markChanged, pagesBetween } from './changed-ranges.ts';
import { readTable, unlessUnusable } from './chunk-source.ts';
import { removedAsOf } from './write-chunks.ts';

export interface BucketWriting {
  readonly bucket: Bucket;
  readonly log: Pick<Log, 'read'>;
  readonly timers: Timers;
  readonly prefix: Prefix;
  readonly name: GenerationName;
  readonly chunkDocuments: number;
  /** About the bytes of the log from its start to the prefix's head. */
  readonly logBytes: number;
  /** For a healer, whose prefix does not change: the start of the new log. */
  readonly label?: Head;
  /** The generation whose chunks may be named again, which ends in the prefix's history, and what the bucket has. */
  readonly base?: { readonly generation: Generation; readonly objects: ReadonlyMap<string, BucketObject> } | undefined;
  /** Runs before each step. If it throws, the writing ends. */
  readonly step: () => Promise<void>;
}

/** Settles once the bucket has all of the generation. @throws {BucketUnavailableError} */
export async function writeToBucket(parts: BucketWriting): Promise<Generation> {
  const { bucket, log, timers, prefix, name, chunkDocuments, logBytes, label, step } = parts;
  const head = () => label ?? prefix.head;
  const begin = head();
  const [origins, skipped] = [new Map(prefix.origins), prefix.skipped];
  const keys = prefix.idempotencyKeys.blocksFrom(0);
  const [hub, backlog] = [prefix.hub.all(), prefix.hub.newest];
  const reusable = await reusableOf(parts, begin, backlog);
  const puts = new Puts(bucket);
  const rows: TableRow[] = [];
  await step();
  for (const chunk of chunksOf(prefix, begin.position, { keys, hub }, reusable, chunkDocuments)) {
    if ('generation' in chunk) {
      rows.push(chunk);
      continue;
    }
    const { content, records = [], removed = [], keys = [], marks } = chunk;
    const [at, place] = [head(), { generation: name, index: rows.length }];
    const end = content.kind === 'range' ? content.end : 'REST';
    const rest = { end, removed: removedAsOf(removed, at), keys, marks };
    const bytes = encodeStoredChunk({ ...place, label: at, records, ...rest });
    rows.push({ ...place, bytes: bytes.length, label: at.position, content });
    await puts.add(chunkKey(begin.log, place), bytes);
    await step();
  }
  const [end, reachesMilliseconds] = [head(), millisecondsOf(prefix.removed.newest)];
  let runs = 0;
  for await (const page of pagesBetween(log, begin, end)) {
    await step();
    await puts.add(runKey(begin.log, name, runs++), encodeRun(page));
  }
  await puts.add(tableKey(begin.log, name), encodeChunkTable({ generation: name, rows, runs }));
  await puts.all();
  const sizeOf = (some: readonly TableRow[]) => some.reduce((sum, { bytes }) => sum + bytes, 0);
  return {
    ...{ name, begin, chunks: rows.length, bytes: sizeOf(rows), origins, skipped },
    bucket: {
      ...{ address: bucket.address, end, reachesMilliseconds, logBytes },
      writtenAtMilliseconds: Math.floor(timers.now()),
      writtenBytes: puts.bytes,
      reusedBytes: sizeOf(rows.filter(({ generation }) => generation !== name)),
    },
  };
}

async function reusableOf({ bucket, log, base, step }: BucketWriting, begin: Head, backlog: number): Promise<Reusable> {
  const table = base && (await readTable(bucket, begin.log, base.generation.name).catch(unlessUnusable));
  if (!base || !table) return { ranges: [], others: [] };
  const isThere = (row: TableRow) => base.objects.get(chunkKey(begin.log, row))?.bytes === row.bytes;
  const ranges = table.rows.flatMap((row) =>
    row.content.kind === 'range' ? [{ ...row.content, row, isChanged: !isThere(row) }] : [],
  );
  await markChanged(ranges, pagesBetween(log, base.generation.begin, begin), step, backlog);
  const others = table.rows.filter(({ content }) => content.kind === 'keys' || content.kind === 'events');
  return { ranges, others: others.every(isThere) ? others : [] };
}

/** Keeps a few puts in flight. */
class Puts {
  readonly #bucket: Bucket;
  readonly #running: Promise<void>[] = [];
  bytes = 0;

  constructor(bucket: Bucket) {
    this.#bucket = bucket;
  }

  /** Settles once there is room for another. */
  async add(key: string, bytes: Uint8Array): Promise<void> {
    const put = this.#bucket.put(key, bytes);
    // It may fail before it is awaited.
    put.catch(() => {});
    this.bytes += bytes.length;
    if (this.#running.push(put) >= bucketLimits.putsAtOnce) await this.#running.shift();
  }

  async all(): Promise<void> {
    await Promise.all(this.#running);
  }
}
