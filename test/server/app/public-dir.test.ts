/** PUBLIC_DIR: the built page, served beside the API. */
import { rm, symlink, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { expect, it } from 'vitest';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { openServer } from '../../servers/tideline.ts';
import { appFolder, sendRaw } from './app-folder.ts';

const script = 'console.log("a long script");\n'.repeat(200);
const asBrowser = { accept: 'text/html,*/*' };

async function openPage(settings: Readonly<Record<string, string>> = {}) {
  const folder = await appFolder({
    'secret.txt': 'secret',
    'dist/index.html': 'build 1',
    'dist/about.html': 'about',
    'dist/docs/index.html': 'docs',
    'dist/größe 100%.txt': 'named oddly',
    'dist/assets/index-Bx3k9_aQ.js': script,
    'dist/assets/page-settings.js': 'no hash',
    'dist/.env': 'secret',
    'dist/sky.env': 'a texture',
    'dist/authority.pem': '-----BEGIN CERTIFICATE-----',
    'dist/.well-known/assetlinks.json': '[]',
  });
  const server = await openServer({ PUBLIC_DIR: join(folder, 'dist'), ...settings });
  const text = async (path: string, headers = {}) => String((await sendRaw(server.url, path, headers)).body);
  return { ...server, folder, text };
}

it("serves the files, and index.html for the paths of the page's own router", async () => {
  await using page = await openPage();
  const expected = {
    '/': 'build 1',
    '/?from=mail': 'build 1',
    '/about': 'about',
    '/docs': 'docs',
    '/docs/': 'docs',
    '/gr%C3%B6%C3%9Fe%20100%25.txt': 'named oddly',
    '/.well-known/assetlinks.json': '[]',
    '/teams/7': 'build 1',
    '/users/ann.lee': 'build 1',
    '/events/42': 'build 1',
  };

  for (const [path, body] of Object.entries(expected)) expect(await page.text(path, asBrowser), path).toBe(body);
});

it("leaves Tideline's paths to Tideline, and answers a missing script with 404", async () => {
  await using page = await openPage();
  const statusOf = async (path: string, method?: string) => (await sendRaw(page.url, path, {}, method)).status;

  expect(await page.run('{ __typename }')).toEqual({ __typename: 'Query' });
  expect(await page.text('/health/live', asBrowser)).toBe('{"live":true}');
  expect(await page.text('/api/v1/openapi.json', asBrowser)).toContain('"openapi"');
  expect(await statusOf('/events/42')).toBe(404);
  expect(await statusOf('/api/missing')).toBe(404);
  expect(await statusOf('/assets/index-Old00000.js')).toBe(404);
  expect(await statusOf('/teams/7', 'POST')).toBe(404);
});

it('serves nothing that is hidden or outside the folder', async () => {
  await using page = await openPage();
  await symlink(page.folder, join(page.folder, 'dist/outside'), 'junction');
  const paths = [
    '/.env',
    '/%2eenv',
    '/../secret.txt',
    '/%2e%2e%2fsecret.txt',
    '/..%5csecret.txt',
    '/outside/secret.txt',
  ];

  for (const path of [...paths, '/%00.txt', '/%E0.txt', `/${'x'.repeat(5_000)}.txt`]) {
    expect((await sendRaw(page.url, path)).status, path).toBe(404);
    expect(await page.text(path, asBrowser), path).toBe('build 1');
  }
});

it('lets browsers keep only the files whose names have a hash', async () => {
  await using page = await openPage();
  const cachingOf = async (path: string) => (await sendRaw(page.url, path, asBrowser)).headers['cache-control'];

  expect(await cachingOf('/assets/index-Bx3k9_aQ.js')).toContain('immutable');
  expect(await cachingOf('/assets/page-settings.js')).toBe('no-cache');
  expect(await cachingOf('/assets/index-Old00000.js')).toBe('no-cache');
  expect(await cachingOf('/')).toBe('no-cache');
});

it.each(['Roboto-SemiBold.woff2', 'vendor-react-18.js', 'lib-d3-scale.js', 'app-20260101.css', 'Inter-BOLD-700.woff2'])(
  'takes no word or version for a hash, as in %s',
  async (name) => {
    await using page = await openPage();
    await writeFile(join(page.folder, 'dist/assets', name), 'version 1');

    expect((await sendRaw(page.url, `/assets/${name}`)).headers['cache-control']).toBe('no-cache');
  },
);

it('shows the next build although its file has the same size and time', async () => {
  await using page = await openPage();
  const file = join(page.folder, 'dist/index.html');
  await utimes(file, 1, 1);
  const revalidating = { 'if-none-match': (await sendRaw(page.url, '/')).headers.etag };
  expect((await sendRaw(page.url, '/', revalidating)).status).toBe(304);

  await writeFile(file, 'build 2');
  await utimes(file, 1, 1);

  expect(await page.text('/', revalidating)).toBe('build 2');
});

it('compresses a script, answers a range, and lets the page load its own files', async () => {
  await using page = await openPage({ COMPRESSION: 'http' });
  const path = '/assets/index-Bx3k9_aQ.js';

  const whole = await sendRaw(page.url, path, { 'accept-encoding': 'gzip' });
  const part = await sendRaw(page.url, path, { 'accept-encoding': 'gzip', range: 'bytes=0-1999' });

  expect(String(gunzipSync(whole.body))).toBe(script);
  expect(whole.headers['content-type']).toContain('javascript');
  expect(whole.headers['content-security-policy']).toBe("frame-ancestors 'self'");
  expect([part.status, String(part.body)]).toEqual([206, script.slice(0, 2_000)]);
});

it.each([
  [{ PUBLIC_DIR: '.' }, "PUBLIC_DIR: holds the app's own folder"],
  [{ PUBLIC_DIR: 'dist', DATA_DIR: 'dist/data' }, 'PUBLIC_DIR: holds DATA_DIR'],
  [{ PUBLIC_DIR: 'src', COLLECTIONS: 'src/collections.ts' }, 'PUBLIC_DIR: holds the definitions'],
  [{ PUBLIC_DIR: 'missing' }, 'does not exist: name the folder of the built page'],
])('refuses to start with %j', (settings, fault) => {
  const exists = (path: string) => !path.endsWith('missing');

  expect(() => readConfiguration(settings, 'test', process.cwd(), exists)).toThrow(fault);
});

const privateFiles = {
  'production.env': 'ADMIN_SECRET=secret',
  'old/production.env.bak': '# Ours\nexport JWT_SECRET=secret',
  'tls/server.pem': '-----BEGIN EC PRIVATE KEY-----',
  'copy/replica.mdb': 'documents',
};

it('refuses to start with private files in the folder, and names each', async () => {
  const files = Object.entries(privateFiles).map(([name, text]) => [`dist/${name}`, text]);
  const folder = await appFolder(Object.fromEntries(files));

  for (const name of Object.keys(privateFiles))
    expect(() => readConfiguration({ PUBLIC_DIR: 'dist' }, 'test', folder)).toThrow(`PUBLIC_DIR: holds ${join(name)},`);
});

it.each([
  [{ PUBLIC_DIR: 'to-app' }, "the app's own folder"],
  [{ PUBLIC_DIR: 'dist', DATA_DIR: 'to-dist/data' }, 'DATA_DIR'],
  [{ PUBLIC_DIR: 'to-dist', TIDELINE_DOTENV: 'dist/settings' }, 'the env file'],
  [{ PUBLIC_DIR: 'dist', TLS_KEY_FILE: 'to-dist/settings' }, 'TLS_KEY_FILE'],
])('follows symbolic links, and refuses to start with %j', async (settings, held) => {
  const folder = await appFolder({ 'dist/settings': '' });
  await symlink(folder, join(folder, 'to-app'), 'junction');
  await symlink(join(folder, 'dist'), join(folder, 'to-dist'), 'junction');

  expect(() => readConfiguration(settings, 'test', folder)).toThrow(`PUBLIC_DIR: holds ${held},`);
});

it('serves no private file that arrives after the start, but public files with the same endings', async () => {
  await using page = await openPage();
  const statusOf = async (name: string) => (await sendRaw(page.url, `/${name}`)).status;
  expect([await statusOf('sky.env'), await statusOf('authority.pem')]).toEqual([200, 200]);

  await rm(join(page.folder, 'dist'), { recursive: true });
  await symlink(await appFolder({ ...privateFiles, 'a.txt': 'a' }), join(page.folder, 'dist'), 'junction');

  expect(await statusOf('a.txt')).toBe(200);
  for (const name of Object.keys(privateFiles)) expect(await statusOf(name), name).toBe(404);
});
