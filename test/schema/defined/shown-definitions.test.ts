/** `Collection.definition`, the list of collections with the empty ones, and `Document.fieldTypes`. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import {
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  enumeration,
  id,
  int64,
  map,
  now,
  reference,
  role,
  sequence,
  setOf,
  string,
} from '../../../definitions/language.ts';
import type { Asking } from '../api.ts';
import { byMembers, memberAt, openTeams, teams } from './team.ts';

const definitions = defineCollections({
  ...teams,
  scores: collection(
    'Score',
    { team: reference('teams'), secret: counter({ read: role('auditor') }) },
    { access: byMembers, strict: false },
  ),
  tasks: collection(
    'Task',
    {
      team: reference('teams', { reverse: 'tasks', onRemove: 'removeDependents', mustExist: true }),
      number: sequence({ per: 'team' }),
      title: string({ was: 'name', required: true, pattern: /^\S/u, maxLength: 80, description: 'One line.' }),
      status: enumeration('Status', ['TODO', 'DONE'], { default: 'TODO' }),
      labels: setOf(string(), { default: ['new'], index: true }),
      budget: map({ cents: int64({ max: 9007199254740993n, read: byMembers.read }) }),
      createdBy: id({ onCreate: claim('sub') }),
      updatedAt: dateTime({ onWrite: now }),
    },
    { indexes: [['team', 'updatedAt']], search: ['title', 'labels'], strict: true, api: false, access: byMembers },
  ),
});

let site: Awaited<ReturnType<typeof openTeams>>;
beforeAll(async () => {
  site = await openTeams(definitions);
  await site.admin.upsert('loose', '{ _id: "a" }');
});
afterAll(() => site[Symbol.asyncDispose]());

const all = '{ collections(includeEmpty: true) { name documentCount definition } }';

it('lists a defined collection without documents only on request, and one without a definition with null', async () => {
  expect(await site.admin.run(all)).toMatchObject({
    collections: [
      { name: 'loose', documentCount: 1, definition: null },
      { name: 'scores' },
      { name: 'seats', documentCount: 3, definition: { type: 'Seat', api: true, strict: false, search: [] } },
      { name: 'tasks', documentCount: 0 },
      { name: 'teams' },
      { name: 'users' },
    ],
  });
  expect(JSON.stringify(await site.admin.run('{ collections { name } }'))).not.toContain('tasks');
});

it('shows kinds, options and indexes under the stored names, and no rules', async () => {
  expect(memberAt(await site.admin.run(all), 'collections.3.definition')).toEqual({
    type: 'Task',
    fields: {
      team: { kind: 'reference', to: 'teams', reverse: 'tasks', onRemove: 'removeDependents', mustExist: true },
      number: { kind: 'int', serverValue: { on: 'create', source: 'sequence', per: ['team'] } },
      name: {
        kind: 'string',
        renamed: 'title',
        required: true,
        pattern: '/^\\S/u',
        maxLength: 80,
        description: 'One line.',
      },
      status: { kind: 'enumeration', values: ['TODO', 'DONE'], default: 'TODO' },
      labels: { kind: 'setOf', of: { kind: 'string' }, default: ['new'] },
      budget: { kind: 'map', fields: { cents: { kind: 'int64', max: { $int64: '9007199254740993' } } } },
      createdBy: { kind: 'id', serverValue: { on: 'create', source: 'claim', claim: 'sub' } },
      updatedAt: { kind: 'dateTime', serverValue: { on: 'write', source: 'now' } },
    },
    indexes: expect.arrayContaining([['labels'], ['team', 'updatedAt']]),
    unique: [],
    search: ['name', 'labels'],
    strict: true,
    api: false,
  });
});

it('refuses both to a member, who can still list the collections', async () => {
  expect(await site.ann.refused('{ collections(includeEmpty: true) { name } }')).toMatchObject({ code: 'FORBIDDEN' });
  const { errors } = await site.ann.answer('{ collections { definition } }');
  expect(errors?.map(({ extensions }) => extensions.code)).toEqual(['FORBIDDEN', 'FORBIDDEN', 'FORBIDDEN']);
  expect(await site.ann.run('{ collections { name } }')).toEqual({
    collections: [{ name: 'seats' }, { name: 'teams' }, { name: 'users' }],
  });
});

it('lists the counters and the whole objects of a document, except those that its reader may not see', async () => {
  await site.admin.upsert('scores', '{ _id: "s", team: "red", plain: 1, sides: { left: 2 } }');
  const operations = [
    '{ increment: { path: "sides[\\"a.b\\"]" } }',
    '{ increment: { path: "secret" } }',
    '{ set: { path: "whole", value: { a: 1 }, as: REGISTER } }',
    '{ set: { path: "list", value: [{ a: 1 }] } }',
  ];
  await site.admin.update('scores', 's', operations.join());

  const query = '{ document(collection: "scores", id: "s") { fieldTypes } }';
  const typesOf = async (asking: Asking) => new Set(Object(memberAt(await asking.run(query), 'document.fieldTypes')));
  const seen = [
    { path: 'sides["a.b"]', type: 'COUNTER' },
    { path: 'whole', type: 'REGISTER' },
  ];
  expect(await typesOf(site.ann)).toEqual(new Set(seen));
  expect(await typesOf(site.admin)).toEqual(new Set([...seen, { path: 'secret', type: 'COUNTER' }]));
});
