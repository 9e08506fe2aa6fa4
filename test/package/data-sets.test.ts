/**
 * From an empty folder to a typed live query, for five public data sets, without a line typed into a definitions file.
 * The data is that of the package vega-datasets (https://github.com/vega/vega-datasets), whose datapackage.json credits
 * the source of each: the FAA, NOAA, Palmer Station LTER and others.
 */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'csv-parse/sync';
import { createClient } from 'graphql-ws';
import { beforeAll, expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { loadDefinitions } from '../../definitions/load.ts';
import { openBrowser } from '../browser/browser.ts';
import { faultsOf } from '../browser/console/stage.ts';
import { expectReadBack, type Row, selectionOf } from '../cli/read-back.ts';
import { workbookOf } from '../cli/workbooks.ts';
import { startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { clientOf } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { createApp, installed, installMilliseconds, run } from './installed.ts';

beforeAll(installed, installMilliseconds);

const dataSet = (name: string) => join(root, 'test/clients/node_modules/vega-datasets/data', name);

async function rowsOf(name: string): Promise<readonly Row[]> {
  const text = await readFile(dataSet(name), 'utf8');
  return name.endsWith('.json') ? JSON.parse(text) : parse(text, { columns: true, cast: (cell) => cell || null });
}

async function openFolder() {
  const app = await createApp();
  const PORT = String(await freePort());
  const options = { cwd: app.path, env: { PATH: process.env.PATH, PORT, LOG_LEVEL: 'warn' } };
  const command = (...args: readonly string[]) => ['node_modules/.bin/tideline', ...args];
  let stop = async () => {};
  return {
    path: app.path,
    url: `http://127.0.0.1:${PORT}`,
    tideline: (...args: readonly string[]) => run(process.execPath, command(...args), options),
    async start(name: 'serve' | 'dev') {
      const server = startChild(process.execPath, command(name), options);
      stop = () => server.end('SIGTERM');
      await server.said('/console\n');
    },
    async [Symbol.asyncDispose]() {
      await stop();
      await app[Symbol.asyncDispose]();
    },
  };
}

/** Reads all documents through the typed API, and sees a live query follow a removal. @returns the documents */
async function expectTypedAndLive({ path, url }: { path: string; url: string }, name: string, rows: readonly Row[]) {
  const { fields = {}, type } = (await loadDefinitions(join(path, 'collections.ts'))).get(name) ?? {};
  const selection = `nodes { _id ${selectionOf(fields)} }`;
  const nodes: Row[] = [];
  for (let after: unknown, hasNextPage = true; hasNextPage;) {
    const page = `query ($after: String) { page: ${name}(first: 1000, after: $after) { ${selection} pageInfo { hasNextPage endCursor } } }`;
    const { data, errors } = await clientOf(url).ask(page, { after });
    expect(errors).toEqual([]);
    nodes.push(...Object(data).page.nodes);
    ({ hasNextPage, endCursor: after } = Object(data).page.pageInfo);
  }
  expectReadBack(fields, nodes, rows, name);

  const client = createClient({ url: `${url.replace('http', 'ws')}/graphql`, webSocketImpl: WebSocket });
  const events = client.iterate({ query: `subscription { live: ${name}(first: 1) { ${selection} } }` });
  expect((await events.next()).value?.data).toEqual({ live: { nodes: [nodes[0]] } });
  await clientOf(url).ask(`mutation ($id: ID!) { remove${type}(id: $id) { __typename } }`, { id: nodes[0]?._id });
  expect((await events.next()).value?.data).toEqual({ live: { nodes: [nodes[1]] } });
  await client.dispose();
  return nodes;
}

it('The console defines a file with one click, after its import or before it', async () => {
  await using folder = await openFolder();
  await using browser = await openBrowser();
  await folder.start('dev');
  const page = await browser.context.newPage();
  page.setDefaultTimeout(100_000);
  await page.goto(`${folder.url}/console`);
  const dialog = page.getByRole('dialog');
  const click = (name: string) => dialog.getByRole('button', { name, exact: true }).click();
  const choose = async (file: string) => {
    const button = page.getByRole('button', { name: /^(Import|Choose a file)$/ });
    const [chooser] = await Promise.all([page.waitForEvent('filechooser'), button.click()]);
    await chooser.setFiles(dataSet(file));
  };

  await choose('birdstrikes.csv');
  await click('Import only');
  await dialog.getByText(/^10,000 documents imported/).waitFor();
  await click('Done');
  await page.getByRole('button', { name: 'Define' }).click();
  await dialog.getByText('{ history: { days: 30 } }').waitFor();
  await click('Save definition');
  await page.getByRole('region', { name: 'Live query' }).getByText('"birdstrikes"').waitFor();
  await choose('airports.csv');
  await dialog.getByText("airports: collection('Airport'").waitFor();
  expect(await faultsOf(page, 'definition-proposed')).toEqual([]);
  await click('Save and import');
  await dialog.waitFor({ state: 'detached' });

  await page.getByRole('grid', { name: 'airports' }).getByText('Thigpen').waitFor();
  await choose('airports.csv');
  await dialog.getByText('is merged into the stored one. The _id is taken from iata.').waitFor();
  await expectTypedAndLive(folder, 'birdstrikes', await rowsOf('birdstrikes.csv'));
  const airports = await expectTypedAndLive(folder, 'airports', await rowsOf('airports.csv'));
  expect(airports.filter(({ _id, iata }) => _id !== iata)).toEqual([]);
}, 300_000);

/** A spreadsheet stores numbers as numbers. */
async function asWorkbook(rows: readonly Row[], path: string): Promise<string> {
  const cellOf = (cell: unknown) => (Number.isNaN(Number(cell)) ? String(cell) : Number(cell));
  await writeFile(
    path,
    workbookOf({ Days: [Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row).map(cellOf))] }),
  );
  return path;
}

it.each([
  ['movies.json', 'movies'],
  ['penguins.json', 'penguins'],
  ['seattle-weather.csv', 'seattleWeather'],
])('`tideline infer` defines %s, and names the import that fills it', async (name, collection) => {
  await using folder = await openFolder();
  const rows = await rowsOf(name);
  const file = name.endsWith('.csv')
    ? await asWorkbook(rows, join(folder.path, 'seattle-weather.xlsx'))
    : dataSet(name);

  const { stdout, stderr } = await folder.tideline('infer', file);
  await writeFile(join(folder.path, 'collections.ts'), stdout);
  await folder.start('serve');
  await folder.tideline('import', collection, file);

  expect(stderr).toContain(`npx tideline import ${collection} `);
  await expectTypedAndLive(folder, collection, rows);
});
