/** The programs besides Node that tests start. A test that imports this file is not part of `npm test`. */
import { machine } from 'node:os';
import { join } from 'node:path';
import { root } from '../tidy/source-files.ts';
import { onPath } from './child.ts';

export interface Program {
  /** Its package in Debian, in conda-forge with its exact version, and in Homebrew. */
  readonly debian?: string;
  readonly conda?: `${string}=${string}`;
  readonly brew?: string;
  /** Its name in conda-forge's package, if that is another. */
  readonly condaFile?: string;
  /** An environment variable that names the program to use. */
  readonly variable?: string;
  /** A program that does the same in less time, and is used if it is installed. */
  readonly lighter?: string;
  /** Other names or paths that serve as well. */
  readonly others?: readonly string[];
  /** Only `.ci/run images` needs it, so `npm run setup` installs it only by name. */
  readonly isForImages?: true;
}

export const programs = {
  'redis-server': {
    debian: 'redis-server',
    conda: 'redis-server=8.8.0',
    brew: 'redis',
    variable: 'TEST_REDIS_SERVER',
    others: ['valkey-server'],
  },
  chromium: {
    debian: 'chromium-headless-shell',
    // The whole browser also runs its own user interface, unseen.
    lighter: 'chromium-headless-shell',
    brew: 'google-chrome',
    variable: 'TEST_BROWSER',
    others: [
      'chromium-browser',
      'google-chrome',
      '/Applications/Google Chrome.app/Contents/MacOS/Google Chrome',
      '/Applications/Chromium.app/Contents/MacOS/Chromium',
    ],
  },
  firefox: { debian: 'firefox-esr', others: ['firefox-esr'] },
  // The browser that comes with WebKitGTK.
  MiniBrowser: {
    debian: 'libwebkit2gtk-4.1-0',
    others: [`/usr/lib/${machine()}-linux-gnu/webkit2gtk-4.1/MiniBrowser`],
  },
  Xvfb: { debian: 'xvfb' },
  // On Debian, only root has /usr/sbin on PATH.
  nginx: { debian: 'nginx', conda: 'nginx=1.31.1', brew: 'nginx', others: ['/usr/sbin/nginx'] },
  caddy: { debian: 'caddy', conda: 'caddy=2.11.2', brew: 'caddy' },
  // Debian has the server outside PATH, in a folder for each version. initdb and psql are beside it.
  postgres: {
    debian: 'postgresql',
    conda: 'postgresql=18.6',
    brew: 'postgresql',
    others: [18, 17, 16, 15, 14].map((version) => `/usr/lib/postgresql/${version}/bin/postgres`),
  },
  weed: { conda: 'seaweedfs=4.18', brew: 'seaweedfs' },
  // The benchmarks' peer Zero 1.9 runs on it.
  node24: { conda: 'nodejs=24.16.0', condaFile: 'node', variable: 'TEST_NODE_24' },
  node26: { conda: 'nodejs=26.10.0', condaFile: 'node', variable: 'TEST_NODE_26' },
  promtool: { debian: 'prometheus', brew: 'prometheus' },
  actionlint: { conda: 'actionlint=1.7.12', brew: 'actionlint' },
  openssl: { debian: 'openssl', brew: 'openssl' },
  curl: { debian: 'curl', brew: 'curl' },
  jq: { debian: 'jq', brew: 'jq' },
  git: { debian: 'git', brew: 'git' },
  bash: { debian: 'bash', brew: 'bash' },
  script: { debian: 'bsdutils' },
  buildah: { debian: 'buildah', isForImages: true },
  debootstrap: { debian: 'debootstrap', isForImages: true },
  ip: { debian: 'iproute2', isForImages: true },
  npm: {},
} as const satisfies Readonly<Record<string, Program>>;

export type ProgramName = keyof typeof programs;

/** @returns the folder into which `npm run setup` installs a package of conda-forge */
export const condaFolder = (conda: string): string => join(root, 'node_modules', `.${conda.replace('=', '-')}`);

/** @returns the path of the program, if it is installed @throws {Error} its variable names no program */
export function findProgram(name: ProgramName): string | undefined {
  const { conda, condaFile = name, variable, lighter = name, others = [] }: Program = programs[name];
  const named = variable && process.env[variable];
  if (named) {
    const found = onPath(named);
    if (found === undefined) throw new Error(`${variable} names ${named}, which cannot be run`);
    return found;
  }
  if (name === `node${Number.parseInt(process.versions.node, 10)}`) return process.execPath;
  const installed = conda === undefined ? [] : [join(condaFolder(conda), 'bin', condaFile)];
  return [...installed, lighter, name, ...others].map(onPath).find((path) => path !== undefined);
}

/** @returns the path of the program @throws {Error} it is not installed */
export function program(name: ProgramName): string {
  const found = findProgram(name);
  if (found === undefined) throw new Error(`${name} is not installed: run npm run setup`);
  return found;
}
