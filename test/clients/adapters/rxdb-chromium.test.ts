/** RxDB in a real browser: two tabs write while the server is away, and one of them is loaded again meanwhile. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { type Browser, openBrowser } from '../../browser/browser.ts';
import { type ServedPage, servePage } from '../../browser/bundled-page.ts';
import { freePort } from '../../servers/free-port.ts';
import { openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import type { App } from './rxdb-page.ts';

declare const app: Promise<App>;

let dataFolder: string;
let browser: Browser;
let served: ServedPage;
beforeAll(async () => {
  dataFolder = await mkdtemp(join(tmpdir(), 'tideline-rxdb-'));
  served = await servePage('test/clients/adapters/rxdb-page.ts');
  browser = await openBrowser();
});
afterAll(async () => {
  await browser?.[Symbol.asyncDispose]();
  await served?.[Symbol.asyncDispose]();
  await rm(dataFolder, { recursive: true });
});

const shownIn = (page: Page) => page.evaluate(async () => (await app).all());
const write = (page: Page, id: string, text: string) =>
  page.evaluate(async ([id = '', text = '']) => void (await (await app).write(id, text)), [id, text]);
const visit = (page: Page, id: string) => page.evaluate(async (id) => void (await (await app).visit(id)), id);

it('keeps edits while the server is away, also over a reload, and merges them in the end', async () => {
  const port = await freePort();
  const open = () => openServer({ DATA_DIR: dataFolder, PORT: String(port) });
  const first = await open();
  const openTab = async () => {
    const page = await browser.context.newPage();
    await page.goto(`${served.url}/?server=${encodeURIComponent(`${first.url}/graphql`)}`);
    return page;
  };
  const [left, right] = [await openTab(), await openTab()];
  const everywhere = async (text: string) => {
    const contain = async (page: Page) => JSON.stringify(await shownIn(page)).includes(text);
    await eventually(`both tabs show ${text}`, async () => (await contain(left)) && (await contain(right)));
  };
  await first.run(
    'mutation { upsert(collection: "notes", document: { _id: "a", text: "begun" }) { document { _id } } }',
  );
  await everywhere('begun');
  await visit(left, 'a');
  await first[Symbol.asyncDispose]();

  await visit(left, 'a');
  await visit(right, 'a');
  await left.reload();
  await visit(left, 'a');
  await write(right, 'b', 'written offline');
  await everywhere('written offline');

  await using second = await open();
  const increment =
    'operations: [{ increment: { path: "visits", by: 10 } }, { set: { path: "text", value: "ended" } }]';
  await second.run(`mutation { update(collection: "notes", id: "a", ${increment}) { document { _id } } }`);
  await everywhere('ended');
  const documents = [
    { _id: 'a', text: 'ended', visits: 14 },
    { _id: 'b', text: 'written offline', visits: 0 },
  ];
  const all = '{ documents(collection: "notes") { nodes { value } } }';
  const expected = { documents: { nodes: documents.map((value) => ({ value })) } };
  await expect.poll(() => second.run(all)).toEqual(expected);
  await everywhere('"visits":14');
  expect([await shownIn(left), await shownIn(right)]).toEqual([documents, documents]);
});

it('keeps a newer edit, and shows the conflict and a refused edit in a tab that does not replicate', async () => {
  await using server = await openServer();
  const upsert = (_id: string, text: string) =>
    server.run('mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { __typename } }', {
      d: { _id, text },
    });
  for (const id of ['a', 'b']) await upsert(id, 'begun');
  await using profile = await openBrowser();
  const { context } = profile;
  const openTab = async () => {
    const page = await context.newPage();
    await page.goto(`${served.url}/?server=${encodeURIComponent(`${server.url}/graphql`)}`);
    await expect.poll(() => shownIn(page)).toHaveLength(2);
    return page;
  };
  const [leader, other] = [await openTab(), await openTab()];
  const statusIn = (page: Page) => expect.poll(() => page.evaluate(async () => (await app).status()));
  const conflictsIn = (page: Page) => expect.poll(() => page.evaluate(async () => (await app).conflicts()));
  await statusIn(other).toMatchObject({ isConnected: true, waiting: 0, loading: undefined });

  await context.setOffline(true);
  for (const id of ['a', 'b']) await other.evaluate(async (id) => void (await (await app).edit(id, 'old')), id);
  for (const page of [leader, other]) await statusIn(page).toMatchObject({ isConnected: false, waiting: 2 });
  await upsert('a', 'newer');
  await server.run('mutation { remove(collection: "notes", id: "b") { ids } }');
  await context.setOffline(false);

  await conflictsIn(other).toMatchObject({ a: [{ shown: { value: 'newer' }, retained: [{ value: 'old' }] }] });
  await statusIn(other).toMatchObject({ isConnected: true, waiting: 0, refused: [[{ after: { text: 'old' } }]] });
  await expect.poll(() => shownIn(other)).toEqual([{ _id: 'a', text: 'newer' }]);

  await other.evaluate(async () => (await app).settle('a', 'text', 'old'));
  await other.evaluate(async () => (await app).dismiss());
  await statusIn(leader).toMatchObject({ waiting: 0, refused: [] });
  const stored = () => server.run('{ document(collection: "notes", id: "a") { value conflicts { path } } }');
  await expect.poll(stored).toEqual({ document: { value: { _id: 'a', text: 'old' }, conflicts: [] } });
  await conflictsIn(leader).toEqual({});
});

const errorIn = (page: Page) => expect.poll(() => page.evaluate(async () => (await app).status().error?.message));

/** Refuses the records that contain a text. */
async function fillStorage(page: Page, text: string) {
  await page.addInitScript(`{
    const { put } = IDBObjectStore.prototype;
    IDBObjectStore.prototype.put = function (...given) {
      if (globalThis.hasRoom || !JSON.stringify(given).includes('${text}')) return put.apply(this, given);
      throw new DOMException('', 'QuotaExceededError');
    };
  }`);
}

it('says so if the storage is too full for a replication to start', async () => {
  await using server = await openServer();
  await using profile = await openBrowser();
  const page = await profile.context.newPage();
  await fillStorage(page, 'rx-replication-meta');

  await page.goto(`${served.url}/?server=${server.url}/graphql`);

  await errorIn(page).toContain('its storage is full');
});

it('goes on without a reload once the storage has room for its checkpoint again', async () => {
  await using server = await openServer();
  await using profile = await openBrowser();
  const page = await profile.context.newPage();
  await fillStorage(page, 'down|1');
  await page.goto(`${served.url}/?server=${server.url}/graphql`);
  await write(page, 'a', 'written while full');
  await errorIn(page).toContain('its storage is full');

  await page.evaluate('globalThis.hasRoom = true');

  const stored = () => server.run('{ document(collection: "notes", id: "a") { _id } }');
  await expect.poll(stored).toEqual({ document: { _id: 'a' } });
  await errorIn(page).toBeUndefined();
});

it('tells a tab that its filter does not hold, until it replicates itself', async () => {
  await using server = await openServer();
  await server.run('mutation { upsert(collection: "notes", document: { _id: "a" }) { __typename } }');
  await using profile = await openBrowser();
  const [leader, other] = [await profile.context.newPage(), await profile.context.newPage()];
  await leader.goto(`${served.url}/?server=${server.url}/graphql`);
  await expect.poll(() => shownIn(leader)).toHaveLength(1);

  await other.goto(`${leader.url()}&where={"path":"_id","eq":"b"}`);
  await errorIn(other).toContain('another filter');

  await leader.close();
  await expect.poll(() => shownIn(other)).toEqual([]);
  await errorIn(other).toBeUndefined();
});

it('keeps no record of a removed document, and shows it in all tabs if it returns', async () => {
  await using server = await openServer();
  await using own = await openBrowser();
  const [left, right] = [await own.context.newPage(), await own.context.newPage()];
  for (const page of [left, right])
    await page.goto(`${served.url}/?server=${encodeURIComponent(`${server.url}/graphql`)}`);
  const everywhere = async (texts: readonly string[]) => {
    for (const page of [left, right])
      await expect.poll(async () => (await shownIn(page)).map(({ text }) => text)).toEqual(texts);
  };

  for (const text of ['first', 'again']) {
    await server.run(
      `mutation { upsert(collection: "notes", document: { _id: "a", text: "${text}" }) { __typename } }`,
    );
    await write(right, 'b', text);
    await everywhere([text, text]);
    await expect
      .poll(() => server.run('{ documents(collection: "notes") { totalCount } }'))
      .toEqual({ documents: { totalCount: 2 } });
    await server.run('mutation { remove(collection: "notes", id: "a") { __typename } }');
    await right.evaluate(async () => (await app).remove('b'));

    await everywhere([]);
    await expect.poll(() => left.evaluate(async () => (await app).stored(['a', 'b']))).toEqual([]);
    expect(await server.run('{ documents(collection: "notes") { totalCount } }')).toEqual({
      documents: { totalCount: 0 },
    });
  }
});
