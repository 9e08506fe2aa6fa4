import { describe, expect, it } from 'vitest';
import type { Steps } from '../../../../replica/environment/turns.ts';
import type { KeptTransaction } from '../../../../replica/history/kept-entries.ts';
import { baseFormat, readableFormats } from '../../../../replica/log/formats.ts';
import { isGrown, newSecret } from '../../../../replica/log/ids.ts';
import type { LogEntry } from '../../../../replica/log/log.ts';
import { defaultTiming } from '../../../../replica/options.ts';
import type { Prefix } from '../../../../replica/state/prefix/prefix.ts';
import type { Candidate } from '../../../../replica/sync/candidate.ts';
import { Rejoin, type RejoinHost } from '../../../../replica/sync/healing/rejoin.ts';
import { SnapshotWriter } from '../../../../replica/sync/snapshots/snapshot-writer.ts';
import { inMemory } from '../../prefixes.ts';
import { quiet } from '../../replicas.ts';
import { Inside, TestSite, write } from '../inside.ts';

const other = 'b.bbbbbbbb';
const random = counting();

/** Random bytes that never repeat. */
function counting(): (bytes: number) => Uint8Array {
  let count = 0;
  return (bytes) => {
    count += 1;
    const made = Buffer.alloc(bytes);
    made.writeUInt32BE(count, bytes - 4);
    return made;
  };
}

/** Records the decisions of a rejoining replica, in order. */
class Host implements RejoinHost {
  readonly did: string[] = [];
  swapped:
    | {
        readonly prefix: Prefix;
        readonly changed: readonly string[] | undefined;
        readonly lacking: readonly KeptTransaction[];
        readonly following: readonly LogEntry[];
      }
    | undefined;
  /** While it is true, the preparation of a swap does not end. */
  isSlow = false;

  pause(): void {
    this.did.push('pause');
  }
  goOn(): void {
    this.did.push('go on');
  }
  async makeRoom(): Promise<void> {}
  *prepareSwap(): Steps<void> {
    yield;
    this.did.push('prepare');
    while (this.isSlow) yield;
  }
  swap(
    prefix: Prefix,
    changed: readonly (readonly [string, string])[] | undefined,
    lacking: readonly KeptTransaction[],
    following: readonly LogEntry[],
  ): void {
    this.did.push('swap');
    this.swapped = { prefix, changed: changed?.map(([, id]) => id), lacking, following };
  }
  stopped(problem: string): void {
    this.did.push(`stopped: ${problem}`);
  }
  learned(): void {}
  missing(generation: string): void {
    this.did.push(`missing ${generation}`);
  }
}

/** A replica at the end of the log, with all that it needs to rejoin. */
async function standing(count = 2, swappedDocuments = 100, stepsPerTurn?: number) {
  const site = new TestSite(stepsPerTurn);
  const inside = new Inside(site).open();
  for (let number = 1; number <= count; number += 1) site.append(write(other, number));
  await inside.follower.catchUp();
  const host = new Host();
  const others: Candidate[] = [];
  const closes = new AbortController();
  const own = (): Candidate => ({
    origin: inside.origin,
    position: inside.state.head.position,
    keptFrom: inside.state.prefix.kept.keptFrom,
    closedLogs: inside.state.prefix.closedLogs.length,
  });
  const rejoin = new Rejoin({
    ...{
      log: site.log,
      snapshots: site.snapshots,
      timers: site.timers,
      turns: site.turns,
      random,
      logger: quiet,
      host,
      reads: readableFormats,
    },
    ...{ leaseMilliseconds: 60_000, chunkKeepMilliseconds: 60_000, heartbeatMilliseconds: 1_000, ...inMemory },
    swappedDocuments,
    state: inside.state,
    signal: closes.signal,
    peers: {
      get ownCandidate() {
        return own();
      },
      healers: () => others,
    },
  });
  /** Lets the given number of heartbeats pass. Each attempt ends before the next heartbeat. */
  const beats = async (number: number) => {
    for (let beat = 0; beat < number; beat += 1) {
      await expect.poll(() => site.timers.pending).toBeGreaterThan(0);
      site.timers.advance(1_000);
    }
  };
  return { site, inside, host, others, closes, rejoin, beats };
}

/** Writes a snapshot of a replica's state, and trims the log up to it. */
async function snapshot({ site, inside }: { readonly site: TestSite; readonly inside: Inside }): Promise<string> {
  const writer = new SnapshotWriter({
    ...defaultTiming,
    ...{
      peers: { hasListened: () => true, allStoreIn: () => true, loadingGenerations: [] },
    },
    ...{
      log: { format: baseFormat, read: site.log.read },
      snapshots: site.snapshots,
      timers: site.timers,
      random,
      logger: quiet,
    },
    turns: site.turns,
    state: inside.state,
    ...{ snapshotMinimumBytes: 0, leaseMilliseconds: 60_000, chunkKeepMilliseconds: 60_000, chunkDocuments: 100 },
  });
  writer.request('f'.repeat(32));
  await expect
    .poll(() => {
      site.timers.advance(1);
      return writer.written;
    })
    .toBe(1);
  await writer.stop();
  return writer.generation?.name ?? '';
}

describe('a replica that rejoins', () => {
  it('continues if the log continues at its head after all', async () => {
    const { host, rejoin } = await standing();
    rejoin.begin('it seemed to be replaced');
    await expect.poll(() => host.did).toEqual(['pause', 'go on']);
  });

  it.each([
    ['loads a state beside its own if the log was trimmed past it, and swaps them', 2, ['swap'], ['bmw', 'vw']],
    ['prepares that swap, and lists no documents, if too many differ', 1, ['prepare', 'swap'], undefined],
  ])('%s', async (_, most, steps, changed) => {
    const { site, host, rejoin } = await standing(1, most);
    const ahead = new Inside(site, { origin: 'c.cccccccc' }).open();
    site.append(write(other, 2), write(other, 3, { id: 'bmw' }));
    await ahead.follower.catchUp();
    await snapshot({ site, inside: ahead });
    expect(site.redis.trimmedUpTo).toBe(3);
    rejoin.begin('it was trimmed');
    await expect
      .poll(() => {
        site.timers.advance(1);
        return host.did;
      })
      .toEqual(['pause', ...steps]);
    expect(host.swapped?.prefix.head).toEqual(site.head);
    expect([host.swapped?.changed, host.swapped?.lacking]).toEqual([changed, []]);
  });

  it('saves the log while it prepares a slow swap, because the site may trim it meanwhile', async () => {
    const { site, host, rejoin } = await standing(1, 0, 100);
    const ahead = new Inside(site, { origin: 'c.cccccccc' }).open();
    const until = (step: string) =>
      expect
        .poll(() => {
          site.timers.advance(1);
          return host.did;
        })
        .toContain(step);
    site.append(write(other, 2));
    await ahead.follower.catchUp();
    await snapshot({ site, inside: ahead });
    host.isSlow = true;
    rejoin.begin('it was trimmed');
    await until('prepare');

    const appended = site.append(write(other, 3));
    site.timers.advance(1_000);
    await new Promise(setImmediate);
    site.conditions = 'refused';
    host.isSlow = false;
    await until('swap');

    expect(host.swapped?.prefix.head.position).toBe(2);
    expect(host.swapped?.following.map(({ mark }) => mark)).toEqual(appended.map(({ mark }) => mark));
  });

  it('P48: appends the transactions that it had applied and that the current log lacks', async () => {
    const { site, inside, host, rejoin } = await standing(1);
    const before = site.redis.contents;
    site.append(write(other, 2), write(other, 3, { id: 'fiat' }));
    await inside.follower.catchUp();
    // The log was rolled back and continued with other transactions. A snapshot has those that this replica lacks.
    site.redis.setBack(before);
    const elsewhere = new Inside(site, { origin: 'c.cccccccc' }).open();
    site.append(write('d.dddddddd', 1, { id: 'bmw' }));
    await elsewhere.follower.catchUp();
    await snapshot({ site, inside: elsewhere });
    rejoin.begin('it was rolled back');
    await expect
      .poll(() => {
        site.timers.advance(1);
        return host.did;
      })
      .toEqual(['pause', 'swap']);
    expect(host.swapped?.lacking.map(({ delta }) => `${delta.origin} ${delta.number}`)).toEqual([
      `${other} 2`,
      `${other} 3`,
    ]);
    expect(host.swapped?.changed).toEqual(expect.arrayContaining(['vw', 'bmw', 'fiat']));
  });

  it('heals after two heartbeats if there is no log and no better candidate', async () => {
    const { site, host, rejoin, beats } = await standing();
    site.redis.setBack({ ...site.redis.contents, head: undefined, stream: [], origins: new Map() });
    rejoin.begin('it is gone');
    await expect.poll(() => rejoin.mayHeal).toBe(true);
    await beats(1);
    expect(site.redis.head()).toBeUndefined();
    await beats(2);
    await expect
      .poll(() => {
        site.timers.advance(1_000);
        return host.did;
      })
      .toEqual(['pause', 'swap']);
    expect(isGrown(site.head.log)).toBe(true);
    expect([host.swapped?.prefix.head, host.swapped?.changed, rejoin.mayHeal]).toEqual([site.head, [], false]);
  });

  it('no longer announces that it may heal once the log continues after all', async () => {
    const { site, host, rejoin } = await standing();
    const before = site.redis.contents;
    site.redis.setBack({ ...before, head: undefined, stream: [], origins: new Map() });
    rejoin.begin('it is gone');
    await expect.poll(() => rejoin.mayHeal).toBe(true);
    site.redis.setBack(before);
    await expect
      .poll(() => {
        site.timers.advance(1_000);
        return host.did;
      })
      .toEqual(['pause', 'go on']);
    await expect.poll(() => rejoin.mayHeal).toBe(false);
  });

  it('lets a better candidate heal first, for some heartbeats', async () => {
    const { site, others, rejoin, beats } = await standing();
    site.redis.setBack({ ...site.redis.contents, head: undefined, stream: [], origins: new Map() });
    others.push({ origin: other, position: 9, keptFrom: 0, closedLogs: 0 });
    rejoin.begin('it is gone');
    await beats(12);
    expect(site.redis.head()).toBeUndefined();
    await beats(1);
    await expect.poll(() => site.redis.head()?.log).toMatch(/-grown$/);
  });

  it('P44: stops if the log belongs to another site, gives the reason, and keeps checking', async () => {
    const { site, host, rejoin } = await standing();
    const before = site.redis.contents;
    // The log begins with a snapshot of transactions that this replica never had.
    const log = `${'f'.repeat(32)}-grown`;
    const begin = { log, position: 0, mark: site.head.mark };
    const generation = { name: newSecret(random), begin, chunks: 1, bytes: 1, origins: new Map([['x.xxxxxxxx', 1]]) };
    site.redis.setBack({ ...before, head: begin, stream: [], origins: new Map() });
    site.redis.snapshots.begin({ generation, before: undefined, closedLogs: [] });
    rejoin.begin('it is another one');
    await expect.poll(() => host.did).toEqual(['pause', 'stopped: it is another one']);
    expect(rejoin.mayHeal).toBe(false);
    site.redis.setBack(before);
    await expect
      .poll(() => {
        site.timers.advance(1_000);
        return host.did.at(-1);
      })
      .toBe('go on');
  });

  it('tries again while the site cannot be reached', async () => {
    const { site, host, rejoin, beats } = await standing();
    site.conditions = 'refused';
    rejoin.begin('it seemed to be replaced');
    await beats(3);
    expect(host.did).toEqual(['pause']);
    site.conditions = 'good';
    await expect
      .poll(() => {
        site.timers.advance(1_000);
        return host.did;
      })
      .toEqual(['pause', 'go on']);
  });

  it('stops when the replica is closed, and starts nothing after that', async () => {
    const { site, host, closes, rejoin, beats } = await standing();
    site.conditions = 'refused';
    rejoin.begin('it seemed to be replaced');
    await beats(1);
    await expect.poll(() => site.timers.pending).toBe(1);
    closes.abort();
    const { requests } = site;
    site.timers.advance(1_000);
    site.conditions = 'good';
    // Any request of this turn would reach the site before these two.
    await site.log.head();
    await site.log.head();
    expect([site.requests - requests, site.timers.pending, host.did]).toEqual([2, 0, ['pause']]);
    rejoin.begin('again');
    expect(host.did).toEqual(['pause']);
  });

  it('runs only once at a time', async () => {
    const { host, rejoin } = await standing();
    rejoin.begin('one');
    rejoin.begin('two');
    await expect.poll(() => host.did).toEqual(['pause', 'go on']);
  });
});

describe('a replica whose log has an entry that does not decode', () => {
  it('reports the snapshot that it cannot use while there is none past the entry', async () => {
    const { host, rejoin } = await standing();
    rejoin.passBlock();
    await expect.poll(() => host.did).toEqual([`missing ${'0'.repeat(32)}`]);
  });

  it('does not load a snapshot that ends before the entry', async () => {
    const { site, inside, host, rejoin } = await standing();
    const name = await snapshot({ site, inside });
    rejoin.passBlock();
    await expect.poll(() => host.did).toEqual([`missing ${name}`]);
  });

  it('loads a snapshot that is past the entry', async () => {
    const { site, host, rejoin } = await standing(1);
    const ahead = new Inside(site, { origin: 'c.cccccccc' }).open();
    site.append(write(other, 2));
    await ahead.follower.catchUp();
    await snapshot({ site, inside: ahead });
    rejoin.passBlock();
    await expect
      .poll(() => {
        site.timers.advance(1);
        return host.did;
      })
      .toEqual(['pause', 'swap']);
    expect(host.swapped?.prefix.head).toEqual(site.head);
  });
});
