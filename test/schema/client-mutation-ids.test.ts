import { expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import { collection, string } from '../../definitions/language.ts';
import { openApi } from './api.ts';

const notes = collection('Note', { text: string() });

it('each payload repeats the clientMutationId of its mutation, also once the operation has a plan', async () => {
  await using api = await openApi(checkDefinitions({ notes }));
  const generic = 'collection: "notes"';
  const all = 'where: { path: "_id", eq: "none" }';
  const fields = [
    'upsertNote(note: { _id: "a" }',
    'upsertNotes(documents: []',
    'updateNote(id: "a"',
    'updateNotes(where: { _id: { eq: "a" } }',
    'removeNote(id: "none"',
    'removeNotes(where: { _id: { eq: "none" } }',
    `upsert(${generic}, document: {}`,
    `upsertMany(${generic}, documents: []`,
    `update(${generic}, id: "a", operations: []`,
    `updateMany(${generic}, ${all}, operations: []`,
    ...['remove', 'evict'].flatMap((name) => [`${name}(${generic}, id: "none"`, `${name}Many(${generic}, ${all}`]),
  ];
  for (const field of fields) {
    const mutation = `mutation ($id: String) { a: ${field}, clientMutationId: $id) { clientMutationId } }`;
    for (const id of ['1', null, '2', '3'])
      expect(await api.run(mutation, { id }), field).toEqual({ a: { clientMutationId: id } });
  }
});

it('a collection that has taken the name keeps it', async () => {
  await using api = await openApi(checkDefinitions({ ids: collection('ClientMutationId', { text: string() }) }));
  const mutation =
    'mutation { a: upsertClientMutationId(clientMutationId: { text: "a" }) { clientMutationId { text } } }';
  expect(await api.run(mutation)).toEqual({ a: { clientMutationId: { text: 'a' } } });
});
