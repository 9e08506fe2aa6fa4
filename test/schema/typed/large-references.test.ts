/** Filters that follow a reference into a large collection, where no index helps. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, int, reference } from '../../../definitions/language.ts';
import { type Api, openApi } from '../api.ts';
import { turnsOfSearch } from '../turns-of-search.ts';

const definitions = checkDefinitions({
  notes: collection('Note', { n: int(), project: reference('projects', { index: true }) }),
  projects: collection('Project', { rank: int() }),
});
const projects = Array.from({ length: 8_000 }, (_, rank) => ({ _id: `p${rank}`, rank }));
const where = 'where: { project: { is: { rank: { eq: 1 } } } }';

let api: Api;
beforeAll(async () => {
  api = await openApi(definitions, { turnMilliseconds: 0 });
  const upsert = 'mutation ($all: [JSON!]!) { upsertMany(collection: "projects", documents: $all) { __typename } }';
  await api.run(upsert, { all: projects });
  await api.run(`mutation {
    one: upsertNote(note: { _id: "one", project: "p1" }) { __typename }
    two: upsertNote(note: { _id: "two", project: "p2" }) { __typename }
  }`);
});
afterAll(() => api[Symbol.asyncDispose]());

describe('a filter that follows a reference', () => {
  const subscribe = async (field: string) => (await api.subscribe(`subscription { ${field} }`))[Symbol.asyncDispose]();

  it.each([
    ['a page', () => api.run(`{ notes(${where}) { nodes { _id } } }`)],
    ['an aggregate', () => api.run(`{ notesAggregate(${where}) { groups { count } } }`)],
    ['a mutation', () => api.run(`mutation { updateNotes(${where}, set: { n: 1 }) { __typename } }`)],
    ['a live query', () => subscribe(`notes(${where}) { nodes { _id } }`)],
    ['a live aggregate', () => subscribe(`notesAggregate(${where}) { groups { count } }`)],
  ])('L65: yields while it searches behind the reference, for %s', async (_, request) => {
    expect(await turnsOfSearch(api, request)).toBeGreaterThan(2);
  });

  it('does not search again when a document behind the reference changes', async () => {
    await using watched = await api.subscribe(`subscription { notes(${where}) { nodes { _id } } }`);
    expect(await watched.next()).toEqual({ notes: { nodes: [{ _id: 'one' }] } });
    const { queriesByScan } = api.replica.counters;
    await api.run('mutation { updateProject(id: "p2", set: { rank: 1 }) { __typename } }');
    expect(await watched.next()).toEqual({ notes: { nodes: [{ _id: 'one' }, { _id: 'two' }] } });
    expect(api.replica.counters.queriesByScan).toBe(queriesByScan);
  });
});

describe('a mutation whose filter follows a reference', () => {
  const rank = (id: string, rank: number) => `${id}: updateProject(id: "${id}", set: { rank: ${rank} }) { __typename }`;

  it('looks only at what it found and at what changed since, when it runs again at its commit', async () => {
    await api.run(`mutation { ${rank('p1', 1)} ${rank('p2', 2)} }`);
    const { queriesByScan } = api.replica.counters;
    const updated = api.run(`mutation { updateNotes(${where}, set: { n: 2 }) { notes { _id } } }`);
    await api.run(`mutation { ${rank('p1', 2)} ${rank('p2', 1)} }`);
    expect(await updated).toEqual({ updateNotes: { notes: [{ _id: 'two' }] } });
    expect(api.replica.counters.queriesByScan).toBe(queriesByScan + 1);
  });
});
