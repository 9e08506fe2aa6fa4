/** The story of docs/clients/conflicts.md, on two devices that are offline. */
import { expect, it } from 'vitest';
import { createTestSite, type TestSite } from '../../testing/testing.ts';
import { definitionsOf, operationOf } from './page-code.ts';

const page = 'docs/clients/conflicts.md';
const [create, merged, settle] = [
  operationOf(page, 'Create'),
  operationOf(page, 'Merged'),
  operationOf(page, 'Settle'),
];
const edits = { ada: operationOf(page, 'Ada').text, bob: operationOf(page, 'Bob').text };

const openSite = async () => createTestSite({ collections: (await definitionsOf(page)).default });

/** The page has no rules, so both devices are the admin's. */
async function devicesWithNote(site: TestSite) {
  await site.admin.execute(create.text);
  const [ada, bob] = [await site.admin.device({ autoSync: true }), await site.admin.device({ autoSync: true })];
  for (const device of [ada, bob]) await device.client.preload(merged.text);
  return { ada, bob };
}

it.each([
  ['ada', 'bob'],
  ['bob', 'ada'],
] as const)('the edits merge if %s returns before %s, and a conflict is settled offline', async (...order) => {
  await using site = await openSite();
  const devices = await devicesWithNote(site);
  const { ada, bob } = devices;
  for (const device of [ada, bob]) await device.goOffline();
  await ada.execute(edits.ada);
  await bob.execute(edits.bob);
  for (const name of order) await devices[name].goOnline();
  await site.settled();

  for (const device of [ada, bob]) {
    await device.goOffline();
    expect(await device.execute(merged.text)).toEqual({ ...merged.answer, extensions: { source: 'device' } });
  }
  expect(await ada.execute(settle.text)).toMatchObject(settle.answer);

  for (const device of [ada, bob]) await device.goOnline();
  await site.settled();
  expect((await bob.execute(merged.text)).data).toMatchObject({ note: { title: 'Trip', conflicts: [] } });
});

it('a title that arrives while a form is open stays as a conflict', async () => {
  await using site = await openSite();
  const { ada, bob } = await devicesWithNote(site);
  const basedOn = bob.client.basedOn();
  await ada.execute(edits.ada);
  await site.settled();

  await bob.execute(edits.bob, {}, { basedOn });
  await site.settled();

  expect(await bob.execute(merged.text)).toMatchObject(merged.answer);
});

const remove = 'mutation { removeNote(id: "plan") { __typename } }';

it.each([
  ['PRECONDITION_FAILED', remove, edits.bob],
  ['DOCUMENT_NOT_FOUND', edits.ada, remove],
])('a write that cannot merge is refused with %s', async (code, offline, meanwhile) => {
  await using site = await openSite();
  const { ada, bob } = await devicesWithNote(site);
  await ada.goOffline();
  await ada.execute(offline);
  await bob.execute(meanwhile);
  await bob.synced();

  await ada.goOnline();

  expect(ada.client.status.get().refused).toMatchObject([{ error: { code } }]);
});
