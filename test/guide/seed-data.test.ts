/** The files and commands of docs/guide/seed-data.md, as a reader runs them. */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { createClient, memoryStorage } from '../../clients/client/client.ts';
import { adminSecret, bearer, jwtSecret } from '../server/identity/tokens.ts';
import { fromSource } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { openServer, type TestServer } from '../servers/tideline.ts';
import { blockOf, readPage, withAddress } from './pages.ts';
import { recipeFolder } from './recipe-app.ts';

const run = promisify(execFile);
const page = 'docs/guide/seed-data.md';
const query = '{ tasks(orderBy: { title: ASC }) { nodes { title project { name } } } }';
const seeded = { tasks: { nodes: [{ title: 'Dig', project: { name: 'Garden' } }] } };

async function openApp() {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const cwd = await recipeFolder({
    'collections.ts': blockOf(page, 'ts', 'collections').text,
    'seed.graphql': blockOf(page, 'graphql').text,
    'seed.ts': withAddress(blockOf(page, 'ts').text, url),
    'seeded-site.ts': blockOf(page, 'ts', 'test').text,
  });
  const settings = { PORT: String(port), COLLECTIONS: join(cwd, 'collections.ts'), DATA_DIR: join(cwd, 'data') };
  const [, flags = ''] = /`node (.+?)`/.exec(readPage(page)) ?? [];
  return {
    cwd,
    url,
    start: (more = {}) => openServer({ ...settings, ...more }),
    seed: () => run(process.execPath, flags.split(' '), { cwd, env: {} }),
    reset: () => run('bash', ['-euc', blockOf(page, 'sh').text], { cwd }),
  };
}

const edit = (server: TestServer) =>
  server.run('mutation { updateTask(id: "dig", set: { title: "Dig deep" }) { __typename } }');

it('a second seed keeps an edit, and brings back a removed document', async () => {
  const app = await openApp();
  await using server = await app.start();
  await app.seed();
  expect(await server.run(query)).toEqual(seeded);

  await edit(server);
  await app.seed();
  expect(await server.run(query)).toMatchObject({ tasks: { nodes: [{ title: 'Dig deep' }] } });

  await server.run('mutation { removeTask(id: "dig") { __typename } }');
  await app.seed();
  expect(await server.run(query)).toEqual(seeded);
});

it('with a sign-in, the seed fails until .env.local has the admin secret', async () => {
  const app = await openApp();
  await using server = await app.start({ JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret });
  await expect(app.seed()).rejects.toMatchObject({ code: 1, stderr: expect.stringMatching(/Error: .*(sign|may not)/) });

  await writeFile(join(app.cwd, '.env.local'), `ADMIN_SECRET=${adminSecret}\n`);
  await app.seed();

  expect((await server.ask(query, {}, bearer(adminSecret))).data).toEqual(seeded);
});

it.each([
  { browser: 'cleared', titles: ['Dig'] },
  { browser: 'not cleared', titles: ['Dig', 'Unsent'] },
])('after a reset, the server and a browser that is $browser have $titles', async ({ browser, titles }) => {
  const app = await openApp();
  const storage = memoryStorage();
  const before = createClient({ url: `${app.url}/graphql`, autoSync: true, storage });
  onTestFinished(() => before.close());
  {
    await using server = await app.start();
    await app.seed();
    await edit(server);
    await before.preload(query);
  }
  await before.execute('mutation { createTask(task: { title: "Unsent" }) { __typename } }');
  await before.close();

  await app.reset();
  await using server = await app.start();
  await app.seed();
  const after = createClient({
    url: `${app.url}/graphql`,
    autoSync: true,
    storage: browser === 'cleared' ? memoryStorage() : storage,
  });
  onTestFinished(() => after.close());
  await after.synced();

  const expected = { tasks: { nodes: titles.map((title) => ({ title })) } };
  expect(await server.run(query)).toMatchObject(expected);
  expect((await after.execute(query)).data).toMatchObject(expected);
});

it('each seeded test site has the sample, whatever an earlier one has changed', async () => {
  const { cwd } = await openApp();
  const script = `import { seededSite } from './seeded-site.ts';
    for (const round of [1, 2]) {
      const site = await seededSite();
      console.log(JSON.stringify((await site.admin.execute('${query}')).data));
      await site.admin.execute('mutation { updateTask(id: "dig", set: { title: "Rest" }) { __typename } }');
      await site.close();
    }`;
  await writeFile(join(cwd, 'try.ts'), script);

  const { stdout } = await run(process.execPath, [fromSource, 'try.ts'], { cwd, env: {} });

  expect(stdout).toBe(`${JSON.stringify(seeded)}\n`.repeat(2));
});
