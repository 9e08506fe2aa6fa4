/** Queued mutations that meet a removed row, with the clients and servers of 0.2.0 and 0.3.0. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { IfRemoved } from '../../definitions/definitions.ts';
import * as language from '../../definitions/language.ts';
import { refusalsOf } from '../clients/device/queued/clinic.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { openWorld } from '../world/present.ts';
import { presentProgram } from '../world/program.ts';
import type { Deployment } from '../world/server.ts';
import { World } from '../world/world.ts';
import { type DeviceRelease, deviceReleases, loadRelease, type Release } from './in-world.ts';

type Version = DeviceRelease | 'present';

const releases = new Map<Version, Release>();
beforeAll(async () => {
  for (const commit of deviceReleases) releases.set(commit, await loadRelease(commit));
}, 240_000);
afterAll(async () => {
  for (const release of releases.values()) await release[Symbol.asyncDispose]();
});
beforeEach(openWorld);

function definitionsIn(t: typeof language, ifRemoved: IfRemoved | undefined) {
  const member = t.signedIn({ list: { is: { owner: { eq: t.claim('sub') } } } });
  const access = { read: member, create: member, update: member };
  const fields = { list: t.reference('lists'), isDone: t.boolean() };
  const collections = {
    lists: t.collection('List', { owner: t.id() }, { access: { read: t.signedIn } }),
    todos: t.collection('Todo', fields, { access, ...(ifRemoved && { ifRemoved }) }),
  };
  return t.defineCollections(collections, {
    extend(builder, { transaction }) {
      builder.mutationField('finish', (field) =>
        field.field({
          type: ['Todo'],
          args: { id: field.arg.id({ required: true }) },
          resolve: (_, { id }, context) =>
            transaction(context, ({ get, update }) =>
              get('todos', id) ? [update('todos', id, { set: { isDone: true } })] : [],
            ),
        }),
      );
    },
  });
}

function deploymentOf(version: Version, ifRemoved?: IfRemoved): Deployment {
  const release = releases.get(version);
  const collections = definitionsIn(release?.language ?? language, ifRemoved);
  return { program: release?.program ?? presentProgram, collections };
}

/** Ann's device has the todos `a1`, `a2` and `a3`, and is offline. */
async function openTodos(ofClient: Version, deployment: Deployment) {
  const world = World.present;
  const site = await world.openSite({ ...deployment, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  async function asAdmin(query: string) {
    const { data, errors } = await site.at(0).ask(query, {}, bearer(adminSecret));
    expect(errors).toEqual([]);
    return data;
  }
  const documents = ['a1', 'a2', 'a3'].map((id) => `{ _id: "${id}", list: "a", isDone: false }`);
  await asAdmin('mutation { upsertList(list: { _id: "a", owner: "ann" }) { __typename } }');
  await asAdmin(`mutation { upsertTodos(documents: [${documents}]) { __typename } }`);

  const device = await world.openDevice({ name: 'ann', server: site.at(0), token: await tokenOf({ sub: 'ann' }) });
  const openTab = (version: Version) =>
    device.openTab(
      {
        sync: [{ collection: 'todos' }],
        optimistic: { finish: ({ id }, { update }) => [update('todos', String(id), { set: { isDone: true } })] },
      },
      releases.get(version)?.client,
    );
  let tab = openTab(ofClient);
  await tab.client.synced();
  device.goOffline();

  return {
    site,
    async queue(field: string) {
      expect((await tab.client.execute(`mutation { ${field} { __typename } }`)).errors).toBeUndefined();
    },
    change: (field: string) => asAdmin(`mutation { ${field} { __typename } }`),
    reopenWith(version: Version) {
      tab.kill();
      tab = openTab(version);
    },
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
const removeFirst = 'removeTodo(id: "a1")';

describe.each([...deviceReleases, 'present'] as const)('the client %s', (ofClient) => {
  it('V30: marks all as done, although a todo was removed', async () => {
    const todos = await openTodos(ofClient, deploymentOf('present'));
    await todos.queue(markAll);
    await todos.change(removeFirst);

    expect(await todos.reconnect()).toEqual(outcome([], ['a2', 'a3']));
  });

  it("V30: marks all as done, although a todo was removed before the server's upgrade", async () => {
    const todos = await openTodos(ofClient, deploymentOf(ofClient));
    await todos.queue(markAll);
    await todos.change(removeFirst);
    await todos.site.deploy(deploymentOf('present'));

    expect(await todos.reconnect()).toEqual(outcome([], ['a2', 'a3']));
  });

  it('V30: lists the same mutation if a todo has become hidden', async () => {
    const todos = await openTodos(ofClient, deploymentOf('present'));
    await todos.queue(markAll);
    await todos.change('updateTodo(id: "a1", set: { list: "other" })');

    expect(await todos.reconnect()).toEqual(outcome(['DOCUMENT_NOT_FOUND'], []));
  });

  it('V27: creates a removed todo again if the collection says so', async () => {
    const todos = await openTodos(ofClient, deploymentOf('present', { upsert: 'create' }));
    await todos.queue('upsertTodo(todo: { _id: "a1", list: "a", isDone: true })');
    await todos.change(removeFirst);

    expect(await todos.reconnect()).toEqual(outcome([], ['a1']));
  });
});

describe.each(deviceReleases)('release %s', (release) => {
  it("V140: its server takes today's custom mutation, which names its effects", async () => {
    const todos = await openTodos('present', deploymentOf(release));
    await todos.queue('finish(id: "a2")');

    expect(await todos.reconnect()).toEqual(outcome([], ['a2']));
  });

  it("V140: today's client sends the custom mutations that its client has stored", async () => {
    const todos = await openTodos(release, deploymentOf('present'));
    await todos.queue('finish(id: "a2")');
    todos.reopenWith('present');

    expect(await todos.reconnect()).toEqual(outcome([], ['a2']));
  });

  it("V140: its client sends the effects that today's client has stored", async () => {
    const todos = await openTodos('present', deploymentOf('present'));
    await todos.queue('finish(id: "a1")');
    await todos.queue('finish(id: "a2")');
    await todos.change(removeFirst);
    todos.reopenWith(release);

    expect(await todos.reconnect()).toEqual(outcome(['DOCUMENT_NOT_FOUND'], ['a2']));
  });
});
