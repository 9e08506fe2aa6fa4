/** An undo that takes back all of a transaction, or nothing. */
import { expect, it } from 'vitest';
import { create, edit, openClinic, personAt } from './clinic.ts';

const whole = 'whole: true';
const admission = `${create('d')} ${edit('increment: { visits: 1 }')}`;

it('writes nothing while a part would be skipped, and all once the cause is gone', async () => {
  const { ann, bob, read } = await openClinic();
  const before = await read();
  const mistake = await bob.did(admission);
  const later = await ann.did(edit('set: { title: "mine" }', 'd'));

  expect(await bob.undo(mistake, whole)).toEqual([0, 'd WRITTEN_SINCE']);
  expect(await read()).toMatchObject({ visits: 1 });

  await ann.undo(later);
  expect([await bob.undo(mistake, whole), await bob.undo(mistake, whole)]).toEqual([[2], [0]]);
  expect([await read(), await read('d')]).toEqual([before, undefined]);
});

it('is refused if the part is hidden or erased', async () => {
  const { bob, admin, read } = await openClinic();
  await admin.did('upsertChart(chart: { _id: "hidden", ward: "other", follows: "c" }) { __typename }');
  const mistake = await bob.did('removeChart(id: "c") { __typename }');
  await admin.did(edit('set: { follows: "hidden" }', 'hidden'));
  expect(await bob.undo(mistake, whole)).toBe('FORBIDDEN');

  await admin.did('erase(collection: "charts", id: "hidden") { state }');

  expect([await bob.undo(mistake, whole), await admin.undo(mistake, whole)]).toEqual(['FORBIDDEN', 'UNDO_UNAVAILABLE']);
  expect(await read()).toBeUndefined();
});

it('is left to the hub if the hub might keep a document', async () => {
  const { world, site, bob } = await openClinic();
  const spoke = await site.openSpoke('branch-1', { kind: 'branch' });
  await world.settled();
  const atSpoke = await personAt(spoke.at(0), 'bob');
  const mistake = await atSpoke.did(admission);

  expect([await atSpoke.undo(mistake, whole), await bob.undo(mistake, whole)]).toEqual(['UNDO_UNAVAILABLE', [2]]);
});

it('cannot be asked for a part', async () => {
  const { admin } = await openClinic();

  const { errors } = await admin.post(
    'mutation { undoDocuments(transaction: "x", first: 1, whole: true) { restored } }',
  );

  expect(errors).toMatchObject([{ extensions: { code: 'BAD_USER_INPUT' } }]);
});
