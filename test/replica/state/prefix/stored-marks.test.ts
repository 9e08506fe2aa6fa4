import { describe, expect, it } from 'vitest';
import { logLimits } from '../../../../common/limits/log.ts';
import type { Head } from '../../../../replica/crdt/version.ts';
import { markAtStart, markOf } from '../../../../replica/log/entry.ts';
import { tokenMarkDigits } from '../../../../replica/names/causality-token.ts';
import { Standing } from '../../../../replica/readers/standing.ts';
import { Prefix } from '../../../../replica/state/prefix/prefix.ts';
import { ReplicaState } from '../../../../replica/state/state.ts';
import { turns } from '../../../../replica/store/machine.ts';
import { loadCopy } from '../../../../replica/sync/snapshots/load-copy.ts';
import { listBucket } from '../../../../replica/sync/snapshots/sweep.ts';
import { type BucketWriting, writeToBucket } from '../../../../replica/sync/snapshots/write-to-bucket.ts';
import { MemoryBucket } from '../../memory-bucket.ts';
import { inMemory, prefixAt, writeAll } from '../../prefixes.ts';
import { quiet, timers } from '../../replicas.ts';

const start = { log: 'own', position: 0, mark: markAtStart('own') };
const lost = (head: Head): Head => ({ ...head, mark: markAtStart('lost') });

/** Adds an entry of so many transactions. */
function advance(prefix: Prefix, count: number): Head {
  const { log, position, mark: before } = prefix.head;
  const [origin, first, last] = ['a.00000000', position + 1, position + count];
  const mark = markOf(before, origin, first, last);
  const numbers = { origin, firstNumber: first, lastNumber: last, count };
  prefix.advance({ log, first, last, before, mark, ...numbers, body: new Uint8Array() });
  return prefix.head;
}

function restarted({ storedMarks, head, documents, origins }: Prefix): Prefix {
  storedMarks.save();
  writeAll(documents);
  return new Prefix(head, [], documents, origins);
}

function places(prefix: Prefix, ...heads: readonly Head[]): readonly boolean[] {
  const standing = new Standing(new ReplicaState({ prefix, now: () => 0, viewMilliseconds: 1 }), { isInLog: true });
  return heads.map((head) =>
    standing.places({ ...head, mark: head.mark.slice(0, tokenMarkDigits), journaled: new Map() }),
  );
}

describe('P100: the stored marks', () => {
  it('tell the histories apart up to their limit, place no older token, and take bounded room', () => {
    const prefix = prefixAt(start);
    const [older, oldest] = [advance(prefix, 5_000), advance(prefix, 1)];
    advance(prefix, logLimits.storedMarks);

    expect(places(restarted(prefix), older, lost(older), oldest, lost(oldest))).toEqual([false, false, true, false]);
    expect([...prefix.documents.ids('__marks')].length).toBeLessThan(logLimits.storedMarks / 1_024 + 2);
  });

  it('go on in their block after a restart, also within an entry', () => {
    const first = prefixAt(start);
    const before = { ...advance(first, 10), position: 5 };
    const second = restarted(first);
    const after = advance(second, 1);
    advance(second, 1);

    expect(places(restarted(second), before, after, lost(before), lost(after))).toEqual([true, true, false, false]);
  });

  it('leave the tokens valid that an earlier version gave', () => {
    const earlier = prefixAt(start);
    const given = advance(earlier, 1);
    const upgraded = prefixAt(advance(earlier, 1));
    advance(upgraded, 1);

    expect(places(restarted(upgraded), given)).toEqual([true]);
  });

  it('reach a bucket, whose next generation names their full chunks again', async () => {
    const [prefix, bucket] = [prefixAt(start), new MemoryBucket()];
    const heads = Array.from({ length: 100 }, () => advance(prefix, 1_000));
    const parts = { bucket, timers, prefix, chunkDocuments: 1, logBytes: 0, log: { read: async () => [] } };
    const write = (digit: string, base?: BucketWriting['base']) =>
      writeToBucket({ ...parts, base, name: digit.repeat(32), step: async () => {} });

    const generation = await write('2', { generation: await write('1'), objects: (await listBucket(bucket)).objects });
    const manifest = { generation, before: undefined, closedLogs: [] };
    const loaded = await loadCopy({ ...inMemory, turns, logger: quiet }, bucket, manifest);

    expect(generation.bucket?.reusedBytes).toBeGreaterThan(0.8 * generation.bytes);
    expect(places(loaded, ...heads)).not.toContain(false);
    expect(places(loaded, ...heads.map(lost))).not.toContain(true);
  });
});
