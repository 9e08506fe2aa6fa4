/** The README's definition and component, in a real browser. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { openBrowser } from '../browser/browser.ts';
import { servePage } from '../browser/bundled-page.ts';
import { freePort } from '../servers/free-port.ts';
import { openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf } from './pages.ts';

const mounting = `
  globalThis.device = device;
  const React = require('react');
  const { ApolloProvider } = require('@apollo/client/react');
  const { createRoot } = require('react-dom/client');
  createRoot(document.querySelector('main')).render(<ApolloProvider client={client}><Todos /></ApolloProvider>);`;

it('the list follows the server, opens and takes an edit offline, and sends the edit later', async () => {
  // Beside the examples, the bundler finds the client libraries.
  const folder = await mkdtemp(join(root, 'examples/.guide-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  const settings = {
    PORT: String(await freePort()),
    COLLECTIONS: join(folder, 'collections.ts'),
    DATA_DIR: join(folder, 'data'),
  };
  const script = join(folder, 'page.jsx');
  const component = blockOf('README.md', 'jsx').text.replace('/graphql', `http://127.0.0.1:${settings.PORT}/graphql`);
  await writeFile(settings.COLLECTIONS, blockOf('README.md', 'ts', 'collections').text);
  await writeFile(script, `${component}${mounting}`);
  await using served = await servePage(relative(root, script), '<main></main>');
  await using browser = await openBrowser();
  const page = await browser.context.newPage();
  const todo = (name: string, disabled: boolean) => page.getByRole('button', { name, disabled });

  {
    await using server = await openServer(settings);
    await server.run('mutation { createTodo(todo: { _id: "milk", text: "Buy milk" }) { todo { _id } } }');
    await page.goto(served.url);
    await todo('Buy milk', false).waitFor();
    await server.run('mutation { createTodo(todo: { _id: "tea", text: "Buy tea" }) { todo { _id } } }');
    await todo('Buy tea', false).waitFor();
    // The server answers a new query while the device loads its rows.
    await page.evaluate('device.synced()');
  }
  await page.reload();
  await todo('Buy milk', false).click();
  await todo('Buy milk', true).waitFor();

  await using server = await openServer(settings);
  await expect
    .poll(() => server.run('{ todo(id: "milk") { isDone } }'), { timeout: 60_000 })
    .toEqual({ todo: { isDone: true } });
}, 120_000);
