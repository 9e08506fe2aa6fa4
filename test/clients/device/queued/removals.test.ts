/** A queued removal beside an edit. */
import { expect, it } from 'vitest';
import { openClinic, write } from './clinic.ts';

const push = '/api/v1/replication/jobs/push';
const rows = [{ assumedMasterState: { _id: 'j' }, newDocumentState: { _id: 'j', _deleted: true } }];

it('V29: a removal beside an unseen edit is refused, and its retry takes everything', async () => {
  await using clinic = await openClinic();
  await write(clinic.device, 'removeJob(id: "j")');
  await write(clinic.device, 'removeCharts(where: { title: { exists: true } })');
  await write(
    clinic.bob,
    'updateJob(id: "j", set: { other: "kept" })',
    'updateChart(id: "c", set: { ward: "w", title: "saved" })',
  );

  expect(await clinic.reconnect()).toEqual(['PRECONDITION_FAILED', 'PRECONDITION_FAILED']);
  expect(await clinic.stored('jobs', 'j')).toEqual({ _id: 'j', title: 'first', other: 'kept' });
  expect(await clinic.stored('charts', 'c')).toMatchObject({ title: 'saved', diagnosis: 'flu' });
  expect(await clinic.stored('notes', 'n')).toMatchObject({ text: 'rest' });

  for (const refused of clinic.device.client.status.get().refused) await refused.retry();
  expect(await clinic.reconnect()).toEqual([]);
  expect(await clinic.stored('jobs', 'j')).toBeUndefined();
});

it('V29: a cascade leaves no gutted dependent for an edit of a hidden field', async () => {
  await using clinic = await openClinic();
  await write(clinic.device, 'removeJob(id: "j")');
  await write(clinic.site.admin, 'updateStep(id: "s", set: { cost: "5" })');

  expect(await clinic.reconnect()).toEqual(['PRECONDITION_FAILED']);
  expect(await clinic.stored('steps', 's')).toEqual({ _id: 's', job: 'j', text: 'first', cost: '5' });

  await clinic.device.client.status.get().refused[0]?.retry();
  expect(await clinic.reconnect()).toEqual([]);
  expect(await clinic.stored('steps', 's')).toBeUndefined();
});

it("V29: an adapter's removal beside an unseen edit is refused", async () => {
  await using clinic = await openClinic();
  await write(clinic.bob, 'updateJob(id: "j", set: { other: "kept" })');

  expect(await clinic.post(push, { rows, causality: { basedOn: clinic.basedOn } })).toBe('PRECONDITION_FAILED');
});

it("V29: an adapter's removal takes all of a dependent that its user had seen under another token", async () => {
  await using clinic = await openClinic();
  await write(clinic.bob, 'updateStep(id: "s", set: { text: "seen" })');
  await clinic.reconnect();
  const causality = { basedOn: clinic.basedOn, seen: { tokens: [clinic.device.client.basedOn()] } };

  expect(await clinic.post(push, { rows, causality })).toBeUndefined();
  expect(await clinic.stored('steps', 's')).toBeUndefined();
});
