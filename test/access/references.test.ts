/** Rules that follow references: whoever is a member of a project sees its notes. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  boolean,
  claim,
  collection,
  defineCollections,
  mapOf,
  path,
  reference,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import { type Api, openApi, textAt } from '../schema/api.ts';
import { operator, person } from './rights.ts';

const isMember = path('members', claim('sub')).exists();
const definitions = checkDefinitions(
  defineCollections({
    projects: collection(
      'Project',
      { name: string(), members: mapOf(boolean()) },
      { access: { read: signedIn(isMember), create: signedIn(isMember), update: signedIn(isMember) } },
    ),
    notes: collection(
      'Note',
      { title: string(), owner: string(), project: reference('projects', { reverse: 'notes' }) },
      {
        access: {
          read: [signedIn({ project: { is: isMember } }), signedIn({ owner: { eq: claim('sub') } })],
          create: signedIn({ project: { is: isMember } }),
          update: signedIn({ project: { is: isMember } }),
          remove: signedIn({ not: { project: { is: { name: { eq: 'locked' } } } } }),
        },
      },
    ),
  }),
);

const [ann, bob] = ['ann', 'bob'].map(person);
if (ann === undefined || bob === undefined) throw new Error('there are two');

let api: Api;
beforeEach(async () => {
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  await write(`p: upsertProject(project: { _id: "p", members: { ann: true } }) { project { _id } }
    q: upsertProject(project: { _id: "q", name: "locked", members: { bob: true } }) { project { _id } }
    a: upsertNote(note: { _id: "a", title: "A", project: "p" }) { note { _id } }
    b: upsertNote(note: { _id: "b", title: "B", project: "q" }) { note { _id } }
    c: upsertNote(note: { _id: "c", title: "C", project: "q", owner: "ann" }) { note { _id } }`);
});
afterEach(() => api[Symbol.asyncDispose]());

const write = (fields: string) => api.as(operator).run(`mutation { ${fields} }`);
const join = (project: string, subject: string) =>
  write(`upsertProject(project: { _id: "${project}", members: { ${subject}: true } }) { project { _id } }`);
const leave = (project: string, subject: string) =>
  write(
    `update(collection: "projects", id: "${project}", operations: [{ remove: { path: "members.${subject}" } }]) { document { _id } }`,
  );

describe('a rule that follows a reference', () => {
  it('decides what every kind of query finds', async () => {
    const query = `{ notes { totalCount nodes { _id project { _id } } } a: note(id: "a") { title } b: note(id: "b") { title }
      project(id: "p") { notes { totalCount } } notesAggregate { groups { count } } documents(collection: "notes") { nodes { _id } } }`;
    expect(await api.as(ann).run(query)).toEqual({
      notes: {
        totalCount: 2,
        nodes: [
          { _id: 'a', project: { _id: 'p' } },
          { _id: 'c', project: null },
        ],
      },
      a: { title: 'A' },
      b: null,
      project: { notes: { totalCount: 1 } },
      notesAggregate: { groups: [{ count: 2 }] },
      documents: { nodes: [{ _id: 'a' }, { _id: 'c' }] },
    });
    expect(await api.as(bob).run('{ notes { nodes { _id } } }')).toEqual({
      notes: { nodes: [{ _id: 'b' }, { _id: 'c' }] },
    });
    expect(await api.run('{ notes { totalCount } }')).toEqual({ notes: { totalCount: 0 } });
  });

  it('judges writes by what the transaction has written before', async () => {
    const create = (project: string) => `upsertNote(note: { project: "${project}" }) { note { project { _id } } }`;
    expect(await api.as(ann).refused(`mutation { ${create('q')} }`)).toMatchObject({ code: 'FORBIDDEN' });
    expect(await api.as(ann).refused(`mutation { ${create('gone')} }`)).toMatchObject({ code: 'FORBIDDEN' });
    const both = `upsertProject(project: { _id: "new", members: { ann: true } }) { project { _id } } ${create('new')}`;
    expect(await api.as(ann).run(`mutation { ${both} }`)).toMatchObject({
      upsertNote: { note: { project: { _id: 'new' } } },
    });
    const move = 'mutation { updateNote(id: "a", set: { project: "q" }) { note { _id } } }';
    expect(await api.as(ann).refused(move)).toMatchObject({ code: 'FORBIDDEN' });
    expect(await api.as(ann).refused('mutation { removeNote(id: "c") { ids } }')).toMatchObject({ code: 'FORBIDDEN' });
    expect(await api.as(ann).run('mutation { removeNote(id: "a") { ids } }')).toMatchObject({
      removeNote: { ids: ['a'] },
    });
  });

  it('A12: gives and takes documents of live queries in the event of the membership', async () => {
    await using watched = await api
      .as(ann)
      .subscribe('subscription { notes { initial inserted { node { _id } } removed { _id reason } } }');
    expect(await watched.next()).toMatchObject({ notes: { initial: true } });
    await join('q', 'ann');
    expect(await watched.next()).toEqual({
      notes: { initial: false, inserted: [{ node: { _id: 'b' } }], removed: [] },
    });
    await leave('p', 'ann');
    expect(await watched.next()).toEqual({
      notes: { initial: false, inserted: [], removed: [{ _id: 'a', reason: 'ACCESS_LOST' }] },
    });
  });

  it('tells a client that keeps a copy of the documents that it has lost', async () => {
    const changes = `query ($after: CausalToken) {
      changes(collection: "notes", after: $after, first: 1) { initial documents { _id } removed { _id } token hasMore } }`;
    const first = await api.as(ann).run(changes);
    expect(first).toMatchObject({ changes: { initial: true, documents: [{ _id: 'a' }], hasMore: true } });
    const second = await api.as(ann).run(changes, { after: textAt(first, 'changes.token') });
    expect(second).toMatchObject({ changes: { documents: [{ _id: 'c' }], hasMore: false } });
    await leave('p', 'ann');
    const third = await api.as(ann).run(changes, { after: textAt(second, 'changes.token') });
    expect(third).toMatchObject({ changes: { initial: false, documents: [], removed: [{ _id: 'a' }] } });
  });

  it('limits the feed of transactions', async () => {
    const feed = 'subscription { transactions(collections: ["notes"]) { changes { _id kind } } }';
    await using watched = await api.as(ann).subscribe(feed);
    await write(`b: updateNote(id: "b", set: { title: "B2" }) { note { _id } }
      a: updateNote(id: "a", set: { title: "A2" }) { note { _id } }`);
    expect(await watched.next()).toEqual({ transactions: { changes: [{ _id: 'a', kind: 'UPSERTED' }] } });
  });

  it('refuses a live query that reads a hidden field, and keeps nothing of it', async () => {
    const people = checkDefinitions(
      defineCollections({
        people: collection(
          'Person',
          {
            name: string(),
            secret: string({ read: role('editor') }),
            friend: reference('people', { reverse: 'friends' }),
          },
          { access: { read: signedIn({ friend: { is: { name: { exists: true } } } }) } },
        ),
      }),
    );
    await using api = await openApi(people, { rightsOf: rightsByRules(people) });
    const live = `subscription ($where: PersonFilter) { people(where: $where) { nodes { friend { name } } } }`;
    for (const where of [{ secret: { eq: 'a' } }, { friend: { is: { secret: { eq: 'a' } } } }])
      expect(await api.as(ann).refused(live, { where })).toMatchObject({ code: 'BAD_USER_INPUT' });
    expect(api.replica.counters.liveReaders).toBe(0);
    await api.as(operator).run('mutation { upsertPerson(person: { name: "Eve" }) { person { _id } } }');
  });
});
