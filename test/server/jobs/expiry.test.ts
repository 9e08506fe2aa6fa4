import { beforeEach, describe, expect, it, vi } from 'vitest';
import { expiryLimits } from '../../../common/limits/jobs.ts';
import { defineCollections, type SinkEvent, sink } from '../../../definitions/language.ts';
import { quiet } from '../../replica/replicas.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openWorld, pass } from '../../world/present.ts';
import { openSite } from '../sinks/world-site.ts';
import { SkippingClock } from './clock.ts';
import { metricOf } from './figures.ts';
import { at, idsOf, invitation, sourcesWith, write } from './invitations.ts';

beforeEach(openWorld);

describe('an expired document', () => {
  it('goes within a minute, with the effects of any removal', async () => {
    const timers = new SkippingClock(at('00:00'));
    const events: SinkEvent[] = [];
    const all = sink({ collections: ['invitations'], handle: (event) => void events.push(event) });
    const site = await openSite(defineCollections(sourcesWith(), Object({ sinks: { all } })), {}, { timers });
    await write(site, 'invitations', [
      invitation('due', '01:00', 'code: "x"'),
      invitation('later', '03:00'),
      '{ _id: "never", until: null }',
    ]);
    await write(site, 'reminders', ['{ _id: "r", invitation: "due" }']);
    await write(site, 'teams', ['{ _id: "t", open: ["due", "later"] }']);

    timers.skipTo(at('01:00'));
    await pass(60_000);
    expect(events).toHaveLength(2);

    const [, { time = '', changes = [] } = {}] = events;
    expect(changes).toMatchObject([{ id: 'due', kind: 'removed' }]);
    expect(Date.parse(time) - Date.parse(at('01:00'))).toSatisfy((late: number) => late > 0 && late < 60_000);
    expect([await idsOf(site), await idsOf(site, 'reminders')]).toEqual(['later,never', '']);
    expect(await site.run('{ team(id: "t") { openIds } }')).toEqual({ team: { openIds: ['later'] } });
    await write(site, 'invitations', [invitation('next', '03:00', 'code: "x"')]);
  });

  it('goes in a bounded batch, found by the index, however many are due', async () => {
    const timers = new SkippingClock(at('00:00'));
    const sizes: number[] = [];
    const all = sink({
      collections: ['invitations', 'reminders'],
      filter: ({ kind }) => kind === 'removed',
      handle: ({ changes }) => void sizes.push(changes.length),
    });
    const site = await openSite(defineCollections(sourcesWith(), Object({ sinks: { all } })), {}, { timers });
    const { batch, steps } = expiryLimits;
    const ids = Array.from({ length: batch + 50 }, (_, index) => `i${index}`);
    await write(site, 'invitations', [
      ...ids.map((id) => invitation(id, '01:00')),
      invitation('x', '01:01'),
      invitation('y', '01:01'),
    ]);
    await write(site, 'reminders', Array(steps).fill('{ invitation: "x" }'));
    const scans = async () =>
      (await site.metrics()).split('\n').filter((line) => line.startsWith('tideline_queries_by_scan'));
    const scansBefore = await scans();

    timers.skipTo(at('02:00'));
    await pass(60_000);

    expect(sizes).toEqual([batch, 50 + 1 + steps, 1]);
    expect(scansBefore).not.toEqual([]);
    expect(await scans()).toEqual(scansBefore);
  });

  it('that beforeCommit keeps holds up no other, is reported, and goes once it may', async () => {
    allowLoggedError('an expired document cannot be removed');
    const timers = new SkippingClock(at('00:00'));
    const logger = { ...quiet, error: vi.fn() };
    const site = await openSite(sourcesWith(), {}, { timers, logger });
    await write(
      site,
      'invitations',
      ['a', 'b', 'c', 'd'].map((id) => invitation(id, '01:00', id === 'b' ? 'text: "kept"' : '')),
    );

    timers.skipTo(at('02:00'));
    await pass(60_000);
    expect(await idsOf(site)).toBe('b');
    expect(logger.error.mock.calls[0]).toMatchObject([{ collection: 'invitations', id: 'b' }, /cannot be removed/]);
    expect(await metricOf(site, 'expiry_failures_total')).toBeGreaterThan(0);

    await write(site, 'invitations', ['{ _id: "b", text: "free" }']);
    await pass(60_000);
    expect(await metricOf(site, 'expiry_removed_total')).toBe(4);
  });
});
