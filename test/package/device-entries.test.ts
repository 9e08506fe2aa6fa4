/** The entries of the device client, from the installed package. */
import { join } from 'node:path';
import { build } from 'esbuild';
import { beforeAll, expect, it } from 'vitest';
import { blocksOf } from '../guide/pages.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { root } from '../tidy/source-files.ts';
import { createApp, installed, installMilliseconds, run } from './installed.ts';

beforeAll(installed, installMilliseconds);

const libraries = { apollo: '@apollo/client', urql: '@urql/core', relay: 'relay-runtime' };

it.each(Object.entries(libraries))(
  'The set-up of %s.md bundles for a browser, with no other library',
  async (name, own) => {
    const setUp = blocksOf(`docs/clients/${name}.md`).find(({ language }) => language === 'ts');
    await using app = await createApp({ 'app.ts': setUp?.text ?? '' });

    const { metafile } = await build({
      entryPoints: [join(app.path, 'app.ts')],
      nodePaths: [join(root, 'test/clients/node_modules')],
      bundle: true,
      write: false,
      metafile: true,
    });

    const isBundled = (library: string) => Object.keys(metafile.inputs).some((path) => path.includes(`/${library}/`));
    expect([...Object.values(libraries), '@pothos/core'].filter(isBundled)).toEqual([own]);
  },
);

it('The device client compiles in a strict project, and loads in Node without any GraphQL library', async () => {
  const compilerOptions = {
    target: 'esnext',
    module: 'nodenext',
    strict: true,
    exactOptionalPropertyTypes: true,
    skipLibCheck: true,
  };
  await using app = await createApp({
    'package.json': '{ "type": "module" }',
    'tsconfig.json': JSON.stringify({ compilerOptions }),
    'app.ts': `import { collection, string } from 'tideline';
      import { createClient } from 'tideline/client';
      import { fileStorage } from 'tideline/client/node';
      const collections = { jobs: collection('Job', { title: string() }) };
      export const open = (url: string) => createClient<typeof collections>({
        url,
        storage: fileStorage('device'),
        sync: [{ collection: 'jobs', where: { title: { ne: '' } } }, { collection: 'jobs', where: { titel: { ne: '' } } }],
      });
      console.log(typeof createClient, typeof fileStorage);`,
  });

  expect((await compilerErrors(app.path)).match(/^\S+\(\d+/gm)).toEqual(['app.ts(8']);
  expect((await run(process.execPath, ['app.js'], { cwd: app.path })).stdout).toBe('function function\n');
});
