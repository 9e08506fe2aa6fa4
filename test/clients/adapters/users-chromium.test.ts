/** Both offline adapters in a real browser that two users share. */
import { expect, it } from 'vitest';
import { navigateBy, openBrowser } from '../../browser/browser.ts';
import { servePage } from '../../browser/bundled-page.ts';
import { startProxy } from '../../servers/proxy.ts';
import { openServer } from '../../servers/tideline.ts';
import { addMember, closedSite, type Member, notesOf, upsert } from './members.ts';
import type { App } from './users-page.ts';

declare const app: App;

/** All values in the page's IndexedDB. It runs in the page. */
async function storedText(): Promise<string> {
  const resultOf = <Result>(request: IDBRequest<Result>) =>
    new Promise<Result>((resolve, reject) => {
      request.onsuccess = () => resolve(request.result);
      request.onerror = () => reject(request.error);
    });
  const values: unknown[] = [];
  for (const { name = '' } of await indexedDB.databases()) {
    const database = await resultOf(indexedDB.open(name));
    for (const store of database.objectStoreNames)
      values.push(await resultOf(database.transaction(store).objectStore(store).getAll()));
    database.close();
  }
  return JSON.stringify(values);
}

it('keeps offline writes through an expired token, another user and a reload, and refuses bad ones alone', async () => {
  await using served = await servePage('test/clients/adapters/users-page.ts');
  await using server = await openServer({ ...closedSite, CORS_ORIGINS: served.url });
  await using proxy = await startProxy({ port: Number(new URL(server.url).port) });
  await using browser = await openBrowser();
  const [ann, bob] = [await addMember(server, 'ann'), await addMember(server, 'bob')];
  for (const { name } of [ann, bob]) await upsert(server, 'notes', { _id: name, project: name });
  const page = await browser.context.newPage();
  await page.goto(`${served.url}/?server=http://127.0.0.1:${proxy.port}/graphql`);
  const setToken = (token: string) => page.evaluate((token) => localStorage.setItem('token', token), token);
  const open = ({ name }: Member) => page.evaluate((name) => app.open(name), name);
  const shows = (...ids: readonly string[][]) => expect.poll(() => page.evaluate(() => app.shown())).toEqual(ids);
  const reports = (code: string) =>
    expect
      .poll(() => page.evaluate(() => dispatchEvent(new Event('online')) && app.reports()))
      .toEqual(expect.arrayContaining([`TanStack DB ${code}`, `RxDB ${code}`]));
  const hasRowOfAnn = async () => (await page.evaluate(storedText)).includes(`_id":"${ann.name}"`);

  await setToken(ann.token);
  await open(ann);
  await shows([ann.name], [ann.name]);
  await expect.poll(hasRowOfAnn).toBe(true);
  proxy.cut();
  await setToken(ann.expired);
  await page.evaluate(async () => {
    await app.write('NO_STOCK');
    await app.write('large', { n: [2n ** 62n], day: new Date(0) });
  });
  proxy.heal();
  await reports('UNAUTHENTICATED');

  await setToken(bob.token);
  await open(bob);
  await shows([bob.name], [bob.name]);
  await page.evaluate(async () => {
    await app.write('set', { s: new Set() });
    await app.write('by bob');
  });
  await reports('BAD_USER_INPUT');
  const ofBob = ['RxDB by bob', 'TanStack DB by bob', bob.name];
  await shows(ofBob, ofBob);
  await expect.poll(hasRowOfAnn).toBe(false);

  proxy.cut();
  await page.reload();
  await setToken(ann.token);
  await open(ann);
  await shows(['TanStack DB NO_STOCK', 'TanStack DB large'], ['RxDB NO_STOCK', 'RxDB large']);
  proxy.heal();
  await reports('NO_STOCK');
  const ofAnn = ['RxDB large', 'TanStack DB large', ann.name];
  await shows(ofAnn, ofAnn);
  const large = { tags: { n: [{ $int64: String(2n ** 62n) }], day: '1970-01-01T00:00:00.000Z' } };
  await expect.poll(() => notesOf(server, ann)).toMatchObject([large, large, { _id: ann.name }]);

  proxy.cut();
  const last = ['x', 'y', 'z'];
  await navigateBy(page, () => page.evaluate((texts) => app.writeAndLeave(texts), last));
  await open(ann);
  await shows([...ofAnn, ...last], ofAnn);
  const more = ['z1', 'z2', 'z3', 'z4', 'z5'];
  await navigateBy(page, () => page.evaluate((texts) => app.writeAndCleanUp(texts), more));
  await open(ann);
  await shows([...ofAnn, ...last, ...more], ofAnn);
});
