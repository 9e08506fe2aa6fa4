/** Rules that follow a reference into a large collection, where no index helps. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { GuardedReplica } from '../../access/live/guarded-replica.ts';
import { rightsByRules } from '../../access/rules.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { claim, collection, int, reference, signedIn, string } from '../../definitions/language.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import { type Api, openApi } from '../schema/api.ts';
import { searchesOf, turnsOfSearch } from '../schema/turns-of-search.ts';
import { operator, person } from './rights.ts';

const member = signedIn({ project: { is: { members: { contains: claim('sub') } } } });
const access = { read: member, create: member, update: member, remove: member };
const definitions = checkDefinitions({
  notes: collection('Note', { n: int(), project: reference('projects', { index: true }) }, { access }),
  tasks: collection('Task', { note: reference('notes') }, { access: { read: signedIn } }),
  projects: collection('Project', { members: string() }, { access: { read: signedIn } }),
});

async function openWith(projects: number, turnMilliseconds: number): Promise<Api> {
  const opened = await openApi(definitions, { rightsOf: rightsByRules(definitions), turnMilliseconds });
  const upsert = 'mutation ($all: [JSON!]!) { upsertMany(collection: "projects", documents: $all) { __typename } }';
  const step = 5_000;
  for (let first = 0; first < projects; first += step) {
    const numbers = Array.from({ length: Math.min(step, projects - first) }, (_, n) => first + n);
    const all = numbers.map((n) => ({ _id: `p${n}`, members: `owner user${n}.` }));
    await opened.as(operator).run(upsert, { all });
  }
  await opened.as(operator).run(`mutation {
    one: upsertNote(note: { _id: "one", project: "p1" }) { __typename }
    two: upsertNote(note: { _id: "two", project: "p2" }) { __typename }
  }`);
  return opened;
}

describe('a rule that follows a reference', () => {
  let api: Api;
  beforeAll(async () => {
    api = await openWith(8_000, 0);
    // With fewer notes than projects, a query would test each note instead.
    const all = Array.from({ length: 8_000 }, () => ({ project: 'gone' }));
    const upsert = 'mutation ($all: [JSON!]!) { upsertMany(collection: "notes", documents: $all) { __typename } }';
    await api.as(operator).run(upsert, { all });
  });
  afterAll(() => api[Symbol.asyncDispose]());

  const user = () => api.as(person('user1.'));
  const subscribe = async (field: string) =>
    (await user().subscribe(`subscription { ${field} }`))[Symbol.asyncDispose]();

  async function searchesBy(request: () => Promise<unknown>): Promise<number> {
    const before = searchesOf(api);
    await request();
    return searchesOf(api) - before;
  }

  it.each([
    '{ note(id: "one") { _id } }',
    'mutation { updateNote(id: "one", set: { n: 1 }) { note { n } } }',
    'mutation { upsertNote(note: { _id: "new", project: "p1" }) { note { n } } }',
    'mutation { removeNote(id: "new") { __typename } }',
  ])('needs no search for one document: %s', async (query) => {
    expect(await searchesBy(() => user().run(query))).toBe(0);
  });

  const lists = [
    ['a page', () => user().run('{ notes { nodes { _id } } }')],
    ['an aggregate', () => user().run('{ notesAggregate { groups { count } } }')],
    ['a mutation', () => user().run('mutation { updateNotes(where: {}, all: true, set: { n: 2 }) { __typename } }')],
    ['a live query', () => subscribe('notes { nodes { _id } }')],
    ['a live aggregate', () => subscribe('notesAggregate { groups { count } }')],
  ] as const;

  it.each(lists)('yields while it searches behind the reference, for %s', async (_, request) => {
    expect(await turnsOfSearch(api, request)).toBeGreaterThan(2);
  });

  it.each(lists)('searches once behind the reference, and once for the notes, for %s', async (_, request) => {
    expect(await searchesBy(request)).toBe(2);
  });

  it('searches behind the reference once for all fields of a query', async () => {
    expect(
      await searchesBy(() => user().run('{ a: notesAggregate { groups { count } } b: notes { nodes { _id } } }')),
    ).toBe(3);
  });

  it('searches only for the notes again when a document behind the reference changes', async () => {
    await using watched = await api.as(person('user2.')).subscribe('subscription { notes { nodes { _id } } }');
    expect(await watched.next()).toEqual({ notes: { nodes: [{ _id: 'two' }] } });
    const join = 'upsert(collection: "projects", document: { _id: "p1", members: "user1. user2." }) { __typename }';

    const searches = await searchesBy(async () => {
      await api.as(operator).run(`mutation { ${join} }`);
      expect(await watched.next()).toEqual({ notes: { nodes: [{ _id: 'one' }, { _id: 'two' }] } });
    });

    expect(searches).toBe(1);
  });

  it('needs no search for a live query that shows such documents behind a reference', async () => {
    await using watched = await user().subscribe('subscription { tasks { nodes { note { _id } } } }');
    expect(await watched.next()).toEqual({ tasks: { nodes: [] } });

    const searches = await searchesBy(async () => {
      await api.as(operator).run('mutation { upsertTask(task: { note: "one" }) { __typename } }');
      expect(await watched.next()).toEqual({ tasks: { nodes: [{ note: { _id: 'one' } }] } });
    });

    expect(searches).toBe(0);
  });

  it('yields while it searches for `changes`, and the next page takes what the user loses meanwhile (A12)', async () => {
    const replica = new GuardedReplica(api.replica, rightsByRules(definitions)(person('user2.')));
    const request = { collection: 'notes', filter: undefined, after: undefined, first: 10 };
    const steps = replica.changes(request);
    const before = searchesOf(api);
    while (searchesOf(api) === before) expect(steps.next().done).toBe(false);

    await api.as(operator).run('mutation { removeProject(id: "p2") { __typename } }');

    const { documents, hasMore, token } = atOnce(steps);
    expect([documents.map(({ id }) => id).sort(), hasMore]).toEqual([['one', 'two'], true]);
    expect(atOnce(replica.changes({ ...request, after: token }))).toMatchObject({ documents: [], removed: ['two'] });
    expect(api.replica.counters.liveQueries).toBe(0);
  });
});

it('a live list is refused if its rule holds for too many documents behind a reference, and nothing else is', async () => {
  await using api = await openWith(liveLimits.liveDocuments + 1, 10);
  const owner = api.as(person('owner'));
  const refusal = { code: 'PAYLOAD_TOO_LARGE', message: expect.stringContaining('access rule finds in projects') };

  expect(await owner.run('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 2 } });
  expect(await owner.refused('subscription { notes { totalCount } }')).toMatchObject(refusal);
  expect(await owner.run('{ changes(collection: "notes") { documents { _id } } }')).toEqual({
    changes: { documents: [{ _id: 'one' }, { _id: 'two' }] },
  });
  await using watched = await owner.subscribe('subscription { note(id: "one") { note { _id } } }');
  expect(await watched.next()).toEqual({ note: { note: { _id: 'one' } } });
  expect(await owner.run('{ note(id: "one") { _id } }')).toEqual({ note: { _id: 'one' } });
}, 120_000);
