/**
 * Tests reach no registry of images. So Debian's minimal system and programs from conda-forge stand in for the official
 * images, under the same names.
 */
import { existsSync } from 'node:fs';
import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { programs } from '../servers/programs.ts';
import { buildah, buildImage, cacheFolder, outputOf } from './buildah.ts';

interface StandIn {
  readonly conda: string;
  /** What the official image does besides installing the program. */
  readonly instructions: string;
}

const standIns: Readonly<Record<string, StandIn>> = {
  'node:26-bookworm-slim': {
    conda: programs.node26.conda,
    // conda-forge's OpenSSL would look for its settings where it was installed, which the user `node` may not read.
    instructions: 'RUN useradd --uid 1000 --create-home node\nENV OPENSSL_CONF=/dev/null',
  },
  'caddy:2.11': {
    conda: programs.caddy.conda,
    instructions: `ENV XDG_CONFIG_HOME=/config XDG_DATA_HOME=/data
CMD ["caddy", "run", "--config", "/etc/caddy/Caddyfile", "--adapter", "caddyfile"]`,
  },
  'redis:8': { conda: programs['redis-server'].conda, instructions: 'WORKDIR /data' },
};

const composePackage = 'docker-compose=5.5.1';
const folderOf = (conda: string) => join(cacheFolder, conda.replace('=', '-'));
/** Only its command `config` runs, which needs no engine. */
export const composeProgram = join(folderOf(composePackage), 'bin/docker-compose');

const debian = 'localhost/debian:bookworm';
const certificates = '/etc/ssl/certs/ca-certificates.crt';

/** Installs Compose, and builds the stand-ins. buildah repeats only the steps that have changed. */
export async function prepareStandIns(): Promise<void> {
  await mkdir(cacheFolder, { recursive: true });
  await installFromConda(composePackage);
  const present = (await buildah('images', '--format={{.Name}}:{{.Tag}}')).split('\n');
  if (!present.includes(debian)) await buildDebian();
  for (const [name, standIn] of Object.entries(standIns)) await buildStandIn(name, standIn);
}

async function installFromConda(conda: string): Promise<void> {
  if (existsSync(folderOf(conda))) return;
  const flags = ['--quiet', '--yes', '--override-channels', '--channel=conda-forge'];
  await outputOf('micromamba', ['create', ...flags, `--prefix=${folderOf(conda)}`, conda.replace('=', '==')]);
}

async function buildDebian(): Promise<void> {
  const folder = join(cacheFolder, 'debian');
  await rm(folder, { recursive: true, force: true });
  // In a namespace, its mounts end with it, even if it is killed.
  await outputOf('unshare', ['--mount', 'debootstrap', '--variant=minbase', 'bookworm', folder]);
  // npm must trust whom this machine trusts, such as a cache of the registry.
  await cp(certificates, join(folder, certificates));
  const container = await buildah('from', 'scratch');
  await buildah('add', container, folder, '/');
  await buildah('config', '--env=PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin', container);
  await buildah('config', `--env=NODE_EXTRA_CA_CERTS=${certificates}`, container);
  await buildah('commit', '--rm', '--format=docker', container, debian);
  await rm(folder, { recursive: true });
}

async function buildStandIn(name: string, { conda, instructions }: StandIn): Promise<void> {
  await installFromConda(conda);
  const folder = folderOf(conda);
  const copies = ['bin', 'lib'].filter((part) => existsSync(join(folder, part)));
  const lines = [`FROM ${debian}`, ...copies.map((part) => `COPY ${part} /usr/local/${part}`), instructions];
  await writeFile(join(folder, 'Dockerfile'), lines.join('\n'));
  await buildImage(folder, name);
}
