/** Another commit of this repository, with its own packages, built. */
import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { isRelease, revisionOf } from './releases.ts';

export const root = join(import.meta.dirname, '..');

export const run = (cwd: string, program: string, ...args: readonly string[]) =>
  execFileSync(program, args, { cwd, encoding: 'utf8' }).trim();

export const build = (checkout: string): void => void run(checkout, process.execPath, 'scripts/build.js');

/** @param name a release or a commit @param folder does not exist yet */
export function checkOut(name: string, folder: string): void {
  run(root, 'git', 'clone', '--quiet', '--no-checkout', '.', folder);
  run(folder, 'git', 'checkout', '--quiet', revisionOf(name));
  run(folder, 'npm', 'ci');
  build(folder);
}

const shortCommit = (checkout: string, revision: string): string =>
  run(checkout, 'git', 'rev-parse', '--short', revision);

const nameOf = (given: string): string => (isRelease(given) ? given : shortCommit(root, given));

/** What a benchmark compares this checkout with, both built. Disposing deletes `folder`. */
export class Baseline implements Disposable {
  /** A place for the data of servers. */
  readonly folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
  readonly checkout: string;
  /** The version of a release, or else the commit. */
  readonly name: string;

  /** @param given a release, a commit, or the folder of a checkout that is built already */
  constructor(given: string) {
    const isBuilt = existsSync(join(given, 'dist/server/main.js'));
    this.checkout = isBuilt ? resolve(given) : join(this.folder, 'checkout');
    try {
      this.name = isBuilt ? shortCommit(given, 'HEAD') : nameOf(given);
      if (!isBuilt) checkOut(this.name, this.checkout);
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
