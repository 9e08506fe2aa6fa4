/** A recipe's collections in a server that can stop and return, and its component in a page with Apollo Client. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import type { Page } from 'playwright-core';
import { onTestFinished } from 'vitest';
import { openBrowser } from '../browser/browser.ts';
import { servePage } from '../browser/bundled-page.ts';
import { freePort } from '../servers/free-port.ts';
import { type Environment, openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf } from './pages.ts';

/** The folder lies beside the examples, where Node and the bundler find the client libraries. */
export async function recipeFolder(files: Readonly<Record<string, string>>): Promise<string> {
  const folder = await mkdtemp(join(root, 'examples/.guide-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  return folder;
}

const plainClient = `
  import { createClient, indexedDbStorage } from 'tideline/client';
  export const client = createClient({ url: '/graphql', storage: indexedDbStorage('app') });`;

const mounting = (component: string, props: object) => `
  import { createApolloClient } from 'tideline/apollo';
  import { client as device } from './client.js';
  import * as recipe from './recipe.jsx';

  const React = require('react');
  const { ApolloProvider } = require('@apollo/client/react');
  const { createRoot } = require('react-dom/client');
  Object.assign(globalThis, { React, device, recipe });
  createRoot(document.querySelector('main')).render(
    <React.StrictMode>
      <ApolloProvider client={createApolloClient(device)}>
        <recipe.${component} client={device} {...${JSON.stringify(props)}} />
      </ApolloProvider>
    </React.StrictMode>,
  );`;

interface RecipeOptions {
  readonly component: string;
  readonly props?: object;
  readonly style?: string;
  /** A module that exports the device client, whose `url` is '/graphql'. */
  readonly client?: string;
  /** Further modules, by their names. */
  readonly files?: Readonly<Record<string, string>>;
  readonly settings?: Environment;
  /** The paths of packages that test/clients lacks, by their names. */
  readonly packages?: Record<string, string>;
}

export async function openRecipe(page: string, options: RecipeOptions) {
  const { component, props = {}, style = '', client = plainClient, files, packages } = options;
  const port = await freePort();
  const folder = await recipeFolder({
    'collections.ts': blockOf(page, 'ts', 'collections').text,
    'recipe.jsx': blockOf(page, 'jsx').text,
    'client.js': client.replace('/graphql', `http://127.0.0.1:${port}/graphql`),
    'page.jsx': mounting(component, props),
    ...files,
  });
  const settings = { PORT: String(port), COLLECTIONS: join(folder, 'collections.ts'), DATA_DIR: join(folder, 'data') };
  const body = `<style>${style}</style><main></main>`;
  const served = await servePage(relative(root, join(folder, 'page.jsx')), body, packages);
  onTestFinished(async () => await served[Symbol.asyncDispose]());

  return {
    /** Each server has the address and the data of the one before. Without a server, the devices are offline. */
    startServer: () => openServer({ ...settings, ...options.settings }),
    /** Opens the page in a browser of its own. @param token is put into the tab's `sessionStorage` */
    async openDevice(token?: string): Promise<Page> {
      const browser = await openBrowser();
      onTestFinished(async () => await browser[Symbol.asyncDispose]());
      const tab = await browser.context.newPage();
      if (token) await tab.addInitScript(`sessionStorage.setItem('token', '${token}')`);
      await tab.goto(served.url);
      return tab;
    },
  };
}
