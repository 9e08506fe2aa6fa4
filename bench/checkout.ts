/** Another commit of this repository, with its own packages, built. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';

export const root = join(import.meta.dirname, '..');

export const run = (cwd: string, program: string, ...args: readonly string[]) =>
  execFileSync(program, args, { cwd, encoding: 'utf8' }).trim();

export const build = (checkout: string): void => void run(checkout, process.execPath, 'scripts/build.js');

/** @param folder does not exist yet */
export function checkOut(commit: string, folder: string): void {
  run(root, 'git', 'clone', '--quiet', '--no-checkout', '.', folder);
  run(folder, 'git', 'checkout', '--quiet', commit);
  run(folder, 'npm', 'ci');
  build(folder);
}

/** What a benchmark compares this checkout with, both built. Disposing deletes `folder`. */
export class Baseline implements Disposable {
  /** A place for the data of servers. */
  readonly folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
  readonly checkout: string;
  readonly commit: string;

  /** @param given a commit, or the folder of a checkout that is built already */
  constructor(given: string) {
    const isBuilt = existsSync(join(given, 'dist/server/main.js'));
    this.checkout = isBuilt ? resolve(given) : join(this.folder, 'checkout');
    try {
      this.commit = run(isBuilt ? given : root, 'git', 'rev-parse', '--short', isBuilt ? 'HEAD' : given);
      if (!isBuilt) checkOut(this.commit, this.checkout);
      build(root);
    } catch (error) {
      this[Symbol.dispose]();
      throw error;
    }
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true });
  }
}
