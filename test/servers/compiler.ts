import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { root } from '../tidy/source-files.ts';

/** By default, four checkers each work out the types that their files share, which doubles the processor time. */
const oneChecker = ['--checkers', '1'];

/** The compiler is a Go program. Most of what it allocates stays in use, so frequent garbage collections gain little. */
const fewCollections = { GOGC: '400' };

/**
 * Runs the TypeScript compiler in a folder.
 * @returns its errors, or '' if there are none
 */
export function compilerErrors(folder: string, args: readonly string[] = []): Promise<string> {
  const compiler = join(root, 'node_modules/typescript/bin/tsc');
  const env = { ...process.env, ...fewCollections };
  return new Promise((resolve) => {
    execFile(process.execPath, [compiler, ...oneChecker, ...args], { cwd: folder, env }, (error, output) =>
      resolve(error === null ? '' : output || error.message),
    );
  });
}
