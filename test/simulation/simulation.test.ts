/**
 * Whole replicas over a simulated Redis, network, disks and clocks, in virtual time: scenarios, and random schedules.
 */
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { StoreUnavailableError } from '../../common/errors.ts';
import { seed as firstSeed, scaled } from '../seed.ts';
import { there } from '../servers/there.ts';
import { bucketAlone, kindOf, kinds } from './kinds.ts';
import { type Report, runSchedule } from './schedule.ts';
import { evicting, simulate, upserting } from './site.ts';

describe('a write', () => {
  it('survives after its answer, even if the replica dies before any peer has received the write', async () => {
    const { a, b } = await simulate({ seed: 1 });
    b.machine.link.conditions.lostMessages = 1;

    const token = await a.upsert('cars', { _id: 'vw', doors: 4 });
    a.crash();
    await b.waitFor(token);

    expect(b.read('cars', 'vw')).toEqual({ doors: 4 });
  });

  it('is counted once after a lost answer, even without a disk', async () => {
    const { a, b, settle } = await simulate({ seed: 2, disks: false });
    await a.upsert('cars', { _id: 'vw' });
    Object.assign(a.machine.link.conditions, { lostAnswers: 1, lostMessages: 1 });

    await expect(a.increment('cars', 'vw', 5)).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    Object.assign(a.machine.link.conditions, { lostAnswers: 0, lostMessages: 0 });
    await settle();

    expect([a.read('cars', 'vw'), b.read('cars', 'vw')]).toEqual([{ n: 5 }, { n: 5 }]);
  });

  it('is counted once if it was journaled and its append takes effect much later', async () => {
    const { a, b, world, settle } = await simulate({ seed: 3 });
    await a.upsert('cars', { _id: 'vw' });
    a.machine.link.conditions.lateRequests = 1;

    await a.increment('cars', 'vw', 5);
    expect(a.replica.status.unsent).toBe(1);
    expect(world.oracle.position).toBe(1);
    a.machine.link.conditions.lateRequests = 0;
    await settle();

    expect([a.read('cars', 'vw'), b.read('cars', 'vw')]).toEqual([{ n: 5 }, { n: 5 }]);
    expect(world.oracle.position).toBe(2);
  });

  it('survives its process once it is journaled, and merges with concurrent writes', async () => {
    const { a, b, settle } = await simulate({ seed: 4 });
    await a.cutOff();
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await b.upsert('cars', { _id: 'vw', make: 'VW' });

    a.crash();
    a.mend();
    a.start();
    await settle();

    expect(a.read('cars', 'vw')).toEqual({ make: 'VW', doors: 4 });
    expect(b.read('cars', 'vw')).toEqual({ make: 'VW', doors: 4 });
  });

  it('is applied once and at its position, whatever gossip loses or repeats', async () => {
    const { a, b, settle } = await simulate({ seed: 7 });
    const gossip = { lostMessages: 0.3, repeatedMessages: 0.5, damagedMessages: 0.2, messageDelay: [1, 500] } as const;
    Object.assign(b.machine.link.conditions, gossip);
    await a.upsert('cars', { _id: 'vw' });

    for (let count = 0; count < 50; count += 1) await a.increment('cars', 'vw', 1);
    Object.assign(b.machine.link.conditions, { lostMessages: 0 });
    await settle();

    expect(b.read('cars', 'vw')).toEqual({ n: 50 });
    expect(b.replica.counters.transactionsApplied).toBe(51);
    expect(b.replica.counters.malformedMessages).toBeGreaterThan(0);
  });
});

describe('a write that the disk refuses', () => {
  it('also undoes the writes that were made on top of it, and no others', async () => {
    const { a, b, world, pass, settle } = await simulate({ seed: 12 });
    await a.cutOff();
    const { disk } = a.machine;
    there(disk, 'disk').flushMilliseconds = [3_000, 3_000];
    const first = a.send(upserting('cars', { _id: 'vw', doors: 4 }));
    a.mend();
    await pass(2_500);
    expect(a.replica.status.connected).toBe(false);
    const second = a.send(upserting('cars', { _id: 'vw', make: 'VW' }));
    there(disk, 'disk').isFailing = true;

    const outcomes = await world.until(Promise.allSettled([first, second]));
    there(disk, 'disk').isFailing = false;
    await settle();
    await a.upsert('cars', { _id: 'bmw' });
    await settle();

    const refused = { status: 'rejected', reason: { code: 'STORE_UNAVAILABLE' } };
    expect(outcomes).toMatchObject([refused, refused]);
    expect(a.replica.status).toMatchObject({ problem: undefined, unsent: 0 });
    expect([b.read('cars', 'vw'), b.read('cars', 'bmw')]).toEqual([undefined, {}]);
  });
});

describe('an evicted document', () => {
  it('stays hidden while the journaled write that it was evicted with is on top of a peer’s write', async () => {
    const { a, b, world, settle } = await simulate({ seed: 8 });
    await a.cutOff();
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await world.until(a.send(evicting('cars', 'vw')));
    await b.upsert('cars', { _id: 'vw', make: 'VW' });

    a.mend();
    await settle();

    expect(a.read('cars', 'vw')).toBeUndefined();
    expect(b.read('cars', 'vw')).toEqual({ make: 'VW', doors: 4 });
  });

  it('stays hidden when its process restarts with several writes of it in the journal', async () => {
    const { a, world, settle } = await simulate({ seed: 9 });
    await a.cutOff();
    await a.upsert('cars', { _id: 'vw', doors: 4 });
    await a.upsert('cars', { _id: 'vw', doors: 5 });
    await world.until(a.send(evicting('cars', 'vw')));

    a.crash();
    a.mend();
    a.start();
    await settle();

    expect(a.read('cars', 'vw')).toBeUndefined();
  });

  it('is hidden even if another write of it is under way, which the disk then refuses', async () => {
    const { a, world, pass } = await simulate({ seed: 10, disks: false });
    const evicted = a.send(upserting('cars', { _id: 'vw', doors: 4 }), evicting('cars', 'vw'));
    await pass(0.1);
    const refused = a.send(upserting('cars', { _id: 'vw', doors: 5 }));
    refused.catch(() => {});
    await world.until(evicted);
    world.server.redis.isFull = true;

    await expect(world.until(refused)).rejects.toThrow(StoreUnavailableError);

    expect(a.read('cars', 'vw')).toBeUndefined();
  });

  it('has an unknown outcome if the disk refuses its eviction mark', async () => {
    const { a, b, world, settle } = await simulate({ seed: 11 });
    there(a.machine.disk, 'disk').isFailing = true;

    const answer = world.until(a.send(upserting('cars', { _id: 'vw', doors: 4 }), evicting('cars', 'vw')));
    await expect(answer).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });
    await settle();

    expect([a.read('cars', 'vw'), b.read('cars', 'vw')]).toEqual([{ doors: 4 }, { doors: 4 }]);
  });
});

async function runClean(seed: number, isTraced: boolean): Promise<Report> {
  const report = await runSchedule(seed, isTraced);
  if (report.problem === undefined) return report;
  const { kind, trace } = await runSchedule(seed, true);
  throw new Error(`${kind}: ${report.problem}\nnpm run simulate -- --seed ${seed}\n${trace.slice(-40).join('\n')}`);
}

describe('random schedules', () => {
  /** So many seeds in a row have each kind. */
  const round = 2 * kinds.length;
  const perTest = scaled(6);
  const firsts = Array.from({ length: 6 }, (_, index) => firstSeed + round + perTest * index);

  it.each(firsts.map((first) => [first, first + perTest - 1]))(
    'lose nothing, count nothing twice and converge: seeds %i to %i',
    async (first, last) => {
      for (let seed = first; seed <= last; seed += 1) await runClean(seed, false);
    },
  );

  it('do not wait for the token of a repeated write, if it names other writes that were lost with a master', async () => {
    expect((await runSchedule(62_758, false)).problem).toBeUndefined();
  });

  it.each([1_344, 1_395])(
    'end a slow load from the bucket under writes: seed %i',
    { timeout: 180_000 },
    async (seed) => {
      expect((await runSchedule(seed, false)).problem).toBeUndefined();
    },
  );

  it('P100: lose no edit to an offline write after two masters', async () => {
    expect((await runSchedule(222, false)).problem).toBeUndefined();
  });

  it('of every kind do so too, and are the same each time', { timeout: 180_000 }, async () => {
    const seen = new Set<string>();
    for (let seed = 1; seed <= round; seed += 1) {
      const isNew = !seen.has(kindOf(seed).name);
      const { kind, trace, traceHash } = await runClean(seed, isNew);
      if (!isNew) continue;
      expect(trace.length).toBeGreaterThan(20);
      expect((await runSchedule(seed, true)).traceHash).toBe(traceHash);
      seen.add(kind);
    }
    expect([...seen].sort()).toEqual([...kinds, bucketAlone].map(({ name }) => name).sort());
  });

  it('can be run, and replayed with their trace, by a command', () => {
    const simulated = (...options: readonly string[]) =>
      spawnSync(process.execPath, [join(import.meta.dirname, 'main.ts'), ...options], {
        encoding: 'utf8',
      });

    const run = simulated('--runs', '3', '--seed', '5');
    const replayed = simulated('--seed', '5');

    expect(run.stdout).toMatch(/^3 schedules ran clean in .* \(seeds 5 to 7\)/);
    expect(replayed.stdout).toMatch(/schedule +\w.*, seed 5\n/);
    expect(replayed.stdout).toMatch(/redis +appends m\d\.\w+ 1 at 1\n/);
    expect([run.status, replayed.status, simulated('--seed', 'x').status]).toEqual([0, 0, 2]);
  });
});
