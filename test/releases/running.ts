/** Runs the source of a release from this clone's history, with today's packages. */
import { execFileSync } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startChild } from '../servers/child.ts';
import { program } from '../servers/programs.ts';
import { clientOf, type Environment, urlOf } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { root } from '../tidy/source-files.ts';

/** The packages that a release cannot use in today's version, with the alias of an older one. */
const olderPackages: Readonly<Record<string, string>> = { fresh: 'fresh-2' };

async function linkPackages(folder: string): Promise<void> {
  const installed = join(root, 'node_modules');
  await mkdir(folder);
  for (const name of await readdir(installed))
    await symlink(join(installed, olderPackages[name] ?? name), join(folder, name), 'junction');
}

/** @returns a temporary folder, which the caller removes */
export async function unpackRelease(release: string): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), 'tideline-release-'));
  execFileSync(program('git'), ['archive', '--output', join(cwd, 'release.tar'), release], { cwd: root });
  execFileSync('tar', ['-xf', 'release.tar'], { cwd });
  await linkPackages(join(cwd, 'node_modules'));
  return cwd;
}

export async function buildRelease(release: string, definitions: string) {
  const cwd = await unpackRelease(release);
  await writeFile(join(cwd, 'served.ts'), definitions);
  execFileSync(process.execPath, ['scripts/build.js'], { cwd });

  async function start(environment: Environment) {
    const DATA_DIR = await mkdtemp(join(cwd, 'data-'));
    const env = { PATH: process.env.PATH, PORT: '0', COLLECTIONS: 'served.ts', DATA_DIR, ...environment };
    const child = startChild(process.execPath, ['scripts/start.js'], { cwd, env: { LOG_LEVEL: 'silent', ...env } });
    const url = await urlOf(child);
    await eventually('the release is ready', async () => (await fetch(`${url}/health/ready`)).ok);
    return { ...clientOf(url), [Symbol.asyncDispose]: () => child.end('SIGKILL') };
  }
  return { start, [Symbol.asyncDispose]: () => rm(cwd, { recursive: true }) };
}
