import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, counter, enumeration, int, list, map, string } from '../../../definitions/language.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import { type Api, openApi } from '../api.ts';

const definitions = checkDefinitions({
  notes: collection('Note', {
    title: string({ required: true }),
    status: enumeration('Status', ['DRAFT', 'DONE'], { required: true, default: 'DRAFT' }),
    tags: list(string(), { default: [] }),
    address: map({ city: string({ required: true }), country: string({ default: 'NO' }) }),
    size: map({ width: int({ default: 1 }), height: int() }),
    likes: counter(),
  }),
});

let api: Api;
beforeAll(async () => {
  api = await openApi(definitions);
});
afterAll(() => api[Symbol.asyncDispose]());

const upsert = `mutation ($note: NoteInput!, $strategy: WriteStrategy! = MERGE) {
  upsertNote(note: $note, strategy: $strategy) { note { title status tags address { city } size { width height } } }
}`;
const note = (fields: object) => ({ upsertNote: { note: expect.objectContaining(fields) } });
const update = `mutation ($id: ID!, $set: NoteInput, $remove: [NoteField!]) {
  updateNote(id: $id, set: $set, remove: $remove) { note { title } }
}`;

/** Writes as a replica with another definition would. */
async function writeUnchecked(id: string, document: unknown): Promise<void> {
  const transaction = api.replica.begin();
  const fields = objectFromJson(document, 'document');
  transaction.request((writer) => writer.upsert('notes', id, fields, 'MERGE', () => false));
  await api.replica.commit(transaction);
  transaction.close();
}

describe('a new document', () => {
  it('gets the defaults about which its writer says nothing', async () => {
    const size = { width: 1, height: 5 };
    expect(await api.run(upsert, { note: { title: 'a', size: { height: 5 } } })).toEqual(
      note({ status: 'DRAFT', tags: [], size }),
    );
    expect(await api.run(upsert, { note: { title: 'a', tags: ['x'], status: 'DONE', size: null } })).toEqual(
      note({ status: 'DONE', tags: ['x'], size: null }),
    );
  });

  it.each(['INSERT_IF_ABSENT', 'INSERT_DEFAULT_IF_ABSENT', 'UPDATE_DIFFERENT'])(
    'gets them by the strategy %s, too',
    async (strategy) => {
      expect(await api.run(upsert, { note: { _id: strategy, title: 'a' }, strategy })).toEqual(
        note({ title: 'a', status: 'DRAFT' }),
      );
    },
  );

  it('is refused without a required field', async () => {
    expect(await api.refused(upsert, { note: { tags: [] } })).toMatchObject({
      code: 'BAD_USER_INPUT',
      argument: 'note.title',
      message: 'note.title: title is required: give it a value other than null',
    });
    expect(await api.refused(upsert, { note: { title: null } })).toMatchObject({ argument: 'note.title' });
    expect(await api.refused(upsert, { note: { title: 'a', status: null } })).toMatchObject({
      argument: 'note.status',
    });
    const many = 'mutation ($d: [JSON!]!) { upsertMany(collection: "notes", documents: $d) { documents { _id } } }';
    expect(await api.refused(many, { d: [{ title: 'a' }, {}] })).toMatchObject({ argument: 'documents.1.title' });
  });

  it('gets the defaults of a map with a required field only if it has the map', async () => {
    const write = 'mutation ($note: NoteInput!) { upsertNote(note: $note) { note { address { country } } } }';
    expect(await api.run(write, { note: { title: 'a' } })).toEqual(note({ address: null }));
    expect(await api.run(write, { note: { title: 'a', address: { city: 'Oslo' } } })).toEqual(
      note({ address: { country: 'NO' } }),
    );
  });

  it('needs a required field of a map only if it has the map', async () => {
    expect(await api.refused(upsert, { note: { title: 'a', address: { country: 'CH' } } })).toMatchObject({
      argument: 'note.address.city',
    });
    expect(await api.run(upsert, { note: { title: 'a', address: null } })).toEqual(note({ address: null }));
  });
});

describe('a required field', () => {
  it('may be left out of later writes, and may not be taken away', async () => {
    await api.run(upsert, { note: { _id: 'kept', title: 'a', address: { city: 'Bern' } } });
    expect(await api.run(upsert, { note: { _id: 'kept', tags: ['x'] } })).toEqual(note({ title: 'a' }));
    expect(await api.refused(upsert, { note: { _id: 'kept', title: null } })).toMatchObject({ argument: 'note.title' });
    expect(await api.refused(update, { id: 'kept', set: { title: null } })).toMatchObject({ argument: 'set.title' });
    expect(await api.refused(update, { id: 'kept', remove: ['title'] })).toMatchObject({ argument: 'remove' });
    expect(await api.refused(update, { id: 'kept', set: { address: { country: 'CH' } } })).toMatchObject({
      argument: 'set.address.city',
    });
    const generic = `mutation { update(collection: "notes", id: "kept", operations: [{ remove: { path: "title" } }]) { document { _id } } }`;
    expect(await api.refused(generic)).toMatchObject({ argument: 'operations' });
    await api.run(update, { id: 'kept', remove: ['address'] });
  });

  it('keeps a document that lacks it out of typed reads, but lets it be changed', async () => {
    await writeUnchecked('older', { tags: ['x'] });
    expect(await api.run('{ note(id: "older") { title } }')).toEqual({ note: null });
    await api.run('mutation { updateNote(id: "older", set: { tags: [] }) { __typename } }');
    await api.run(update, { id: 'older', set: { title: 'Found' } });
    expect(await api.run('{ note(id: "older") { title tags } }')).toEqual({ note: { title: 'Found', tags: [] } });
  });
});
