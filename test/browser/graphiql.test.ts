import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { type Browser, openBrowser } from './browser.ts';

/** If set, the test saves screenshots in this folder. */
const pictures = process.env.TEST_PICTURES;

describe('GraphiQL in a browser', () => {
  let server: EmbeddedServer;
  let browser: Browser;

  beforeAll(async () => {
    server = await openServer();
    browser = await openBrowser();
    for (const [_id, common, visits] of [
      ['ISL', 'Iceland', 3],
      ['NOR', 'Norway', 1],
      ['PER', 'Peru', 9],
    ] as const) {
      const document = { _id, name: { common }, region: _id === 'PER' ? 'Americas' : 'Europe', area: visits * 1000 };
      await server.run(
        'mutation ($document: JSON!) { upsert(collection: "countries", document: $document) { document { _id } } }',
        { document },
      );
      await server.run(
        'mutation ($id: ID!, $by: Float!) { update(collection: "countries", id: $id, operations: [{ increment: { path: "visits", by: $by } }]) { document { _id } } }',
        { id: _id, by: visits },
      );
    }
  });
  afterAll(async () => {
    await browser?.[Symbol.asyncDispose]();
    await server?.[Symbol.asyncDispose]();
  });

  /** Opens the page. @returns also the hosts that it contacts, and its errors */
  async function open(
    visitor = browser,
    url = server.url,
    search = '',
  ): Promise<{ page: Page; hosts: Set<string>; complaints: string[] }> {
    const page = await visitor.context.newPage();
    const hosts = new Set<string>();
    const complaints: string[] = [];
    page.on('request', (request) => {
      if (request.url().startsWith('http')) hosts.add(new URL(request.url()).host);
    });
    page.on('websocket', (socket) => hosts.add(new URL(socket.url()).host));
    page.on('pageerror', (error) => complaints.push(error.message));
    page.on('console', (message) => {
      if (message.type() === 'error') complaints.push(message.text());
    });
    await page.goto(`${url}/graphql${search}`);
    // The button ignores clicks until both editors exist.
    await page.locator('.graphiql-query-editor .view-lines').waitFor();
    await page.getByLabel('Result Window').locator('.view-lines').waitFor();
    return { page, hosts, complaints };
  }
  /** Clicks once with the mouse on the visible place of a tab, as a person does. */
  async function choose(page: Page, name: string): Promise<void> {
    const tab = page.getByRole('tab', { name });
    const box = await tab.getByRole('button', { name, exact: true }).boundingBox();
    if (box === null) throw new Error(`the tab ${name} is not to be seen`);
    await page.mouse.move(box.x + box.width / 2, box.y + box.height / 2);
    await page.mouse.down();
    await page.mouse.up();
    await expect.poll(() => tab.getAttribute('aria-selected')).toBe('true');
    const editor = page.locator('.graphiql-query-editor .view-lines');
    await expect.poll(() => editor.textContent()).toMatch(new RegExp(`(query|subscription|mutation)\\s${name}`));
  }
  const answer = async (page: Page) => {
    const text = await page.getByLabel('Result Window').textContent();
    return (text ?? '').replaceAll('\u00a0', ' ');
  };
  async function run(page: Page, expected: string): Promise<void> {
    await page.getByRole('button', { name: 'Execute query (Ctrl-Enter)' }).click();
    await expect.poll(() => answer(page)).toContain(expected);
  }
  /** Chooses a tab and executes it in one task, so that GraphiQL cannot parse its text in between. */
  async function runAtOnce(page: Page, name: string, expected: string): Promise<void> {
    await page.getByRole('button', { name: 'Execute query (Ctrl-Enter)' }).waitFor();
    await page.evaluate(`{
      [...document.querySelectorAll('.graphiql-tab-button')].find((tab) => tab.textContent === '${name}').click();
      document.querySelector('.graphiql-execute-button').click();
    }`);
    await expect.poll(() => answer(page)).toContain(expected);
  }
  const picture = async (page: Page, name: string) => {
    if (pictures !== undefined) await page.screenshot({ path: `${pictures}/${name}.png` });
  };

  it('has its own name and icon, loads nothing from other hosts, and runs the example on the sample data', async () => {
    const { page, hosts, complaints } = await open();
    expect(await page.title()).toBe('Tideline');
    expect(await page.locator('.graphiql-logo').textContent()).toBe('Tideline');
    expect(await page.locator('.graphiql-logo svg rect').count()).toBe(1);
    await choose(page, 'Countries');
    await run(page, '"Norway"');
    const shown = await answer(page);
    expect(shown.indexOf('"Iceland"')).toBeLessThan(shown.indexOf('"Norway"'));
    expect(shown).not.toContain('"Peru"');
    await picture(page, 'query');
    expect([...hosts]).toEqual([new URL(server.url).host]);
    expect(complaints).toEqual([]);
    await page.close();
  });

  it('explains queries and subscriptions while Explain is checked', async () => {
    await using visitor = await openBrowser();
    const { page, complaints } = await open(visitor);
    await run(page, '"Norway"');
    expect(await answer(page)).not.toContain('"explain"');

    await page.setViewportSize({ width: 1280, height: 2000 });
    await page.getByLabel('Explain').check();
    await run(page, '"documentsRead"');
    await picture(page, 'explain');
    await choose(page, 'Watch');
    await run(page, '"initial": true');

    expect(await answer(page)).toContain('"documentsRead"');
    expect(complaints).toEqual([]);
    await page.close();
  });

  it('switches to each tab at the first click of a new visitor, and uploads the file of an example', async () => {
    await using visitor = await openBrowser();
    const { page, complaints } = await open(visitor);
    for (const name of ['Watch', 'Visit', 'ThisReplica', 'Regions', 'Files', 'Countries']) await choose(page, name);
    await picture(page, 'tabs');

    await choose(page, 'Files');
    await run(page, '"contentType": "image/svg+xml"');
    // The editor breaks long lines.
    const shown = (await answer(page)).replaceAll(/\s/g, '');
    const url = /"url":"([^"]+)"/.exec(shown)?.[1] ?? '';
    expect(await (await fetch(new URL(url, server.url))).text()).toContain('<svg');
    expect(complaints).toEqual([]);
    await page.close();
  });

  it('opens on a query of the collections of a new app, whose next tabs write and watch, even if run at once', async () => {
    await using app = await openServer({ COLLECTIONS: join(root, 'create-tideline/template/collections.ts') });
    const { page, complaints } = await open(browser, app.url);
    await run(page, '"totalCount": 0');
    await runAtOnce(page, 'Add', '"text": "Hello"');
    await runAtOnce(page, 'Watch', '"totalCount": 1');
    expect(new URL(page.url()).searchParams.get('query')).toContain('subscription Watch');
    await picture(page, 'new-app');
    expect(complaints).toEqual([]);
    await page.close();
  });

  it('resumes a subscription by itself after its server was away', async () => {
    const dataFolder = await mkdtemp(join(tmpdir(), 'tideline-graphiql-'));
    const first = await openServer({ DATA_DIR: dataFolder });
    const { page } = await open(browser, first.url);
    await choose(page, 'Watch');
    await run(page, '"initial": true');
    const { port } = new URL(first.url);
    await first[Symbol.asyncDispose]();
    {
      await using second = await openServer({ DATA_DIR: dataFolder, PORT: port });
      await second.run(
        'mutation { upsert(collection: "countries", document: { _id: "FRO", region: "Europe" }) { document { _id } } }',
      );
      await expect.poll(() => answer(page)).toContain('"FRO"');
      await page.close();
    }
    await rm(dataFolder, { recursive: true });
  });

  it('sends its headers with subscriptions, too', async () => {
    await using closed = await openServer({ JWT_SECRET: jwtSecret });
    await using visitor = await openBrowser();
    const { page } = await open(visitor, closed.url);
    const sent: string[] = [];
    page.on('websocket', (socket) => socket.on('framesent', ({ payload }) => void sent.push(String(payload))));
    const header = { Authorization: `Bearer ${await tokenOf({ sub: 'ada' })}` };
    await choose(page, 'Watch');
    await page.getByRole('button', { name: 'Headers' }).click();
    await page.locator('.graphiql-editor-tool .graphiql-editor:not(.hidden)').click();
    await page.keyboard.insertText(JSON.stringify(header));
    await run(page, '"initial": true');
    expect(JSON.parse(sent[0] ?? '')).toEqual({ type: 'connection_init', payload: header });
    await page.close();
  });

  const storedText = (page: Page) => page.evaluate('JSON.stringify([{ ...localStorage }, { ...sessionStorage }])');
  const isAdmin = '{ viewer { isAdmin } }';

  it('stores its tabs without their headers', async () => {
    await using closed = await openServer({ ADMIN_SECRET: adminSecret });
    await using visitor = await openBrowser();
    const { page } = await open(visitor, closed.url, `?query=${encodeURIComponent(isAdmin)}`);
    await page.getByRole('button', { name: 'Headers' }).click();
    await page.locator('.graphiql-editor-tool .graphiql-editor:not(.hidden)').click();
    await page.keyboard.insertText(JSON.stringify(bearer(adminSecret)));
    await run(page, '"isAdmin": true');
    await page.locator('.graphiql-query-editor .view-lines').click();
    await page.keyboard.press('Control+End');
    await page.keyboard.insertText(' # edited');
    await expect.poll(() => page.evaluate("localStorage['graphiql:tabState'] ?? ''")).toContain('# edited');

    expect(await storedText(page)).not.toContain(adminSecret);
    await page.close();
    const again = await open(visitor, closed.url, `?query=${encodeURIComponent(`${isAdmin} # edited`)}`);
    await run(again.page, '"isAdmin": false');
  });

  it('deletes the headers that are stored already, and keeps their queries', async () => {
    await using closed = await openServer({ ADMIN_SECRET: adminSecret });
    await using visitor = await openBrowser();
    const headers = JSON.stringify(bearer(adminSecret));
    const entry = { query: isAdmin, variables: null, headers, operationName: null };
    const tab = { ...entry, id: 'one', title: 'Kept', hash: null, response: null };
    const stored = {
      'graphiql:headers': headers,
      'graphiql:shouldPersistHeaders': 'true',
      'graphiql:tabState': JSON.stringify({ activeTabIndex: 0, tabs: [tab] }),
      'graphiql:queries': JSON.stringify({ queries: [entry] }),
      'graphiql:favorites': JSON.stringify({ favorites: [{ ...entry, favorite: true, label: 'Starred' }] }),
    };
    const before = await visitor.context.newPage();
    await before.goto(`${closed.url}/health/live`);
    await before.evaluate(`Object.assign(localStorage, ${JSON.stringify(stored)}), undefined`);

    const { page, complaints } = await open(visitor, closed.url, `?query=${encodeURIComponent(isAdmin)}`);

    expect(await storedText(page)).not.toContain(adminSecret);
    expect(await storedText(page)).toContain('Starred');
    await run(page, '"isAdmin": false');
    expect(complaints).toEqual([]);
  });

  it('asks for the password of the admin on a closed server, and then has the rights of the admin', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'tideline-console-'));
    const COLLECTIONS = join(folder, 'collections.ts');
    const sample = `import sample from '${join(root, 'collections.ts')}';`;
    await writeFile(COLLECTIONS, `${sample} export default { countries: { ...sample.countries, access: {} } };`);
    await using closed = await openServer({ ADMIN_SECRET: adminSecret, INTROSPECTION: 'admin', COLLECTIONS });
    const { errors } = await closed.ask(
      'mutation { upsertCountry(country: { _id: "ISL", region: "Europe" }) { country { _id } } }',
      {},
      bearer(adminSecret),
    );
    expect(errors).toEqual([]);
    await using visitor = await openBrowser();
    await visitor.context.setHTTPCredentials({ username: 'admin', password: adminSecret });
    const { page, complaints } = await open(visitor, closed.url);
    await choose(page, 'Countries');
    await run(page, '"ISL"');
    await choose(page, 'Watch');
    await run(page, '"initial": true');
    expect(await answer(page)).toContain('"ISL"');
    expect(complaints).toEqual([]);
    await page.close();
    await rm(folder, { recursive: true });
  });

  it('restores the tabs of the last visit, and adds none', async () => {
    const { page: first } = await open();
    await choose(first, 'Visit');
    // Playwright evaluates the text each time, because the page's security policy forbids polling by code inside it.
    const saved = () => first.evaluate("localStorage.getItem('graphiql:tabState')");
    await expect.poll(saved).not.toBeNull();
    await first.close();
    const { page } = await open();
    expect(await page.getByRole('tab').count()).toBe(6);
    await page.close();
  });

  it('shows the writes of other clients in a running subscription', async () => {
    const { page, complaints } = await open();
    await choose(page, 'Watch');
    await run(page, '"initial": true');

    await server.run(
      'mutation { update(collection: "countries", id: "NOR", operations: [{ increment: { path: "visits", by: 41 } }]) { document { _id } } }',
    );
    await expect.poll(() => answer(page)).toContain('"visits": 42');
    const shown = await answer(page);
    expect(shown).toContain('"initial": false');
    expect(shown.indexOf('"Norway"')).toBeLessThan(shown.indexOf('"Iceland"'));
    await picture(page, 'subscription');
    expect(complaints).toEqual([]);
    await page.close();
  });
});
