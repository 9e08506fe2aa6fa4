import { expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { operator } from '../../access/rights.ts';
import { openSite } from '../../device/device.ts';
import { store } from './releases.ts';

const notes = t.collection('Note', { title: t.string(), rank: t.int({ required: true, default: 3, index: true }) });
const api = { nonNull: true };

it('D14: a document of an older replica enters live results by its default, and leaves them by a write', async () => {
  await using site = await openSite(checkDefinitions(t.defineCollections({ notes }, { api })));
  const admin = site.api.as(operator);
  await using list = await admin.subscribe('subscription { notes(where: { rank: { eq: 3 } }) { nodes { rank } } }');
  await using total = await admin.subscribe('subscription { notesAggregate { groups { rank { sum } } } }');
  const events = () => Promise.all([list.next(), total.next()]);
  const summed = (sum: number) => ({ notesAggregate: { groups: [{ rank: { sum } }] } });
  await events();

  await site.store('notes', [{ _id: 'old' }]);
  expect(await events()).toEqual([{ notes: { nodes: [{ rank: 3 }] } }, summed(3)]);

  await admin.run('mutation { updateNote(id: "old", set: { rank: 5 }) { __typename } }');
  expect(await events()).toEqual([{ notes: { nodes: [] } }, summed(5)]);
});

it('D14: a sink gets the default before and after the edit of an older document', async () => {
  const received: unknown[] = [];
  const edits = t.sink({
    collections: ['notes'],
    before: true,
    handle: ({ changes }) => void received.push(...changes),
  });
  await using site = await createTestSite({ collections: { notes: t.collection('Note', { title: t.string() }) } });
  await store(site.admin, 'notes', [{ _id: 'old' }]);
  await site.deploy(t.defineCollections({ notes }, { api, sinks: { edits } }));

  await store(site.admin, 'notes', [{ _id: 'old', title: 'Pump' }]);
  await site.settled();

  expect(received).toMatchObject([{ paths: ['title'], before: { rank: 3 }, after: { rank: 3 } }]);
});
