import { describe, expect, it, vi } from 'vitest';
import { scheduleLimits } from '../../../common/limits/jobs.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, counter, defineCollections, type ScheduleTools, schedule } from '../../../definitions/language.ts';
import type { ScheduleOptions } from '../../../definitions/schedule-language.ts';
import { quiet } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { startRedis } from '../../servers/redis.ts';
import { eventually } from '../../servers/wait.ts';
import { admin, openSite, type Site, user } from '../sinks/site.ts';
import { SkippingClock } from './clock.ts';
import { metricOf } from './figures.ts';

const sources = { tallies: collection('Tally', { runs: counter() }) };
type Tools = ScheduleTools<typeof sources>;

const hourly = (run: (tools: Tools) => unknown, options?: ScheduleOptions) =>
  defineCollections(sources, { schedules: { hourly: schedule('0 * * * *', run, options) } });

const count = ({ transaction }: Tools) =>
  transaction((writer) => {
    writer.upsert('tallies', { _id: 'all' });
    writer.update('tallies', 'all', { increment: { runs: 1 } });
  });

const counted = async (site: Site): Promise<number> =>
  Object(await site.run('{ tally(id: "all") { runs } }')).tally?.runs ?? 0;
const at = (time: string) => `2030-01-01T${time}:00.000Z`;
const hangs = () => new Promise(() => {});

/** Resolves once the site has the record of a schedule. */
const registered = (site: Site) =>
  eventually(
    'the schedule has a record',
    async () => Object(await site.run('{ replica { lastWriteAt } }')).replica.lastWriteAt !== null,
  );

const reaches = (site: Site, metric: string, value: number) =>
  eventually(`${metric} is ${value}`, async () => (await metricOf(site, metric)) === value);

describe('a schedule', () => {
  it('runs at each due time, and once after an outage', async () => {
    const timers = new SkippingClock(at('00:30'));
    const dueTimes: string[] = [];
    const definitions = hourly((tools) => {
      dueTimes.push(tools.dueAt);
      return count(tools);
    });
    const site = await openSite(definitions, {}, { timers });
    await registered(site);
    for (const [index, time] of ['01:00', '02:00'].entries()) {
      timers.skipTo(at(time));
      await reaches(site, 'schedule_runs_total', index + 1);
      await reaches(site, 'schedule_lag_seconds', 0);
    }
    expect(await metricOf(site, 'schedule_last_success_seconds')).toBeGreaterThanOrEqual(
      Date.parse(at('02:00')) / 1_000,
    );
    await site.close();

    timers.skipTo(at('07:20'));
    const again = await openSite(definitions, { DATA_DIR: site.dataFolder }, { timers });
    await reaches(again, 'schedule_lag_seconds', 0);
    expect(dueTimes).toEqual(['01:00', '02:00', '07:00'].map(at));
    expect(await counted(again)).toBe(3);
  });

  it('runs once when the admin asks, and at its usual time too', async () => {
    const timers = new SkippingClock(at('00:30'));
    const dueTimes: string[] = [];
    let release = () => {};
    const released = new Promise<void>((resolve) => {
      release = resolve;
    });
    const definitions = hourly(async (tools) => {
      dueTimes.push(tools.dueAt);
      await released;
      await count(tools);
    });
    const site = await openSite(definitions, {}, { timers });
    const ask = (name: string, headers = admin) =>
      fetch(`${site.url}/schedules/${name}/run`, { method: 'POST', headers });
    await registered(site);

    expect([(await ask('hourly', await user('ann'))).status, (await ask('daily')).status]).toEqual([401, 404]);
    const { dueAt } = Object(await (await ask('hourly')).json());
    timers.skipTo(at('00:31'));
    expect(await (await ask('hourly')).json()).toEqual({ dueAt });
    release();
    await reaches(site, 'schedule_lag_seconds', 0);
    timers.skipTo(at('01:00'));
    await reaches(site, 'schedule_runs_total', 2);

    expect(dueTimes).toEqual([dueAt, at('01:00')]);
    expect(await counted(site)).toBe(2);
  });

  it('is tried again a few times, with writes that count once, and then waits for the next due time', async () => {
    allowLoggedError('a schedule has failed');
    const timers = new SkippingClock(at('00:30'));
    const logger = { ...quiet, error: vi.fn() };
    const dueTimes: string[] = [];
    const definitions = hourly(async (tools) => {
      dueTimes.push(tools.dueAt);
      await count(tools);
      if (tools.dueAt === at('01:00')) throw new Error('the mail server is down');
    });
    const site = await openSite(definitions, {}, { timers, logger });
    await registered(site);
    timers.skipTo(at('01:00'));
    // The clock skips only between attempts, so that none times out on a slow disk.
    for (let failures = 1; failures <= scheduleLimits.attempts; failures += 1) {
      await reaches(site, 'schedule_failures_total', failures);
      timers.skip(scheduleLimits.retryMilliseconds[1]);
    }
    timers.skipTo(at('02:00'));
    await reaches(site, 'schedule_runs_total', 1);

    expect(dueTimes).toEqual([...Array(scheduleLimits.attempts).fill(at('01:00')), at('02:00')]);
    expect(logger.error.mock.calls).toMatchObject([
      [{ schedule: 'hourly', err: { message: 'the mail server is down' } }, /failed/],
    ]);
    expect(await metricOf(site, 'schedule_failures_total')).toBe(scheduleLimits.attempts);
    expect([await counted(site), await metricOf(site, 'schedule_given_up_total')]).toEqual([2, 1]);
  });

  it('that hangs holds up neither writes nor the stop, cannot write after its time, and runs again', async () => {
    const timers = new SkippingClock(at('00:30'));
    const attempts: Tools[] = [];
    const hanging = hourly((tools) => attempts.push(tools) && hangs(), { timeoutSeconds: 60 });
    const site = await openSite(hanging, {}, { timers });
    await registered(site);
    timers.skipTo(at('01:00'));
    await timers.until('the second attempt has begun', () => attempts.length === 2, 5_000);
    await site.run('mutation { upsertTally(tally: { _id: "other" }) { __typename } }');
    expect(attempts.map(({ signal }) => signal.aborted)).toEqual([true, false]);
    expect(() => attempts.slice(0, 1).map(count)).toThrow('more than 60 s');
    expect(await metricOf(site, 'schedule_lag_seconds')).toBeGreaterThan(60);
    await site.close();

    const again = await openSite(hourly(count), { DATA_DIR: site.dataFolder }, { timers });
    await reaches(again, 'schedule_runs_total', 1);
  });

  it('goes on after a clock that was far ahead is corrected', async () => {
    const wrong = await openSite(hourly(count), {}, { timers: new SkippingClock('2030-06-01T00:30:00Z') });
    await registered(wrong);
    await wrong.close();
    const timers = new SkippingClock(at('00:30'));
    const site = await openSite(hourly(count), { DATA_DIR: wrong.dataFolder }, { timers });
    await timers.until('it has run', async () => (await counted(site)) > 0, 600_000);
    expect(timers.now()).toBeLessThan(Date.parse('2030-06-01'));
  });

  it('runs at one of two replicas, and the other finishes a run that was cut short', async () => {
    await using redis = await startRedis();
    const timers = new SkippingClock(at('00:59'));
    const runs: string[] = [];
    const open = (name: string, then: () => unknown) =>
      openSite(
        hourly(async (tools) => {
          await count(tools);
          runs.push(name);
          await then();
        }),
        { REDIS_URL: redis.url, REPLICA_ID: name },
        { timers },
      );
    const a = await open('a', hangs);
    await registered(a);
    const b = await open('b', () => {});
    timers.skipTo(at('01:00'));
    await eventually('a has written', () => runs.length > 0);
    await a.close();

    await reaches(b, 'schedule_runs_total', 1);
    expect(runs.filter((name) => name === 'b')).toEqual(['b']);
    expect(await counted(b)).toBe(1);
  });
});

describe('the definition of a schedule', () => {
  const checked = (given: unknown) =>
    checkDefinitions(defineCollections(sources, Object({ schedules: { job: given } })));

  it('has one due time on each day on which the clocks of its time zone change', () => {
    const [job] = checked(schedule('30 2 * * *', () => {}, { timeZone: 'Europe/Berlin' })).schedules ?? [];
    const dueAfter = (instant: string) => new Date(job?.dueAfter(Date.parse(instant)) ?? 0).toISOString();
    expect(['2026-03-28T01:30Z', '2026-10-24T00:30Z', '2026-10-25T00:30Z'].map(dueAfter)).toEqual([
      '2026-03-29T01:00:00.000Z',
      '2026-10-25T00:30:00.000Z',
      '2026-10-26T01:30:00.000Z',
    ]);
  });

  it.each([
    ['0 12 * * ? *', /ends with a year, as at AWS.* would run as '0 12 \* \* \* \*'/],
    ['0 10 ? * 2 *', /ends with a year, as at AWS/],
    ['0 ? * * *', /^schedule "job": its pattern has \? in another place/],
  ])('refuses %s, which means other times in the dialect that it comes from', (pattern, problem) => {
    expect(() => checked(schedule(pattern, () => {}))).toThrow(problem);
  });

  it('takes ? as the weekday', () => {
    const [job] = checked(schedule('0 12 * * ?', () => {})).schedules ?? [];

    expect(job?.dueAfter(Date.parse('2026-01-01T00:00Z'))).toBe(Date.parse('2026-01-01T12:00Z'));
  });

  it.each([
    [schedule('61 * * * *', () => {}), 'Invalid value for minute: 61'],
    [schedule('cron(0 18 ? * MON-FRI 2030)', () => {}), 'ends with a year, as at AWS'],
    [schedule('0 0 30 2 *', () => {}), 'is never due'],
    [schedule('2030-01-01T00:00:00', () => {}), 'is an instant'],
    [schedule('0 3 * * *', () => {}, { timeZone: 'Mars/Olympus' }), 'Mars/Olympus is not a time zone'],
    [schedule('0 3 * * *', () => {}, Object({ timezone: 'UTC' })), 'did you mean timeZone?'],
    [schedule('0 3 * * *', () => {}, { timeoutSeconds: scheduleLimits.longestTimeoutSeconds + 1 }), 'timeoutSeconds'],
    [() => {}, 'it must be made with schedule('],
  ])('is refused as %j', (given, problem) => {
    expect(() => checked(given)).toThrow(problem);
  });
});
