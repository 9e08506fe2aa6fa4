/** Renamed fields: clients that know the former name, and those that know the new one, use the same value. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, counter, defineCollections, int, map, reference, string } from '../../../definitions/language.ts';
import { type Api, openApi } from '../api.ts';

const definitions = checkDefinitions(
  defineCollections(
    {
      notes: collection('Note', {
        title: string({ was: 'name', index: true, required: true }),
        stars: int({ was: 'rating' }),
        likes: counter({ was: 'votes' }),
        size: map({ width: int({ was: 'w' }) }, { was: 'dimensions' }),
        project: reference('projects', { was: 'folder', reverse: 'notes' }),
      }),
      projects: collection('Project', { name: string() }),
    },
    {
      extend(builder, { transaction }) {
        builder.objectField('Note', 'summary', (t) =>
          t.string({ resolve: ({ title, stars }) => `${title}: ${stars}` }),
        );
        builder.mutationField('praise', (t) =>
          t.field({
            type: 'Note',
            args: { id: t.arg.id({ required: true }) },
            resolve: (_, { id }, context) =>
              transaction(context, (writer) => writer.update('notes', id, { set: { stars: 5 }, remove: ['size'] })),
          }),
        );
      },
    },
  ),
);

let api: Api;
beforeAll(async () => {
  api = await openApi(definitions);
  await api.run(`mutation {
    upsertProject(project: { _id: "p", name: "P" }) { project { _id } }
    old: upsertNote(note: { _id: "a", name: "A", rating: 1, dimensions: { w: 2 }, folder: "p" }) { note { _id } }
    new: upsertNote(note: { _id: "b", title: "B", stars: 3, size: { width: 4 }, project: "p" }) { note { _id } }
  }`);
});
afterAll(() => api[Symbol.asyncDispose]());

describe('a renamed field', () => {
  it('has both names in documents, whichever its writer used', async () => {
    const both = 'name title rating stars dimensions { w } size { width } folderId projectId folder { name }';
    const of = (title: string, stars: number, width: number) => ({
      ...{ name: title, title, rating: stars, stars, dimensions: { w: width }, size: { width } },
      ...{ folderId: 'p', projectId: 'p', folder: { name: 'P' } },
    });
    expect(await api.run(`{ notes { nodes { ${both} } } }`)).toEqual({
      notes: { nodes: [of('A', 1, 2), of('B', 3, 4)] },
    });
  });

  it('is stored under its former name, where the generic API shows it', async () => {
    expect(await api.run('{ document(collection: "notes", id: "b") { value } }')).toEqual({
      document: { value: { _id: 'b', name: 'B', rating: 3, dimensions: { w: 4 }, folder: 'p' } },
    });
  });

  it.each([
    'where: { title: { eq: "B" } }',
    'where: { name: { eq: "B" } }',
    'where: { size: { width: { gt: 3 } } }',
    'where: { dimensions: { w: { gt: 3 } } }',
    'where: { project: { is: {} }, stars: { gt: 1 } }',
    'where: { folderId: { eq: "p" }, rating: { gt: 1 } }',
    'orderBy: [{ title: DESC }], first: 1',
    'orderBy: [{ size: { width: DESC } }], first: 1',
    'orderBy: [{ dimensions: { w: DESC } }], first: 1',
  ])('is found by both: notes(%s)', async (args) => {
    expect(await api.run(`{ notes(${args}) { nodes { _id } } }`)).toEqual({ notes: { nodes: [{ _id: 'b' }] } });
  });

  it('is changed and removed by both', async () => {
    const change = (args: string) => api.run(`mutation { updateNote(id: "b", ${args}) { note { stars likes } } }`);
    const noteWith = (stars: number | null, likes: number) => ({ updateNote: { note: { stars, likes } } });
    expect(await change('set: { stars: 5 }, increment: { likes: 1 }')).toEqual(noteWith(5, 1));
    expect(await change('set: { rating: 4 }, increment: { votes: 1 }')).toEqual(noteWith(4, 2));
    expect(await change('remove: [stars]')).toEqual(noteWith(null, 2));
    expect(await change('set: { stars: 3 }')).toEqual(noteWith(3, 2));
    expect(await change('remove: [rating]')).toEqual(noteWith(null, 2));
    await change('set: { stars: 3 }');
  });

  it('is grouped and summed by both', async () => {
    const groups = '{ key { title name } stars { sum } rating { sum } }';
    const query = `{ new: notesAggregate(groupBy: [title]) { groups ${groups} } old: notesAggregate(groupBy: [name]) { groups ${groups} } }`;
    const both = {
      groups: [
        { key: { title: 'A', name: 'A' }, stars: { sum: 1 }, rating: { sum: 1 } },
        { key: { title: 'B', name: 'B' }, stars: { sum: 3 }, rating: { sum: 3 } },
      ],
    };
    expect(await api.run(query)).toEqual({ new: both, old: both });
  });

  it('has its new name in custom resolvers', async () => {
    expect(await api.run('mutation { praise(id: "b") { title stars size { width } summary } }')).toEqual({
      praise: { title: 'B', stars: 5, size: null, summary: 'B: 5' },
    });
    await api.run('mutation { updateNote(id: "b", set: { stars: 3, size: { width: 4 } }) { note { _id } } }');
  });

  it('is refused if a write gives both', async () => {
    const both = 'mutation { upsertNote(note: { name: "A", title: "B" }) { note { _id } } }';
    expect(await api.refused(both)).toMatchObject({ code: 'BAD_USER_INPUT' });
  });

  it('has its former name in the schema as a deprecated field', async () => {
    const fields = '{ __type(name: "Note") { fields(includeDeprecated: true) { name deprecationReason } } }';
    expect(await api.run(fields)).toMatchObject({
      __type: {
        fields: expect.arrayContaining([
          { name: 'title', deprecationReason: null },
          { name: 'name', deprecationReason: 'Renamed: use title.' },
        ]),
      },
    });
  });
});
