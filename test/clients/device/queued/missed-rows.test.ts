/** A queued write by filter, or a removal, that does not find a row which its device showed. */
import { expect, it } from 'vitest';
import { openClinic, write } from './clinic.ts';

const where = 'where: { title: { eq: "first" } }';

it.each([
  ['removePost(id: "w-ann")', 'DOCUMENT_NOT_FOUND'],
  ['updateChart(id: "c", set: { ward: "far" })', 'DOCUMENT_NOT_FOUND'],
])('V30: after %s, writes by filter are listed with %s', async (change, code) => {
  await using clinic = await openClinic();
  await write(clinic.device, `updateCharts(${where}, set: { diagnosis: "cold" })`);
  await write(clinic.device, `removeCharts(${where})`);
  await write(clinic.site.admin, change);

  expect(await clinic.reconnect()).toEqual([code, code]);
  expect(await clinic.stored('charts', 'd')).toMatchObject({ diagnosis: 'flu' });
});

it('V30: a write by filter skips a row in sight that has stopped matching', async () => {
  await using clinic = await openClinic();
  await write(clinic.device, `updateCharts(${where}, set: { diagnosis: "cold" })`);
  await write(clinic.site.admin, 'updateChart(id: "c", set: { title: "other" })');

  expect(await clinic.reconnect()).toEqual([]);
  expect(await clinic.stored('charts', 'c')).toMatchObject({ diagnosis: 'flu' });
  expect(await clinic.stored('charts', 'd')).toMatchObject({ diagnosis: 'cold' });
});

it('V30: a removal by id of a row that has moved out of sight is listed', async () => {
  await using clinic = await openClinic();
  await write(clinic.device, 'removeChart(id: "c")');
  await write(clinic.site.admin, 'updateChart(id: "c", set: { ward: "far" })');

  expect(await clinic.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);
});

it('V30: an update by filter misses a removed row, but removals pass over it', async () => {
  await using clinic = await openClinic({ hasHistory: false });
  await write(clinic.device, `updateCharts(${where}, set: { diagnosis: "cold" })`);
  await write(clinic.device, 'removeNote(id: "n")', 'removeJob(id: "j")', 'removeChart(id: "never")');
  await write(clinic.device, `removeCharts(${where})`);
  await write(clinic.bob, 'removeChart(id: "c")', 'removeJob(id: "j")');

  expect(await clinic.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);
  expect(await clinic.stored('charts', 'd')).toBeUndefined();
});

it('V30: the refusal does not tell whether a hidden document exists, or did', async () => {
  await using clinic = await openClinic();
  await write(clinic.site.admin, 'upsertCharts(documents: [{ _id: "is", ward: "far" }, { _id: "was", ward: "far" }])');
  await write(clinic.site.admin, 'removeChart(id: "was")');

  for (const id of ['is', 'was', 'never'])
    expect(await clinic.queueAsReleased(`removeCharts(${where})`, { matched: { f0: [id] } })()).toBe(
      'DOCUMENT_NOT_FOUND',
    );
});
