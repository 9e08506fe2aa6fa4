import { describe, expect, it } from 'vitest';
import { queryLimits } from '../../../common/limits/queries.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, int, list, mapOf, string } from '../../../definitions/language.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import { openApi } from '../api.ts';

const fields = { title: string(), tags: list(string()), votes: mapOf(int(), { index: true }), free: list(string()) };
const definitions = checkDefinitions({ notes: collection('Note', fields, { indexes: [['title', 'tags']] }) });
const texts = (length: number) => Array.from({ length }, (_, at) => `t${at}`);
const votes = (length: number) => Object.fromEntries(texts(length).map((key) => [key, 1]));
const most = queryLimits.indexEntries;

const upsert = 'mutation ($note: NoteInput!) { upsertNote(note: $note) { __typename } }';

describe('an indexed list or map', () => {
  it('takes entries up to the limit, and a write of more is refused as a whole', async () => {
    await using api = await openApi(definitions);
    await api.run(upsert, {
      note: { _id: 'a', tags: [...texts(most), 't0'], votes: votes(most), free: texts(most + 1) },
    });

    const refusals = [
      await api.refused(upsert, { note: { _id: 'b', tags: texts(most + 1) } }),
      await api.refused('mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { __typename } }', {
        d: { _id: 'a', votes: { oneMore: 1 } },
      }),
      await api.refused('mutation ($tags: [String!]) { updateNotes(where: {}, set: { tags: $tags }) { __typename } }', {
        tags: texts(most + 1),
      }),
    ];

    expect(refusals.map(({ code }) => code)).toEqual(Array(3).fill('BAD_USER_INPUT'));
    expect(refusals[0]?.message).toContain(
      `tags would have more than ${most} members, and its index takes at most ${most}`,
    );
    expect(refusals[1]?.message).toContain(`votes would have more than ${most} keys`);
    expect(await api.run('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 1 } });
  });

  it('that is far larger already can be sent back whole, and repetitions do not count', async () => {
    await using api = await openApi(definitions);
    const transaction = api.replica.begin();
    const tags = texts(11 * most);
    transaction.request((writer) => writer.upsert('notes', 'a', { tags }, 'MERGE', () => false));
    await api.replica.commit(transaction);

    await api.run(upsert, { note: { _id: 'a', tags } });
    await api.run(upsert, { note: { _id: 'b', tags: tags.map(() => 'same') } });

    expect(await api.refused(upsert, { note: { _id: 'b', tags } })).toMatchObject({ argument: 'note.tags' });
  });

  it('that is larger already is found by each entry, and takes writes that add none', async () => {
    await using api = await openApi(definitions);
    const transaction = api.replica.begin();
    const large = objectFromJson({ title: 'x', tags: texts(most + 5) }, 'note');
    transaction.request((writer) => writer.upsert('notes', 'a', large, 'MERGE', () => false));
    await api.replica.commit(transaction);

    await api.run(upsert, { note: { _id: 'a', title: 'y', tags: texts(most + 4) } });

    const found = `{ notes(where: { title: { eq: "y" }, tags: { contains: "t${most + 3}" } }) { nodes { _id } } }`;
    expect(await api.run(found)).toEqual({ notes: { nodes: [{ _id: 'a' }] } });
    expect((await api.refused(upsert, { note: { _id: 'a', tags: texts(most + 5) } })).code).toBe('BAD_USER_INPUT');
  });
});
