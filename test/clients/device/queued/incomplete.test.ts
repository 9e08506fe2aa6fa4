/** D12. A device's write to a document that lacks a required field, which no device shows. */
import { expect, it, vi } from 'vitest';
import { collection, defineCollections, type Resolvers, signedIn, string } from '../../../../definitions/language.ts';
import { createTestSite } from '../../../../testing/testing.ts';
import { refusalsOf, write } from './clinic.ts';

// The start would refuse these deploys. A replica with the older definitions can leave the same documents behind.
vi.mock(import('../../../../server/upgrades/losses/losses.ts'), async (original) => ({
  ...(await original()),
  narrowedCollections: () => [],
}));

const access = { read: signedIn, create: signedIn, update: signedIn };

const resolvers = {
  Mutation: {
    annotate: (_, __, { get, update }) => get('tasks', 'a') && update('tasks', 'a', { set: { note: 'mine' } }),
  },
} satisfies Resolvers<ReturnType<typeof modelWith>>;

const modelWith = (title: ReturnType<typeof string>) => ({
  tasks: collection('Task', { title, note: string(), tag: string() }, { access }),
});

const tasksWith = (title: ReturnType<typeof string>) =>
  defineCollections(modelWith(title), { typeDefs: 'extend type Mutation { annotate: Task }', resolvers });

async function open() {
  const site = await createTestSite({ collections: tasksWith(string()) });
  await write(site.admin, 'createTask(task: { _id: "a", tag: "urgent" })');
  const device = await site.user('ann').device({ sync: [{ collection: 'tasks' }], resolvers });
  return {
    device,
    requireTitle: () => site.deploy(tasksWith(string({ required: true }))),
    stored: async () => (await site.admin.execute('{ document(collection: "tasks", id: "a") { value } }')).data,
    [Symbol.asyncDispose]: () => site.close(),
  };
}

const note = 'set: { note: "mine" }';

it.each([
  [`updateTask(id: "a", ${note}) { __typename }`, []],
  [`updateTasks(where: { tag: { eq: "urgent" } }, ${note}) { __typename }`, []],
  ['upsertTask(task: { _id: "a", note: "mine" }) { __typename }', []],
  [`updateTask(id: "a", ${note}) { task { title } }`, ['TYPE_MISMATCH']],
  ['annotate { __typename }', ['PRECONDITION_FAILED']],
])('a queued %s is stored or listed if its row has become incomplete', async (field, codes) => {
  await using opened = await open();
  const { device } = opened;
  await device.goOffline();
  expect((await device.execute(`mutation { ${field} }`)).errors).toBeUndefined();
  await opened.requireTitle();

  await device.goOnline();

  const value = { _id: 'a', tag: 'urgent', ...(codes.length === 0 && { note: 'mine' }) };
  expect([refusalsOf(device.client), await opened.stored()]).toEqual([codes, { document: { value } }]);
});

it('an update of an incomplete document fails for its caller, and an upsert can complete it', async () => {
  await using opened = await open();
  const { device } = opened;
  await opened.requireTitle();
  await device.synced();

  const { errors } = await device.execute(`mutation { updateTask(id: "a", ${note}) { __typename } }`);
  await write(device, 'upsertTask(task: { _id: "a", title: "Paint" })');

  expect(errors).toMatchObject([{ extensions: { code: 'DOCUMENT_NOT_FOUND' } }]);
  const { data } = await device.execute('{ task(id: "a") { title tag } }');
  expect(data).toEqual({ task: { title: 'Paint', tag: 'urgent' } });
});
