/** A queued write by filter, or a removal, that does not find a row which its device showed. */
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../../../definitions/check.ts';
import type { IfRemoved } from '../../../../definitions/definitions.ts';
import { signedIn } from '../../../../definitions/language.ts';
import { openClinic, write } from './clinic.ts';
import collections from './collections.ts';

const where = 'where: { title: { eq: "first" } }';
const upsertChart = 'upsertChart(chart: { _id: "c", ward: "w", title: "again" })';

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

it.each([
  ['is still running', false],
  ['has restarted', true],
])('V30: writes by filter and removals pass over a removed row, if the server %s', async (_, restarts) => {
  await using clinic = await openClinic({ hasHistory: false });
  await write(clinic.device, 'updateNotes(where: { text: { eq: "rest" } }, set: { text: "walk" })');
  await write(clinic.device, `updateCharts(${where}, set: { diagnosis: "cold" })`);
  await write(clinic.device, `updateJobs(${where}, set: { other: "done" })`);
  await write(clinic.device, 'removeNote(id: "n")', 'removeJob(id: "j")', 'removeChart(id: "never")');
  await write(clinic.device, 'removeCharts(where: { _id: { eq: "c" } })');
  await write(clinic.bob, 'removeChart(id: "c")', 'removeJob(id: "j")');
  if (restarts) await clinic.site.deploy(collections);

  expect(await clinic.reconnect()).toEqual([]);
  expect(await clinic.stored('charts', 'c')).toBeUndefined();
  expect(await clinic.stored('charts', 'd')).toMatchObject({ diagnosis: 'cold' });
});

it('V30: after a restart, an update by filter is listed if its row was hidden before its removal', async () => {
  await using clinic = await openClinic({ hasHistory: false });
  await write(clinic.device, `updateCharts(${where}, set: { diagnosis: "cold" })`);
  await write(clinic.site.admin, 'updateChart(id: "c", set: { ward: "far" })');
  await write(clinic.site.admin, 'removeChart(id: "c")');
  await clinic.site.deploy(collections);

  expect(await clinic.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);
});

it('V30: a new rule does not judge a removed document by a field whose value the server has not kept', async () => {
  await using clinic = await openClinic({ hasHistory: false });
  await write(clinic.bob, 'removeChart(id: "c")');
  const access = { read: signedIn({ diagnosis: { ne: 'flu' } }), update: signedIn };
  await clinic.site.deploy({ ...collections, charts: { ...collections.charts, access } });

  const update = `updateCharts(${where}, set: { title: "other" })`;
  expect(await clinic.queueAsReleased(update, { matched: { f0: ['c'] } })()).toBe('DOCUMENT_NOT_FOUND');
});

it.each([
  ['is still running', false],
  ['has restarted', true],
])('V30: no refusal tells whether a hidden document exists, or did, if the server %s', async (_, restarts) => {
  await using clinic = await openClinic({ hasHistory: false });
  await write(clinic.site.admin, 'upsertCharts(documents: [{ _id: "is", ward: "far" }, { _id: "was", ward: "far" }])');
  await write(clinic.site.admin, 'removeChart(id: "was")');
  if (restarts) await clinic.site.deploy(collections);

  for (const field of [`removeCharts(${where})`, `updateCharts(${where}, set: { title: "other" })`])
    for (const id of ['is', 'was', 'never'])
      expect(await clinic.queueAsReleased(field, { matched: { f0: [id] } })()).toBe('DOCUMENT_NOT_FOUND');
});

const withCharts = (ifRemoved: IfRemoved) => ({ ...collections, charts: { ...collections.charts, ifRemoved } });

it('V27: with ifRemoved, an upsert creates a removed document again, but writes to no hidden one', async () => {
  await using clinic = await openClinic();
  await clinic.site.deploy(withCharts({ upsert: 'create' }));
  await write(clinic.device, upsertChart);
  await write(clinic.device, 'upsertChart(chart: { _id: "d", ward: "w", title: "again" })');
  await write(clinic.device, 'upsertJob(job: { _id: "j", title: "again" })');
  await write(clinic.bob, 'removeChart(id: "c")', 'removeJob(id: "j")');
  await write(clinic.site.admin, 'updateChart(id: "d", set: { ward: "far" })');

  expect(await clinic.reconnect()).toEqual(['FORBIDDEN', 'DOCUMENT_NOT_FOUND']);
  expect(await clinic.stored('charts', 'c')).toEqual({ _id: 'c', ward: 'w', title: 'again' });
  expect((await clinic.bob.execute('{ chart(id: "c") { title } }')).data).toEqual({ chart: { title: 'again' } });
  expect(await clinic.stored('charts', 'd')).toMatchObject({ ward: 'far', title: 'first' });
});

it('V27: with ifRemoved, an upsert does not bring back an erased document', async () => {
  await using clinic = await openClinic();
  await clinic.site.deploy(withCharts({ upsert: 'create' }));
  await write(clinic.device, upsertChart);
  await clinic.site.clock.advance({ seconds: 1 });
  await write(clinic.site.admin, 'erase(collection: "charts", id: "c")');

  expect(await clinic.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);
  expect(await clinic.stored('charts', 'c')).toBeUndefined();
});

it.each([
  ['create', "its ifRemoved must be an object, such as { upsert: 'create' }"],
  [{ upsert: true }, "its ifRemoved.upsert must be 'refuse' or 'create'"],
  [{ updateMany: 'refuse' }, 'remove ifRemoved.updateMany'],
  [{ upserts: 'create' }, 'upserts is not an option of ifRemoved'],
])('the definitions refuse ifRemoved: %j', (ifRemoved, problem) => {
  expect(() => checkDefinitions({ ...collections, charts: { ...collections.charts, ifRemoved } })).toThrow(problem);
});
