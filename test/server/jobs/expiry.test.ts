import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { expiryLimits } from '../../../common/limits/jobs.ts';
import {
  collection,
  dateTime,
  defineCollections,
  reference,
  type SinkEvent,
  setOf,
  sink,
  string,
} from '../../../definitions/language.ts';
import { quiet } from '../../replica/replicas.ts';
import { startProxy } from '../../servers/proxy.ts';
import { startRedis } from '../../servers/redis.ts';
import { clientOf } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { admin, openSite, type Site } from '../sinks/site.ts';
import { SkippingClock } from './clock.ts';
import { metricOf } from './figures.ts';

const at = (time: string) => `2030-01-01T${time}:00.000Z`;

/** @param judged hears of each change of an invitation, just before its commit */
const sourcesWith = (judged: (isRemoval: boolean) => void = () => {}, expires = true) => ({
  invitations: collection(
    'Invitation',
    { until: dateTime({ expires }), code: string({ unique: true }), text: string() },
    {
      beforeCommit({ before, after }) {
        judged(after === undefined);
        return after === undefined && before?.text === 'kept' ? { code: 'KEPT', message: 'it stays' } : undefined;
      },
    },
  ),
  reminders: collection('Reminder', { invitation: reference('invitations', { onRemove: 'removeDependents' }) }),
  teams: collection('Team', { open: setOf(reference('invitations', { onRemove: 'clear' })) }),
});

const write = (site: Site, name: string, documents: readonly string[]) =>
  site.run(`mutation { upsertMany(collection: "${name}", documents: [${documents}]) { __typename } }`);
const invitation = (id: string, time: string, more = '') => `{ _id: "${id}", until: "${at(time)}" ${more} }`;

async function idsOf(site: Site, name = 'invitations'): Promise<string> {
  const nodes: { _id: string }[] = Object(await site.run(`{ ${name} { nodes { _id } } }`))[name].nodes;
  return nodes.map(({ _id }) => _id).join();
}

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
    await timers.until('it is removed', () => events.length === 2, 200);

    const [, { time = '', changes = [] } = {}] = events;
    expect(changes).toMatchObject([{ id: 'due', kind: 'removed' }]);
    expect(Date.parse(time) - Date.parse(at('01:00'))).toSatisfy((late: number) => late > 0 && late < 60_000);
    expect([await idsOf(site), await idsOf(site, 'reminders')]).toEqual(['later,never', '']);
    expect(await site.run('{ team(id: "t") { openIds } }')).toEqual({ team: { openIds: ['later'] } });
    await write(site, 'invitations', [invitation('next', '03:00', 'code: "x"')]);
  });

  it('O52: goes in a bounded batch, found by the index, however many are due', async () => {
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
    await timers.until('all are removed', () => sizes.length === 3);

    expect(sizes).toEqual([batch, 50 + 1 + steps, 1]);
    expect(scansBefore).not.toEqual([]);
    expect(await scans()).toEqual(scansBefore);
  });

  it('O54: that beforeCommit keeps holds up no other, is reported, and goes once it may', async () => {
    const timers = new SkippingClock(at('00:00'));
    const logger = { ...quiet, error: vi.fn() };
    const site = await openSite(sourcesWith(), {}, { timers, logger });
    await write(
      site,
      'invitations',
      ['a', 'b', 'c', 'd'].map((id) => invitation(id, '01:00', id === 'b' ? 'text: "kept"' : '')),
    );

    timers.skipTo(at('02:00'));
    await timers.until('the others are removed', async () => (await idsOf(site)) === 'b');
    expect(logger.error.mock.calls[0]).toMatchObject([{ collection: 'invitations', id: 'b' }, /cannot be removed/]);
    expect(await metricOf(site, 'expiry_failures_total')).toBeGreaterThan(0);

    await write(site, 'invitations', ['{ _id: "b", text: "free" }']);
    await timers.until('it is removed', async () => (await metricOf(site, 'expiry_removed_total')) === 4, 5_000);
  });
});

describe('a prolongation at another replica', () => {
  /**
   * Resolves once the first replica's removal is on its way; the second does not ask for the lease. A replica's writes
   * are held back from its first change that `holds` names, and only briefly, or it would take that for an outage.
   */
  async function openTwo(holds: (name: string, isRemoval: boolean) => boolean, expiresAtB: boolean) {
    const redis = await startRedis();
    onTestFinished(async () => await redis[Symbol.asyncDispose]());
    const held = new Map<string, () => void>();
    const open = async (name: string) => {
      const proxy = await startProxy(redis);
      onTestFinished(async () => await proxy[Symbol.asyncDispose]());
      const timers = new SkippingClock(at('00:00'));
      const sources = sourcesWith(
        (isRemoval) => {
          if (held.has(name) || !holds(name, isRemoval)) return;
          proxy.freeze();
          held.set(name, () => proxy.heal());
        },
        name === 'a' || expiresAtB,
      );
      const site = await openSite(
        sources,
        { REDIS_URL: `redis://127.0.0.1:${proxy.port}`, REPLICA_ID: name },
        { timers },
      );
      return { ...site, timers };
    };
    const a = await open('a');
    await write(a, 'invitations', [invitation('i', '00:01', 'text: "whole"')]);
    const b = await open('b');
    b.timers.mute();
    b.timers.skip(65_000);
    a.timers.skipTo(at('00:01'));
    await a.timers.until('the removal is on its way', async () => (await idsOf(a)) === 'i' && held.has('a'), 500);
    return { a, b, held };
  }

  const prolong = `mutation { updateInvitation(id: "i", set: { until: "${at('09:00')}" }) { __typename } }`;
  const shown = '{ invitation(id: "i") { until text } }';

  it('O53: keeps the whole document if it reaches the log before the removal', async () => {
    // Without the option, b makes an ordinary write, as it does before the instant.
    const { a, b, held } = await openTwo((name, isRemoval) => name === 'a' && isRemoval, false);

    await b.run(prolong);
    held.get('a')?.();
    await write(a, 'invitations', [invitation('after', '00:00')]);
    await a.timers.until('a later removal is in the log', async () => !(await idsOf(a)).includes('after'), 500);

    expect(await a.run(shown)).toEqual({ invitation: { until: at('09:00'), text: 'whole' } });
  });

  it('O55: fails, and leaves no remnant, if the removal comes first', async () => {
    const { a, b, held } = await openTwo((name, isRemoval) => name === 'b' || isRemoval, true);
    const answer = clientOf(b.url).ask(prolong, {}, admin);
    await eventually('the prolongation is on its way', () => held.has('b'));

    held.get('a')?.();
    await eventually('it is removed', async () => (await idsOf(a)) === '');
    held.get('b')?.();

    expect((await answer).errors).toMatchObject([{ extensions: { code: 'DOCUMENT_NOT_FOUND' } }]);
    expect(await b.run(shown)).toEqual({ invitation: null });
  });
});
