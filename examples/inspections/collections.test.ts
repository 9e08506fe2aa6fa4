import { createTestSite } from 'tideline/testing';
import { expect, it, onTestFinished } from 'vitest';
import collections from './collections.ts';
import { addSample } from './dev/sample.ts';
import { fieldWork, offline } from './src/offline.ts';

async function openSite() {
  const site = await createTestSite({ collections });
  onTestFinished(site.close);
  await addSample(site.admin.execute);
  return site;
}

async function phoneOf(site: Awaited<ReturnType<typeof openSite>>, crew: string) {
  const phone = await site.user(crew).device(offline);
  await phone.client.preload(fieldWork);
  return phone;
}

it('shows a crew only the jobs of its company, and lets it complete no other', async () => {
  const site = await openSite();
  const south = site.user('south-1');

  const { data } = await south.execute('{ jobs { nodes { title } } }');
  const { errors } = await south.execute('mutation { completeJob(id: "vents") { title } }');

  expect(data).toEqual({ jobs: { nodes: [{ title: 'Lift inspection' }] } });
  expect(errors).toMatchObject([{ extensions: { code: 'NO_SUCH_JOB' } }]);
});

it('books the last valve once when two crews use it offline', async () => {
  const site = await openSite();
  const phones = [await phoneOf(site, 'north-1'), await phoneOf(site, 'north-2')] as const;

  for (const phone of phones) await phone.goOffline();
  for (const phone of phones) {
    await phone.execute(`mutation {
      updatePart(id: "valve", increment: { stock: -1 }) { __typename }
      upsertLine(line: { job: "boiler", part: "valve", quantity: 1, madeAt: "2030-01-01T08:00:00Z" }) { __typename }
    }`);
  }
  for (const phone of phones) await phone.goOnline();

  const { data } = await phones[1].execute('{ part(id: "valve") { stock } lines { totalCount } }');
  expect(data).toEqual({ part: { stock: 0 }, lines: { totalCount: 1 } });
  expect(phones[1].client.status.get().refused).toMatchObject([{ error: { code: 'OUT_OF_STOCK' } }]);
});

it('shows a job as completed offline, and takes that back if a check is open', async () => {
  const site = await openSite();
  const phone = await phoneOf(site, 'north-1');
  const shown = async () => (await phone.execute('{ job(id: "boiler") { status } }')).data;

  await phone.goOffline();
  await phone.execute('mutation { completeJob(id: "boiler") { status } }');
  expect(await shown()).toEqual({ job: { status: 'DONE' } });

  await phone.goOnline();
  expect(await shown()).toEqual({ job: { status: 'OPEN' } });
  expect(phone.client.status.get().refused).toMatchObject([{ error: { code: 'OPEN_CHECKS' } }]);
});
