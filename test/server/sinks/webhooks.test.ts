import { Webhook } from 'standardwebhooks';
import { expect, it } from 'vitest';
import { defineCollections, webhook } from '../../../definitions/language.ts';
import { timers } from '../../../replica/store/machine.ts';
import { admin, endpoint, idsIn, openReceiver, openSite, type Received, type Site, secret, sources } from './site.ts';

const hooked = (options: Readonly<Record<string, number>> = {}) =>
  defineCollections(sources, { sinks: { crm: webhook({ collections: ['notes'], ...endpoint, ...options }) } });

const verified = ({ body, headers }: Received, key = secret) =>
  new Webhook(key).verify(body, Object.fromEntries(Object.entries(headers).map(([name, text]) => [name, `${text}`])));

it('O6: signs each request so that the library of Standard Webhooks verifies it, with either of two secrets', async () => {
  const [second, foreign] = [2, 3].map((byte) => `whsec_${Buffer.alloc(24, byte).toString('base64')}`);
  const receiver = await openReceiver();
  const site = await openSite(hooked(), { ...receiver.variables, HOOK_SECRET: `${secret} ${second}` });

  await site.run(
    'mutation { upsertNote(note: { _id: "a", text: "Grüße 🌊", views: "9007199254740993" }) { __typename } }',
  );

  await expect.poll(receiver.ids).toEqual(['a']);
  for (const request of receiver.requests) {
    const after = { _id: 'a', text: 'Grüße 🌊', views: '9007199254740993' };
    expect(verified(request)).toMatchObject({ id: request.headers['webhook-id'], changes: [{ after }] });
    expect(verified(request, second)).toEqual(verified(request));
    expect(() => verified(request, foreign)).toThrow('No matching signature');
  }
});

it('O6: follows no redirect, and sends a failed batch again under the same id', async () => {
  const receiver = await openReceiver((response, _, count) =>
    response.writeHead(count === 1 ? 307 : 200, { location: '/elsewhere' }).end(),
  );
  const site = await openSite(hooked({ batch: 3 }), receiver.variables);
  await site.steer('/crm/pause');
  await site.write('a', 'b');
  await site.steer('/crm/resume');
  await expect.poll(receiver.ids, { interval: 5 }).not.toEqual([]);

  await site.write('c');

  await expect.poll(receiver.ids).toEqual(['a,b', 'a,b', 'c']);
  expect(receiver.requests.map(({ path }) => path)).toEqual(['/hook', '/hook', '/hook']);
  const [failed, again, next] = receiver.requests.map(({ headers }) => headers['webhook-id']);
  expect([again === failed, next === failed]).toEqual([true, false]);
  for (const request of receiver.requests) expect(verified(request)).toEqual({ events: request.events });
});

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

it('O6: splits the batch that an outage has made too large, and keeps the size that the receiver takes', async () => {
  const receiver = await openSmallReceiver(1);
  const site = await openSite(hooked({ batch: 100 }), receiver.variables);

  const ids = await writeBacklog(site, 19);

  await expect.poll(() => receiver.taken).toEqual(ids);
  expect(receiver.statuses.join()).toMatch(/^503,413,413(,204){5,7}$/);
  await expect.poll(site.status).toMatchObject({ state: 'ok', waiting: 0 });
});

it('O8: gives up only the event that is too large by itself', async () => {
  const receiver = await openSmallReceiver();
  const site = await openSite(hooked({ batch: 100, deadLetterAfter: 1 }), receiver.variables);

  await writeBacklog(site, 5, 'n2');

  await expect.poll(() => receiver.taken).toEqual(['n0', 'n1', 'n3', 'n4']);
  expect(await site.status()).toMatchObject({ deadLetters: 1 });
});

it('O6: keeps a batch within batchKibibytes, and sends a larger event alone', async () => {
  const receiver = await openReceiver();
  const site = await openSite(hooked({ batch: 100, batchKibibytes: 3 }), receiver.variables);

  await writeBacklog(site, 6, 'n3');

  await expect.poll(receiver.ids).toEqual(['n0,n1', 'n2', 'n3', 'n4,n5']);
  expect(receiver.requests.map(({ body }) => Buffer.byteLength(body) <= 3_072)).toEqual([true, true, false, true]);
});

it('O6: pauses at 410, also over a restart, until an operator resumes the sink', async () => {
  const receiver = await openReceiver((response, _, count) => response.writeHead(count === 1 ? 410 : 200).end('bye'));
  const first = await openSite(hooked({ deadLetterAfter: 1 }), receiver.variables);
  await first.write('a', 'b');
  const paused = { state: 'paused', problem: 'the receiver answered with status 410: bye', waiting: 2, deadLetters: 0 };
  await expect.poll(first.status).toMatchObject(paused);
  await first.close();
  const second = await openSite(hooked(), { ...receiver.variables, DATA_DIR: first.dataFolder });
  await expect.poll(second.status).toMatchObject({ ...paused, here: { isDelivering: true, delivered: 0 } });

  await second.steer('/crm/resume');

  await expect.poll(receiver.ids).toEqual(['a', 'a', 'b']);
});

it('O6: waits as long as Retry-After asks, and otherwise twice as long after each failure, with jitter', async () => {
  // The clock of the server runs ahead while the sink waits for its next attempt.
  let ahead = 0;
  const now = () => timers.now() + ahead;
  const after: typeof timers.after = (milliseconds, call) => {
    if (milliseconds > 500 || !isFailing) return timers.after(milliseconds, call);
    const until = now() + milliseconds;
    return timers.after(1, () => {
      ahead += Math.max(0, until - now());
      call();
    });
  };
  let isFailing = false;
  const times: number[] = [];
  const receiver = await openReceiver((response, _, count) => {
    times.push(now());
    isFailing = count < 7;
    response.writeHead(isFailing ? 503 : 200, count === 1 ? { 'retry-after': '40' } : {}).end();
  });
  const site = await openSite(hooked(), receiver.variables, { timers: { now, after } });

  await site.write('a');

  await expect.poll(() => times).toHaveLength(7);
  const delays = times.slice(1).map((time, index) => time - (times[index] ?? 0));
  const least = [40_000, 500, 1_000, 2_000, 4_000, 8_000];
  expect(delays.map((delay, index) => Math.min(delay, least[index] ?? 0))).toEqual(least);
});

it('O8: finds the event for which a batch fails, and gives up only that one', async () => {
  const receiver = await openReceiver((response, { events }) =>
    response.writeHead(idsIn(events).includes('bad') ? 422 : 200).end(),
  );
  const site = await openSite(hooked({ batch: 3, deadLetterAfter: 1 }), receiver.variables);
  await site.steer('/crm/pause');
  await site.write('a', 'bad', 'b', 'c', 'd');

  await site.steer('/crm/resume');

  await expect.poll(receiver.ids).toEqual(['a,bad,b', 'a', 'bad', 'b', 'c,d']);
  expect(await site.status()).toMatchObject({ state: 'ok', deadLetters: 1 });
});

it('O8: skips the event for which a batch fails, not the first of the batch', async () => {
  const receiver = await openReceiver((response, { events }) =>
    response.writeHead(idsIn(events).includes('bad') ? 422 : 200, { 'retry-after': '3600' }).end(),
  );
  const site = await openSite(hooked({ batch: 3 }), receiver.variables);
  await site.steer('/crm/pause');
  await site.write('a', 'bad', 'b');
  await site.steer('/crm/resume');
  await expect.poll(site.status).toMatchObject({ state: 'failing' });

  await site.steer('/crm/skip');

  await expect.poll(receiver.ids).toEqual(['a,bad,b', 'a', 'bad', 'b']);
  expect(await site.status()).toMatchObject({ state: 'ok', deadLetters: 1 });
});

it('O9: tells a receiver of the events that were dropped while it was behind, and refuses a reader', async () => {
  const receiver = await openReceiver();
  const site = await openSite(hooked({ keepMebibytes: 0.002 }), receiver.variables);
  const pull = (query: string) => fetch(`${site.url}/events/crm${query}`, { headers: admin });
  const cursor = (await pull('')).headers.get('event-cursor');
  const ids = Array.from({ length: 30 }, (_, index) => `n${index}`);
  await site.steer('/crm/pause');
  await site.write(...ids);
  const missed = ids.length - (await site.status()).storedEvents;

  await site.steer('/crm/resume');

  await expect.poll(receiver.ids).toEqual(['', ...ids.slice(missed)]);
  expect(receiver.requests[0]?.events).toMatchObject([{ gap: missed, changes: [] }]);
  expect(await site.metrics()).toContain(`tideline_sink_missed_total{sink="crm"} ${missed}\n`);
  expect((await pull(`?after=${cursor}`)).status).toBe(410);
});

it('gives up on a receiver that does not answer, and reads no endless answer', async () => {
  const receiver = await openReceiver((response, { events }) => {
    const [id] = idsIn(events);
    if (id === 'silent') return;
    response.writeHead(id === 'refused' ? 500 : 200);
    const flood = () => response.write(Buffer.alloc(65_536, 'x'), (error) => error || flood());
    flood();
  });
  const site = await openSite(hooked({ deadLetterAfter: 1, timeoutSeconds: 2 }), receiver.variables);

  await site.write('silent', 'refused', 'taken');

  await expect.poll(site.status).toMatchObject({ waiting: 0, here: { delivered: 1 } });
  expect((await site.steer('/crm/dead-letters', 'GET')).deadLetters).toMatchObject([
    { problem: 'it took longer than 2 s' },
    { problem: 'the receiver answered with status 500: '.padEnd(500, 'x') },
  ]);
});

it.each([
  [{}, /^HOOK_URL: is not set: the webhook crm needs .*\nHOOK_SECRET: is not set/],
  [{ HOOK_URL: 'crm/hook', HOOK_SECRET: secret }, /^HOOK_URL: is not valid: .* URL$/],
  [{ HOOK_URL: 'http://127.0.0.1:1', HOOK_SECRET: 'whsec_c2hvcnQ=' }, /^HOOK_SECRET: is not valid: .*24 bytes/],
])('does not start with the variables %j', async (variables, problem) => {
  await expect(openSite(hooked(), variables)).rejects.toThrow(problem);
});
