/** An app takes the new names of its fields, while it is offline and has unsent edits under the old ones. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, it, onTestFinished } from 'vitest';
import { temporaryFolder } from '../../replica/replicas.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { Random } from '../../simulation/random.ts';
import type { World } from '../../world/world.ts';
import { Device } from './device.ts';
import { Page } from './page.ts';
import { TestBrowser } from './rxdb-browser.ts';
import { closeWorld, openWorld } from './world.ts';

const definitions = `import * as t from 'tideline';
export default t.defineCollections({
  notes: t.collection('Note', {
    text: t.string({ was: 'body' }),
    project: t.string({ was: 'folder' }),
    visits: t.counter({ was: 'hits' }),
    tags: t.map({ color: t.string({ was: 'hue' }) }, { was: 'marks' }),
  }),
}, { api: { generic: true } });`;
const renamed = { body: 'text', folder: 'project', hits: 'visits', marks: 'tags', 'marks.hue': 'color' };
const first = { _id: 'n', body: 'first', folder: 'a', hits: 1, marks: { hue: 'red' } };
const merged = { _id: 'n', text: 'edited', project: 'b', visits: 13, tags: { color: 'blue' } };

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

let server: TestServer;
beforeEach(async () => {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  server = await world.openServer({ COLLECTIONS });
  await server.run('mutation ($first: JSON!) { upsert(collection: "notes", document: $first) { __typename } }', {
    first,
  });
});
afterEach(() => server[Symbol.asyncDispose]());

const change = (args: string) => server.run(`mutation { updateNote(id: "n", ${args}) { __typename } }`);
const othersWrite = () => change('set: { project: "b" }, increment: { visits: 10 }');

async function expectMerged(): Promise<void> {
  const value = { _id: 'n', body: 'edited', folder: 'b', hits: 13, marks: { hue: 'blue' } };
  await world.settled();
  expect(await server.run('{ document(collection: "notes", id: "n") { value conflicts { path } } }')).toEqual({
    document: { value, conflicts: [] },
  });
}

it('TanStack DB shows its stored rows, unsent writes and conflicts under the new names', async () => {
  const device = Device.open(server);
  let page = new Page(device, { collection: 'notes', offline: 'renamed' });
  onTestFinished(() => page.close());
  const edit = (fields: object) => page.collection.update('n', (draft) => void Object.assign(draft, fields));
  const shown = () => page.collection.get('n');
  await world.settled();
  expect(shown()).toMatchObject(first);
  device.goOffline();
  edit({ body: 'edited', hits: 2 });
  await page.close();
  await othersWrite();

  page = new Page(device, { collection: 'notes', offline: 'renamed', renamed });
  await world.settled();
  expect(shown()).toMatchObject({ text: 'edited', project: 'a', visits: 2, tags: { color: 'red' } });
  expect(page.collection.get('n')).not.toHaveProperty('body');
  edit({ visits: 3, tags: { color: 'blue' } });
  device.goOnline(0);
  await expectMerged();
  await world.settled();
  expect(shown()).toMatchObject(merged);

  device.goOffline();
  edit({ text: 'mine' });
  await change('set: { body: "theirs" }');
  device.goOnline(0);
  const { conflicts, settle } = page.collection.utils;
  await world.settled();
  expect(conflicts.get().get('n')).toMatchObject([{ path: 'text' }]);
  await settle('n', 'text', 'edited');
  await expectMerged();
});

it('RxDB sends its edits after the migration, and not the rename itself', async () => {
  const browser = new TestBrowser('renaming', 'notes', new Random(1));
  onTestFinished(() => browser.close());
  const edit = async (fields: object) => (await browser.notes.findOne('n').exec(true)).incrementalPatch(fields);
  await browser.open(server.url);
  await world.settled();
  expect(await browser.shown()).toEqual([first]);
  browser.network = 'offline';
  await edit({ body: 'edited', hits: 2 });
  browser.crash();
  await othersWrite();

  browser.renamed = renamed;
  browser.migrations.push((note) => {
    const { body, folder, hits, marks, ...others } = Object(note);
    return { ...others, text: body, project: folder, visits: hits, tags: { color: marks.hue } };
  });
  await browser.open(server.url);
  await edit({ visits: 3, tags: { color: 'blue' } });
  browser.network = 'online';

  await expectMerged();
  await world.settled();
  expect(await browser.shown()).toEqual([merged]);
});
