/** Apollo 3 is a CommonJS package without `exports` and without rxjs, which Node and bundlers load in other ways. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { build } from 'esbuild';
import { expect, it } from 'vitest';
import { root } from '../../../tidy/source-files.ts';

const folder = join(root, 'test/clients');

const contents = `import { createApolloClient } from './clients/apollo/apollo.ts';
  console.log(createApolloClient({ onClear() {}, connection: { onUser() {} } }).version);`;

it.each([
  ['apollo-client-3', '3.14.0'],
  ['apollo-client-4', '4.0.0'],
])('the adapter loads %s in Node, and imports only its main entry', async (name, version) => {
  const { outputFiles, metafile } = await build({
    stdin: { contents, resolveDir: root },
    alias: { '@apollo/client': name },
    packages: 'external',
    platform: 'node',
    format: 'esm',
    bundle: true,
    write: false,
    metafile: true,
  });

  const output = execFileSync(process.execPath, ['--input-type=module'], { cwd: folder, input: outputFiles[0]?.text });

  const imported = Object.values(metafile.outputs).flatMap(({ imports }) => imports.map(({ path }) => path));
  expect(new Set(imported)).toEqual(new Set([name, 'graphql']));
  expect(String(output).trim()).toBe(version);
});
