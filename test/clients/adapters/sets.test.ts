/** Two copies in RxDB change one set while they are offline. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { membersOf, type StoredSet, withMembers, withoutMembers } from '../../../clients/rxdb/rxdb.ts';
import { openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { Random } from '../../simulation/random.ts';
import { connectBrowsers, TestBrowser } from './rxdb-browser.ts';

const definitions = `
import { collection, defineCollections, setOf, string } from 'tideline';
export default defineCollections({ notes: collection('Note', { tags: setOf(string()) }) });`;

const tagsOf = async (browser: TestBrowser): Promise<StoredSet> => Object((await browser.shown())[0]?.tags);

it('both copies get the additions and discards of both', async () => {
  connectBrowsers();
  const folder = await mkdtemp(join(tmpdir(), 'tideline-sets-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, 'collections.ts'), definitions);
  await using server = await openServer({ COLLECTIONS: join(folder, 'collections.ts') });
  await server.run('mutation { upsertNote(note: { _id: "n", tags: ["gone", "kept"] }) { __typename } }');
  const browsers = ['ann', 'bob'].map((name) => ({ name, browser: new TestBrowser(name, 'notes', new Random(1)) }));
  const allShow = (members: string) =>
    Promise.all(
      browsers.map(({ browser }) =>
        eventually(`it shows ${members}`, async () => membersOf(await tagsOf(browser)).join() === members),
      ),
    );
  for (const { browser } of browsers) await browser.open(server.url);
  await allShow('gone,kept');

  for (const { name, browser } of browsers) {
    browser.network = 'offline';
    const tags = withMembers(withoutMembers(await tagsOf(browser), name === 'ann' ? ['gone'] : []), [name]);
    await (await browser.notes.findOne('n').exec())?.incrementalPatch({ tags });
  }
  for (const { browser } of browsers) browser.network = 'online';

  await allShow('ann,bob,kept');
  expect(await server.run('{ note(id: "n") { tags } }')).toEqual({ note: { tags: ['ann', 'bob', 'kept'] } });
  for (const { browser } of browsers) await browser.close();
});
