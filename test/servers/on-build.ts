/** Runs a file of the tests on the built server, which loads in a fraction of the time that tsx takes for the source. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { transformSync } from 'esbuild';
import { root } from '../tidy/source-files.ts';

/** Builds the server if it is stale. @param file imports only the server and Node @returns the arguments for Node */
export function onBuild(file: string): readonly string[] {
  execFileSync(process.execPath, ['scripts/build.js'], { cwd: root });
  const built = (path: string) => pathToFileURL(join(root, 'dist', relative(root, join(file, '..', path))));
  const source = readFileSync(file, 'utf8').replaceAll(/'(\.\.\/.+)\.ts'/g, (_, path) => `"${built(path)}.js"`);
  return ['--input-type=module', '--eval', transformSync(source, { loader: 'ts', target: 'node20' }).code];
}
