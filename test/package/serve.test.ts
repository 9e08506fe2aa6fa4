/** The command of the installed package in an empty folder, on each version of Node that it supports. */
import { existsSync } from 'node:fs';
import { readdir, readFile, realpath, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { createClient } from 'graphql-ws';
import { beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { resumablePath } from '../../uploads/records/attachments.ts';
import { type Child, startChild } from '../servers/child.ts';
import { eventually } from '../servers/wait.ts';
import { root } from '../tidy/source-files.ts';
import { cloneInto, createApp, emptyFolder, installed, installMilliseconds, npmInstall, run } from './installed.ts';

beforeAll(installed, installMilliseconds);

/** Starts a server on a free port, writes a document, and waits for the event that shows it. */
async function seeLiveEvent(node: string, folder: string): Promise<void> {
  // Nothing but the data folder may be needed: containers run with a read-only file system.
  const env = { PATH: process.env.PATH, PORT: '0', LOG_LEVEL: 'warn', TMPDIR: join(folder, 'missing') };
  await using server = startChild(node, [join(folder, 'node_modules/.bin/tideline')], { cwd: folder, env });
  const url = await addressOf(server);
  await eventually('the server is ready', async () => (await fetch(new URL('/health/ready', url))).ok);
  const client = createClient({ url: url.replace('http', 'ws'), webSocketImpl: WebSocket });
  const events = client.iterate({ query: 'subscription { documents(collection: "notes") { nodes { _id } } }' });
  expect(await events.next()).toMatchObject({ value: { data: { documents: { nodes: [] } } } });
  const query = 'mutation { upsert(collection: "notes", document: { _id: "milk" }) { document { _id } } }';
  const headers = { 'content-type': 'application/json' };
  await fetch(url, { method: 'POST', headers, body: JSON.stringify({ query }) });
  expect(await events.next()).toMatchObject({ value: { data: { documents: { nodes: [{ _id: 'milk' }] } } } });
  await client.dispose();
  await server.end('SIGTERM');
  expect(server.process.exitCode, server.lastWords).toBe(0);
}

async function addressOf(server: Child): Promise<string> {
  await server.said('/graphql\n');
  return /http:\S+\/graphql/.exec(server.lastWords)?.[0] ?? '';
}

it('The help lists the commands, and names a guide that is in the package', async () => {
  await using app = await createApp();
  const { stdout } = await run(process.execPath, ['node_modules/.bin/tideline', '--help'], { cwd: app.path });
  expect(stdout).toMatch(/^ {2}import .*$/m);
  const [contents = ''] = /node_modules\/\S+\/docs\/README\.md/.exec(stdout) ?? [];
  expect(await readFile(join(app.path, contents), 'utf8')).toContain('(guide/configuration.md)');
});

it('The shops example starts from the package, and serves the client that its tills import', async () => {
  await using app = await createApp();
  const options = { cwd: app.path, env: { PATH: process.env.PATH, PORT: '0' } };
  const shops = startChild(process.execPath, ['node_modules/tideline/examples/shops/start.js'], options);
  // As by Ctrl-C, so that it ends its servers.
  onTestFinished(() => shops.end('SIGINT'));
  await shops.said('The shops are open');
  const [, panelUrl] = /open at (\S+)/.exec(shops.lastWords) ?? [];

  const { tillUrl, link } = await (await fetch(`${panelUrl}/state`)).json();

  expect(link).toMatchObject({ backlog: 0 });
  expect(await (await fetch(`${tillUrl}/tideline-client.js`)).text()).toContain(' as createClient');
});

it('The package serves its console, whose libraries it does not install', async () => {
  await using app = await createApp();
  const options = { cwd: app.path, env: { PATH: process.env.PATH, PORT: '0' } };
  await using server = startChild(process.execPath, ['node_modules/.bin/tideline'], options);
  await server.said('/console\n');
  const [url = ''] = /http:\S+\/console/.exec(server.lastWords) ?? [];

  const [, script = ''] = /<script .*src="(.+?)"/.exec(await (await fetch(url)).text()) ?? [];

  expect(await (await fetch(new URL(script, url))).text()).toContain('Sign in to Tideline');
  expect(await readdir(join(app.path, 'node_modules/tideline/console'))).toEqual(['dist']);
  expect(await readdir(join(app.path, 'node_modules'))).not.toContain('react');
});

it('The package serves GraphiQL and resumes an upload, with libraries that it contains and credits', async () => {
  await using app = await createApp();
  const options = { cwd: app.path, env: { PATH: process.env.PATH, PORT: '0' } };
  await using server = startChild(process.execPath, ['node_modules/.bin/tideline'], options);
  const url = await addressOf(server);
  await eventually('the server is ready', async () => (await fetch(new URL('/health/ready', url))).ok);
  const tus = { 'tus-resumable': '1.0.0', 'content-type': 'application/offset+octet-stream' };

  const page = await (await fetch(url, { headers: { accept: 'text/html' } })).text();
  const begun = await fetch(new URL(resumablePath, url), {
    method: 'POST',
    headers: { ...tus, 'upload-length': '8' },
    body: 'tide',
  });
  const upload = new URL(begun.headers.get('location') ?? '', url);
  await fetch(upload, { method: 'PATCH', headers: { ...tus, 'upload-offset': '4' }, body: 'line' });

  expect(page.includes('graphiql-container')).toBe(true);
  expect(await (await fetch(upload)).text()).toContain('"size":8');
  const licences = await readFile(join(app.path, 'node_modules/tideline/dist/THIRD-PARTY-LICENSES.txt'), 'utf8');
  for (const name of [
    '@tus/server',
    '@aws-sdk/client-s3',
    '@graphql-yoga/render-graphiql',
    '@opentelemetry/sdk-trace',
    'read-excel-file',
  ]) {
    expect(licences).toContain(name);
    expect(existsSync(join(app.path, 'node_modules', name))).toBe(false);
  }
});

/** Commits the working tree as it is now to a new repository. */
async function commitCopy(folder: string): Promise<void> {
  await cloneInto(folder);
  // The build needs a few types of these many packages. It still installs those of the console, by the same script.
  const libraries = 'test/clients/node_modules';
  await symlink(await realpath(join(root, libraries)), join(folder, libraries));
  const commit = [
    '-c',
    'user.name=test',
    '-c',
    'user.email=test@example.com',
    'commit',
    '--no-gpg-sign',
    '-qm',
    'Copy',
  ];
  for (const args of [['init', '-q'], ['add', '--force', '.'], commit]) await run('git', args, { cwd: folder });
}

/** Without the hashes in the names of the console's files, which differ between builds with linked packages. */
async function filesIn(modules: string): Promise<readonly string[]> {
  const paths = await readdir(join(modules, 'tideline'), { recursive: true });
  return paths.map((path) => path.replace(/^(console\/dist\/assets\/.+)-[\w-]{8}\./, '$1.')).sort();
}

it('An installation from Git has the files of one from the tarball, and serves live events', {
  timeout: 2 * installMilliseconds,
}, async () => {
  await using repository = await emptyFolder();
  await commitCopy(repository.path);
  await using app = await emptyFolder();

  await npmInstall(app.path, `git+${pathToFileURL(repository.path)}`);

  expect(await filesIn(join(app.path, 'node_modules'))).toEqual(await filesIn((await installed()).modules));
  await seeLiveEvent(process.execPath, app.path);
});

it('The package from the tarball serves live events, and writes only into its data folder', async () => {
  await using app = await createApp();
  await seeLiveEvent(process.execPath, app.path);
  expect(await readdir(app.path)).toEqual(['data', 'node_modules']);
});
