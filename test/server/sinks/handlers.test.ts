import { beforeEach, expect, it } from 'vitest';
import { sinkLimits } from '../../../common/limits/sinks.ts';
import {
  collection,
  counter,
  defineCollections,
  map,
  role,
  type SinkEvent,
  signedIn,
  sink,
  string,
} from '../../../definitions/language.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openWorld, settled } from '../../world/present.ts';
import { idsIn, sources, user } from './site.ts';
import { openSite, type Site } from './world-site.ts';

beforeEach(openWorld);

it('O5: gives a handler each transaction in order, with its author and the values as they were then', async () => {
  const events: object[] = [];
  const { promise: released, resolve: release } = withResolver();
  const fields = { title: string({ was: 'name' }), place: map({ city: string() }) };
  const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };
  const handle = (event: object) => released.then(() => events.push(event));
  const site = await openSite(
    defineCollections(
      { ...sources, issues: collection('Issue', fields, { access }) },
      { sinks: { mail: sink({ collections: ['issues'], before: true, handle }) } },
    ),
  );

  await site.run('mutation { upsertIssue(issue: { _id: "i", title: "a" }) { __typename } }', await user('ada'));
  await site.write('of another collection');
  await site.run(
    'mutation { updateIssue(id: "i", set: { place: { city: "Rome" } }) { __typename } }',
    await user('bo'),
  );
  await site.run('mutation { removeIssue(id: "i") { __typename } }');
  release();

  const [first, second] = [null, { city: 'Rome' }].map((place) => ({ _id: 'i', title: 'a', place }));
  const event = (subject: string | null, change: object) => ({
    id: expect.stringMatching(/^[0-9a-f]{32}$/),
    time: expect.stringMatching(/^\d{4}-.*Z$/),
    subject,
    changes: [{ collection: 'issues', id: 'i', ...change }],
  });
  await settled();
  expect(events).toEqual([
    event('ada', { kind: 'created', paths: ['title'], before: null, after: first }),
    event('bo', { kind: 'updated', paths: ['place.city'], before: first, after: second }),
    event(null, { kind: 'removed', paths: [], before: second, after: null }),
  ]);
});

function withResolver() {
  let resolve = () => {};
  const promise = new Promise<void>((given) => {
    resolve = given;
  });
  return { promise, resolve };
}

const counting = { ...sources, totals: collection('Total', { count: counter() }) };
const totalAt = (site: Site) => site.run('{ total(id: "t") { count } }');

it('counts the writes of a handler once, after a failure and in a replay', async () => {
  const results: unknown[] = [];
  const site = await openSite(
    defineCollections(counting, {
      sinks: {
        totals: sink({
          collections: ['notes'],
          async handle(_, { transaction }) {
            await transaction(({ upsert }) => upsert('totals', { _id: 't' }));
            results.push(await transaction(({ update }) => update('totals', 't', { increment: { count: 1 } }).count));
            if (results.length === 1) throw new Error('after the write');
          },
        }),
      },
    }),
  );
  await site.write('a', 'b');
  await settled();
  expect(results).toEqual([1, undefined, 2]);

  await site.steer('/totals/replay');

  await settled();
  expect(results).toEqual([1, undefined, 2, undefined, undefined]);
  expect(await totalAt(site)).toEqual({ total: { count: 2 } });
});

it('counts the named writes of a batch once, whichever batch an event comes in', async () => {
  const batches: string[] = [];
  const site = await openSite(
    defineCollections(counting, {
      sinks: {
        totals: sink({
          collections: ['notes'],
          async handleBatch(events, { transaction }) {
            for (const { id } of events)
              await transaction(({ update }) => update('totals', 't', { increment: { count: 1 } }), id);
            batches.push(idsIn(events).join());
          },
        }),
      },
    }),
  );
  await site.run('mutation { upsertTotal(total: { _id: "t" }) { __typename } }');
  await site.write('a');
  await settled();
  expect(batches).toEqual(['a']);
  await site.steer('/totals/pause');
  await site.write('b', 'c');

  await site.steer('/totals/replay');
  await site.steer('/totals/resume');

  await settled();
  expect(batches).toEqual(['a', 'a,b,c']);
  expect(await totalAt(site)).toEqual({ total: { count: 3 } });
});

it('does not give a sink the writes of its own handler, but gives them to other sinks', async () => {
  const got: Record<'own' | 'other', unknown[]> = { own: [], other: [] };
  const site = await openSite(
    defineCollections(sources, {
      sinks: {
        own: sink({
          collections: ['notes'],
          async handle({ changes: [change] }, { transaction }) {
            await transaction(({ upsert }) => upsert('notes', { _id: 'a', text: `${change?.after?.text}!` }));
            got.own.push(change?.after?.text);
          },
        }),
        other: sink({ collections: ['notes'], handle: ({ changes }) => got.other.push(changes[0]?.after?.text) }),
      },
    }),
  );

  await site.write('a');
  await settled();
  expect(got.other).toEqual(['a', 'a!']);
  await site.write('b');

  await settled();
  expect(got).toEqual({ own: ['a', 'b'], other: ['a', 'a!', 'b', 'b!'] });
});

it('ends a loop of two handlers, and says so', async () => {
  const site = await openSite(
    defineCollections(sources, {
      sinks: {
        there: sink({
          collections: ['notes'],
          handle: (_, { transaction }) => transaction(({ upsert }) => upsert('copies', {})),
        }),
        back: sink({
          collections: ['copies'],
          handle: (_, { transaction }) => transaction(({ upsert }) => upsert('notes', {})),
        }),
      },
    }),
  );

  await site.write('a');

  await settled();
  expect(await site.status()).toMatchObject({ state: 'failing', problem: expect.stringContaining('end the loop') });
  expect(await site.run('{ copies { totalCount } }')).toEqual({ copies: { totalCount: sinkLimits.chain / 2 } });
});

it('fails an event whose handler has not awaited a refused transaction, but not one that has caught it', async () => {
  allowLoggedError('an event has become a dead letter');
  const site = await openSite(
    defineCollections(sources, {
      sinks: {
        careless: sink({
          collections: ['notes'],
          deadLetterAfter: 1,
          async handle({ changes: [change] }, { transaction }) {
            const refused = transaction(({ update }) => update('copies', `${change?.id}`, { set: { text: '' } }));
            if (change?.id === 'caught') await refused.catch(() => {});
            try {
              if (change?.id === 'tried') await refused;
            } catch {}
          },
        }),
      },
    }),
  );

  await site.write('caught', 'tried', 'forgotten');

  await settled();
  expect(await site.status()).toMatchObject({ deadLetters: 1, here: { delivered: 2 } });
  expect((await site.steer('/careless/dead-letters', 'GET')).deadLetters[0].problem).toContain('forgotten');
});

it('gives a sink with a role what the rules show to that role, and lets it write only as they allow', async () => {
  const events: SinkEvent[] = [];
  const fields = { state: string(), salary: string({ read: role('payroll') }) };
  const people = collection('Person', fields, { access: { read: role('indexer')({ state: { eq: 'public' } }) } });
  const refusals: unknown[] = [];
  const site = await openSite(
    defineCollections(
      { ...sources, people },
      {
        sinks: {
          index: sink({
            collections: ['people'],
            role: 'indexer',
            async handle(event, { transaction }) {
              await transaction(({ upsert }) => upsert('copies', {})).catch(({ code }) => refusals.push(code));
              events.push(JSON.parse(JSON.stringify(event)));
            },
          }),
        },
      },
    ),
  );

  for (const set of ['state: "draft"', 'state: "public", salary: "1"', 'salary: "2"', 'state: "secret"'])
    await site.run(`mutation { upsertPerson(person: { _id: "p", ${set} }) { __typename } }`);

  const change = { collection: 'people', id: 'p' };
  await settled();
  expect(events.map(({ changes }) => changes)).toEqual([
    [{ ...change, kind: 'created', paths: ['state'], after: { _id: 'p', state: 'public', salary: null } }],
    [{ ...change, kind: 'removed', paths: [], after: null }],
  ]);
  expect(refusals).toEqual(['FORBIDDEN', 'FORBIDDEN']);
});

it('blocks a sink at a failing event, says why, and goes on once an operator skips it', async () => {
  allowLoggedError('an event has become a dead letter');
  const got: string[] = [];
  const site = await openSite(
    defineCollections(sources, {
      sinks: {
        mail: sink({
          collections: ['notes'],
          filter({ id }) {
            if (id === 'bad') throw new Error('no address');
            return id !== 'dull';
          },
          handle: (event) => got.push(...idsIn([event])),
        }),
      },
    }),
  );

  await site.write('a', 'dull', 'bad', 'b');

  await settled();
  expect(await site.status()).toMatchObject({ state: 'failing', problem: 'no address', waiting: 2 });
  expect(got).toEqual(['a']);
  const metrics = await site.metrics();
  expect(metrics).toContain('tideline_sink_waiting_events{sink="mail"} 2\n');
  expect(metrics).toContain('tideline_sink_delivered_total{sink="mail"} 1\n');
  for (const name of ['lag_seconds', 'failures_total'])
    expect(Number(new RegExp(`^tideline_sink_${name}.* (.*)$`, 'm').exec(metrics)?.[1])).toBeGreaterThan(0);

  await site.steer('/mail/skip');

  await settled();
  expect(await site.status()).toMatchObject({ state: 'ok', waiting: 0, lagSeconds: 0, deadLetters: 1 });
  expect(got).toEqual(['a', 'b']);
});

it('keeps a dead letter over a restart, and sends it again as it was', async () => {
  allowLoggedError('an event has become a dead letter');
  const attempts: object[] = [];
  const definitions = (isBroken: boolean) => {
    const handle = (event: object) => {
      attempts.push(event);
      if (isBroken) throw new Error('broken');
    };
    const sinks = { mail: sink({ collections: ['notes'], deadLetterAfter: 2, handle }) };
    return defineCollections(sources, { sinks });
  };
  const site = await openSite(definitions(true));
  await site.run('mutation { upsertNote(note: { _id: "a", views: "9007199254740993" }) { __typename } }');
  await settled();
  expect(await site.status()).toMatchObject({ state: 'ok', deadLetters: 1 });
  await site.steer('/mail/resend');
  await settled();
  expect(await site.status()).toMatchObject({ deadLetters: 1, resending: 0, here: { failures: 3 } });

  await site.server.restart({ collections: definitions(false) });
  await site.steer('/mail/resend');

  await settled();
  expect(await site.status()).toMatchObject({ deadLetters: 0, waiting: 0 });
  expect(attempts[0]).toMatchObject({ changes: [{ after: { views: 9007199254740993n } }] });
  expect(attempts).toEqual(Array(4).fill(attempts[0]));
});

it('takes writes and stops while a handler hangs, and gives the event to the next process', async () => {
  const signals: AbortSignal[] = [];
  const got: string[] = [];
  const definitions = (hangs: boolean) =>
    defineCollections(sources, {
      sinks: {
        mail: sink({
          collections: ['notes'],
          handle(event, { signal }) {
            if (!hangs || idsIn([event])[0] === 'a') return got.push(...idsIn([event]));
            signals.push(signal);
            return new Promise(() => {});
          },
        }),
      },
    });
  const site = await openSite(definitions(true));
  await site.write('a', 'b', 'c');
  await settled();
  expect(signals).toHaveLength(1);

  await site.server.restart({ collections: definitions(false) });

  expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  await settled();
  expect(got).toEqual(['a', 'b', 'c']);
});
