/** A server whose clock was ahead, and is put right while it runs. Its timers keep their pace, as a machine's do. */
import { expect, it } from 'vitest';
import { collection, dateTime, defineCollections, now, schedule, sink, string } from '../../../definitions/language.ts';
import type { Timers } from '../../../replica/environment/timers.ts';
import { timers } from '../../../replica/store/machine.ts';
import { startRedis } from '../../servers/redis.ts';
import { openHub } from '../../servers/sites.ts';
import { openSite, type Site } from '../sinks/site.ts';
import { quickRetries } from '../sites/shop.ts';
import { metricOf } from './figures.ts';

const minute = 60_000;
const year = 365 * 24 * 60 * minute;

class WrongClock implements Timers {
  ahead = 0;
  readonly now = () => Date.now() + this.ahead;
  readonly after = timers.after;
}

const fields = { text: string(), at: dateTime({ onWrite: now }), until: dateTime({ expires: true }) };
const sources = { notes: collection('Note', fields) };
const write = (site: Site, note: string) => site.run(`mutation { upsertNote(note: { ${note} }) { __typename } }`);
const isRight = (instant: string) => Math.abs(Date.parse(instant) - Date.now()) < minute;
const rightTime = expect.toSatisfy(isRight);

it('S52: later writes have the right time and win, at the replica and at one that has seen the wrong time', async () => {
  await using redis = await startRedis();
  const clock = new WrongClock();
  const open = (REPLICA_ID: string) =>
    openSite(defineCollections(sources), { REDIS_URL: redis.url, REPLICA_ID }, { timers: clock });
  const [a, b] = [await open('a'), await open('b')];
  const read = (site: Site) =>
    expect.poll(() => site.run('{ note(id: "n") { text at } replica { clock lastWriteAt } }'));
  clock.ahead = year;
  await write(a, '_id: "n", text: "ahead"');
  await read(b).toMatchObject({ note: { text: 'ahead' } });

  clock.ahead = 0;

  for (const [text, writer] of Object.entries({ b, a })) {
    await write(writer, `_id: "n", text: "${text}"`);
    for (const site of [a, b])
      await read(site).toEqual({
        note: { text, at: rightTime },
        replica: { clock: rightTime, lastWriteAt: rightTime },
      });
  }
});

it.each([year, 10 * minute])('S52: a schedule goes on after a clock that was %d ms ahead', async (ahead) => {
  const clock = new WrongClock();
  const runs: boolean[] = [];
  const definitions = defineCollections(sources, {
    schedules: { often: schedule('* * * * * *', ({ dueAt }) => runs.push(isRight(dueAt))) },
  });
  await openSite(definitions, {}, { timers: clock });
  clock.ahead = ahead;
  await expect.poll(() => runs.at(-1)).toBe(false);

  clock.ahead = 0;

  await expect.poll(() => runs.at(-1)).toBe(true);
});

it('S52: expiry and a sink go on, although both had failed while the clock was ahead', async () => {
  const clock = new WrongClock();
  const notes = collection('Note', fields, {
    beforeCommit: ({ before, after }) =>
      !after && before?.text === 'kept' ? { code: 'KEPT', message: 'it stays' } : undefined,
  });
  const attempts: number[] = [];
  const handle = () => {
    attempts.push(clock.ahead);
    if (clock.ahead > 0) throw new Error('the certificate has expired');
  };
  const sinks = { mail: sink({ collections: ['notes'], handle }) };
  const site = await openSite(defineCollections({ notes }, { sinks }), {}, { timers: clock });
  clock.ahead = year;
  await write(site, `_id: "a", text: "kept", until: "${new Date(Date.now() + year / 2).toISOString()}"`);
  await expect.poll(() => metricOf(site, 'expiry_failures_total')).toBe(1);
  await expect.poll(() => attempts).toContain(year);

  clock.ahead = 0;
  await write(site, '_id: "b", until: "2020-01-01T00:00:00Z"');

  await expect.poll(() => site.run('{ notes { nodes { _id } } }')).toEqual({ notes: { nodes: [{ _id: 'a' }] } });
  await expect.poll(() => attempts).toContain(0);
});

it('S52: a link that was cut while the clock was ahead shows its lag', async () => {
  const clock = new WrongClock();
  await using hub = await openHub();
  await using spoke = await hub.openSpoke('store-7', { system: { timers: clock, linkLimits: quickRetries } });
  const link = () =>
    expect.poll(async () => Object(await spoke.run('{ replica { hub { state since lagSeconds } } }')).replica.hub);
  await link().toMatchObject({ state: 'FOLLOWING' });
  clock.ahead = year;
  spoke.link.cut();
  await link().toMatchObject({ state: 'OFFLINE' });

  clock.ahead = 0;

  await link().toMatchObject({ since: rightTime, lagSeconds: expect.toSatisfy((seconds) => seconds > 0) });
});
