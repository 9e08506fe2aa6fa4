/** The installed package under React Native's tools. docs/guide/clients-tested.md says what this proves. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { createApp, type App as Folder, installMilliseconds, run } from '../../../package/installed.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import { openServer } from '../../../servers/tideline.ts';
import { asAdmin, closedSite, upsert } from '../../adapters/members.ts';
import { drivers, newDatabase } from '../../outbox/sqlite-handles.ts';
import { linkTo } from '../site.ts';
import { type App, startApp } from './phone.ts';

const here = (path: string) => join(import.meta.dirname, path);
const textOf = (path: string) => readFileSync(here(path), 'utf8');

/** Hermes' packages have programs for macOS, and for Linux on x64. */
const programs = process.platform === 'darwin' ? 'osx-bin' : 'linux64-bin';

const tool = (name: string) => here(`../../react-native/node_modules/${name}`);

/** React Native's preset cannot compile graphql 17 without this plugin. */
const babelConfig = {
  presets: [tool('@react-native/babel-preset')],
  plugins: [tool('@babel/plugin-transform-export-namespace-from')],
};

let folder: Folder;
let bundle: string;
beforeAll(async () => {
  const files = {
    'app.js': textOf('../../react-native/app.js'),
    'platform.js': textOf('../../react-native/platform.js'),
    'babel.config.js': `module.exports = ${JSON.stringify(babelConfig)};`,
  };
  folder = await createApp({ ...files, 'package.json': '{}', 'no-module.js': 'export default null;' });
  await run(process.execPath, [here('../../react-native/bundle.js'), folder.path]);
  bundle = readFileSync(join(folder.path, 'bundle.js'), 'utf8');
}, installMilliseconds);
afterAll(() => folder?.[Symbol.asyncDispose]());

const jobs = '{ jobs(orderBy: { title: ASC }) { nodes { title tags visits } } }';
const work = `mutation {
  updateJob(id: "pump", increment: { visits: 1 }) { __typename }
  upsertJob(job: { title: "Valve ü", site: "https://example.com", tags: ["b", "a"] }) { __typename }
}`;
const before = { title: 'Pump水泵', tags: [], visits: 0 };
const after = {
  jobs: {
    nodes: [
      { ...before, visits: 1 },
      { title: 'Valve ü', tags: ['a', 'b'], visits: 0 },
    ],
  },
};

const fromDevice = (data: object) => ({ data, extensions: { source: 'device' } });
const ask = async (app: App, text: string, variables = {}) =>
  JSON.parse(await app.execute(text, JSON.stringify(variables)));

async function syncedApp() {
  const server = await openServer({ ...closedSite, COLLECTIONS: here('collections.ts') });
  const link = await linkTo(server);
  await upsert(server, 'jobs', { _id: 'pump', title: before.title });
  const [url, token] = [`http://127.0.0.1:${link.port}/graphql`, await tokenOf({ sub: 'zoë' })];
  const handle = drivers['expo-sqlite'](newDatabase());
  onTestFinished(async () => {
    for (const opened of [link, server]) await opened[Symbol.asyncDispose]();
  });
  const start = (isEncrypted = false) => {
    const app = startApp(bundle);
    app.open(url, token, handle, isEncrypted);
    onTestFinished(() => app.close().finally(app[Symbol.dispose]));
    return app;
  };
  const app = start();
  await app.synced();
  return { server, link, url, token, app, start };
}

async function compile(file: string): Promise<number> {
  const compiler = here(`../../react-native/node_modules/hermes-compiler/hermesc/${programs}/hermesc`);
  await run(compiler, ['-w', '-O0', '-emit-binary', '-out', `${file}.hbc`, file], { cwd: folder.path });
  return readFileSync(join(folder.path, `${file}.hbc`)).length;
}

it('compiles with the compiler of Hermes', async () => {
  expect(await compile('bundle.js')).toBeGreaterThan(0);
});

it('builds only regular expressions that Hermes takes, as its modules load', async () => {
  const noting = `var patterns = [];
    RegExp = new Proxy(RegExp, { construct: (Own, given) => patterns[patterns.push(new Own(...given)) - 1] });`;
  const ids = Array.from(bundle.matchAll(/^},(\d+),\[/gm), ([, id]) => id);
  const loading = `for (const id of [${ids}]) __r(id); app.patterns = () => patterns.join(';\\n');`;
  using app = startApp(`${bundle}\n${loading}`, noting);
  writeFileSync(join(folder.path, 'patterns.js'), Object(app).patterns());

  expect(Object(app).patterns()).toContain('Thai');
  expect(await compile('patterns.js')).toBeGreaterThan(0);
});

it('calls nothing that React Native lacks, also where no test leads', () => {
  const lacking = /(\.toSorted|[\w)]\.throwIfAborted|Object\.groupBy|Promise\.withResolvers|Array\.fromAsync)\(/;
  // graphql 17 makes this call only if `execute` gets an `abortSignal`, which the client never passes.
  const unreachable = 'externalAbortSignal.throwIfAborted();';
  const lines = bundle.split('\n').filter((line) => line.trim() !== unreachable);
  expect(lines.filter((line) => lacking.test(line))).toEqual([]);
});

it('syncs, writes offline, restarts and sends with only the globals of React Native', async () => {
  const { server, link, app, start } = await syncedApp();

  link.cut();
  expect((await ask(app, work)).errors).toBeUndefined();
  await app.close();
  const restarted = start();
  let shown: unknown;
  restarted.watchInApollo('{ job(id: "pump") { visits } }', (data) => {
    shown = JSON.parse(data)?.job.visits;
  });
  expect([await ask(restarted, jobs), restarted.waiting(), restarted.hook()]).toEqual([
    fromDevice(after),
    1,
    'function',
  ]);
  link.heal();
  await restarted.synced();

  expect(await asAdmin(server, jobs)).toEqual(after);
  await asAdmin(server, 'mutation { updateJob(id: "pump", increment: { visits: 1 }) { __typename } }');
  await expect.poll(() => shown).toBe(2);
});

it('pages and searches on the device, and finds the routes beside the endpoint', async () => {
  const { app } = await syncedApp();
  await ask(app, work);
  const page =
    'query ($after: String) { jobs(orderBy: { title: ASC }, first: 1, after: $after) { nodes { title } pageInfo { endCursor } } }';

  const second = await ask(app, page, { after: (await ask(app, page)).data.jobs.pageInfo.endCursor });

  expect(second).toMatchObject(fromDevice({ jobs: { nodes: [{ title: 'Valve ü' }] } }));
  for (const [search, source] of Object.entries({ pump: 'device', 水泵: 'server' }))
    expect(await ask(app, `{ jobs(search: "${search}") { totalCount } }`)).toMatchObject({
      data: { jobs: { totalCount: 1 } },
      extensions: { source },
    });
  expect(JSON.parse(await app.post('api/v1/replication/jobs/pull')).documents).toHaveLength(1);
});

it.each([false, true])('attaches bytes offline, and fetches them again (encrypted: %s)', async (isEncrypted) => {
  const { server, link, app, start } = await syncedApp();
  const bytes = [0, 255, 128, 10];

  link.cut();
  const id = await app.addFile(JSON.stringify(bytes), 'Maße.bin');
  await ask(app, `mutation { updateJob(id: "pump", set: { plan: "${id}" }) { __typename } }`);
  await app.close();
  link.heal();
  const restarted = start(isEncrypted);
  await restarted.synced();

  expect(await asAdmin(server, '{ job(id: "pump") { plan { filename base64 } } }')).toEqual({
    job: { plan: { filename: 'Maße.bin', base64: Buffer.from(bytes).toString('base64') } },
  });
  expect(JSON.parse(await restarted.fetchAgain(id))).toEqual(bytes);
});

it('makes other ids on each device with SQLite, even if Math.random and the clocks are the same', () => {
  const idOf = (hasSqlite: boolean) => {
    using app = startApp(bundle, 'Math.random = Date.now = performance.now = () => 0.5');
    if (hasSqlite) app.sqliteStorage(drivers['op-sqlite'](newDatabase()));
    return app.newId();
  };
  expect(idOf(false)).toBe(idOf(false));
  expect(idOf(true)).not.toBe(idOf(true));
  expect(idOf(true)).toMatch(/^[0-9a-f]{32}$/);
});

it.each([false, true])(
  'answers a mutation and a query offline in Hermes itself (encrypted: %s)',
  async (isEncrypted) => {
    const { url, token, app } = await syncedApp();
    await app.close();
    const [opening, mutation, query] = [[url, token, await app.entries(), isEncrypted], work, jobs].map((one) =>
      JSON.stringify(one),
    );
    const steps = `app.openWith(...${opening}).then(() => app.execute(${mutation})).then(() => app.execute(${query}))
    .then(print, (error) => print(error.stack));`;
    writeFileSync(
      join(folder.path, 'hermes.js'),
      [textOf('../../react-native/old-hermes.js'), bundle, steps].join('\n'),
    );

    const hermes = here(`../../react-native/node_modules/hermes-engine-cli/${programs}/hermes`);
    const { stdout } = await run(hermes, ['-w', '-O0', 'hermes.js'], { cwd: folder.path });

    expect(stdout.trim()).toBe(JSON.stringify(fromDevice(after)));
  },
);
