/** A device's queued removal arrives after somebody else has removed the row by mistake. */
import { expect, it, vi } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { all, chartFields, collections, create, member, openClinic, options } from './clinic.ts';

const byId = 'removeChart(id: "c") { __typename }';
const byFilter = 'removeCharts(where: { _id: { eq: "c" } }) { __typename }';
const ofAll = 'removeCharts(where: { title: { eq: "first" } }) { __typename }';

it.each([
  ['id', byId],
  ['filter', byFilter],
])('a queued removal by %s outlasts the undo of another removal', async (_, removal) => {
  const { bob, offline, read } = await openClinic();
  await bob.did(create('d'));
  const phone = await offline();
  await phone.did(removal);
  const mistake = await bob.did(ofAll);
  await phone.returns();

  const [restored] = await bob.undo(mistake);

  expect(restored).toBe(1);
  expect(await read('c')).toBeUndefined();
  expect(await read('d')).toMatchObject({ title: 'first' });
});

it('the second removal of a device at a spoke counts at the hub', async () => {
  const { world, site, bob, offline, read } = await openClinic();
  const spoke = await site.openSpoke('branch', { kind: 'branch' });
  await world.settled();
  const phone = await offline(spoke.at(0));
  await phone.did(byId);
  const mistake = await bob.did(ofAll);
  await phone.returns();

  const [restored] = await bob.undo(mistake);

  expect(restored).toBe(0);
  expect(await read()).toBeUndefined();
});

it('beforeCommit does not judge a second removal', async () => {
  const beforeCommit = vi.fn(() => undefined);
  const charts = t.collection('Chart', chartFields, { access: all(member), beforeCommit });
  const { bob, offline } = await openClinic(t.defineCollections({ ...collections, charts }, options));
  const phone = await offline();
  await phone.did(byId);
  await bob.did(ofAll);
  beforeCommit.mockClear();

  await phone.returns();

  expect(beforeCommit).not.toHaveBeenCalled();
});

it('a user who may not remove a document cannot keep it from returning', async () => {
  const access = { ...all(member), remove: t.role('doctor') };
  const charts = t.collection('Chart', chartFields, { access });
  const { admin, offline, read } = await openClinic(t.defineCollections({ ...collections, charts }, options));
  const phone = await offline();
  await phone.did(byId);
  const mistake = await admin.did(ofAll);
  await phone.returns();

  expect(await admin.undo(mistake)).toEqual([1]);
  expect(await read()).toMatchObject({ title: 'first' });
});
