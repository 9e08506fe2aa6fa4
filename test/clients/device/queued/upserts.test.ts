/** A queued upsert beside a removal. */
import { expect, it } from 'vitest';
import { dismissNia, mutation, openClinic, promoteNia, write } from './clinic.ts';
import collections from './collections.ts';

it('V27: no queued upsert gives a dismissed member access again, also after a restart', async () => {
  await using clinic = await openClinic();
  const upserts = [
    promoteNia,
    'upsertPosts(documents: [{ _id: "new", ward: "w" }, { _id: "w-nia", ward: "w", user: "nia" }])',
    'upsertPost(post: { _id: "w-nia", ward: "w", user: "nia" }, strategy: INSERT_IF_ABSENT)',
    'promote(ward: "w", user: "nia")',
  ];
  for (const upsert of upserts) await write(clinic.device, upsert);
  await clinic.device.restart();
  await write(clinic.bob, dismissNia);

  expect(await clinic.reconnect()).toEqual(upserts.map(() => 'DOCUMENT_NOT_FOUND'));
  expect(await clinic.stored('posts', 'new')).toBeUndefined();
  expect((await clinic.site.user('nia').execute('{ chart(id: "c") { diagnosis } }')).data).toEqual({ chart: null });
});

it('V27: the removal can be undone, and the refused edit retried', async () => {
  await using clinic = await openClinic();
  await write(clinic.device, 'upsertChart(chart: { _id: "c", ward: "w", title: "edited" })');
  const removal = await write(clinic.bob, 'removeChart(id: "c")');
  await clinic.reconnect();

  await write(clinic.site.admin, `undo(transaction: "${removal}")`);
  await clinic.device.synced();
  await clinic.device.client.status.get().refused[0]?.retry();
  await clinic.device.synced();

  expect(await clinic.stored('charts', 'c')).toEqual({ _id: 'c', ward: 'w', title: 'edited', diagnosis: 'flu' });
  expect(await clinic.stored('notes', 'n')).toMatchObject({ text: 'rest' });
});

it('V27: an upsert creates a row that the device did not show, or had removed itself', async () => {
  await using clinic = await openClinic({ hasHistory: false });
  await write(clinic.device, 'upsertJob(job: { _id: "k", title: "a" })', 'upsertJob(job: { _id: "k", other: "b" })');
  await write(clinic.device, dismissNia);
  await write(clinic.device, promoteNia);
  await write(clinic.bob, 'upsertJob(job: { _id: "k" })');
  await write(clinic.bob, 'removeJob(id: "k")');
  await clinic.site.deploy(collections);

  expect(await clinic.reconnect()).toEqual([]);
  expect(await clinic.stored('jobs', 'k')).toEqual({ _id: 'k', title: 'a', other: 'b' });
  expect(await clinic.stored('posts', 'w-nia')).toMatchObject({ role: 'doctor' });
});

it.each([
  'upsertChart(chart: { _id: "new", ward: "far" }) { chart { _id } }',
  'createChart(chart: { ward: "far" }) { chart { _id } }',
])('an upsert of the row of a refused %s is told of that refusal', async (creation) => {
  await using clinic = await openClinic();
  const { data } = await clinic.device.execute<{ made: { chart: { _id: string } } }>(`mutation { made: ${creation} }`);
  const id = String(data?.made.chart._id);
  await write(clinic.device, `upsertChart(chart: { _id: "${id}", title: "edited" })`);
  await clinic.device.restart();

  expect(await clinic.reconnect()).toEqual([expect.any(String), 'PRECONDITION_FAILED']);
  const [, edit] = clinic.device.client.status.get().refused;
  expect(edit?.error.message).toContain(`(charts ${id}) of a refused or cancelled creation`);
});

it('V27: a hidden document gets the refusal of a missing one, and a malformed list is bad input', async () => {
  await using clinic = await openClinic();
  const upsert = (id: string, rows: object) => clinic.queueAsReleased(`upsertWard(ward: { _id: "${id}" })`, { rows })();

  for (const id of ['far', 'never'])
    expect(await upsert(id, { shown: [`wards ${id}`], absent: [] })).toBe('DOCUMENT_NOT_FOUND');
  expect(await upsert('w', { shown: 'wards w' })).toBe('BAD_USER_INPUT');
});

it('a form that was opened before the removal edits, and does not create', async () => {
  await using clinic = await openClinic();
  await write(clinic.bob, dismissNia);
  await clinic.reconnect();

  await clinic.device.execute(mutation(promoteNia), {}, { basedOn: clinic.basedOn });

  expect(await clinic.reconnect()).toEqual(['DOCUMENT_NOT_FOUND']);
});

it('own code writes anew a removed document that the user could not read', async () => {
  await using clinic = await openClinic();
  await write(clinic.site.admin, 'promote(ward: "far", user: "zoe")', promoteNia);
  await clinic.reconnect();
  await clinic.device.goOffline();
  await write(clinic.device, 'promote(ward: "far", user: "zoe")');
  await write(clinic.site.admin, 'removePost(id: "far-zoe")');

  expect(await clinic.reconnect()).toEqual([]);
  expect(await clinic.stored('posts', 'far-zoe')).toMatchObject({ user: 'zoe' });
});

it.each(['recent history', 'versions', 'times'])('judges the upserts of a released client by %s', async (source) => {
  await using clinic = await openClinic({ hasHistory: source === 'versions' });
  const edit = clinic.queueAsReleased(promoteNia);
  const genericEdit = clinic.queueAsReleased('upsert(collection: "notes", document: { _id: "n", chart: "d" })');
  await write(clinic.bob, dismissNia, 'removeChart(id: "c")', 'upsertJob(job: { _id: "k" })');
  await write(clinic.bob, 'removeJob(id: "k")');
  expect(await clinic.queueAsReleased('removeJob(id: "j")')()).toBeUndefined();
  await clinic.site.clock.advance({ seconds: 1 });
  if (source !== 'recent history') await clinic.site.deploy(collections);

  expect(await edit()).toBe('DOCUMENT_NOT_FOUND');
  expect(await genericEdit()).toBe('DOCUMENT_NOT_FOUND');
  for (const id of ['j', 'k'])
    expect(await clinic.queueAsReleased(`upsertJob(job: { _id: "${id}" })`)()).toBeUndefined();
});
