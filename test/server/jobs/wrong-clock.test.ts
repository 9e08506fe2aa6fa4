/** A server whose clock was ahead, and is put right while it runs. Its timers keep their pace, as a machine's do. */
import { beforeEach, expect, it } from 'vitest';
import { collection, dateTime, defineCollections, now, schedule, sink, string } from '../../../definitions/language.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openHub } from '../../world/hub.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { openPeer, openSite, type Site } from '../sinks/world-site.ts';
import { metricOf } from './figures.ts';

beforeEach(openWorld);

const minute = 60_000;
const year = 365 * 24 * 60 * minute;

const fields = { text: string(), at: dateTime({ onWrite: now }), until: dateTime({ expires: true }) };
const sources = { notes: collection('Note', fields) };
const write = (site: Site, note: string) => site.run(`mutation { upsertNote(note: { ${note} }) { __typename } }`);
const isRight = (instant: string) => Math.abs(Date.parse(instant) - Date.now()) < minute;
const rightTime = expect.toSatisfy(isRight);

it('later writes have the right time and win, at the replica and at one that has seen the wrong time', async () => {
  const a = await openSite(defineCollections(sources));
  const b = await openPeer(a);
  const read = (site: Site) => site.run('{ note(id: "n") { text at } replica { clock lastWriteAt } }');
  for (const { server } of [a, b]) server.clock.jump(year);
  await write(a, '_id: "n", text: "ahead"');
  await settled();
  expect(await read(b)).toMatchObject({ note: { text: 'ahead' } });

  for (const { server } of [a, b]) server.clock.jump(-year);

  for (const [text, writer] of Object.entries({ b, a })) {
    await write(writer, `_id: "n", text: "${text}"`);
    await settled();
    for (const site of [a, b])
      expect(await read(site)).toEqual({
        note: { text, at: rightTime },
        replica: { clock: rightTime, lastWriteAt: rightTime },
      });
  }
});

it.each([year, 10 * minute])('a schedule goes on after a clock that was %d ms ahead', async (ahead) => {
  const runs: boolean[] = [];
  const definitions = defineCollections(sources, {
    schedules: { often: schedule('* * * * * *', ({ dueAt }) => runs.push(isRight(dueAt))) },
  });
  const { clock } = (await openSite(definitions)).server;
  clock.jump(ahead);
  await pass(15_000);
  expect(runs.at(-1)).toBe(false);

  clock.jump(-ahead);

  await pass(15_000);
  expect(runs.at(-1)).toBe(true);
});

it('expiry and a sink go on, although both had failed while the clock was ahead', async () => {
  allowLoggedError('an expired document cannot be removed');
  const notes = collection('Note', fields, {
    beforeCommit: ({ before, after }) =>
      !after && before?.text === 'kept' ? { code: 'KEPT', message: 'it stays' } : undefined,
  });
  const attempts: number[] = [];
  const handle = (): void => {
    const ahead = clock.now() - Date.now();
    attempts.push(ahead);
    if (ahead > 0) throw new Error('the certificate has expired');
  };
  const sinks = { mail: sink({ collections: ['notes'], handle }) };
  const site = await openSite(defineCollections({ notes }, { sinks }));
  const { clock } = site.server;
  clock.jump(year);
  await write(site, `_id: "a", text: "kept", until: "${new Date(Date.now() + year / 2).toISOString()}"`);
  await pass(15_000);
  expect(await metricOf(site, 'expiry_failures_total')).toBe(1);
  expect(attempts).toContain(year);

  clock.jump(-year);
  await write(site, '_id: "b", until: "2020-01-01T00:00:00Z"');

  await pass(15_000);
  expect(await site.run('{ notes { nodes { _id } } }')).toEqual({ notes: { nodes: [{ _id: 'a' }] } });
  expect(attempts).toContain(0);
});

it('a link that was cut while the clock was ahead shows its lag', async () => {
  const hub = await openHub();
  const spoke = await hub.openSpoke('store-7');
  const { clock } = spoke;
  const link = async () => Object(await spoke.run('{ replica { hub { state since lagSeconds } } }')).replica.hub;
  await settled();
  expect(await link()).toMatchObject({ state: 'FOLLOWING' });
  clock.jump(year);
  spoke.line.cut();
  await settled();
  expect(await link()).toMatchObject({ state: 'OFFLINE' });

  clock.jump(-year);

  await settled();
  expect(await link()).toMatchObject({ since: rightTime, lagSeconds: expect.toSatisfy((seconds) => seconds > 0) });
});
