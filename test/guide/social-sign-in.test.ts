/** The server and the page of docs/guide/social-sign-in.md, in a real browser, with mocks of both providers. */
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { build } from 'esbuild';
import { UnsecuredJWT } from 'jose';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { openBrowser } from '../browser/browser.ts';
import libraries from '../clients/package.json' with { type: 'json' };
import { type App, emptyFolder, installed, installMilliseconds, npmInstall } from '../package/installed.ts';
import { startChild } from '../servers/child.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { freePort } from '../servers/free-port.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf, blocksOf, readPage } from './pages.ts';

const page = 'docs/guide/social-sign-in.md';
const providers = [
  { provider: 'google', name: 'Gus', email: 'gus@example.com' },
  { provider: 'github', name: 'Hana', email: 'hana@example.com' },
] as const;

/** Knows the app only by the variables and the callback paths in the page's table. @returns the server's settings */
async function startProviders(url: string, appUrl: string) {
  const rows = [...readPage(page).matchAll(/^\| \w+ +\| `(\S+)` \| `(\w+)`, `(\w+)` \|$/gm)];
  const apps = rows.map(([, path = '', id = '', secret = '']) => ({ callback: appUrl + path, id, secret }));
  const [google, github] = providers;

  async function dataFor(request: IncomingMessage): Promise<unknown> {
    if (request.url === '/user') return { id: 1, login: github.name };
    if (request.url === '/user/emails') return [{ email: github.email, primary: true, verified: true }];
    const form = new URLSearchParams(await text(request));
    const app = apps.find(({ id, secret }) => form.get('code') === id && form.get('client_secret') === secret);
    const idToken = new UnsecuredJWT({ sub: '1', ...google, email_verified: true }).encode();
    return app ? { access_token: 'token', token_type: 'bearer', id_token: idToken } : { error: 'invalid_client' };
  }

  const server = createServer(async (request, response) => {
    const query = new URL(request.url ?? '', url).searchParams;
    const app = apps.find(
      ({ id, callback }) => query.get('client_id') === id && query.get('redirect_uri') === callback,
    );
    const back = `${app?.callback}?state=${query.get('state')}`;
    const consent = `<a href="${back}&code=${app?.id}">Allow</a> <a href="${back}&error=access_denied">Cancel</a>`;
    if (app) response.setHeader('content-type', 'text/html').end(consent);
    else response.setHeader('content-type', 'application/json').end(JSON.stringify(await dataFor(request)));
  });
  await once(server.listen(Number(new URL(url).port), '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());

  // Better Auth has no option for these providers' addresses, so all requests of the server go to the mock.
  const preload = `const send = fetch;
    globalThis.fetch = (target, init) => send('${url}' + new URL(target).pathname, init);`;
  return {
    ...Object.fromEntries(apps.flatMap(({ id, secret }) => [id, secret].map((name) => [name, name]))),
    NODE_OPTIONS: `--import=data:text/javascript,${encodeURIComponent(preload)}`,
  };
}

let app: App;

// The recipe builds on two files of the page about Better Auth.
beforeAll(async () => {
  app = await emptyFolder();
  const fileNamed = (name: string) =>
    blocksOf('docs/guide/better-auth.md').find(({ text }) => text.startsWith(`// ${name}`))?.text ?? '';
  const files = {
    'package.json': '{ "type": "module" }',
    'auth-options.ts': fileNamed('auth-options.ts'),
    'collections.ts': fileNamed('collections.ts'),
    'tideline.config.ts': blockOf(page, 'ts', 'test').text,
    'page.ts': `${blockOf(page, 'ts', 'page').text}\nObject.assign(globalThis, { client, signIn });`,
    'dist/index.html': '<!doctype html><script type="module" src="/page.js"></script>',
  };
  await mkdir(join(app.path, 'dist'));
  for (const [name, text] of Object.entries(files)) await writeFile(join(app.path, name), text);
  const { tarball } = await installed();
  await npmInstall(app.path, tarball, `better-auth@${libraries.dependencies['better-auth']}`);
  await build({ absWorkingDir: app.path, entryPoints: ['page.ts'], bundle: true, format: 'esm', outdir: 'dist' });
}, installMilliseconds);
afterAll(() => app[Symbol.asyncDispose]());

it.each(providers)(
  '$provider signs a user in, who stays signed in offline',
  async ({ provider, name, email }) => {
    const port = await freePort();
    const url = `http://127.0.0.1:${port}`;
    const mockUrl = `http://127.0.0.1:${await freePort()}`;
    const env = {
      ...(await startProviders(mockUrl, url)),
      PATH: process.env.PATH,
      PORT: String(port),
      PUBLIC_URL: url,
      PUBLIC_DIR: 'dist',
      DATA_DIR: `data-${provider}`,
      BETTER_AUTH_SECRET: 'a3f1c9e07b5d48629f0e1d2c3b4a5968',
      BETTER_AUTH_TELEMETRY: '0',
    };
    const command = ['node_modules/tideline/dist/cli/main.js', 'serve'];
    await using server = startChild(process.execPath, command, { cwd: app.path, env });
    await server.said('QL is at');
    await expect.poll(async () => (await fetch(`${url}/health/ready`)).ok).toBe(true);
    await using browser = await openBrowser(['--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1']);
    const tab = await browser.context.newPage();
    await tab.route('**/api/auth/sign-in/social', async (route) => {
      const response = await route.fetch({ maxRedirects: 0 });
      const body = (await response.text()).replace(/https:\/\/(github|accounts\.google)\.com/, mockUrl);
      await route.fulfill({ response, body, headers: { ...response.headers(), 'content-length': `${body.length}` } });
    });
    async function answerProvider(choice: string, destination: string): Promise<void> {
      await tab.evaluate(`void setTimeout(signIn, 0, '${provider}')`);
      await tab.getByText(choice).click();
      await tab.waitForURL(url + destination);
    }
    const users = `'{ users { nodes { name email } } }'`;
    const signedIn = { data: { users: { nodes: [{ name, email }] } } };

    await tab.goto(url);
    await answerProvider('Cancel', '/sign-in?error=access_denied');
    expect(JSON.stringify(await tab.evaluate(`client.execute(${users})`))).not.toContain(name);

    await answerProvider('Allow', '/');
    await tab.evaluate(`client.preload(${users})`);
    expect(await tab.evaluate(`client.execute(${users})`)).toMatchObject(signedIn);

    // These routes stand in for an app's service worker.
    await tab.route(`${url}/`, (route) => route.fulfill({ path: join(app.path, 'dist/index.html') }));
    await tab.route(`${url}/page.js`, (route) => route.fulfill({ path: join(app.path, 'dist/page.js') }));
    await server.end('SIGTERM');
    await tab.reload();
    expect(await tab.evaluate(`client.execute(${users})`)).toMatchObject(signedIn);
  },
  240_000,
);

it('the files of the recipe pass the type checker', async () => {
  const compilerOptions = {
    module: 'nodenext',
    strict: true,
    skipLibCheck: true,
    noEmit: true,
    allowImportingTsExtensions: true,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  };
  await writeFile(join(app.path, 'tsconfig.json'), JSON.stringify({ compilerOptions }));

  expect(await compilerErrors(app.path)).toBe('');
});
