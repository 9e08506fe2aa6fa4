/** Two copies in RxDB change one set while they are offline. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { membersOf, type StoredSet, withMembers, withoutMembers } from '../../../clients/rxdb/rxdb.ts';
import { Random } from '../../simulation/random.ts';
import type { World } from '../../world/world.ts';
import { TestBrowser } from './rxdb-browser.ts';
import { closeWorld, openWorld } from './world.ts';

const definitions = `
import { collection, defineCollections, setOf, string } from 'tideline';
export default defineCollections({ notes: collection('Note', { tags: setOf(string()) }) });`;

const tagsOf = async (browser: TestBrowser): Promise<StoredSet> => Object((await browser.shown())[0]?.tags);

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

it('both copies get the additions and discards of both', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-sets-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'collections.ts'), definitions);
  await using server = await world.openServer({ COLLECTIONS: join(folder, 'collections.ts') });
  await server.run('mutation { upsertNote(note: { _id: "n", tags: ["gone", "kept"] }) { __typename } }');
  const browsers = ['ann', 'bob'].map((name) => ({ name, browser: new TestBrowser(name, 'notes', new Random(1)) }));
  const shown = () => Promise.all(browsers.map(async ({ browser }) => membersOf(await tagsOf(browser)).join()));
  for (const { browser } of browsers) await browser.open(server.url);
  await world.settled();
  expect(await shown()).toEqual(['gone,kept', 'gone,kept']);

  for (const { name, browser } of browsers) {
    browser.network = 'offline';
    const tags = withMembers(withoutMembers(await tagsOf(browser), name === 'ann' ? ['gone'] : []), [name]);
    await (await browser.notes.findOne('n').exec())?.incrementalPatch({ tags });
  }
  for (const { browser } of browsers) browser.network = 'online';

  await world.settled();
  expect(await shown()).toEqual(['ann,bob,kept', 'ann,bob,kept']);
  expect(await server.run('{ note(id: "n") { tags } }')).toEqual({ note: { tags: ['ann', 'bob', 'kept'] } });
  for (const { browser } of browsers) await browser.close();
});
