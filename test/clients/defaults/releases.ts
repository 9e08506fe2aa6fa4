/** Releases of one app. Its users see tasks as members of a team. */
import { expect } from 'vitest';
import * as t from '../../../definitions/language.ts';
import { createTestSite, type TestResult, type TestUser } from '../../../testing/testing.ts';

export const defaults = {
  priority: 3,
  label: 'plain pump',
  zone: 'north',
  cost: 5,
  role: 'EDITOR',
  isSecret: false,
  tags: ['a', 'b'],
};

export interface Release {
  /** Without these, the fields are optional. */
  readonly defaults?: typeof defaults;
  readonly index?: boolean;
  readonly nonNull?: boolean;
}

const me = { eq: t.claim('sub') };
const editor = { members: { some: { user: me, role: { eq: 'EDITOR' } } } };
const byEditor = t.signedIn({ team: { is: editor }, isSecret: { eq: false } });

export function release({ defaults: given, index = true, nonNull = true }: Release = {}) {
  const filled = <Value>(value: Value | undefined) => (given ? { required: true, default: value } : {});
  const tasks = t.collection(
    'Task',
    {
      team: t.reference('teams'),
      title: t.string(),
      owner: t.id(),
      priority: t.int({ ...filled(given?.priority), index }),
      label: t.string(filled(given?.label)),
      isSecret: t.boolean(filled(given?.isSecret)),
      cost: t.int({ ...filled(given?.cost), index, read: t.signedIn({ owner: me }) }),
      tags: t.setOf(t.string(), { ...filled(given?.tags), index }),
      place: t.map({ town: t.string(), zone: t.string({ ...filled(given?.zone), index }) }),
    },
    {
      access: { read: byEditor, create: byEditor, update: byEditor, remove: byEditor },
      indexes: index ? [['label', 'priority']] : [],
      search: ['label'],
    },
  );
  const members = t.collection(
    'Member',
    { team: t.reference('teams', { reverse: 'members' }), user: t.id(), role: t.string(filled(given?.role)) },
    { access: { read: t.signedIn({ user: me }) } },
  );
  const teams = t.collection('Team', { name: t.string() }, { access: { read: t.signedIn(editor) } });
  return t.defineCollections(
    { teams, members, tasks },
    {
      api: { nonNull, generic: true },
      history: { days: 1 },
      extend(builder, { reader }) {
        builder.queryField('usual', (field) =>
          field.int({
            resolve: (_, _args, context) => reader(context).count('tasks', { where: { priority: { eq: 3 } } }),
          }),
        );
      },
    },
  );
}

export async function dataOf(answer: Promise<TestResult>): Promise<unknown> {
  const { data, errors } = await answer;
  expect(errors).toBeUndefined();
  return data;
}

export const upsertMany = `mutation ($collection: String!, $documents: [JSON!]!) {
  upsertMany(collection: $collection, documents: $documents) { __typename }
}`;

export const store = (admin: Pick<TestUser, 'execute'>, collection: string, documents: readonly object[]) =>
  dataOf(admin.execute(upsertMany, { collection, documents }));

/** The first release. Ann is in the team of the tasks. */
export async function openTeam(tasks: readonly object[], membership: object = {}, first: Release = {}) {
  const site = await createTestSite<t.CollectionSources>({ collections: release(first) });
  await store(site.admin, 'teams', [{ _id: 'red' }]);
  await store(site.admin, 'members', [{ _id: 'ann', team: 'red', user: 'ann', ...membership }]);
  await store(
    site.admin,
    'tasks',
    tasks.map((task) => ({ team: 'red', ...task })),
  );
  return site;
}

type History = { readonly history: { readonly nodes: readonly { readonly transaction: string }[] } };

export async function tryUndo(user: Pick<TestUser, 'execute'>, id: string): Promise<TestResult> {
  const { data } = await user.execute<History>(
    `{ history(collection: "tasks", id: "${id}") { nodes { transaction } } }`,
  );
  const transaction = data?.history.nodes[0]?.transaction;
  return user.execute(`mutation { undo(transaction: "${transaction}") { restored skipped { reason } } }`);
}

export const undoLast = (user: Pick<TestUser, 'execute'>, id: string) => dataOf(tryUndo(user, id));
