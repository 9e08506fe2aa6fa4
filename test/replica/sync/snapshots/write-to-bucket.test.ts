import { describe, expect, it } from 'vitest';
import { BucketUnavailableError } from '../../../../common/errors.ts';
import { chunkKey } from '../../../../replica/log/bucket-keys.ts';
import { markAtStart } from '../../../../replica/log/entry.ts';
import { listBucket } from '../../../../replica/sync/snapshots/sweep.ts';
import { type BucketWriting, writeToBucket } from '../../../../replica/sync/snapshots/write-to-bucket.ts';
import { MemoryBucket } from '../../memory-bucket.ts';
import { prefixAt } from '../../prefixes.ts';
import { timers } from '../../replicas.ts';

const write = (bucket: MemoryBucket, digit: string, base?: BucketWriting['base']) =>
  writeToBucket({
    ...{ bucket, base, timers, name: digit.repeat(32), chunkDocuments: 1, logBytes: 0 },
    prefix: prefixAt({ log: 'own', position: 0, mark: markAtStart('own') }),
    log: { read: async () => [] },
    step: async () => {},
  });

describe('writing a generation to a bucket', () => {
  it('fails if the bucket does not take its last objects', async () => {
    const bucket = Object.assign(new MemoryBucket(), { isAway: true });

    await expect(write(bucket, '1')).rejects.toThrow(BucketUnavailableError);
  });

  it('names a chunk again only if the bucket still has it', async () => {
    const bucket = new MemoryBucket();
    const generation = await write(bucket, '1');
    const reusedBy = async (digit: string) =>
      (await write(bucket, digit, { generation, objects: (await listBucket(bucket)).objects })).bucket?.reusedBytes;

    expect(await reusedBy('2')).toBeGreaterThan(0);
    await bucket.delete([chunkKey('own', { generation: generation.name, index: 0 })]);
    expect(await reusedBy('3')).toBe(0);
  });
});
