/** The package as users get it: packed, and installed from its tarball into a folder outside the repository. */
import { execFile } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import {
  cp,
  lstat,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  realpath,
  rename,
  rm,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { inject } from 'vitest';
import packageFile from '../../package.json' with { type: 'json' };
import { lock } from '../servers/lock.ts';
import { program } from '../servers/programs.ts';
import { root } from '../tidy/source-files.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** The same for all workers of a run. */
    run: string;
  }
}

export const run = promisify(execFile);

const hashOf = (content: string | Buffer) => createHash('sha256').update(content).digest('hex').slice(0, 16);

/** Each clone of the repository has its own, and keeps only the newest installation there. */
const store = join(tmpdir(), `tideline-package-${hashOf(root)}`);
const tarballName = `${packageFile.name}-${packageFile.version}.tgz`;

/**
 * Users install the package and the templates without a lock file. In tests, npm resolves their ranges as on this day,
 * so that another project's release cannot fail a run. Move the day forward when you pin a later release.
 */
const pinnedDay = '2027-01-09';

/** With TEST_NEWEST, npm installs what users get today. */
export const isPinned = !process.env.TEST_NEWEST;

const versionFlags = isPinned ? [`--before=${pinnedDay}`] : ['--no-prefer-offline', '--prefer-online'];

/** The same pin, for an npm that another program starts. */
export const versionSettings = isPinned ? { npm_config_before: pinnedDay } : {};

/** Time for the first test that needs the installation: `beforeAll(installed, installMilliseconds)`. */
export const installMilliseconds = 600_000;

export interface Installation {
  readonly tarball: string;
  /** A folder with the package and its dependencies. */
  readonly modules: string;
}

/** Packs and installs the repository once in a run, so that all of its tests see the same files. */
export async function installed(): Promise<Installation> {
  await using _ = await lock(store);
  const ofRun = join(store, `run-${inject('run')}`);
  if (!existsSync(ofRun)) await symlink(await install(), ofRun);
  const folder = await realpath(ofRun);
  return { tarball: join(folder, tarballName), modules: join(folder, 'node_modules') };
}

/** @returns the folder of the installation, which is that of an earlier run if tarball and versions are the same */
async function install(): Promise<string> {
  await mkdir(store, { recursive: true });
  const fresh = await mkdtemp(join(store, 'new-'));
  try {
    await run('npm', ['pack', '--silent', '--pack-destination', fresh], { cwd: root });
    const content = hashOf(await readFile(join(fresh, tarballName)));
    const folder = join(store, `${content}-${isPinned ? pinnedDay : inject('run')}`);
    if (!existsSync(folder)) {
      await writeFile(join(fresh, 'package.json'), '{ "private": true }');
      await npmInstall(fresh, join(fresh, tarballName));
      const former = (await readdir(store)).map((each) => join(store, each)).filter((path) => path !== fresh);
      for (const path of former) await rm(path, { recursive: true, force: true });
      await rename(fresh, folder);
    }
    return folder;
  } finally {
    await rm(fresh, { recursive: true, force: true });
  }
}

/** @param work runs npm with these variables, and a second time if it fails */
export async function preferringCache(work: (variables: Record<string, string>) => Promise<unknown>): Promise<void> {
  // npm's cache may know a new version of one package, but not yet that of another which it needs.
  await work({ npm_config_prefer_offline: 'true' }).catch(() => work({ npm_config_prefer_online: 'true' }));
}

/** @param packages names with versions, or paths of tarballs */
export function npmInstall(folder: string, ...packages: readonly string[]): Promise<void> {
  const args = ['install', '--no-audit', '--no-fund', ...versionFlags, ...packages];
  return preferringCache((variables) => run('npm', args, { cwd: folder, env: { ...process.env, ...variables } }));
}

/** Runs `npm test` in an app, with time for a busy machine. @returns its output */
export async function ownTests(cwd: string): Promise<string> {
  const env = { ...process.env, NO_COLOR: '1' };
  return (await run('npm', ['test', '--', '--testTimeout=100000'], { cwd, env })).stdout;
}

export async function bytesIn(folder: string): Promise<number> {
  const names = await readdir(folder, { recursive: true });
  const entries = await Promise.all(names.map((name) => lstat(join(folder, name))));
  return entries.reduce((sum, entry) => sum + (entry.isFile() ? entry.size : 0), 0);
}

/** @returns the path of Node in this major version */
export function nodeBinary(major: number): string {
  if (major === 26) return program('node26');
  throw new Error(`add Node ${major} to test/servers/programs.ts`);
}

/** Copies the files that a clone has. Unlike `git clone`, it takes uncommitted changes along. */
export async function cloneInto(folder: string): Promise<void> {
  const listed = await run('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], { cwd: root });
  const paths = listed.stdout.split('\0').filter((path) => path !== '' && existsSync(join(root, path)));
  for (const path of paths) await cp(join(root, path), join(folder, path));
}

export interface App extends AsyncDisposable {
  readonly path: string;
}

export async function emptyFolder(): Promise<App> {
  const path = await mkdtemp(join(tmpdir(), 'tideline-app-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}

/**
 * Creates a folder of a user who has installed nothing but the package.
 * @param files their texts by name
 */
export async function createApp(files: Readonly<Record<string, string>> = {}): Promise<App> {
  const { modules } = await installed();
  const app = await emptyFolder();
  await symlink(modules, join(app.path, 'node_modules'));
  for (const [name, text] of Object.entries(files)) await writeFile(join(app.path, name), text);
  return app;
}
