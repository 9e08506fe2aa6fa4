/** What the adapters gain from their one outbox, for members on two replicas. */
import { createCollection } from '@tanstack/db';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { type TidelineCollection, tidelineCollectionOptions } from '../../../../clients/tanstack-db/tanstack-db.ts';
import type { EmbeddedServer } from '../../../servers/tideline.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin } from '../members.ts';
import { openers } from '../several.ts';
import { closeWorld, openWorld } from '../world.ts';
import { type Person, type Tab, Team, teamSite } from './team.ts';

let world: World;
let a: EmbeddedServer;
let b: EmbeddedServer;
let team: Team;
let ann: Person;
beforeAll(async () => {
  world = await openWorld();
  const site = await world.openSite({ settings: teamSite, replicas: 2 });
  a = site.at(0);
  b = site.at(1);
});
afterAll(closeWorld);
beforeEach(async () => {
  team = await Team.open(a, b);
  ann = await team.add('ann');
});
afterEach(async () => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
  await team[Symbol.asyncDispose]();
});

async function issue(id: string) {
  const query = 'query ($id: ID!) { document(collection: "issues", id: $id) { value } }';
  return Object(await asAdmin(a, query, { id })).document?.value;
}

async function issuesOf({ connection }: Tab, more: Partial<TidelineCollection> = {}) {
  const options = { connection, collection: 'issues', offline: ann.name, onError: () => undefined, ...more };
  const issues = createCollection(tidelineCollectionOptions<{ _id: string; workspace?: string }>(options));
  onTestFinished(() => issues.cleanup());
  await issues.preload();
  return issues;
}

async function goOffline({ connection }: Tab) {
  ann.device.goOffline();
  await world.settled();
  expect(connection.status.get().isConnected).toBe(false);
}

it('stores the copy of a row without the fields that TanStack DB adds', async () => {
  const issues = await issuesOf(team.tab(ann));
  const _id = `${team.id} copy`;

  await issues.insert({ ...issues.get(team.id), _id }).isPersisted.promise;

  expect(await issue(_id)).toEqual({ _id, workspace: team.id });
});

it('lets later writes pass a write that a firewall blocks', async () => {
  const issues = await issuesOf(team.tab(ann));
  const passOn = fetch;
  using _ = vi
    .spyOn(globalThis, 'fetch')
    .mockImplementation(async (url, init) =>
      String(init?.body).includes('<script>') ? new Response('Forbidden', { status: 403 }) : await passOn(url, init),
    );
  issues.insert({ _id: `${team.id} <script>`, workspace: team.id });
  await world.pass(1_000);
  issues.insert({ _id: `${team.id} later`, workspace: team.id });
  await world.pass(60_000);

  expect(await issue(`${team.id} later`)).toBeDefined();
  expect(issues.utils.status.get()).toMatchObject({ waiting: 1, refused: [] });
});

it('sends the writes of a former `offline` name, and hands back those that are refused', async () => {
  const first = team.tab(ann);
  const former = await issuesOf(first);
  await goOffline(first);
  former.insert({ _id: `${team.id} old`, workspace: team.id });
  former.insert({ _id: `${team.id} forbidden`, workspace: 'another' });
  await former.cleanup();
  await first[Symbol.asyncDispose]();

  ann.device.goOnline(0);
  const [tab, onRefused] = [team.tab(ann), vi.fn()];
  await issuesOf(tab, { offline: `${ann.name} 2` });

  await world.settled();
  expect(tab.connection.status.get()).toMatchObject({ waiting: 0, refused: [{ error: { code: 'FORBIDDEN' } }] });
  expect(await issue(`${team.id} old`)).toBeDefined();
  await issuesOf(tab, { onRefused });
  await world.settled();
  expect(onRefused.mock.calls).toMatchObject([[[{ _id: `${team.id} forbidden` }], { code: 'FORBIDDEN' }]]);
  expect(tab.connection.status.get().refused).toHaveLength(1);
});

it('sends no write to an address for which it was not made', async () => {
  const first = team.tab(ann);
  const issues = await issuesOf(first);
  await goOffline(first);
  issues.insert({ _id: `${team.id} here`, workspace: team.id });
  await issues.cleanup();
  await first[Symbol.asyncDispose]();

  ann.device.goOnline(1);
  await (await team.tab(ann).load({ offline: 'elsewhere' })).send('later');

  await world.settled();
  expect(await team.text()).toBe('later');
  expect(await issue(`${team.id} here`)).toBeUndefined();
});

it('reads without IndexedDB and without an error in Node, as in server-side rendering', async () => {
  vi.stubGlobal('indexedDB', undefined);
  const tab = team.tab(ann);
  const onError = vi.fn();

  const issues = await issuesOf(tab, { onError });
  const editor = await tab.load();

  expect(issues.has(team.id)).toBe(true);
  expect([issues.utils, editor, tab.connection].flatMap(({ status }) => status.get().error ?? [])).toEqual([]);
  expect(onError).not.toHaveBeenCalled();
});

it('says that there is no IndexedDB, and sends all the same', async () => {
  vi.stubGlobal('indexedDB', undefined);
  const [tab, onError] = [team.tab(ann), vi.fn()];
  const [issues, editor] = [await issuesOf(tab, { onError }), await tab.load()];

  await issues.insert({ _id: `${team.id} new`, workspace: team.id }).isPersisted.promise;
  await editor.send('typed');

  const errors = [issues.utils, editor, tab.connection].map(({ status }) => status.get().error?.code);
  expect([...errors, ...onError.mock.calls.map(([{ code }]) => code)]).toEqual(Array(4).fill('STORAGE_FAILED'));
  expect(await team.text()).toBe('typed');
});

describe.each(openers)('an offline removal with %s', (_, open) => {
  async function begin() {
    const [tab, refused] = [team.tab(ann), vi.fn()];
    const issues = await open({
      connection: tab.connection,
      collection: 'issues',
      name: ann.name,
      refused,
      waits() {},
    });
    onTestFinished(async () => void (await issues.close()));
    await world.settled();
    expect(await issues.has(team.id)).toBe(true);
    return { tab, issues, refused, own: await tab.load(), other: await team.tab(await team.add('bob')).load() };
  }

  it('is handed back for what another member has added meanwhile, and can be repeated', async () => {
    const { tab, issues, refused, other } = await begin();
    await goOffline(tab);
    await issues.remove(team.id);
    await other.send('wait');
    await world.settled();
    expect(await team.text(team.id, b)).toBe('wait');

    ann.device.goOnline(1);

    await world.settled();
    expect(refused.mock.calls).toEqual([[team.id]]);
    expect(await team.text()).toBe('wait');
    expect(await issues.has(team.id)).toBe(true);
    await issues.remove(team.id);
    await world.settled();
    expect(await issue(team.id)).toBeUndefined();
  });

  it('takes what its user had seen or typed', async () => {
    const { tab, issues, own, other } = await begin();
    await other.send('seen');
    await world.settled();
    expect(own.shown()).toBe('seen');
    await goOffline(tab);
    own.type(' and typed');
    await issues.remove(team.id);

    ann.device.goOnline(1);

    await world.settled();
    expect(await issue(team.id)).toBeUndefined();
  });
});
