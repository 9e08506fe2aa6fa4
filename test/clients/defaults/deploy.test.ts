/** A deploy adds required fields with defaults to collections that have documents. */
import { expect, it } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite } from '../../../testing/testing.ts';
import { dataOf, defaults, openTeam, release, store, undoLast } from './releases.ts';

const required = true;

/** Stores notes without a definition, and then deploys theirs. */
async function openNotes(documents: readonly object[], notes: t.CollectionSource) {
  const others = t.collection('Other', { name: t.string() });
  const site = await createTestSite({ collections: t.defineCollections({ others }, { api: { generic: true } }) });
  await store(site.admin, 'notes', documents);
  await site.deploy(t.defineCollections({ notes }, { api: { generic: true, nonNull: true } }));
  return site;
}

it('D14: each kind reads its default, except an optional field', async () => {
  const notes = t.collection('Note', {
    price: t.decimal({ required, default: '1.5', index: true }),
    due: t.date({ required, default: '2030-01-31' }),
    serial: t.int64({ required, default: 9007199254740993n, index: true }),
    steps: t.list(t.string(), { required, default: ['read'], index: true }),
    extra: t.json({ required, default: { a: 1 } }),
    look: t.map({ size: t.int({ required, default: 12 }), font: t.string({ default: 'serif' }) }, { required }),
    tags: t.setOf(t.string(), { required, default: ['new'] }),
    mood: t.string({ default: 'calm' }),
  });
  await using site = await openNotes([{ _id: 'old' }], notes);

  const query = `{ notes(where: { price: { gt: "1" }, steps: { contains: "read" }, look: { size: { eq: 12 } } }) {
    nodes { price due serial steps extra look { size font } tags mood }
  } }`;

  const plain = { price: '1.5', due: '2030-01-31', serial: '9007199254740993', steps: ['read'], extra: { a: 1 } };
  expect(await dataOf(site.admin.execute(query))).toEqual({
    notes: { nodes: [{ ...plain, look: { size: 12, font: null }, tags: ['new'], mood: null }] },
  });
});

it('D14: without nonNull, older documents stay null, and closed to the rules', async () => {
  await using site = await openTeam([{ _id: 'a' }]);

  await site.deploy(release({ defaults, nonNull: false }));

  const query = '{ tasks(where: { priority: { exists: false } }) { nodes { priority } } }';
  expect(await dataOf(site.admin.execute(query))).toEqual({ tasks: { nodes: [{ priority: null }] } });
  expect(await dataOf(site.user('ann').execute(query))).toEqual({ tasks: { nodes: [] } });
});

it('D14: a value under the later name of a field comes before the default', async () => {
  const notes = t.collection('Note', { rank: t.int({ required, default: 3, was: 'level' }) });
  await using site = await openNotes([{ _id: 'a' }, { _id: 'b', rank: 7 }], notes);

  const query = '{ usual: notes(where: { rank: { eq: 3 } }) { totalCount } notes { nodes { rank } } }';

  expect(await dataOf(site.admin.execute(query))).toEqual({
    usual: { totalCount: 1 },
    notes: { nodes: [{ rank: 3 }, { rank: 7 }] },
  });
});

it('D14: an older document holds the default in a unique key, until it gets another value', async () => {
  const fields = { slug: t.string(), language: t.string({ required, default: 'en' }) };
  const notes = t.collection('Note', fields, { unique: [['slug', 'language']] });
  await using site = await openNotes([{ _id: 'old', slug: 'home' }], notes);
  const create = 'mutation { createNote(note: { slug: "home" }) { note { language } } }';

  const refused = await site.admin.execute(create);
  await dataOf(site.admin.execute('mutation { updateNote(id: "old", set: { language: "sv" }) { __typename } }'));

  expect(refused.errors).toMatchObject([{ extensions: { code: 'NOT_UNIQUE' } }]);
  expect(await dataOf(site.admin.execute(create))).toEqual({ createNote: { note: { language: 'en' } } });
});

it('D14: an undo brings back documents and fields that read the default, and stores none', async () => {
  await using site = await openTeam([{ _id: 'a' }, { _id: 'b' }]);
  const ann = site.user('ann');
  await site.deploy(release({ defaults }));
  await dataOf(ann.execute('mutation { removeTask(id: "a") { ids } }'));
  await dataOf(ann.execute('mutation { updateTask(id: "b", set: { priority: 1 }) { __typename } }'));

  for (const id of ['a', 'b']) expect(await undoLast(ann, id)).toEqual({ undo: { restored: 1, skipped: [] } });
  await site.deploy(release({ defaults: { ...defaults, priority: 4 } }));

  expect(await dataOf(ann.execute('{ tasks { nodes { priority } } }'))).toEqual({
    tasks: { nodes: [{ priority: 4 }, { priority: 4 }] },
  });
});

it('D14: writes that a device has queued before the deploy arrive, and beat the default', async () => {
  await using site = await openTeam([{ _id: 'a', isSecret: false }], { role: 'EDITOR' });
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });
  await phone.goOffline();
  await dataOf(
    phone.execute('mutation { updateTask(id: "a", set: { priority: 1, place: { town: "Oslo" } }) { __typename } }'),
  );
  await dataOf(phone.execute('mutation { createTask(task: { _id: "b", team: "red" }) { __typename } }'));

  await site.deploy(release({ defaults }));
  await dataOf(site.admin.execute('mutation { updateTask(id: "a", set: { title: "Later" }) { __typename } }'));
  await phone.goOnline();
  await phone.goOffline();
  await phone.restart();

  expect(await dataOf(phone.execute('{ tasks { nodes { priority place { zone } conflicts { path } } } }'))).toEqual({
    tasks: { nodes: [1, 3].map((priority) => ({ priority, place: { zone: 'north' }, conflicts: [] })) },
  });
});

it('a map may be written without a member that has its default', async () => {
  await using site = await openTeam([
    { _id: 'a', place: { town: 'Oslo' } },
    { _id: 'b' },
    { _id: 'c', place: { town: 'Oslo' } },
    { _id: 'd', place: { zone: 'north' } },
    { _id: 'other', place: { zone: 'south' } },
  ]);
  await site.deploy(release({ defaults }));
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });
  await phone.goOffline();
  const move =
    'mutation ($id: ID!) { updateTask(id: $id, set: { place: { town: "Bergen" } }) { task { place { zone } } } }';

  const moved = { updateTask: { task: { place: { zone: 'north' } } } };
  expect(await dataOf(site.admin.execute(move, { id: 'a' }))).toEqual(moved);
  for (const id of ['b', 'c', 'd']) expect(await dataOf(phone.execute(move, { id }))).toEqual(moved);
  const { errors } = await phone.execute(move, { id: 'other' });
  await phone.goOnline();

  expect(errors).toMatchObject([{ message: expect.stringContaining('zone is required') }]);
  const query = '{ tasks(where: { place: { town: { eq: "Bergen" } } }) { totalCount } }';
  expect(await dataOf(site.admin.execute(query))).toEqual({ tasks: { totalCount: 4 } });
});

it('a device loses its rows when the default of a membership stops granting them', async () => {
  await using site = await openTeam([{ _id: 'a' }]);
  await site.deploy(release({ defaults }));
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });
  expect(await dataOf(phone.execute('{ tasks { totalCount } }'))).toEqual({ tasks: { totalCount: 1 } });

  await site.deploy(release({ defaults: { ...defaults, role: 'GUEST' } }));
  await site.settled();

  expect(await dataOf(phone.execute('{ tasks { totalCount } }'))).toEqual({ tasks: { totalCount: 0 } });
});

it('a write to a part of a default object keeps its other parts', async () => {
  const notes = t.collection('Note', { extra: t.json({ required, default: { a: 1, b: 2 } }) });
  await using site = await openNotes([{ _id: 'updated' }, { _id: 'upserted' }], notes);

  await store(site.admin, 'notes', [{ _id: 'upserted', extra: { a: 5 } }]);
  await dataOf(
    site.admin.execute(`mutation {
    update(collection: "notes", id: "updated", operations: [{ remove: { path: "extra.a" } }]) { __typename }
  }`),
  );

  expect(await dataOf(site.admin.execute('{ notes { nodes { extra } } }'))).toEqual({
    notes: { nodes: [{ extra: { b: 2 } }, { extra: { a: 5, b: 2 } }] },
  });
});

it.each([
  'update(collection: "notes", id: "stored", operations: [{ remove: { path: "rank" } }])',
  'update(collection: "notes", id: "stored", operations: [{ set: { path: "look", value: {} } }])',
  'updateNote(id: "old", set: { rank: null })',
  'upsert(collection: "notes", document: { _id: "new", rank: null })',
])('refuses to clear the field by %s', async (write) => {
  const rank = t.int({ required, default: 3 });
  const notes = t.collection('Note', { rank, look: t.map({ rank }) });
  await using site = await openNotes([{ _id: 'old' }, { _id: 'stored', rank: 1, look: { rank: 1 } }], notes);

  const { errors } = await site.admin.execute(`mutation { ${write} { __typename } }`);

  expect(errors).toMatchObject([{ message: expect.stringContaining('rank is required') }]);
});

it('migrate sees that an older document has no value', async () => {
  const notes = t.collection(
    'Note',
    { title: t.string(), size: t.int({ required, default: 0 }) },
    { migrate: ({ title, size }) => (size === null ? { size: title?.length ?? 0 } : undefined) },
  );
  await using site = await openNotes(
    ['a', 'b', 'c'].map((_id) => ({ _id, title: 'Pump' })),
    notes,
  );

  await dataOf(site.admin.execute('mutation { migrateDocuments(collection: "notes", ids: ["a"]) { _id } }'));
  await store(site.admin, 'notes', [{ _id: 'b', title: 'Pipe' }]);

  expect(await dataOf(site.admin.execute('{ notes { nodes { size } } }'))).toEqual({
    notes: { nodes: [{ size: 4 }, { size: 4 }, { size: 0 }] },
  });
});
