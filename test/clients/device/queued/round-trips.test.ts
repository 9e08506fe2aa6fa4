/** How long a mutation from memory takes, and that it asks first whether the server answers. */
import { expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { upsert } from '../../adapters/members.ts';
import { openQueuingField, write } from '../lines/field.ts';
import { codeOf } from '../shop.ts';

const roundTrip = 2_000;
const twoRoundTrips = 2 * roundTrip + 200;

async function openBlocked() {
  const field = await openQueuingField();
  const { world, site, device, client } = field;
  device.disk.fail('is blocked');
  await upsert(site.at(0), 'notes', { _id: 'other', job: 'roof' });
  await world.until(() => client.status.get().storage === 'unavailable');
  await world.pass(3_000);
  return field;
}

function watchVisits(client: Client): () => unknown {
  let visits: unknown;
  client.watch('{ job(id: "roof") { visits } }', {}, ({ data }) => {
    visits = Object(data?.job).visits;
  });
  return () => visits;
}

it.each([0, 14_000, 100_000])('takes a round trip beside its probe, after a rest of %i ms', async (rest) => {
  const { world, line, client, stored } = await openBlocked();
  line.delay(roundTrip / 2);
  await world.pass(rest);

  expect(codeOf(await world.within(twoRoundTrips, write(client, 'a')))).toBeUndefined();
  expect((await stored()).visits).toBe(1);
});

it('shows in its watch as soon, beside a watch that it does not change', async () => {
  const { world, line, client } = await openBlocked();
  const visits = watchVisits(client);
  client.watch('{ reports { nodes { text } } }', {}, () => undefined);
  await world.pass(1_000);
  line.delay(roundTrip / 2);
  await world.within(twoRoundTrips, write(client, 'a'));

  expect(visits()).toBe(1);
});

it('waits for a watch whose replica gets the write late', async () => {
  const { world, site, proxy, line, client } = await openBlocked();
  proxy.upstream.leadTo(site.at(1));
  line.reset();
  const visits = watchVisits(client);
  await world.pass(5_000);
  proxy.upstream.leadTo(site.at(0));
  site.at(1).freeze();
  const shown = write(client, 'a').then(visits);
  await world.pass(1_000);
  site.at(1).resume();

  expect(await shown).toBe(1);
});

type Field = Awaited<ReturnType<typeof openBlocked>>;

it.each<[string, (field: Field) => void]>([
  ['the browser has just gone offline', ({ device }) => device.goOffline()],
  ['the connections have just been reset', ({ line }) => line.cut()],
  ['the network has just fallen silent', ({ line }) => line.freeze()],
])('is not sent if %s', async (_, fail) => {
  const field = await openBlocked();
  const { world, device, client, stored } = field;
  fail(field);

  expect((await write(client, 'a')).errors).toMatchObject([
    { message: expect.stringContaining('was not sent'), extensions: { code: 'STORAGE_FAILED' } },
  ]);
  device.goOnline();
  await world.pass(30_000);
  expect((await stored()).visits).toBe(0);
});
