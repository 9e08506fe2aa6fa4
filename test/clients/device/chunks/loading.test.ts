/** Which optional chunks a page downloads, and when. */
import { expect, it } from 'vitest';
import type { Result } from '../../../../clients/client/api/types.ts';
import { attachment, json, list, sequence } from '../../../../definitions/language.ts';
import { Random } from '../../../simulation/random.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { hashOf, photoOf } from '../files/crew.ts';
import { notesWith, openApp, titles } from './pages.ts';

const withFiles = () => notesWith({ image: attachment() });
const rename = 'mutation ($title: String) { updateNote(id: "one", set: { title: $title }) { __typename } }';
const attach = 'mutation ($image: ID) { updateNote(id: "one", set: { image: $image }) { __typename } }';
const stored = '{ note(id: "one") { title image { size } } }';
/** A text that compresses badly, so that its row takes time to load. */
const noiseOf = (seed: number) => Buffer.from(new Random(seed).bytes(5_000)).toString('base64');
const failureFor = (purpose: string) => ({
  code: 'NOT_SYNCED',
  message: expect.stringContaining(`could not load its code for ${purpose}`),
});

it('a plain app downloads none, through a first visit, a second tab and an offline start', async () => {
  await using world = await World.open();
  const app = await openApp(world);
  const tabs = [await app.openSynced(), await app.openSynced()];
  await tabs[0]?.client.execute(rename, { title: 'online' });
  for (const tab of tabs) await tab.close();
  app.device.goOffline();
  const { client } = app.openTab();
  await client.execute(rename, { title: 'offline' });
  app.device.goOnline();
  await client.synced();
  await world.pass(600_000);

  expect(await asAdmin(app.server, titles)).toEqual({ notes: { nodes: [{ title: 'offline' }] } });
  expect([...app.cached]).toEqual([]);
});

it.each(['from the start', 'after a deploy'])(
  'a page has the code for files before it goes offline, if its site has an attachment field %s',
  async (when) => {
    await using world = await World.open();
    const app = await openApp(world, when === 'from the start' ? withFiles() : notesWith());
    const first = await app.openSynced();
    if (when === 'after a deploy') await app.site.deploy({ collections: withFiles() });
    await world.pass(30_000);
    expect([...app.cached]).toEqual(['files']);
    await first.close();

    app.goOffline();
    const { client } = app.openTab();
    expect((await client.execute(attach, { image: photoOf(1_000) })).errors).toBeUndefined();
    app.goOnline();
    await client.synced();

    expect(await asAdmin(app.server, stored)).toEqual({ note: { title: 'green tea', image: { size: 1_000 } } });
    expect(world.errors).toEqual([]);
  },
);

it('a page has the code for files if its own schema hides the attachment field', async () => {
  await using world = await World.open();
  const typeDefs = 'type Note { title: String }';
  const app = await openApp(world, notesWith({ images: list(attachment()) }, {}, { typeDefs }));

  await app.openSynced();

  expect([...app.cached]).toEqual(['files']);
});

it('a page adds its first file offline, if a field of JSON could name it', async () => {
  await using world = await World.open();
  const app = await openApp(world, notesWith({ body: json() }));
  const { client } = await app.openSynced();
  app.goOffline();

  await client.files.add(photoOf(1_000));

  expect(client.files.status.get().uploads).toHaveLength(1);
});

it('a plain app that has synced can call inspect offline', async () => {
  await using world = await World.open();
  const app = await openApp(world);
  const { client } = await app.openSynced();
  app.goOffline();

  expect(JSON.stringify(await client.inspect())).toContain('notes');
});

it('a plain app queues a text offline that looks like the id of a file', async () => {
  await using world = await World.open();
  const app = await openApp(world);
  const { client } = await app.openSynced();
  app.goOffline();

  const { errors } = await client.execute(rename, { title: `attachment_${'0'.repeat(64)}` });

  expect([errors, client.status.get().waiting]).toEqual([undefined, 1]);
});

const found = '{ notes(search: "gre") { nodes { title } } }';
const greenTea = { data: { notes: { nodes: [{ title: 'green tea' }] } }, extensions: { source: 'device' } };
const withSearch = () => notesWith({}, { search: ['title'] });
const allNotes = { sync: [{ collection: 'notes' }] };

it.each(['from the start', 'after a deploy'])(
  'a page can run its first search offline, if its site has a text index %s',
  async (when) => {
    await using world = await World.open();
    const app = await openApp(world, when === 'from the start' ? withSearch() : notesWith());
    const first = await app.openSynced(allNotes);
    if (when === 'after a deploy') await app.site.deploy({ collections: withSearch() });
    await world.pass(30_000);
    await first.close();
    app.goOffline();

    expect(await app.openTab(allNotes).client.execute(found)).toEqual(greenTea);
    expect([...app.cached]).toEqual(['search']);
  },
);

it.each(['late', 'missing'] as const)(
  'while the code for searches is %s, the server runs them, and afterwards the device',
  async (state) => {
    await using world = await World.open();
    const app = await openApp(world, withSearch());
    await (await app.openSynced(allNotes)).close();
    app.cached.clear();
    app.downloads.state = state;
    const { client } = app.openTab(allNotes);
    const results: Result[] = [];
    client.watch(found, {}, (result) => results.push(result));
    expect((await client.execute(titles)).extensions.source).toBe('device');
    await world.pass(5_000);
    expect(results.at(-1)).toMatchObject({ ...greenTea, extensions: { source: 'server' } });
    const told = state === 'late' ? { loading: { loaded: 0 } } : { error: failureFor('searches') };
    expect(client.status.get()).toMatchObject(told);

    app.downloads.state = 'served';
    await world.pass(5_000);
    app.goOffline();
    await client.execute(rename, { title: 'grey tea' });
    await world.pass(1_000);

    expect(results.at(-1)).toEqual({ ...greenTea, data: { notes: { nodes: [{ title: 'grey tea' }] } } });
    expect(world.errors).toEqual([]);
  },
);

it('a page has the code for reserved numbers before it goes offline', async () => {
  await using world = await World.open();
  const app = await openApp(world, notesWith({ number: sequence({ reserve: 5 }) }));
  await (await app.openSynced()).close();
  app.goOffline();

  const { data } = await app
    .openTab()
    .client.execute('mutation { upsertNote(note: { title: "a" }) { note { number } } }');

  expect(data).toEqual({ upsertNote: { note: { number: expect.any(Number) } } });
  expect([...app.cached]).toEqual(['numbers']);
});

it('a page whose address can change has the code for moves', async () => {
  await using world = await World.open();
  const app = await openApp(world);

  await app.openSynced({ url: () => app.device.urls[0] ?? '' });

  expect([...app.cached]).toEqual(['moves']);
});

it('each tab lists the rows that a restore has lost, although none had that code', async () => {
  await using world = await World.open();
  const app = await openApp(world);
  const backup = await app.site.backup();
  await upsert(app.server, 'notes', { _id: 'two', title: 'late' });
  const tabs = [await app.openSynced(), await app.openSynced()];
  expect([...app.cached]).toEqual([]);

  await app.site.restore(backup);
  await world.pass(60_000);

  for (const { client } of tabs) expect(client.status.get().lost).toMatchObject([{ rows: [{ _id: 'two' }] }]);
  expect([...app.cached]).toEqual(['lost']);
});

it('at a site without attachment fields, the leader uploads a file that another tab has added', async () => {
  await using world = await World.open();
  const app = await openApp(world);
  const [one, other] = [await app.openSynced(), await app.openSynced()];
  await one.client.execute(rename, { title: 'the tab that writes leads' });
  await one.client.synced();

  const { id } = await other.client.files.add(photoOf(1_000));
  await world.pass(10_000);

  expect(await other.client.files.state(id)).toBe('SYNCED');
  expect(other.client.files.status.get().uploads).toEqual([]);
});

it('at a site without attachment fields, a stored file is uploaded after a reload', async () => {
  await using world = await World.open();
  const app = await openApp(world);
  const first = await app.openSynced();
  app.device.goOffline();
  await first.client.files.add(photoOf(1_000));
  await first.close();

  const { client } = app.openTab();
  await world.pass(1_000);

  expect(client.files.status.get().uploads).toHaveLength(1);
});

it.each([
  ['late', { loading: { loaded: 0 }, error: undefined }],
  ['missing', { loading: undefined, error: failureFor('files') }],
] as const)('while the code for files is %s, the status says so, and nothing is lost', async (state, status) => {
  await using world = await World.open();
  const app = await openApp(world, withFiles());
  const first = await app.openSynced();
  const photo = photoOf(1_000);
  app.goOffline();
  const { id } = await first.client.files.add(photo);
  await first.client.execute(attach, { image: id });
  await first.close();
  app.cached.clear();
  app.goOnline();
  app.downloads.state = state;

  const { client } = app.openTab();
  await client.execute(rename, { title: 'mine' });
  await upsert(app.server, 'notes', { _id: 'two', title: 'theirs' });
  await world.pass(20_000);
  expect(client.status.get()).toMatchObject({ ...status, waiting: 2, refused: [] });
  expect(await client.execute(titles)).toEqual({
    data: { notes: { nodes: [{ title: 'mine' }, { title: 'theirs' }] } },
    extensions: { source: 'device' },
  });
  if (state === 'missing') await expect(client.synced()).rejects.toMatchObject(failureFor('files'));

  app.downloads.state = 'served';
  await world.pass(10_000);
  expect(client.status.get()).toMatchObject({ waiting: 0, refused: [], loading: undefined, error: undefined });
  expect(await asAdmin(app.server, stored)).toEqual({ note: { title: 'mine', image: { size: 1_000 } } });
  expect(await hashOf(await client.files.get(id))).toBe(await hashOf(photo));
  expect(world.errors).toEqual([]);
});

it('a download that hangs does not keep a client from closing', async () => {
  await using world = await World.open();
  const app = await openApp(world, withFiles());
  app.downloads.state = 'late';
  const { client } = app.openTab();
  await client.execute(rename, { title: 'mine' });
  const synced = client.synced().catch((error: Error) => error.message);
  await world.pass(5_000);

  await world.within(5_000, client.close());

  expect(await world.within(5_000, synced)).toContain('closed');
  expect(await asAdmin(app.server, titles)).toEqual({ notes: { nodes: [{ title: 'mine' }] } });
  app.downloads.state = 'served';
});

it('a slow download leaves the total of a load in the status', async () => {
  await using world = await World.open();
  const app = await openApp(world, withFiles());
  for (let count = 0; count < 40; count += 1)
    await upsert(app.server, 'notes', { _id: `n${count}`, title: noiseOf(count) });
  app.downloads.state = 'late';
  app.device.line.limit(20_000);
  const { client } = app.openTab(allNotes);
  const totals = new Set<number | undefined>();
  client.status.subscribe(() => {
    const { loading } = client.status.get();
    if (loading?.loaded) totals.add(loading.total);
  });

  await world.pass(60_000);

  expect([...totals]).toEqual([41]);
  app.downloads.state = 'served';
});
