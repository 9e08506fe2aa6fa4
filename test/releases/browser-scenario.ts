/** What two users do in one browser with the adapters of a release, and the stores that this leaves. */
import { existsSync } from 'node:fs';
import { cp, mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join, relative } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { openBrowser } from '../browser/browser.ts';
import { servePage } from '../browser/bundled-page.ts';
import { adminSecret, bearer, jwtSecret } from '../server/identity/tokens.ts';
import { startProxy } from '../servers/proxy.ts';
import { there } from '../servers/there.ts';
import type { Environment } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { root } from '../tidy/source-files.ts';
import { type App, appPage, openApp, type Row } from './browser-app.ts';
import type { Files, StoredProfile } from './fixtures.ts';
import type { Served } from './scenario.ts';

declare const app: App;

/** Each project has one member, so a write that is sent as the other user is refused. */
const definitions = `import { boolean, claim, collection, counter, defineCollections, mapOf, path, reference, signedIn, string } from 'tideline';

const member = path('members', claim('sub')).eq(true);
const only = (filter) => ({ access: { read: signedIn(filter), create: signedIn(filter), update: signedIn(filter), remove: signedIn(filter) } });
const inProject = { project: { is: member } };
const fields = { project: reference('projects'), title: string(), votes: counter() };

export default defineCollections({
  projects: collection('Project', { members: mapOf(boolean()) }, only(member)),
  tasks: collection('Task', fields, only(inProject)),
  notes: collection('Note', fields, only(inProject)),
  textUpdates: collection('TextUpdate', { text: reference('notes'), update: string() }, only({ text: { is: inProject } })),
});
`;

const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };

interface Running extends Served, AsyncDisposable {
  folderAfter(signal: NodeJS.Signals): Promise<Files>;
}

/** Not every release says when it has stored a write. The test of the profile shows whether it had. */
const stored = () => setTimeout(2_000);

/** @param release the folder in which it is installed */
export async function makeProfile(
  release: string,
  start: (environment: Environment) => Promise<Running>,
): Promise<StoredProfile> {
  const hasTexts = existsSync(join(release, 'clients/yjs/provider.ts'));
  const keepsRefusals = existsSync(join(release, 'clients/connection/status.ts'));
  await using served = await serveWith(release, hasTexts);
  await writeFile(join(release, 'browser.ts'), definitions);
  await using server = await start({ ...settings, COLLECTIONS: 'browser.ts', CORS_ORIGINS: served.url });
  await fill(server);
  await using link = await startProxy({ port: Number(new URL(server.url).port) });
  await using browser = await openBrowser();
  async function open(user: string) {
    link.heal();
    const page = await openApp(browser.context, served.url, `http://127.0.0.1:${link.port}`, user);
    const isLoaded = async () => (await app.tasks.all()).length > 0 && (await app.notes.all()).length > 0;
    await eventually('the rows are loaded', () => page.evaluate(isLoaded));
    await stored();
    return page;
  }

  const bob = await open('bob');
  link.cut();
  await loseAnswer(bob, server, () => app.notes.update('bob', { votes: 11 }));
  await bob.evaluate(() => app.tasks.update('bob', { votes: 11 }));
  await stored();
  await bob.close();

  const ann = await open('ann');
  await ann.evaluate(writeOnline, hasTexts);
  await stored();
  if (keepsRefusals) await eventually('all is answered', () => ann.evaluate(() => app.status().waiting === 0));
  link.cut();
  await loseAnswer(ann, server, () => app.tasks.update('counted', { votes: 11 }));
  await ann.evaluate(writeOffline, hasTexts);
  await stored();
  await ann.close();

  const stores = there((await browser.context.storageState({ indexedDB: true })).origins[0], 'the stores');
  const folder = await server.folderAfter('SIGTERM');
  return { hasTexts, keepsRefusals, stores, site: { madeAt: Date.now(), definitions, settings, folder, answers: [] } };
}

async function writeOnline(hasTexts: boolean): Promise<void> {
  for (const rows of [app.tasks, app.notes]) await rows.insert({ _id: 'refused', project: 'bob', title: 'intruding' });
  if (!hasTexts) return;
  app.type('kept', 'sent');
  app.type('bob', 'intruding');
}

async function writeOffline(hasTexts: boolean): Promise<void> {
  await app.notes.update('counted', { votes: 11 });
  await app.projects.insert({ _id: 'new', members: { ann: true } });
  for (const rows of [app.tasks, app.notes]) {
    await rows.insert({ _id: 'dependent', project: 'new', title: 'new', votes: 1 });
    await rows.insert({ _id: 'inserted', project: 'ann', title: 'new', votes: 1 });
    await rows.update('inserted', { votes: 3 });
    await rows.update('edited', { title: 'edited' });
    await rows.update('counted', { votes: 111 });
    await rows.remove('removed');
  }
  if (!hasTexts) return;
  app.type('kept', ', unsent');
  app.type('dependent', 'new');
}

/** Takes one push and the request for its stamp past the cut link, and drops the answer to the push. */
async function loseAnswer(page: Page, server: Served, write: () => Promise<void>): Promise<void> {
  let isApplied = false;
  await page.route(/\/(push|graphql)$/, async (route) => {
    const url = `${server.url}${new URL(route.request().url()).pathname}`;
    if (isApplied) return await route.abort();
    if (url.endsWith('/push')) isApplied = (await route.fetch({ url })).ok();
    else if (route.request().postData()?.includes('viewer'))
      return await route.fulfill({ response: await route.fetch({ url }) });
    await route.abort();
  });
  await page.evaluate(write);
  await eventually('the server has the increment', () => isApplied);
}

async function fill(server: Served): Promise<void> {
  async function upsert(collection: string, row: Row) {
    const query = `mutation ($row: JSON!) { upsert(collection: "${collection}", document: $row) { document { _id } } }`;
    const { errors } = await server.ask(query, { row }, bearer(adminSecret));
    if (errors.length > 0) throw new Error(JSON.stringify(errors));
  }
  for (const [project, ids] of Object.entries({ ann: ['kept', 'edited', 'counted', 'removed'], bob: ['bob'] })) {
    await upsert('projects', { _id: project, members: { [project]: true } });
    for (const collection of ['tasks', 'notes'])
      for (const _id of ids) await upsert(collection, { _id, project, title: 'stored', votes: 10 });
  }
}

/** In the release's folder, the page's imports lead to the release's adapters. */
async function serveWith(release: string, hasTexts: boolean) {
  await cp(join(root, appPage), join(release, appPage));
  for (const packages of ['clients/node_modules', 'test/clients/node_modules']) {
    await rm(join(release, packages), { force: true });
    await symlink(join(root, 'test/clients/node_modules'), join(release, packages));
  }
  if (!hasTexts) {
    const entry = join(release, 'clients/yjs/yjs.ts');
    await mkdir(dirname(entry), { recursive: true });
    await writeFile(entry, 'export class TidelineProvider {}');
  }
  return await servePage(relative(root, join(release, appPage)));
}
