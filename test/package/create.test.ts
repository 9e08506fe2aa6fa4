/** create-tideline and the package of the server, both from their tarballs: a new app works online and offline. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import packageFile from '../../package.json' with { type: 'json' };
import { clientOf } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { ownTests, run } from './installed.ts';
import { add, app, browser, build, items, shareNewApp, startApp, status } from './new-app.ts';

it('create-tideline --help prints the usage, and succeeds', async () => {
  const { stdout } = await run(process.execPath, [join(root, 'create-tideline/create.js'), '--help'], { cwd: root });

  expect(stdout).toMatch(/^Name a new folder/);
});

describe('A new app', () => {
  shareNewApp();

  it('passes its type checks, and its own tests', async () => {
    await run('npx', ['tsc'], { cwd: app.path });
    const output = await ownTests(app.path);
    expect(output).toContain('lines hold');
    expect(output).toContain('Tests  4 passed');
  });

  it('shows a live list in two tabs', async () => {
    const { openTab } = await startApp({ DATA_DIR: 'data-open' });
    const [left, right] = [await openTab(), await openTab()];

    await add(left, 'Buy milk');
    await right.getByRole('button', { name: 'Like Buy milk' }).click();

    await items(left).toEqual(['Buy milk♥ 1']);
  });

  it('starts without a network once it is built, and sends what was written there', { timeout: 120_000 }, async () => {
    await build();
    const { openTab, stop, pagePort } = await startApp({ DATA_DIR: 'data-built' }, 'preview');
    const first = await openTab();
    await add(first, 'Buy milk');
    await status(first).toBe('Online');
    await first.evaluate('navigator.serviceWorker.ready');

    await stop();
    await first.getByRole('button', { name: 'Like Buy milk' }).click();
    await add(first, 'Make tea');
    await browser.restart();
    const tab = await openTab();
    await items(tab).toEqual(['Buy milk♥ 1', 'Make tea♥ 0']);
    await status(tab).toBe('Offline, 2 waiting');
    expect(await tab.locator('li.pending').count()).toBe(2);

    const { url } = await startApp({ DATA_DIR: 'data-built' }, 'preview', pagePort);
    await status(tab).toBe('Online');
    const { data } = await clientOf(url).ask('{ notes(orderBy: [{ text: ASC }]) { nodes { likes } } }');
    expect(data).toEqual({ notes: { nodes: [{ likes: 1 }, { likes: 0 }] } });
  });
});

it('Both packages have the same version', async () => {
  const text = await readFile(join(root, 'create-tideline/package.json'), 'utf8');
  expect(JSON.parse(text)).toMatchObject({ version: packageFile.version });
});
