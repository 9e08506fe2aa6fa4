import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { jobLimits } from '../../../common/limits/jobs.ts';
import type { Leases } from '../../../replica/log/leases.ts';
import { openRedisSite } from '../../../replica/redis/site.ts';
import { timers as machineTimers } from '../../../replica/store/machine.ts';
import { Jobs } from '../../../server/jobs/jobs.ts';
import type { Work } from '../../../server/jobs/lease.ts';
import { connected, quiet } from '../../replica/redis/sites.ts';
import { ManualTimers } from '../../replica/sync/inside.ts';
import { startRedis } from '../../servers/redis.ts';

/** Records who works. */
function workers() {
  const working = new Set<string>();
  const workOf =
    (name: string): Work =>
    (signal) =>
      new Promise((resolve) => {
        working.add(name);
        signal.addEventListener('abort', () => {
          working.delete(name);
          resolve();
        });
      });
  return { who: () => [...working], workOf };
}

/** Two replicas in virtual time, whose questions about leases can go unanswered. */
function site() {
  const timers = new ManualTimers();
  const silent = new Set<string>();
  const unable = new Set<string>();
  let lease: { token: string; until: number } | undefined;
  const holder = () => (lease && lease.until > timers.now() ? lease.token : undefined);
  const give = async (token: string, milliseconds: number, expected: string | undefined) => {
    if (silent.has(token)) await new Promise(() => {});
    if (holder() !== expected) return false;
    lease = { token, until: timers.now() + milliseconds };
    return true;
  };
  const leases: Leases = {
    takeLease: (_, token, milliseconds) => give(token, milliseconds, undefined),
    renewLease: (_, token, milliseconds) => give(token, milliseconds, token),
    releaseLease: async (_, token) => void (await give(token, 0, token)),
  };
  const { who, workOf } = workers();
  const start = (token: string, work = workOf(token)) => {
    const jobs = new Jobs({ leases, token, isAble: () => !unable.has(token), timers, logger: quiet });
    jobs.run('sink:mail', work);
    return jobs;
  };
  const pass = async (milliseconds: number) => {
    for (let passed = 0; passed <= milliseconds; passed += 100) {
      await nextTurn();
      expect(who().length).toBeLessThanOrEqual(1);
      if (passed < milliseconds) timers.advance(100);
    }
  };
  return { start, pass, who, silent, unable };
}

it.each(['silent', 'unable'] as const)('O30: takes a job over within 5 s from a holder that is %s', async (fault) => {
  const { start, pass, who, ...faults } = site();
  start('a');
  start('b');
  await pass(10_000);
  expect(who()).toEqual(['a']);

  faults[fault].add('a');
  await pass(5_000);

  expect(who()).toEqual(['b']);
});

it('O30: hands a job over at a stop, without waiting for the lease to expire', async () => {
  const { start, pass, who } = site();
  const a = start('a');
  start('b');
  await pass(1_000);

  await a.close();
  await pass(jobLimits.jobLeaseLookMilliseconds);

  expect(who()).toEqual(['b']);
});

it('starts a job again that has failed', async () => {
  const { start, pass } = site();
  let starts = 0;
  start('a', () => Promise.reject(new Error(`failure ${++starts}`)));

  await pass(2 * jobLimits.jobLeaseLookMilliseconds);

  expect(starts).toBe(3);
});

it('runs each job at one of the replicas of a Redis, and at the other after a stop', async () => {
  await using server = await startRedis();
  const { who, workOf } = workers();
  const start = async (token: string) => {
    const { leases, log, close } = openRedisSite({ url: server.url, namespace: 'test', logger: quiet });
    onTestFinished(close);
    await connected(log);
    const jobs = new Jobs({ leases, token, isAble: () => true, timers: machineTimers, logger: quiet });
    onTestFinished(() => jobs.close());
    jobs.run('sink:mail', workOf(token));
    return jobs;
  };
  const a = await start('a');
  await expect.poll(who).toEqual(['a']);
  await start('b');
  expect(await server.client.get('{test}:lease:sink:mail')).toBe('a');

  await a.close();

  await expect.poll(who).toEqual(['b']);
});
