/** The writes of a user to several collections, under rules through references. */
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { z } from 'zod';
import { Connection } from '../../../clients/connection/connection.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import type { World } from '../../world/world.ts';
import { addMember, asAdmin, closedSite, upsert } from './members.ts';
import { type Opened, openers, withTanStack } from './several.ts';
import { closeWorld, emptyIndexedDb, openWorld, retryMilliseconds } from './world.ts';

let world: World;
let server: EmbeddedServer;
/** The collections whose pushes the network loses. */
const cut = new Set<string>();
const all = ['projects', 'notes', 'comments'] as const;
type Name = (typeof all)[number];
let lostPushes = 0;

beforeAll(async () => {
  world = await openWorld();
  server = await world.openServer(closedSite);
});
afterAll(closeWorld);
beforeEach(() => {
  emptyIndexedDb();
  const { fetch } = globalThis;
  vi.stubGlobal('fetch', async (url: URL, init: RequestInit) => {
    const [, collection = ''] = /replication\/(\w+)\/push/.exec(String(url)) ?? [];
    const isProbe = /__typename }|idempotencyStamp/.test(String(init.body));
    lostPushes += Number(cut.has(collection));
    if (cut.has(collection) || (isProbe && cut.size === all.length)) throw new TypeError('the network is away');
    return await fetch(url, init);
  });
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.unstubAllEnvs();
  cut.clear();
});

const found = z.object({ document: z.object({ value: z.looseObject({}) }).nullable() });
async function stored(collection: Name, id: string) {
  const query = 'query ($collection: String!, $id: ID!) { document(collection: $collection, id: $id) { value } }';
  return found.parse(await asAdmin(server, query, { collection, id })).document?.value;
}
const goOffline = () => all.map((name) => cut.add(name));

describe.each(openers)('%s', (adapter, openCollection) => {
  /** Ann has a project with one note, both of the id `own`, and no network. */
  async function begin() {
    const { name, token } = await addMember(server, 'ann');
    await upsert(server, 'notes', { _id: name, project: name });
    const connect = () =>
      new Connection({ url: `${server.url}/graphql`, accessToken: () => token, webSocketImpl: WebSocket });
    let connection = connect();
    const opened = new Map<Name, Opened>();
    const refused: unknown[] = [];
    const waits: string[] = [];
    const of = (collection: Name) => opened.get(collection) ?? expect.unreachable(collection);
    const open = async (...collections: readonly Name[]) => {
      const listeners = { refused: (id: unknown) => refused.push(id), waits: (why: string) => waits.push(why) };
      for (const collection of collections) {
        opened.set(collection, await openCollection({ connection, collection, name, ...listeners }));
      }
    };
    const close = async () => {
      for (const collection of opened.values()) await collection.close();
      opened.clear();
      await connection.dispose();
      connection = connect();
    };
    await open(...all);
    await world.settled();
    expect((await of('projects').has(name)) && (await of('notes').has(name))).toBe(true);
    goOffline();
    const id = `${name} new`;
    const create = async (text = '') => {
      await of('projects').insert({ _id: id, text, members: { [name]: true } });
      await of('notes').insert({ _id: id, project: id });
      await of('comments').insert({ _id: id, note: id });
    };
    const waiting = () => connection.status.get().waiting;
    return { own: name, id, waiting, of, open, close, create, refused, waits, [Symbol.asyncDispose]: close };
  }

  /** The network returns for these collections first, until an older write has been tried in vain. */
  async function returnFor(...collections: readonly Name[]) {
    const before = lostPushes;
    for (const collection of collections) cut.delete(collection);
    await world.until(() => lostPushes > before + 1);
    cut.clear();
  }

  it('sends a project, its note and a comment on that in this order', async () => {
    await using app = await begin();
    await app.create();
    await returnFor('comments', 'notes');
    await world.pass(retryMilliseconds);
    expect(await stored('comments', app.id)).toBeDefined();
    expect(app.refused).toEqual([]);
  });

  it('keeps them if each is edited again, the project last', async () => {
    await using app = await begin();
    await app.create();
    for (const name of all.toReversed()) await app.of(name).change(app.id, { text: 'edited' });
    await app.close();
    await app.open(...all.toReversed());
    cut.clear();
    await world.pass(retryMilliseconds);
    for (const name of all) expect(await stored(name, app.id)).toMatchObject({ text: 'edited' });
    expect(app.refused).toEqual([]);
  });

  it.each([false, true])('sends an edit before its user leaves the project; reloaded: %s', async (isReloaded) => {
    await using app = await begin();
    await app.of('notes').change(app.own, { text: 'edited' });
    await app.of('projects').change(app.own, { members: { [app.own]: false } });
    if (isReloaded) {
      await app.close();
      await app.open('projects', 'notes');
    }
    await returnFor('projects');
    await world.pass(retryMilliseconds);
    expect(await stored('projects', app.own)).toMatchObject({ members: { [app.own]: false } });
    expect(await stored('notes', app.own)).toMatchObject({ text: 'edited' });
  });

  it('keeps the place of an edit with which a change of the server is merged', async () => {
    await using app = await begin();
    await app.of('notes').change(app.own, { text: 'edited' });
    await app.of('projects').change(app.own, { members: { [app.own]: false } });
    await upsert(server, 'notes', { _id: app.own, n: 1 });
    await upsert(server, 'notes', { _id: app.id, project: app.own });
    await world.settled();
    if (adapter === 'RxDB') expect(await app.of('notes').has(app.id)).toBe(true);
    await app.close();
    await app.open('projects', 'notes');
    await returnFor('projects');
    await world.pass(retryMilliseconds);
    expect(await stored('projects', app.own)).toMatchObject({ members: { [app.own]: false } });
    expect(await stored('notes', app.own)).toMatchObject({ text: 'edited' });
  });

  it('sends a write to a project after its user has joined it', async () => {
    await using app = await begin();
    const { name: other } = await addMember(server, 'bob');
    await world.settled();
    expect(await app.of('projects').has(other)).toBe(true);
    await app.of('projects').change(other, { members: { [other]: true, [app.own]: true } });
    await app.of('notes').insert({ _id: app.id, project: other });
    await returnFor('notes');
    await world.pass(retryMilliseconds);
    expect(await stored('notes', app.id)).toBeDefined();
    expect(app.refused).toEqual([]);
  });

  it('keeps writes that need one of a collection that is not open, and sends the others', async () => {
    await using app = await begin();
    await app.create();
    await app.of('notes').change(app.own, { text: 'passes' });
    await app.close();
    cut.clear();
    await app.open('comments', 'notes');
    await world.pass(retryMilliseconds);
    expect(await stored('notes', app.own)).toMatchObject({ text: 'passes' });
    // Only RxDB can read the edits that it stores.
    if (adapter === 'RxDB') {
      await world.pass(retryMilliseconds);
      expect(app.waits).toContainEqual(expect.stringMatching(/may not create.*older write to projects/));
      await app.open('projects');
    }
    await world.pass(retryMilliseconds);
    expect(await stored('comments', app.id)).toBeDefined();
    expect(app.refused).toEqual([]);
    expect(app.waiting()).toBe(0);
  });

  it('keeps the order of collections that open without a network', async () => {
    await using app = await begin();
    await app.create();
    await app.close();
    for (const name of all.toReversed()) {
      await app.open(name);
      await world.settled();
      expect(await app.of(name).has(app.id)).toBe(true);
    }
    await returnFor('comments', 'notes');
    await world.pass(retryMilliseconds);
    expect(await stored('comments', app.id)).toBeDefined();
    expect(app.refused).toEqual([]);
  });

  it.each(['a custom check', 'the network'])('passes a project at which %s fails, and loses nothing', async (cause) => {
    allowLoggedError('the custom check has a fault');
    allowAnswer(500, '/api');
    vi.stubEnv('FAILING_TEXT', 'fails');
    await using app = await begin();
    await app.create(cause === 'a custom check' ? 'fails' : '');
    await app.of('notes').change(app.own, { text: 'passes' });
    cut.clear();
    if (cause === 'the network') cut.add('projects');
    // The project is set aside only after several attempts.
    await world.pass(5 * retryMilliseconds);
    expect(await stored('notes', app.own)).toMatchObject({ text: 'passes' });
    vi.unstubAllEnvs();
    cut.clear();
    await world.pass(retryMilliseconds);
    expect(await stored('comments', app.id)).toBeDefined();
    expect(app.refused).toEqual([]);
  });

  it('keeps a note that is edited, and then moved into a project at which a custom check fails', async () => {
    allowLoggedError('the custom check has a fault');
    allowAnswer(500, '/api');
    vi.stubEnv('FAILING_TEXT', 'fails');
    await using app = await begin();
    await app.of('notes').change(app.own, { text: 'edited' });
    await app.of('projects').insert({ _id: app.id, text: 'fails', members: { [app.own]: true } });
    await app.of('notes').change(app.own, { project: app.id });
    await app.close();
    await app.open('notes', 'projects');
    cut.clear();
    await world.pass(retryMilliseconds);
    expect(app.waits).toContainEqual(expect.stringContaining('older write to projects'));
    vi.unstubAllEnvs();
    await world.pass(retryMilliseconds);
    expect(await stored('notes', app.own)).toMatchObject({ text: 'edited', project: app.id });
  });

  it('keeps a comment that is moved to a younger note, which waits for its project', async () => {
    allowLoggedError('the custom check has a fault');
    allowAnswer(500, '/api');
    vi.stubEnv('FAILING_TEXT', 'fails');
    await using app = await begin();
    await app.of('comments').insert({ _id: app.own, note: app.own });
    await app.of('projects').insert({ _id: app.id, text: 'fails', members: { [app.own]: true } });
    await app.of('notes').insert({ _id: app.id, project: app.id });
    await app.of('comments').change(app.own, { note: app.id });
    await app.close();
    await app.open(...all);
    cut.clear();
    await world.pass(retryMilliseconds);
    expect(app.waits).toContainEqual(expect.stringMatching(/"comments".*older write/));
    cut.add('notes');
    vi.unstubAllEnvs();
    await world.pass(retryMilliseconds);
    expect(await stored('projects', app.id)).toBeDefined();
    await returnFor();
    await world.pass(retryMilliseconds);
    expect(await stored('comments', app.own)).toMatchObject({ note: app.id });
    expect(app.refused).toEqual([]);
  });

  it('hands the app all three if the project is refused for good, though their edits overlap', async () => {
    await using app = await begin();
    await app.create('NO_ROOM');
    for (const name of all.toReversed()) await app.of(name).change(app.id, { text: 'NO_ROOM' });
    await app.close();
    await app.open(...all);
    await world.settled();
    expect(await app.of('notes').has(app.own)).toBe(true);
    await app.of('notes').change(app.own, { text: 'passes' });
    cut.clear();
    await world.pass(retryMilliseconds);
    expect(app.waiting()).toBe(0);
    expect(app.refused.length).toBeGreaterThanOrEqual(all.length);
    expect(new Set(app.refused)).toEqual(new Set([app.id]));
    expect(await stored('notes', app.own)).toMatchObject({ text: 'passes' });
  });
});

it('sends the project that a closed tab of TanStack DB has left, once a note of an open tab needs it', async () => {
  const { name, token } = await addMember(server, 'ann');
  const refused = vi.fn();
  const openTab = async () => {
    const url = `${server.url}/graphql`;
    const connection = new Connection({ url, accessToken: () => token, webSocketImpl: WebSocket });
    const open = (collection: Name) => withTanStack({ connection, collection, name, refused, waits: () => undefined });
    const [projects, notes] = [await open('projects'), await open('notes')];
    await world.settled();
    expect(await projects.has(name)).toBe(true);
    const close = () => Promise.all([projects.close(), notes.close(), connection.dispose()]);
    return { projects, notes, close };
  };
  const [left, right] = [await openTab(), await openTab()];
  const id = `${name} new`;
  cut.add('projects');
  await left.projects.insert({ _id: id, members: { [name]: true } });
  await left.close();
  // Two tabs order their writes by the clock.
  await world.pass(1);
  cut.clear();
  await right.notes.insert({ _id: id, project: id });
  await world.pass(retryMilliseconds);
  expect(await stored('notes', id)).toBeDefined();
  expect(refused).not.toHaveBeenCalled();
  await right.close();
});
