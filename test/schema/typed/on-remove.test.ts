/** What the removal of a document does to those that refer to it. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../../access/rules.ts';
import { documentLimits } from '../../../common/limits/documents.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  claim,
  collection,
  defineCollections,
  map,
  reference,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { operator, person } from '../../access/rights.ts';
import { type Api, openApi } from '../api.ts';

const own = signedIn({ owner: { eq: claim('sub') } });
const access = { read: own, create: own, update: own, remove: own };
const definitions = checkDefinitions(
  defineCollections({
    projects: collection('Project', { name: string(), owner: string() }, { access }),
    notes: collection(
      'Note',
      {
        text: string(),
        owner: string(),
        project: reference('projects', { onRemove: 'removeDependents' }),
        parent: reference('notes', { onRemove: 'removeDependents' }),
      },
      { access },
    ),
    tasks: collection(
      'Task',
      {
        text: string(),
        owner: string(),
        about: map({ note: reference('notes', { onRemove: 'clear' }), text: string() }),
        project: reference('projects'),
      },
      { access },
    ),
  }),
);

let api: Api;
beforeEach(async () => {
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  await asOperator(`
    p: upsertProject(project: { _id: "p", owner: "ann" }) { project { _id } }
    q: upsertProject(project: { _id: "q", owner: "ann" }) { project { _id } }
    a: upsertNote(note: { _id: "a", project: "p", owner: "ann" }) { note { _id } }
    b: upsertNote(note: { _id: "b", parent: "a", owner: "bob" }) { note { _id } }
    c: upsertNote(note: { _id: "c", project: "q", owner: "ann" }) { note { _id } }
    t: upsertTask(task: { _id: "t", about: { note: "b", text: "b" }, project: "p", owner: "bob" }) { task { _id } }
  `);
});
afterEach(() => api[Symbol.asyncDispose]());

const asOperator = (fields: string) => api.as(operator).run(`mutation { ${fields} }`);
const rest = () =>
  api
    .as(operator)
    .run('{ projects { nodes { _id } } notes { nodes { _id } } tasks { nodes { about { noteId text } projectId } } }');
const untouched = {
  projects: { nodes: [{ _id: 'p' }, { _id: 'q' }] },
  notes: { nodes: [{ _id: 'a' }, { _id: 'b' }, { _id: 'c' }] },
  tasks: { nodes: [{ about: { noteId: 'b', text: 'b' }, projectId: 'p' }] },
};
const withoutProject = {
  projects: { nodes: [{ _id: 'q' }] },
  notes: { nodes: [{ _id: 'c' }] },
  tasks: { nodes: [{ about: { noteId: null, text: 'b' }, projectId: 'p' }] },
};

describe('onRemove', () => {
  it.each([
    'removeProject(id: "p") { ids }',
    'removeProjects(where: { _id: { eq: "p" } }) { ids }',
    'remove(collection: "projects", id: "p") { ids }',
    'removeMany(collection: "projects", where: { path: "_id", eq: "p" }) { ids }',
  ])('removes dependents, and theirs, or clears the reference, whichever way a document goes: %s', async (remove) => {
    await asOperator(remove);
    expect(await rest()).toEqual(withoutProject);
  });

  it('does so in the transaction of the removal', async () => {
    await using watched = await api
      .as(operator)
      .subscribe('subscription { transactions { changes { collection _id kind paths } } }');
    await asOperator('removeProject(id: "p") { ids }');
    expect(await watched.next()).toMatchObject({
      transactions: {
        changes: expect.arrayContaining([
          { collection: 'projects', _id: 'p', kind: 'REMOVED', paths: [] },
          { collection: 'notes', _id: 'a', kind: 'REMOVED', paths: [] },
          { collection: 'notes', _id: 'b', kind: 'REMOVED', paths: [] },
          { collection: 'tasks', _id: 't', kind: 'UPSERTED', paths: ['about.note'] },
        ]),
      },
    });
  });

  it('ends with documents that refer to each other in a circle', async () => {
    await asOperator('updateNote(id: "a", set: { parent: "b" }) { note { _id } }');
    await asOperator('removeNote(id: "a") { ids }');
    expect(await rest()).toMatchObject({ notes: { nodes: [{ _id: 'c' }] } });
  });

  it('leaves no id out if dependents are among the documents to be removed', async () => {
    expect(await asOperator('removeNotes(where: {}, all: true) { ids }')).toEqual({
      removeNotes: { ids: ['a', 'b', 'c'] },
    });
  });

  it('asks the rules for the removed document only: its dependents may be hidden from who removes it', async () => {
    expect(await api.as(person('ann')).run('{ notes { nodes { _id } } tasks { totalCount } }')).toEqual({
      notes: { nodes: [{ _id: 'a' }, { _id: 'c' }] },
      tasks: { totalCount: 0 },
    });
    expect(await api.as(person('bob')).run('mutation { removeProject(id: "p") { ids } }')).toEqual({
      removeProject: { ids: [] },
    });
    expect(await rest()).toEqual(untouched);
    expect(await api.as(person('ann')).run('mutation { removeProject(id: "p") { ids } }')).toEqual({
      removeProject: { ids: ['p'] },
    });
    expect(await rest()).toEqual(withoutProject);
  });

  it('changes nothing if more documents refer to one than a transaction may write to', async () => {
    const write = 'mutation ($d: [JSON!]!) { upsertMany(collection: "notes", documents: $d) { __typename } }';
    const notes = Array.from({ length: documentLimits.transactionDocuments }, (_, n) => ({
      _id: `n${n}`,
      project: 'p',
    }));
    await api.as(operator).run(write, { d: notes });
    expect(await api.as(operator).refused('mutation { removeProject(id: "p") { ids } }')).toMatchObject({
      code: 'PAYLOAD_TOO_LARGE',
    });
    expect(await api.as(operator).run('{ project(id: "p") { _id } notes { totalCount } }')).toEqual({
      project: { _id: 'p' },
      notes: { totalCount: documentLimits.transactionDocuments + 3 },
    });
  });
});

describe('a removal that takes thousands of documents along', () => {
  const count = 2_000;

  it.each([
    ['one document', 'removeProject(id: "p")'],
    ['a filter', 'removeProjects(where: { _id: { eq: "p" } })'],
  ])('L65: yields between its searches, and is seen as a whole: %s', async (_, removal) => {
    await using paused = await openApi(definitions, { turnMilliseconds: 0 });
    const chain = Array.from({ length: count }, (_, n) => ({
      _id: `n${n}`,
      ...(n === 0 ? { project: 'p' } : { parent: `n${n - 1}` }),
    }));
    await paused.run('mutation { upsertProject(project: { _id: "p" }) { __typename } }');
    const write = 'mutation ($d: [JSON!]!) { upsertMany(collection: "notes", documents: $d) { __typename } }';
    await paused.run(write, { d: chain });
    const { replica } = paused;
    const searches = new Set<number>();
    const shown = new Set<number>();
    const removed = paused.run(`mutation { ${removal} { ids } }`);
    for (; !shown.has(0); await nextTurn()) {
      searches.add(replica.counters.queriesByIndex);
      shown.add(replica.status.documentCount);
    }
    expect(JSON.stringify(await removed)).toContain('{"ids":["p"]}');
    expect([...shown]).toEqual([count + 1, 0]);
    expect(searches.size).toBeGreaterThan(count / 100);
  });
});
