import { beforeEach, expect, it } from 'vitest';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { admin, hooked, idsIn, secret } from './site.ts';
import { openReceiver, openSite, type Site } from './world-site.ts';

beforeEach(openWorld);

/** Writes notes whose events have about 1.3 kB each while the sink is paused. @returns their ids */
async function writeBacklog(site: Site, count: number, large?: string): Promise<readonly string[]> {
  const ids = Array.from({ length: count }, (_, index) => `n${index}`);
  await site.steer('/crm/pause');
  for (const id of ids) {
    const text = 'ü'.repeat(id === large ? 5_000 : 500);
    await site.run(`mutation { upsertNote(note: { _id: "${id}", text: "${text}" }) { __typename } }`);
  }
  await site.steer('/crm/resume');
  return ids;
}

/** Takes bodies of up to 8,000 bytes. @param outage the number of the first requests that it answers with 503 */
async function openSmallReceiver(outage = 0) {
  const taken: string[] = [];
  const statuses: number[] = [];
  const receiver = await openReceiver((response, { body, events }, count) => {
    const usual = Buffer.byteLength(body) > 8_000 ? 413 : 204;
    const status = count <= outage ? 503 : usual;
    if (status === 204) taken.push(...idsIn(events));
    statuses.push(status);
    response.writeHead(status).end();
  });
  return { ...receiver, taken, statuses };
}

it('splits the batch that an outage has made too large, and keeps the size that the receiver takes', async () => {
  const receiver = await openSmallReceiver(1);
  const site = await openSite(hooked({ batch: 100 }), receiver.variables);

  const ids = await writeBacklog(site, 19);

  await settled();
  expect(receiver.taken).toEqual(ids);
  expect(receiver.statuses.join()).toMatch(/^503,413,413(,204){5,7}$/);
  await settled();
  expect(await site.status()).toMatchObject({ state: 'ok', waiting: 0 });
});

it('gives up only the event that is too large by itself', async () => {
  allowLoggedError('an event has become a dead letter');
  const receiver = await openSmallReceiver();
  const site = await openSite(hooked({ batch: 100, deadLetterAfter: 1 }), receiver.variables);

  await writeBacklog(site, 5, 'n2');

  await settled();
  expect(receiver.taken).toEqual(['n0', 'n1', 'n3', 'n4']);
  expect(await site.status()).toMatchObject({ deadLetters: 1 });
});

it('keeps a batch within batchKibibytes, and sends a larger event alone', async () => {
  const receiver = await openReceiver();
  const site = await openSite(hooked({ batch: 100, batchKibibytes: 3 }), receiver.variables);

  await writeBacklog(site, 6, 'n3');

  await settled();
  expect(receiver.ids()).toEqual(['n0,n1', 'n2', 'n3', 'n4,n5']);
  expect(receiver.requests.map(({ body }) => Buffer.byteLength(body) <= 3_072)).toEqual([true, true, false, true]);
});

it('pauses at 410, also over a restart, until an operator resumes the sink', async () => {
  const receiver = await openReceiver((response, _, count) => response.writeHead(count === 1 ? 410 : 200).end('bye'));
  const site = await openSite(hooked({ deadLetterAfter: 1 }), receiver.variables);
  await site.write('a', 'b');
  const paused = { state: 'paused', problem: 'the receiver answered with status 410: bye', waiting: 2, deadLetters: 0 };
  await settled();
  expect(await site.status()).toMatchObject(paused);
  await site.server.restart({ collections: hooked() });
  await settled();
  expect(await site.status()).toMatchObject({ ...paused, here: { isDelivering: true, delivered: 0 } });

  await site.steer('/crm/resume');

  await settled();
  expect(receiver.ids()).toEqual(['a', 'a', 'b']);
});

it('waits as long as Retry-After asks, and otherwise twice as long after each failure, with jitter', async () => {
  const times: number[] = [];
  const receiver = await openReceiver((response, _, count) => {
    times.push(Date.now());
    response.writeHead(count < 7 ? 503 : 200, count === 1 ? { 'retry-after': '40' } : {}).end();
  });
  const site = await openSite(hooked(), receiver.variables);

  await site.write('a');

  await pass(90_000);
  expect(times).toHaveLength(7);
  const delays = times.slice(1).map((time, index) => time - (times[index] ?? 0));
  const least = [40_000, 500, 1_000, 2_000, 4_000, 8_000];
  expect(delays.map((delay, index) => Math.min(delay, least[index] ?? 0))).toEqual(least);
});

it('finds the event for which a batch fails, and gives up only that one', async () => {
  allowLoggedError('an event has become a dead letter');
  const receiver = await openReceiver((response, { events }) =>
    response.writeHead(idsIn(events).includes('bad') ? 422 : 200).end(),
  );
  const site = await openSite(hooked({ batch: 3, deadLetterAfter: 1 }), receiver.variables);
  await site.steer('/crm/pause');
  await site.write('a', 'bad', 'b', 'c', 'd');

  await site.steer('/crm/resume');

  await settled();
  expect(receiver.ids()).toEqual(['a,bad,b', 'a', 'bad', 'b', 'c,d']);
  expect(await site.status()).toMatchObject({ state: 'ok', deadLetters: 1 });
});

it('skips the event for which a batch fails, not the first of the batch', async () => {
  allowLoggedError('an event has become a dead letter');
  const receiver = await openReceiver((response, { events }) =>
    response.writeHead(idsIn(events).includes('bad') ? 422 : 200, { 'retry-after': '3600' }).end(),
  );
  const site = await openSite(hooked({ batch: 3 }), receiver.variables);
  await site.steer('/crm/pause');
  await site.write('a', 'bad', 'b');
  await site.steer('/crm/resume');
  await settled();
  expect(await site.status()).toMatchObject({ state: 'failing' });

  await site.steer('/crm/skip');

  await settled();
  expect(receiver.ids()).toEqual(['a,bad,b', 'a', 'bad', 'b']);
  expect(await site.status()).toMatchObject({ state: 'ok', deadLetters: 1 });
});

it('tells a receiver of the events that were dropped while it was behind, and refuses a reader', async () => {
  allowLoggedError('a sink was too far behind');
  const receiver = await openReceiver();
  const site = await openSite(hooked({ keepMebibytes: 0.002 }), receiver.variables);
  const pull = (query: string) => fetch(`${site.url}/events/crm${query}`, { headers: admin });
  const cursor = (await pull('')).headers.get('event-cursor');
  const ids = Array.from({ length: 30 }, (_, index) => `n${index}`);
  await site.steer('/crm/pause');
  await site.write(...ids);
  const missed = ids.length - (await site.status()).storedEvents;

  await site.steer('/crm/resume');

  await settled();
  expect(receiver.ids()).toEqual(['', ...ids.slice(missed)]);
  expect(receiver.requests[0]?.events).toMatchObject([{ gap: missed, changes: [] }]);
  expect(await site.metrics()).toContain(`tideline_sink_missed_total{sink="crm"} ${missed}\n`);
  expect((await pull(`?after=${cursor}`)).status).toBe(410);
});

it.each([
  [{}, /^HOOK_URL: is not set: the webhook crm needs .*\nHOOK_SECRET: is not set/],
  [{ HOOK_URL: 'crm/hook', HOOK_SECRET: secret }, /^HOOK_URL: is not valid: .* URL$/],
  [{ HOOK_URL: 'http://127.0.0.1:1', HOOK_SECRET: 'whsec_c2hvcnQ=' }, /^HOOK_SECRET: is not valid: .*24 bytes/],
])('does not start with the variables %j', async (variables, problem) => {
  await expect(openSite(hooked(), variables)).rejects.toThrow(problem);
});
