/** tideline.config.ts, as a server process loads it. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { withEnvFiles } from '../../../server/config/env-files.ts';
import { loadApp } from '../../../server/process/app.ts';
import { startServer } from '../../servers/tideline.ts';
import { appFolder } from './app-folder.ts';

const withDefineServer = (argument: string) =>
  `import { defineServer } from 'tideline/server';\nexport default defineServer(${argument});`;

it('gives the server its sign-in and routes, which share their modules with the definitions', async () => {
  const folder = await appFolder({
    'loaded.ts': 'export const loadedBy: string[] = [];',
    'collections.ts': `import { collection, defineCollections, signedIn, string } from 'tideline';
      import { loadedBy } from './loaded.ts';
      loadedBy.push('definitions');
      const notes = collection('Note', { text: string() }, { access: { read: signedIn } });
      export default defineCollections({ notes });`,
    'tideline.config.ts': `import { loadedBy } from './loaded.ts';
      ${withDefineServer(`{
        authenticate: (request) => ({ sub: request.headers.get('cookie').slice('user='.length) }),
        routes: { '/api/loaded': () => Response.json(loadedBy) },
      }`)}`,
  });
  // A server that others can reach needs keys or a secret, unless it has `authenticate`.
  const settings = { COLLECTIONS: join(folder, 'collections.ts'), PUBLIC_URL: 'https://app.example.org' };
  await using server = await startServer(settings);

  const viewer = await server.ask('{ viewer { subject } }', {}, { cookie: 'user=ann' });
  const loadedBy = await fetch(`${server.url}/api/loaded`);

  expect(viewer.data).toEqual({ viewer: { subject: 'ann' } });
  expect(await loadedBy.json()).toEqual(['definitions']);
});

it.each([
  [withDefineServer('{ port: 4001 }'), '"port" is no option of defineServer'],
  [withDefineServer('{ authenticate: true }'), 'authenticate: give a function'],
  [withDefineServer('{ routes: [] }'), 'routes: give an object of functions'],
  [withDefineServer("{ routes: { '/api/auth': {} } }"), 'routes["/api/auth"]: give a function'],
  [withDefineServer("{ routes: { '/api/auth/*': fetch } }"), 'without wildcards'],
  [withDefineServer("{ routes: { 'api': fetch } }"), 'give the beginning of a path'],
  [withDefineServer("{ routes: { '/console/mine': fetch } }"), 'Tideline answers /console itself'],
  [withDefineServer('{ routes: missing }'), 'tideline.config.ts:2'],
  [withDefineServer('{ routes: '), 'cannot be run'],
  ["import { defineServer } from 'tideline/server';\ndefineServer({});", 'its default export is missing'],
])('names the file and the fault in %j', async (source, fault) => {
  const folder = await appFolder({ 'tideline.config.ts': source });

  const loading = loadApp({}, folder);

  await expect(loading).rejects.toThrow(fault);
  await expect(loading).rejects.toThrow(`${join(folder, 'tideline.config.ts')}: `);
});

it('refuses a file of that name that defines no server, unless it has the definitions', async () => {
  const folder = await appFolder({ 'tideline.config.ts': 'export default {};' });

  await expect(loadApp({}, folder)).rejects.toThrow('export default defineServer({ … })');
  expect(await loadApp({ COLLECTIONS: 'tideline.config.ts' }, folder)).not.toHaveProperty('definition');
});

it('reads the env files without it, in the working directory and beside the definitions', async () => {
  const app = await appFolder({ '.env': 'A=app\nB=app\nC=app', '.env.local': 'B=local' });
  const working = await appFolder({ '.env': 'C=working' });
  const COLLECTIONS = join(app, 'collections.ts');

  expect(withEnvFiles({ A: 'real' }, app)).toEqual({ A: 'real', B: 'local', C: 'app' });
  expect(withEnvFiles({ COLLECTIONS }, working)).toEqual({ COLLECTIONS, A: 'app', B: 'local', C: 'working' });
});
