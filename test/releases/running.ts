/** Runs the source of a release from this clone's history, on the packages of its own lock file. */
import { execFile, execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { copyFile, mkdir, mkdtemp, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { startChild } from '../servers/child.ts';
import { program } from '../servers/programs.ts';
import { clientOf, type Environment, urlOf } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { root } from '../tidy/source-files.ts';

/** Installs the packages of the release's lock file once. Test files may do so at the same time. @returns their folder */
async function packagesOf(release: string, source: string): Promise<string> {
  const cached = join(root, 'node_modules/.releases', release);
  if (!existsSync(cached)) {
    await mkdir(dirname(cached), { recursive: true });
    const cwd = await mkdtemp(`${cached}-`);
    for (const name of ['package.json', 'package-lock.json']) await copyFile(join(source, name), join(cwd, name));
    await promisify(execFile)('npm', ['ci', '--ignore-scripts', '--prefer-offline', '--include=dev'], { cwd });
    await rename(cwd, cached).catch(async (error) => {
      if (error.code !== 'ENOTEMPTY') throw error;
      await rm(cwd, { recursive: true });
    });
  }
  return join(cached, 'node_modules');
}

/** @returns a temporary folder, which the caller removes */
export async function unpackRelease(release: string): Promise<string> {
  const cwd = await mkdtemp(join(tmpdir(), 'tideline-release-'));
  execFileSync(program('git'), ['archive', '--output', join(cwd, 'release.tar'), release], { cwd: root });
  execFileSync('tar', ['-xf', 'release.tar'], { cwd });
  await symlink(await packagesOf(release, cwd), join(cwd, 'node_modules'), 'junction');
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
    return { ...clientOf(url), stop: () => child.end('SIGTERM'), [Symbol.asyncDispose]: () => child.end('SIGKILL') };
  }
  return { start, [Symbol.asyncDispose]: () => rm(cwd, { recursive: true }) };
}
