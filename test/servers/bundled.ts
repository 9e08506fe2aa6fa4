/** Bundles a file of the tests with the server, which then loads in a fraction of the time that its modules take. */
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { buildSync } from 'esbuild';
import { invariant } from '../../common/invariant.ts';
import { root } from '../tidy/source-files.ts';

/** It stands beside dist/, so that Node finds the same packages. Names follow the content, so all runs share it. */
const outdir = join(root, 'dist-tests');

/** @returns the path of the bundle's entry */
export function bundled(file: string): string {
  const { outputFiles } = buildSync({
    entryPoints: [file],
    outdir,
    entryNames: '[name]-[hash]',
    bundle: true,
    splitting: true,
    packages: 'external',
    platform: 'node',
    format: 'esm',
    target: 'node26',
    write: false,
  });
  mkdirSync(outdir, { recursive: true });
  for (const { path, contents } of outputFiles.filter(({ path }) => !existsSync(path))) {
    writeFileSync(`${path}.${process.pid}`, contents);
    renameSync(`${path}.${process.pid}`, path);
  }
  const entry = outputFiles.find(({ path }) => basename(path).startsWith(`${basename(file, '.ts')}-`));
  invariant(entry !== undefined, 'an entry keeps its name');
  return entry.path;
}
