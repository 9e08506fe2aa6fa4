/** `tideline dev` with a page, types, env files and a sign-in. One run of the command serves the first group. */
import { execFileSync } from 'node:child_process';
import { readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parseEnv } from 'node:util';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { withEnvFiles } from '../../server/config/env-files.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { bearer } from '../server/identity/tokens.ts';
import { type Child, startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { clientOf, urlOf } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';

const within = { timeout: 60_000 };
const cli = join(root, 'scripts/cli.js');

const definitions = (fields: string, options = '') => `import * as t from 'tideline';
// notes: a comment with the names, such as owner: nobody
export default t.defineCollections({
  notes: t.collection('Note', {
    ${fields}
  }),
}, { ${options} });`;

const config = (line = '') => `import { defineServer } from 'tideline/server';
import { greet } from './greeting.js';
${line}
export default defineServer({ authenticate: () => undefined, routes: { '/hello': greet } });`;

const greeting = (word: string) =>
  `export const greet = () => new Response(\`${word} \${process.env.WHO} at \${process.env.PUBLIC_URL}\`);`;

/** Its own child has the port, as with Next.js. Each answer has the process's id, which tells of a restart. */
const page = `const { fork } = require('node:child_process');
const [port, isChild] = process.argv.slice(2);
const answer = (_, response) => response.end(JSON.stringify([process.pid, process.env.TIDELINE_URL]));
if (isChild) require('node:http').createServer(answer).listen(port, '127.0.0.1', () => console.log('the page listens'));
else fork(__filename, [port, 'child']);`;

const textAt = (url: string) =>
  fetch(url).then(
    (response) => response.text(),
    () => 'down',
  );

async function writeFiles(folder: string, files: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
}

describe('an app with a page', { timeout: 120_000 }, () => {
  let folder: Awaited<ReturnType<typeof temporaryFolder>>;
  let dev: Child;
  let url: string;
  let pageUrl: string;
  let firstPage: string;
  let output = '';
  const read = (name: string) => readFile(join(folder.path, name), 'utf8').catch(() => '');
  const secrets = async () => new Map(Object.entries(parseEnv(await read('.env.local'))));

  /** @returns what the command has printed about this save */
  async function save(files: Readonly<Record<string, string>>): Promise<string> {
    const from = output.length;
    await writeFiles(folder.path, files);
    await expect
      .poll(() => output.slice(from), within)
      .toMatch(/dev: the server (restarted|keeps running|starts once)/);
    return output.slice(from);
  }

  beforeAll(async () => {
    folder = await temporaryFolder();
    const pagePort = await freePort();
    pageUrl = `http://127.0.0.1:${pagePort}`;
    await writeFiles(folder.path, {
      'package.json': '{ "dependencies": { "better-auth": "1" } }',
      'collections.ts': definitions('title: t.string(),'),
      'tideline.config.ts': config(),
      'greeting.ts': greeting('Hello'),
      'page.cjs': page,
      'types.cjs': "require('node:fs').copyFileSync('generated/schema.graphql', 'types.txt');",
      '.env': `PORT=${await freePort()}\nWHO=nobody`,
      '.env.local': 'WHO=Ann',
    });
    const ofPage = ['--page', `node page.cjs ${pagePort}`, '--page-url', pageUrl];
    const ofTypes = ['--schema-file', 'generated/schema.graphql', '--types', 'node types.cjs'];
    const args = [cli, 'dev', ...ofPage, ...ofTypes, '--secret', 'OWN_SECRET'];
    dev = startChild(process.execPath, args, { cwd: folder.path, env: {} });
    for (const stream of [dev.process.stdout, dev.process.stderr])
      stream?.on('data', (chunk) => {
        output += chunk;
      });
    url = await urlOf(dev);
    await dev.said('the page listens');
    firstPage = await textAt(pageUrl);
  }, 120_000);
  afterAll(async () => {
    await dev?.end('SIGTERM');
    await folder?.[Symbol.asyncDispose]();
  });

  it('starts with the env files, stored secrets, the address of the page, and GraphiQL', async () => {
    expect(output).toMatch(/^dev: starting\n/);
    expect(firstPage).toContain(url);
    expect(output).toContain(`Your app is at ${pageUrl}\nGraphiQL is at ${url}/graphql\n`);
    expect(await read('.env')).toContain(`PORT=${new URL(url).port}`);
    expect(await textAt(`${url}/hello`)).toBe(`Hello Ann at ${pageUrl}`);
    expect([...(await secrets()).keys()].sort()).toEqual(['ADMIN_SECRET', 'BETTER_AUTH_SECRET', 'OWN_SECRET', 'WHO']);
    await expect.poll(() => read('types.txt'), within).toContain('title: String');
    expect(output).not.toContain('restarted');
  });

  it('prints a link to the console with a ticket, which only its own page can trade for the secret', async () => {
    const secret = (await secrets()).get('ADMIN_SECRET');
    const [, ticket] = /^The console is at \S+\/console#ticket=(\w+)$/m.exec(output) ?? [];
    const trade = (body: object, headers = {}) =>
      fetch(`${url}/dev/sign-in`, { method: 'POST', headers, body: JSON.stringify(body) });

    expect(output).not.toContain(secret);
    expect(await (await trade({ ticket }, { origin: url })).json()).toEqual({ secret });
    expect((await trade({ ticket: 'other' })).status).toBe(403);
    expect((await trade({})).status).toBe(403);
    expect((await trade({ ticket }, { origin: pageUrl })).status).toBe(403);
    expect((await trade({ ticket }, { 'x-forwarded-for': '192.0.2.1' })).status).toBe(403);
  });

  it('renews the API and the types at a save, and suggests `was` for a likely rename', async () => {
    const said = await save({ 'collections.ts': definitions('label: t.string(), size: t.int(),') });

    expect(said).toMatch(/- Note\.title: String\n\+ Note\.label: String\n\+ Note\.size: Int\n {2}and \d+ more\n/);
    expect(said).toContain("If notes.label is the new name of title, give it the option was: 'title'.");
    const admin = bearer(String((await secrets()).get('ADMIN_SECRET')));
    expect((await clientOf(url).ask('{ notes { nodes { size } } }', {}, admin)).errors).toEqual([]);
    await expect.poll(() => read('types.txt'), within).toContain('size: Int');
  });

  it('follows what tideline.config.ts imports, and the env files', async () => {
    await save({ 'greeting.ts': greeting('Hi') });
    expect(await textAt(`${url}/hello`)).toMatch(/^Hi Ann/);
    await save({ '.env.local': (await read('.env.local')).replace('Ann', 'Bob') });
    expect(await textAt(`${url}/hello`)).toMatch(/^Hi Bob/);
  });

  const failingPlugin = "plugins: [{ onPluginInit() { throw new Error('no start'); } }]";
  it.each([
    ['a syntax error', 'collections.ts', definitions('size: t.int(,'), /collections\.ts:5\b/],
    [
      'a bad reference',
      'collections.ts',
      definitions("\nowner: t.reference('note'),"),
      /note: .*\(collections\.ts:6\)/,
    ],
    ['a refused start', 'collections.ts', definitions('a: t.int()', failingPlugin), /no start.*\(collections\.ts:7\)/],
    ['a thrown error', 'tideline.config.ts', config("throw new Error('no');"), /no \(tideline\.config\.ts:3\)/],
    ['a wrong option', 'tideline.config.ts', config().replace('routes', 'route'), /\(tideline\.config\.ts:4\)/],
    ['a wrong setting', '.env', 'PORT=many', /PORT: give a port/],
  ])('names the place of %s, and serves the former API', async (_, name, text, place) => {
    const former = await read(name);
    const types = await read('generated/schema.graphql');

    const said = await save({ [name]: text });

    expect(said).toMatch(place);
    expect(said).toContain('the server keeps running unchanged');
    expect(await textAt(`${url}/hello`)).toMatch(/^Hi Bob/);
    expect((await clientOf(url).ask('{ __type(name: "Note") { fields { name } } }')).data).toMatchObject({
      __type: { fields: expect.arrayContaining([{ name: 'label' }]) },
    });
    expect(await read('generated/schema.graphql')).toBe(types);
    expect(await save({ [name]: former })).toContain('restarted');
  });

  it('notices a missing import when it is created, and a save after code that never finishes loading', async () => {
    expect(await save({ 'tideline.config.ts': config("import './later.ts';") })).toContain('later.ts');
    await writeFiles(folder.path, { 'later.ts': "console.log('looping'); for (;;);" });
    await dev.said('looping');
    expect(await save({ 'later.ts': '' })).toContain('restarted');
  });

  it('has left the page running, and ends it together with the server, which shuts down gracefully', async () => {
    await save({ 'collections.ts': definitions('a: t.int()', "plugins: [{ onDispose: () => console.log('bye') }]") });
    expect(await textAt(pageUrl)).toBe(firstPage);

    await dev.end('SIGTERM');

    expect(dev.process.exitCode).toBe(0);
    expect(output).toContain('bye');
    expect([await textAt(pageUrl), await textAt(url)]).toEqual(['down', 'down']);
  });
});

describe('an open app', { timeout: 120_000 }, () => {
  const openConfig = "import { defineServer } from 'tideline/server'; export default defineServer({});";

  it('gets no secret and no PUBLIC_URL, and leaves no process behind if the command is killed', async () => {
    await using folder = await temporaryFolder();
    await writeFiles(folder.path, { 'tideline.config.ts': openConfig, 'page.cjs': page });
    const pagePort = await freePort();
    const pageUrl = `http://127.0.0.1:${pagePort}`;
    const args = [cli, 'dev', '--page', `node page.cjs ${pagePort}`, '--page-url', pageUrl];
    await using dev = startChild(process.execPath, args, {
      cwd: folder.path,
      env: { PORT: '0' },
    });
    const url = await urlOf(dev);
    await dev.said('the page listens');
    expect(await textAt(pageUrl)).toContain(url);

    await dev.said('Web pages on any port of this machine may use it');
    await expect(stat(join(folder.path, '.env.local'))).rejects.toMatchObject({ code: 'ENOENT' });
    await dev.end('SIGKILL');
    await expect.poll(async () => [await textAt(pageUrl), await textAt(url)], within).toEqual(['down', 'down']);
  });

  it('is open again after its developer has tried a key', async () => {
    await using folder = await temporaryFolder();
    const local = join(folder.path, '.env.local');
    await writeFiles(folder.path, { 'tideline.config.ts': openConfig, '.env.local': 'WHO=Ann\n' });
    const start = (env: object) =>
      startChild(process.execPath, [cli, 'dev'], { cwd: folder.path, env: { PORT: '0', ...env } });
    await using withKey = start({ JWT_SECRET: 'k'.repeat(32) });
    await urlOf(withKey);
    await withKey.end('SIGTERM');
    expect(await readFile(local, 'utf8')).toContain('ADMIN_SECRET=');

    await using open = start({});
    const write = 'mutation { upsert(collection: "notes", document: { _id: "a" }) { __typename } }';

    expect((await clientOf(await urlOf(open)).ask(write)).errors).toEqual([]);
    expect(await readFile(local, 'utf8')).toBe('WHO=Ann\n');
  });

  it('ends with the exit code of a page that ends', async () => {
    await using folder = await temporaryFolder();
    await using dev = startChild(process.execPath, [cli, 'dev', '--page', 'exit 7'], {
      cwd: folder.path,
      env: { PORT: '0' },
    });

    await dev.said('"exit 7" ended with exit code 7');
    await expect.poll(() => dev.process.exitCode, within).toBe(7);
  });
});

describe('env files', { timeout: 120_000 }, () => {
  const showing = `console.error('read', process.env.A, process.env.B, process.env.C); ${definitions('a: t.int()')}`;
  const files = {
    'tideline.config.ts': "import { defineServer } from 'tideline/server'; export default defineServer({});",
    'collections.ts': showing,
    '.env': 'A=env\nB=env\nC=env\nPORT=0',
    '.env.local': 'B=local\nC=local',
    'production.env': 'A=production\nPORT=0',
  };

  it('are read by the commands and the server, also without tideline.config.ts', async () => {
    await using folder = await temporaryFolder();
    await writeFiles(folder.path, files);
    async function expectToSay(args: readonly string[], text: string): Promise<void> {
      await using child = startChild(process.execPath, args, { cwd: folder.path, env: { C: 'real' } });
      await child.said(text);
    }

    await expectToSay([cli, 'print-schema'], 'read env local real');
    await expectToSay([join(root, 'dist/server/main.js')], 'read env local real');
    await expectToSay([cli, '--dotenv', 'production.env'], 'read production undefined real');
    await expectToSay([cli, 'print-schema', '--dotenv=production.env'], 'read production undefined real');
    await expectToSay([cli, 'print-schema', '--dotenv', 'other.env'], '--dotenv: there is no file');
    await rm(join(folder.path, 'tideline.config.ts'));
    await expectToSay([cli, 'print-schema'], 'read env local real');
    await writeFiles(folder.path, { '.env': 'PORT=1#2' });
    await expectToSay([cli, 'print-schema'], 'PORT: line 1 of .env has a #, which begins a comment');
  });
});

it("--schema-file leaves the file of the app's own typeDefs unchanged, and a save of it restarts", {
  timeout: 120_000,
}, async () => {
  await using folder = await temporaryFolder();
  const sdl = '# A comment of the app\nextend type Query { hi: String }\n';
  const ownSchema = "typeDefs: readFileSync('schema.graphql', 'utf8'), resolvers: { Query: { hi: () => 'hi' } }";
  await writeFiles(folder.path, {
    'schema.graphql': sdl,
    'collections.ts': `import { readFileSync } from 'node:fs';\n${definitions('title: t.string(),', ownSchema)}`,
  });
  const env = { PORT: String(await freePort()) };
  const dev = startChild(process.execPath, [cli, 'dev', '--schema-file', 'schema.graphql'], { cwd: folder.path, env });
  await using _ = { [Symbol.asyncDispose]: () => dev.end('SIGTERM') };

  await dev.said('schema.graphql holds your typeDefs');

  expect(await readFile(join(folder.path, 'schema.graphql'), 'utf8')).toBe(sdl);
  await writeFiles(folder.path, { 'schema.graphql': sdl.replace('hi: String', 'hi: String!') });
  await dev.said('the server restarted');
});

it('a new secret can be read from a file that was in UTF-16', async () => {
  await using folder = await temporaryFolder();
  await writeFiles(folder.path, { 'tideline.config.ts': config() });
  await writeFile(join(folder.path, '.env.local'), '\uFEFFSHOP=Café\r\n', 'utf16le');
  const secrets = JSON.stringify(pathToFileURL(join(root, 'cli/dev/secrets.ts')));
  const args = ['--input-type=module', '--eval', `(await import(${secrets})).withSecret({}, 'OWN_SECRET')`];

  execFileSync(process.execPath, args, { cwd: folder.path, env: {} });

  expect(withEnvFiles({}, folder.path)).toEqual({ SHOP: 'Café', OWN_SECRET: expect.stringMatching(/^\w{64}$/) });
});

it('a stored secret is not replaced because an earlier reading of the env files has missed it', async () => {
  await using folder = await temporaryFolder();
  await writeFiles(folder.path, { 'tideline.config.ts': config(), '.env.local': 'OWN_SECRET=mine\n' });
  const secrets = JSON.stringify(pathToFileURL(join(root, 'cli/dev/secrets.ts')));
  const script = `console.log((await import(${secrets})).withSecret({}, 'OWN_SECRET').OWN_SECRET)`;
  const args = ['--input-type=module', '--eval', script];

  const output = execFileSync(process.execPath, args, { cwd: folder.path, env: {}, encoding: 'utf8' });

  expect(output).toBe('mine\n');
  expect(await readFile(join(folder.path, '.env.local'), 'utf8')).toBe('OWN_SECRET=mine\n');
});
