/** Queued mutations that meet a removed row under a rule that follows a reference. */
import { beforeEach, expect, it } from 'vitest';
import * as t from '../../../../definitions/language.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { openWorld } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { refusalsOf } from './clinic.ts';

beforeEach(openWorld);

const member = t.signedIn({ list: { is: { owner: { eq: t.claim('sub') } } } });
const collections = t.defineCollections({
  lists: t.collection('List', { owner: t.id() }, { access: { read: t.signedIn } }),
  todos: t.collection(
    'Todo',
    { list: t.reference('lists'), isDone: t.boolean() },
    { access: { read: member, create: member, update: member } },
  ),
});

/** Ann's device has the todos `a1`, `a2` and `a3`, and is offline. */
async function openTodos() {
  const world = World.present;
  const site = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  async function asAdmin(query: string) {
    const { data, errors } = await site.at(0).ask(query, {}, bearer(adminSecret));
    expect(errors).toEqual([]);
    return data;
  }
  const documents = ['a1', 'a2', 'a3'].map((id) => `{ _id: "${id}", list: "a", isDone: false }`);
  await asAdmin('mutation { upsertList(list: { _id: "a", owner: "ann" }) { __typename } }');
  await asAdmin(`mutation { upsertTodos(documents: [${documents}]) { __typename } }`);

  const device = await world.openDevice({ name: 'ann', server: site.at(0), token: await tokenOf({ sub: 'ann' }) });
  const tab = device.openTab({ sync: [{ collection: 'todos' }] });
  await tab.client.synced();
  device.goOffline();

  return {
    async queue(field: string) {
      expect((await tab.client.execute(`mutation { ${field} { __typename } }`)).errors).toBeUndefined();
    },
    change: (field: string) => asAdmin(`mutation { ${field} { __typename } }`),
    async reconnect() {
      device.goOnline();
      await world.within(120_000, tab.client.synced());
      const stored = await asAdmin('{ todos(where: { isDone: { eq: true } }) { nodes { _id } } }');
      return { refused: refusalsOf(tab.client), stored };
    },
  };
}

const outcome = (refused: readonly string[], done: readonly string[]) => ({
  refused,
  stored: { todos: { nodes: done.map((_id) => ({ _id })) } },
});

const markAll = 'updateTodos(where: { listId: { eq: "a" } }, set: { isDone: true })';

it('V30: marks all as done, although a todo was removed', async () => {
  const todos = await openTodos();
  await todos.queue(markAll);
  await todos.change('removeTodo(id: "a1")');

  expect(await todos.reconnect()).toEqual(outcome([], ['a2', 'a3']));
});

it('V30: lists the same mutation if a todo has become hidden', async () => {
  const todos = await openTodos();
  await todos.queue(markAll);
  await todos.change('updateTodo(id: "a1", set: { list: "other" })');

  expect(await todos.reconnect()).toEqual(outcome(['DOCUMENT_NOT_FOUND'], []));
});
