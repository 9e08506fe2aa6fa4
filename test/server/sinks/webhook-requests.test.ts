/** The requests of a webhook, by Node's own `fetch` over real sockets. */
import { Webhook } from 'standardwebhooks';
import { expect, it } from 'vitest';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { hooked, idsIn, openReceiver, openSite, type Received, secret } from './site.ts';

const verified = ({ body, headers }: Received, key = secret) =>
  new Webhook(key).verify(body, Object.fromEntries(Object.entries(headers).map(([name, text]) => [name, `${text}`])));

it('signs each request so that the library of Standard Webhooks verifies it, with either of two secrets', async () => {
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

it('follows no redirect, and sends a failed batch again under the same id', async () => {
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

it('gives up on a receiver that does not answer, and reads no endless answer', async () => {
  allowLoggedError('an event has become a dead letter');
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
