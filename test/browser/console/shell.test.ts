/** The console's frame, and its import and export. */
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { createTideline, type EmbeddedTideline, type TidelineOptions } from '../../../server/embedded.ts';
import { dated, workbookOf } from '../../cli/workbooks.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../../server/identity/tokens.ts';
import { startProxy } from '../../servers/proxy.ts';
import { openServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { drop, faultsOf, openStage, type Stage } from './stage.ts';

let stage: Stage;
beforeAll(async () => {
  stage = await openStage();
}, 120_000);
afterEach(() => stage.closePages());
afterAll(() => stage?.[Symbol.asyncDispose]());

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });

async function signIn(page: Page, secret: string): Promise<void> {
  await page.getByLabel('Admin secret').fill(secret);
  await page.keyboard.press('Enter');
}

/** An application that has Tideline below /db, and can start it again with other options. */
async function openApplication() {
  const dataDir = await mkdtemp(join(tmpdir(), 'tideline-console-'));
  let tideline: EmbeddedTideline | undefined;
  const server = createServer((request, response) =>
    request.url?.startsWith('/db/') ? tideline?.handler(request, response) : response.writeHead(404).end(),
  ).on('upgrade', (request, socket, head) => tideline?.upgrade(request, socket, head));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const publicUrl = `http://127.0.0.1:${Object(server.address()).port}/db`;
  return {
    publicUrl,
    async start(options: TidelineOptions) {
      await tideline?.close();
      tideline = await createTideline({ dataDir, publicUrl, logLevel: 'silent', ...options });
      await tideline.ready;
    },
    async [Symbol.asyncDispose]() {
      await tideline?.close();
      server.close().closeAllConnections();
      await rm(dataDir, { recursive: true });
    },
  };
}

describe('the console', () => {
  it('takes less than 500 kB with all of its parts', async () => {
    const folder = join(root, 'console/dist');
    const names = (await readdir(folder, { recursive: true })).filter((name) => /\.(br|html)$/.test(name));
    const { length } = Buffer.concat(await Promise.all(names.map((name) => readFile(join(folder, name)))));
    expect(length).toBeGreaterThan(100_000);
    expect(length).toBeLessThan(500_000);
  });

  it('has the styles of each component of Mantine that it uses', async () => {
    const [assets, styles] = [
      join(root, 'console/dist/assets'),
      join(root, 'console/node_modules/@mantine/core/styles'),
    ];
    const classesIn = (content: Buffer): readonly string[] => String(content).match(/\bm_[\da-f]{6,8}\b/g) ?? [];
    const built = async (ending: string) => {
      const names = (await readdir(assets)).filter((name) => name.endsWith(ending));
      const files = await Promise.all(names.map((name) => readFile(join(assets, name))));
      return new Set(files.flatMap((file) => classesIn(gunzipSync(file))));
    };
    const [used, styled] = [await built('.js.gz'), await built('.css.gz')];

    expect(used.size).toBeGreaterThan(0);
    for (const name of await readdir(styles)) {
      const missing = classesIn(await readFile(join(styles, name))).filter(
        (each) => used.has(each) && !styled.has(each),
      );
      expect(missing, `add ${name} to console/src/app/mantine.css`).toEqual([]);
    }
  });

  it('opens at the data, and keeps the theme that was chosen by keyboard', async () => {
    const page = await stage.open('');
    await page.getByRole('link', { name: /^issues/ }).click();
    await page.getByText('Fix the login page').waitFor();
    if (process.env.TEST_PICTURES) await page.screenshot({ path: join(process.env.TEST_PICTURES, 'console.png') });

    await button(page, 'Theme: System').press('Enter');
    await page.getByRole('menuitem', { name: 'Dark' }).press('Enter');
    await page.reload();

    await button(page, 'Theme: Dark').click();
    expect(await page.locator('html').getAttribute('data-mantine-color-scheme')).toBe('dark');
    await expect.poll(() => page.title()).toBe('issues · Tideline');
    await page.getByRole('menuitem', { name: 'System' }).click();
  });

  it('asks for the admin secret, keeps it out of URLs, and says when it is cut off', async () => {
    await using network = await startProxy({ port: Number(new URL(stage.b.url).port) });
    const page = await stage.visit(`http://127.0.0.1:${network.port}/console/no/such/page`);
    const urls: string[] = [];
    page.on('request', (request) => urls.push(request.url())).on('websocket', (socket) => urls.push(socket.url()));
    await signIn(page, await tokenOf({ sub: 'ann' }));
    await page.getByText('This is the token of a user.').waitFor();
    await signIn(page, 'wrong');
    await page.getByText('This is not the admin secret of this server.').waitFor();
    expect(await faultsOf(page, 'sign-in')).toEqual([]);

    await signIn(page, adminSecret);
    const connected = page.getByRole('link', { name: /^Replica b\.\w+ connected$/ });
    await connected.waitFor();
    expect(await page.title()).toBe('Not found · Tideline');

    network.cut();
    await page.getByRole('alert').getByText('Cut off from the server.').waitFor();
    expect(await faultsOf(page, 'cut-off')).toEqual([]);
    network.heal();
    await connected.waitFor();

    await button(page, 'Sign out').click();
    await page.getByLabel('Admin secret').waitFor();
    expect(await page.evaluate('JSON.stringify([sessionStorage, localStorage, document.cookie])')).not.toContain(
      adminSecret,
    );
    expect([...urls, page.url()].join()).not.toContain(adminSecret);
  });

  it('moves to another replica without an alarm when its own drains', async () => {
    await using leaving = await openServer({ ...stage.environment, REPLICA_ID: 'c', SHUTDOWN_DELAY_SECONDS: '1' });
    const target = { port: Number(new URL(leaving.url).port) };
    await using balancer = await startProxy(target);
    const page = await stage.open('/no/such/page', { ...leaving, url: `http://127.0.0.1:${balancer.port}` });
    await page.getByRole('link', { name: /^Replica c\.\w+ connected$/ }).waitFor();
    await page.evaluate(`new MutationObserver(() => (window.alarmed ||= document.body.innerText.includes('Cut off')))
      .observe(document.body, { childList: true, subtree: true })`);

    target.port = Number(new URL(stage.b.url).port);
    await leaving.tideline.drain();

    await page.getByRole('link', { name: /^Replica b\.\w+ connected$/ }).waitFor();
    expect(await page.evaluate('window.alarmed === true')).toBe(false);
  });

  it('works below the path of an application: open and empty, then with a new secret, then closed', async () => {
    await using application = await openApplication();
    await application.start({ access: 'open' });
    const page = await stage.visit(`${application.publicUrl}/console`);
    await page.getByRole('link', { name: /connected$/ }).waitFor();

    await drop(page, 'Tide tables.jsonl.gz', gzipSync('{"_id":"dover","height":9007199254740993}\n'));
    await page.getByRole('dialog').getByRole('button', { name: 'Import' }).click();
    await button(page, 'Done').click();
    await page.getByText('9007199254740993').waitFor();
    expect(page.url()).toBe(`${application.publicUrl}/console/data/Tide_tables`);

    await application.start({ adminSecret });
    await signIn(page, adminSecret);
    await page.getByText('dover').waitFor();
    await application.start({ adminSecret: `another-${adminSecret}` });
    await page.getByText('The server no longer accepts the secret of this tab.').waitFor();

    await application.start({ jwtSecret });
    await page.reload();
    expect(await page.getByRole('heading').textContent()).toBe('The console is closed');
  });

  it.each([
    ['text/html', 'page.html', '<script>localStorage.ran = 1</script>'],
    [
      'image/svg+xml',
      'image.svg',
      '<svg xmlns="http://www.w3.org/2000/svg"><script>localStorage.ran = 1</script></svg>',
    ],
  ])('shares its origin with no attachment of the type %s whose URL is opened', async (type, name, content) => {
    const body = new FormData();
    body.set('file', new File([content], name, { type }));
    const uploaded = await fetch(`${stage.a.url}/attachments`, { method: 'POST', headers: bearer(adminSecret), body });
    const url = new URL(Object(await uploaded.json()).url, stage.a.url);
    const page = await stage.open('/nowhere');

    const download = page.waitForEvent('download');
    await page.evaluate(`location.href = '${url}'`);

    expect((await download).suggestedFilename()).toBe(name);
    expect(await page.evaluate('localStorage.ran')).toBeUndefined();
    expect((await fetch(url)).headers.get('content-security-policy')).toBe("default-src 'none'; sandbox");
  });
});

describe('import and export', () => {
  it('read a spreadsheet by the definition, ask what it leaves open, and list the rejected lines', async () => {
    const lines = [
      '_id;Title;Status;Workspace;Points;Due',
      'new-1;Café menu;todo;acme;3;01/02/2027 12:00Z',
      'new-2;Second;TODO;acme;many;03/04/2027 12:00Z',
      'new-3;;DONE;acme;1;05/06/2027 12:00Z',
    ];
    const page = await stage.open('/data/issues');
    const [chooser] = await Promise.all([page.waitForEvent('filechooser'), button(page, 'Import').press('Enter')]);
    await chooser.setFiles({
      name: 'plan.csv',
      mimeType: 'text/csv',
      buffer: Buffer.from(lines.join('\r\n'), 'latin1'),
    });
    const dialog = page.getByRole('dialog');
    await dialog.getByText('(“Order of dates” set to dmy)').first().waitFor();
    await dialog.getByLabel('Order of dates').selectOption('dmy');
    await dialog.getByRole('cell', { name: '"Café menu"' }).waitFor();
    expect(await faultsOf(page, 'import')).toEqual([]);

    await dialog.getByRole('button', { name: 'Import' }).click();

    await dialog.getByText(/^1 document imported into issues, 2 rejected/).waitFor();
    expect(await dialog.getByRole('row').allTextContents()).toEqual([
      'LineReason',
      expect.stringMatching(/^3Points: "many"/),
      expect.stringMatching(/^4title: /),
    ]);
    const stored = () => stage.run('{ issue(id: "new-1") { title status points due } }', {}, stage.b);
    const issue = { title: 'Café menu', status: 'TODO', points: 3, due: '2027-02-01T12:00:00.000Z' };
    await expect.poll(stored).toEqual({ issue });
  });

  it('load the sample data from the first screen, and run a live query of it', async () => {
    await using server = await openServer({ COLLECTIONS: join(root, 'collections.ts') });
    const page = await stage.visit(`${server.url}/console`);

    await button(page, 'Load the sample data').click();
    await page.getByRole('dialog').getByRole('button', { name: 'Import' }).click();
    await page.getByText(/^250 documents imported into countries, 0 rejected/).waitFor();
    await button(page, 'Done').click();
    await button(page, 'Live query').click();

    const result = page.getByRole('region', { name: 'Live query' }).getByLabel('Result');
    await expect.poll(() => result.textContent()).toMatch(/"countries".*"totalCount": 250.*"_id": "ABW"/s);
    await page.goto(`${server.url}/console/history?collection=countries&document=PER&erase`);
    await page.getByLabel('Type “Peru” to confirm').waitFor();
  });

  it('make a new collection of a file that does not fit the open one, and open its table, live', async () => {
    await using server = await openServer({ COLLECTIONS: join(root, 'collections.ts') });
    const page = await stage.visit(`${server.url}/console/data/cars`);
    await page.getByRole('heading', { name: 'cars' }).waitFor();

    await drop(page, 'harvests.csv', 'year,crop,tons\n2024,Barley,1.5\n');
    await button(page, 'Use cars anyway').waitFor();
    await page.getByText('numbers with a decimal point: "tons"').waitFor();
    await page.getByText('another import of this file would add them again').waitFor();
    await page.getByText('npm run dev').waitFor();
    await page.getByRole('dialog').getByRole('button', { name: 'Import' }).click();
    await button(page, 'Done').click();

    await page.getByRole('grid', { name: 'harvests' }).getByText('Barley').waitFor();
    await server.ask('mutation { upsert(collection: "harvests", document: { crop: "Rye" }) { __typename } }');
    await page.getByRole('grid').getByText('Rye').waitFor();
    await button(page, 'Define').click();
    await page.getByText('crop: string(),').waitFor();
    expect(await page.getByRole('dialog').textContent()).toMatch(/npm run dev.*tons: float\(\),/s);
    expect(await button(page, 'Save definition').count()).toBe(0);
    expect(await faultsOf(page, 'stored-definition')).toEqual([]);
    await page.keyboard.press('Escape');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    for (const [name, content, offered] of [
      ['more.csv', 'crop,tons\nOats,2', 'harvests'],
      ['countries.csv', 'name,region\nPeru,Americas', 'countries_2'],
      ['cars.json', '[{"year":1970,"weight":3504,"origin":"USA"}]', 'cars_2'],
    ] as const) {
      await drop(page, name, content);
      expect(await page.getByRole('textbox', { name: 'Collection' }).inputValue()).toBe(offered);
      await button(page, 'Cancel').click();
    }
  });

  it('let the user choose between a column as the id and the order of the file', async () => {
    const page = await stage.open('/data/users');
    await button(page, 'Import').waitFor();

    await drop(page, 'steps.csv', 'id,step\nz,Boil\na,Pour\n');
    await button(page, 'Keep the file’s order').click();
    await button(page, 'Use id as the _id').click();
    await button(page, 'Keep the file’s order').click();
    await page.getByRole('dialog').getByRole('button', { name: 'Import' }).click();
    await button(page, 'Done').click();

    await expect.poll(() => page.getByRole('grid', { name: 'steps' }).textContent()).toMatch(/Boil.*Pour/);
  });

  it('match a corrected file by a unique field, and ask about its repeated and short rows', async () => {
    await using folder = await temporaryFolder();
    const COLLECTIONS = join(folder.path, 'collections.ts');
    await writeFile(
      COLLECTIONS,
      `import { collection, defineCollections, string } from 'tideline';
      const fields = { mail: string({ unique: true }), name: string(), city: string() };
      export default defineCollections({ guests: collection('Guest', fields) });`,
    );
    await using server = await openServer({ COLLECTIONS });
    await server.run('mutation { createGuest(guest: { _id: "g", mail: "a", name: "An" }) { __typename } }');
    const page = await stage.visit(`${server.url}/console/data/guests`);
    await button(page, 'Import').waitFor();
    const dialog = page.getByRole('dialog');
    const questions = dialog.getByRole('group', { name: 'Open questions' });

    await drop(page, 'guests.csv', 'mail,name,city\na,Ann,Oslo\na,Other,Rome\nb,Bob\n');
    await dialog.getByText('A row updates the document with the same mail.').waitFor();
    await questions.getByLabel('Merge repeated ids').waitFor();
    await questions.getByLabel('Allow short rows').selectOption('yes');
    await dialog.getByRole('cell', { name: '"Bob"' }).waitFor();
    await dialog.getByRole('button', { name: 'Import' }).click();

    await dialog.getByText(/^2 documents imported into guests, 1 rejected/).waitFor();
    expect(await server.run('{ guest(id: "g") { name } guests { totalCount } }')).toEqual({
      guest: { name: 'Ann' },
      guests: { totalCount: 2 },
    });
  });

  it('keep the kinds that a collection stores, and ask before "" blanks a text', async () => {
    const page = await stage.open('/data/users');
    const dialog = page.getByRole('dialog');
    const importButton = dialog.getByRole('button', { name: 'Import' });
    await button(page, 'Import').waitFor();
    await drop(page, 'stock.csv', '_id,price,size,note\na,1.5,40,kept\nb,n/a,40,x\n');
    await importButton.click();
    await button(page, 'Done').click();
    await page.getByRole('grid', { name: 'stock' }).waitFor();

    await drop(page, 'stock.csv', '_id,price,size,note\na,"3,17","38,40",""\n');
    const questions = dialog.getByRole('group', { name: 'Open questions' });
    await questions.getByLabel('Columns of values').fill('size');
    await dialog.getByText('may keep the stored value of "a"').waitFor();
    expect(await importButton.isDisabled()).toBe(true);
    await questions.getByLabel('Empty quotes').selectOption('skip');
    await importButton.click();
    await button(page, 'Done').click();

    const fields = 'price: at(path: "price") size: at(path: "size") note: at(path: "note")';
    expect(await stage.run(`{ documents(collection: "stock", first: 1) { nodes { ${fields} } } }`)).toEqual({
      documents: { nodes: [{ price: 3.17, size: 38.4, note: 'kept' }] },
    });
  });

  it('read the chosen sheet of a workbook, which a worker parses once', async () => {
    // The library would unpack a sheet of this size in a worker from a blob, which the policy forbids.
    const Notes = [['note'], ...Array(40).fill(['long '.repeat(4_000)])];
    const page = await stage.open('/data/users');
    await button(page, 'Import').waitFor();
    const workers: string[] = [];
    page.on('worker', (worker) => workers.push(worker.url()));

    await drop(
      page,
      'trips.xlsx',
      workbookOf({
        Notes,
        Days: [
          ['to', 'on'],
          ['Oslo', dated(45_376)],
        ],
      }),
    );
    await page.getByText('not "Days": import each of the others with “Sheet”').waitFor();
    await page.getByLabel('Sheet', { exact: true }).fill('Days');
    await page.getByRole('dialog').getByRole('button', { name: 'Import' }).click();
    await button(page, 'Done').click();

    await page.getByRole('grid', { name: 'trips' }).getByText('2024-03-25').waitFor();
    expect(workers).toEqual([expect.stringContaining('workbook-worker')]);
  });

  it('stop, and continue without adding a document twice', async () => {
    const page = await stage.open('/data/users');
    await button(page, 'Import').waitFor();
    await page.route('**/graphql', async (route) => {
      if (route.request().postData()?.includes('"Reader 0"')) await button(page, 'Stop').click();
      await route.continue();
    });
    await drop(
      page,
      'readers.json',
      JSON.stringify(Array.from({ length: 600 }, (_, at) => ({ name: `Reader ${at}` }))),
    );
    await page.getByRole('textbox', { name: 'Collection' }).fill('readers');
    await page.getByRole('dialog').getByRole('button', { name: 'Import' }).click();

    await page.getByText('Stopped. 500 documents imported into readers').waitFor();
    await button(page, 'Continue from element 501').click();

    await page.getByText(/^600 documents imported into readers/).waitFor();
    const count = '{ documents(collection: "readers") { totalCount } }';
    expect(await stage.run(count)).toEqual({ documents: { totalCount: 600 } });
  });

  it('save the filtered table as CSV without formulas, and a selection as JSON', async () => {
    await stage.run(`mutation { upsertMany(collection: "notes", documents: [
      { _id: "a", text: "=1+1", n: 1 }, { _id: "b", text: "plain", n: 2 }, { _id: "c", text: "left out", n: 3 }
    ]) { __typename } }`);
    const query = new URLSearchParams({ where: '{"path":"n","lt":3}', order: 'n:desc' });
    const page = await stage.open(`/data/notes?${query}`);
    const saved = async (menu: string, format: string) => {
      await button(page, menu).click();
      const item = page.getByRole('menuitem', { name: format, exact: true });
      const [download] = await Promise.all([page.waitForEvent('download'), item.click()]);
      return [download.suggestedFilename(), await text(await download.createReadStream())];
    };

    expect(await saved('Export', 'CSV')).toEqual(['notes.csv', "_id,text,n\nb,plain,2\na,'=1+1,1\n"]);
    await page.getByRole('checkbox', { name: /\bb$/ }).check();
    expect(await saved('Export these', 'JSON')).toEqual(['notes.json', '[\n{"_id":"b","text":"plain","n":2}\n]\n']);
  });
});
