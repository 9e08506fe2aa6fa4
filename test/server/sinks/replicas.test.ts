/** Sinks at two replicas of one site. */
import { beforeEach, expect, it } from 'vitest';
import { openWorld, settled } from '../../world/present.ts';
import { admin, hooked } from './site.ts';
import { openPeer, openReceiver, openSite } from './world-site.ts';

beforeEach(openWorld);

const isDelivering = { here: { isDelivering: true } };

it('O5: delivers the writes of all replicas from one, and from another after its stop, each once', async () => {
  const receiver = await openReceiver();
  const a = await openSite(hooked(), receiver.variables);
  await settled();
  expect(await a.status()).toMatchObject(isDelivering);
  const b = await openPeer(a);
  await a.write('1');
  await b.write('2');
  await a.write('3');
  await settled();
  expect(await a.status()).toMatchObject({ here: { delivered: 3 } });
  const pulled = async ({ url }: { url: string }) => (await fetch(`${url}/events/crm`, { headers: admin })).text();
  await settled();
  expect(await pulled(b)).toBe(await pulled(a));
  expect(await b.status()).toMatchObject({ waiting: 0 });

  await a.server.stop();
  await b.write('4');

  await settled();
  expect(receiver.ids()).toEqual(['1', '2', '3', '4']);
  expect(await b.status()).toMatchObject({ here: { delivered: 1 } });
});

it('shows a failure at the other replica, and takes commands there', async () => {
  const receiver = await openReceiver((response, _, count) =>
    response.writeHead(count === 1 ? 503 : 200, { 'retry-after': '3600' }).end(),
  );
  const a = await openSite(hooked(), receiver.variables);
  await settled();
  expect(await a.status()).toMatchObject(isDelivering);
  const b = await openPeer(a);
  await b.write('1');
  await settled();
  expect(await b.status()).toMatchObject({ state: 'failing', attempts: 1, waiting: 1 });

  await b.steer('/crm/resume');
  await settled();
  expect(receiver.ids()).toEqual(['1', '1']);
  await b.steer('/crm/replay');

  await settled();
  expect(receiver.ids()).toEqual(['1', '1', '1']);
});

it('O30: delivers from another replica the event that a killed one was sending', async () => {
  const receiver = await openReceiver((response, _, count) => count > 1 && response.end());
  const a = await openSite(hooked(), receiver.variables);
  await a.run('mutation { upsertNote(note: { _id: "1" }) { __typename } }');
  await settled();
  expect(receiver.ids()).toEqual(['1']);
  const b = await openPeer(a);
  await b.write('2');

  a.server.kill();

  await settled();
  expect(receiver.ids()).toEqual(['1', '1', '2']);
  const [sent, again] = receiver.requests;
  expect(again?.body).toBe(sent?.body);
});
