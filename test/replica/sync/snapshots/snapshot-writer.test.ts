import { setImmediate as settled } from 'node:timers/promises';
import { describe, expect, it } from 'vitest';
import { baseFormat } from '../../../../replica/log/formats.ts';
import { defaultTiming } from '../../../../replica/options.ts';
import { random } from '../../../../replica/store/machine.ts';
import { SnapshotWriter } from '../../../../replica/sync/snapshots/snapshot-writer.ts';
import { countedTurns } from '../../counted-turns.ts';
import { MemoryBucket } from '../../memory-bucket.ts';
import { writeAll } from '../../prefixes.ts';
import { quiet } from '../../replicas.ts';
import { Inside, TestSite, write } from '../inside.ts';

/** Some 400 documents. */
const bucketLogBytes = 100_000;

/** A replica whose writer gets one turn a millisecond. A chunk has one document, and fills a turn. */
function importingReplica() {
  const site = new TestSite();
  const { timers, snapshots, log } = site;
  const { state, follower } = new Inside(site).open();
  const nextTurn = (call: () => void) => timers.after(1, call);
  const bucket = new MemoryBucket(() => timers.now());
  const put = bucket.put.bind(bucket);
  bucket.put = (key, bytes) => new Promise<void>(nextTurn).then(() => put(key, bytes));
  let trimmedUpTo = 0;
  const { trim } = snapshots;
  snapshots.trim = async (upTo, ...others) => {
    const isTrimmed = await trim(upTo, ...others);
    if (isTrimmed) trimmedUpTo = upTo;
    return isTrimmed;
  };
  const writer = new SnapshotWriter({
    ...{ ...defaultTiming, bucketLogBytes, chunkDocuments: 1, leaseMilliseconds: 10 },
    ...{
      peers: { hasListened: () => true, allStoreIn: () => true, loadingGenerations: [] },
    },
    ...{
      log: { format: baseFormat, read: log.read },
      snapshots,
      snapshotBucket: bucket,
      timers,
      random,
      logger: quiet,
      state,
    },
    turns: countedTurns({ after: (_, call) => nextTurn(call) }, 0),
  });
  const turn = async (documents: number) => {
    for (let left = documents; left > 0; left -= 1) {
      const number = site.head.position + 1;
      for (const entry of site.append(write('b.bbbbbbbb', number, { id: String(number).padStart(6, '0') })))
        follower.offer(entry);
    }
    writeAll(state.prefix.documents);
    writer.consider();
    timers.advance(1);
    await settled();
  };
  return { site, writer, turn, logBytes: () => state.prefix.marks.bytesAfter(trimmedUpTo) };
}

describe('the writer of generations', () => {
  it('finishes them and trims the log while an import appends twelve chunks in each turn', async () => {
    const { site, writer, turn, logBytes } = importingReplica();
    let peak = 0;

    while (site.head.position < 2_000) {
      await turn(12);
      peak = Math.max(peak, logBytes());
    }

    expect(writer.written).toBeGreaterThanOrEqual(4);
    expect(peak).toBeLessThan(2 * bucketLogBytes);
  });
});
