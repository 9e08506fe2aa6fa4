/** The pages Failures and API, and the names and widths of a table's columns. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { user } from '../../access/closed-site.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { bearer } from '../../server/identity/tokens.ts';
import { openServer } from '../../servers/tideline.ts';
import { eventually } from '../../servers/wait.ts';
import { faultsOf, openStage, type Stage } from './stage.ts';

let stage: Stage;
beforeAll(async () => {
  stage = await openStage({ COLLECTIONS: join(import.meta.dirname, 'requests-collections.ts') });
}, 120_000);
afterEach(() => stage.closePages());
afterAll(() => stage?.[Symbol.asyncDispose]());

const upsert = 'mutation ($c: String!, $d: [JSON!]!) { upsertMany(collection: $c, documents: $d) { __typename } }';
const poll = (read: () => Promise<unknown>) => expect.poll(read, { timeout: 20_000 });

describe('the page Failures', () => {
  it('finds a denial at the other replica by who, code and collection, and leads to its trial', async () => {
    const [bob, markup] = [await user('bob', 'tester'), await user('<b>eve</b>')];
    const remove = 'mutation Tidy { removeIssue(id: "issue-01") { ids } }';
    await stage.b.ask(remove, {}, bob);
    await stage.b.ask(remove, {}, bob);
    await stage.a.ask('mutation { upsertUser(user: { name: "Confidential" }) { __typename } }', {}, markup);
    await stage.a.ask('query Typo { issues { nodes { titel } } }', {}, bob);
    await stage.a.ask('{ __typename }', {}, bearer('wrong'));
    await eventually('a hears of b', () => stage.a.tideline.replica.status.peers.length === 1);

    const page = await stage.open('/failures');
    const rows = page.getByRole('main').getByRole('listitem');
    await poll(() => rows.count()).toBe(4);
    expect(await rows.allTextContents()).toEqual([
      expect.stringMatching(/^UNAUTHENTICATEDanonymous at 127\.0\.0\.1POST \/graphqlReplicaa/),
      expect.stringContaining('query Typo { issues }'),
      expect.stringMatching(/^FORBIDDEN<b>eve<\/b>.*May not create users: no rule allows it/),
      expect.stringMatching(/ReplicabTimes2.*May not remove issues\.access\.remove fails on .* role = 'OWNER'/),
    ]);
    expect(await page.content()).not.toMatch(/Confidential|issue-01/);
    expect(await faultsOf(page, 'failures')).toEqual([]);

    await page.getByLabel('Code').selectOption('FORBIDDEN');
    await poll(() => rows.count()).toBe(2);
    await page.getByLabel('Collection').selectOption('issues');
    await page.getByLabel('Who').selectOption('bob (tester)');
    await poll(() => rows.count()).toBe(1);
    await stage.b.ask(remove, {}, bob);
    await page.getByRole('button', { name: 'Refresh' }).click();
    await poll(() => rows.textContent()).toContain('Times3');

    await rows.getByRole('link', { name: 'View as' }).click();
    await page.getByText('20 documents that this user sees').waitFor();
    await page.goBack();
    await rows.getByRole('link', { name: 'Try it' }).click();
    await page.getByLabel('Document', { exact: true }).and(page.locator('input')).fill('issue-01');
    await page.getByRole('button', { name: 'Try it' }).press('Enter');
    await page.getByText('bob (tester) may not remove issues/issue-01').waitFor();
  });
});

describe('a table', () => {
  const cellsOf = (page: Page, id: string) => page.getByRole('row', { name: id }).getByRole('gridcell');

  it('shows the names of references and of their sets, live, and the id of a missing target', async () => {
    const airports = [{ _id: 'ord', code: 'ORD', 'Airport.Name': "O'Hare" }, { _id: 'nameless' }];
    await stage.run(upsert, { c: 'airports', d: airports });
    await stage.run(upsert, { c: 'routes', d: [{ _id: 'west', stops: ['gone', 'nameless', 'ord'] }] });
    const routes = await stage.open('/data/routes');
    const stops = cellsOf(routes, 'west').last();
    await poll(() => stops.textContent()).toBe(" gonenamelessO'Hare");
    expect(await stops.getByRole('img', { name: 'Missing' }).count()).toBe(1);
    expect(await faultsOf(routes, 'missing-reference')).toEqual([]);

    const page = await stage.open('/data/issues');
    const links = () => cellsOf(page, 'issue-01').getByRole('link').allTextContents();
    await poll(links).toEqual(['Acme', 'Bob']);
    expect(await faultsOf(page, 'references')).toEqual([]);
    await stage.run('mutation { updateUser(id: "bob", set: { name: "<i>Robert</i>" }) { __typename } }', {}, stage.b);
    await poll(links).toEqual(['Acme', '<i>Robert</i>']);
    await cellsOf(page, 'issue-01').getByRole('link', { name: 'Acme' }).click();
    await page.waitForURL(/workspaces\?document=acme$/);
  });

  it('gives a random id little room, and shows many columns of a wide collection', async () => {
    const strike = {
      ...{ 'Airport Name': 'BARKSDALE AIR FORCE BASE ARPT', 'Aircraft Make Model': 'T-38A' },
      ...{ 'Effect Amount of damage': 'None', 'Flight Date': '1990-01-08', 'Aircraft Airline Operator': 'MILITARY' },
      ...{ 'Origin State': 'Louisiana', 'Phase of flight': 'Climb', 'Wildlife Size': 'Large', 'Time of day': 'Day' },
      ...{ 'Wildlife Species': 'Turkey vulture', 'Cost Other': 0, 'Cost Repair': 0, 'Cost Total $': 0 },
    };
    await stage.run(upsert, { c: 'strikes', d: [strike, strike] });
    const page = await stage.open('/data/strikes');
    await page.getByText('MILITARY').first().waitFor();

    const boxes = await Promise.all((await page.getByRole('columnheader').all()).map((head) => head.boundingBox()));
    expect(boxes[0]?.width).toBeLessThan(90);
    expect(boxes.filter((box) => box !== null && box.x + box.width <= 1280).length).toBeGreaterThanOrEqual(8);
    const isCut = '[...document.querySelectorAll("th span")].some((name) => name.scrollHeight > name.clientHeight + 2)';
    expect(await page.evaluate(isCut)).toBe(false);
  });
});

describe('the page API', () => {
  it('has the operations of a collection in three forms', async () => {
    const page = await stage.open('/data/issues');
    await page.getByRole('link', { name: 'API of issues' }).click();
    const create = page.getByRole('region', { name: 'Create' });
    await poll(() => create.textContent()).toMatch(/createIssue\(issue: \$issue\).*"workspace": "(acme|globex)"/s);
    expect(await faultsOf(page, 'api')).toEqual([]);

    await page.getByRole('radiogroup').getByText('tideline/client').click();
    await create.getByText('await client.execute(document, variables)').waitFor();
    await page.getByRole('radiogroup').getByText('curl').click();
    await page.getByLabel('Collection').selectOption('users');
    await poll(() => create.textContent()).toMatch(/Bearer \$TOKEN.*createUser/s);
    expect(await faultsOf(page, 'api-curl')).toEqual([]);
  });

  it('leads to GraphiQL, which by itself opens on a collection that exists', async () => {
    await using folder = await temporaryFolder();
    const COLLECTIONS = join(folder.path, 'collections.ts');
    const secrets = "secrets: t.collection('Secret', { text: t.string() }, { api: false })";
    await writeFile(
      COLLECTIONS,
      `import * as t from 'tideline'; export default t.defineCollections({ ${secrets} }, { api: { generic: true } });`,
    );
    await using server = await openServer({ COLLECTIONS });
    await server.run(upsert, { c: 'bird "$&" strikes', d: [{ _id: 'gull' }] });
    async function resultAt(url: string, words: RegExp) {
      const page = await stage.visit(url);
      const result = page.getByLabel('Result Window').locator('.view-lines');
      await page.locator('.graphiql-query-editor .view-lines').waitFor();
      await result.waitFor();
      await page.getByRole('button', { name: /Execute query/ }).click();
      await poll(() => result.textContent()).toMatch(words);
      await page.close();
    }

    await resultAt(`${server.url}/graphql`, /"gull"/);
    const page = await stage.visit(`${server.url}/console/api?collection=secrets`);
    await page.getByText('Only the admin can send these operations').waitFor();
    const link = page.getByRole('region', { name: 'Create' }).getByRole('link', { name: 'Open in GraphiQL' });
    await resultAt((await link.getAttribute('href')) ?? '', /"_id":\s"example"/);
    await page.close();
  });
});
