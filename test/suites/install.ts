/**
 * `npm run setup`: installs the programs and packages that tests need and this machine lacks, after saying which and
 * how. It ends by listing all programs that it could not install. Arguments limit it to the programs and folders
 * that they name.
 */
import { spawn } from 'node:child_process';
import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { onPath } from '../servers/child.ts';
import { condaFolder, findProgram, type Program, type ProgramName, programs } from '../servers/programs.ts';
import { root } from '../tidy/source-files.ts';

const hasApt = existsSync('/etc/debian_version') && onPath('apt-get') !== undefined;
const mayUseApt = hasApt && process.getuid?.() === 0;
const hasConda = onPath('micromamba') !== undefined;

const isProgram = (name: string): name is ProgramName => Object.hasOwn(programs, name);
const sourcesOf = (name: ProgramName): Program => programs[name];
const isMissing = (name: ProgramName) => findProgram(name) === undefined;

/** @returns whether the command succeeded */
function run(command: string, ...args: readonly string[]): Promise<boolean> {
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  return new Promise((resolve) => {
    spawn(command, args, { cwd: root, env, stdio: 'inherit' })
      .once('error', () => resolve(false))
      .once('exit', (code) => resolve(code === 0));
  });
}

/** The packages would start services, now and at each boot, and nobody asked for those on this machine. */
async function installWithApt(packages: readonly string[]): Promise<void> {
  const policy = '/usr/sbin/policy-rc.d';
  if (!existsSync(policy)) {
    writeFileSync(policy, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
    process.once('exit', () => rmSync(policy));
    for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.once(signal, () => process.exit(1));
  }
  await run('apt-get', 'update', '-qq');
  await run('apt-get', 'install', '-y', '-qq', '--no-install-recommends', ...packages);
  const services = packages.filter((name) =>
    ['redis-server', 'nginx', 'caddy', 'prometheus', 'postgresql'].includes(name),
  );
  for (const service of services) await run('systemctl', 'disable', '--quiet', service);
}

async function installWithConda(conda: string): Promise<void> {
  const channel = ['--override-channels', '--channel', 'conda-forge'];
  const exact = conda.replace('=', '==');
  await run('micromamba', 'create', '--quiet', '--yes', '--prefix', condaFolder(conda), ...channel, exact);
}

function remedyFor(name: ProgramName): string {
  const { debian, conda, brew, variable } = sourcesOf(name);
  const ways = [
    hasApt && debian && `sudo apt-get install ${debian}`,
    process.platform === 'darwin' && brew && `brew install ${brew}`,
    !hasConda && conda && 'install micromamba and run this again',
    variable ? `name it in ${variable}` : 'put it on PATH',
  ];
  return `  ${name}: ${ways.filter(Boolean).join(', or ')}`;
}

const examples = ['examples/todo', 'examples/tracker', 'examples/inspections'];
const clients = ['test/clients', 'test/clients/postgresql', 'test/clients/react-native'];
const known = [...Object.keys(programs), ...clients, ...examples, 'console', 'docs/manual', 'test/images'];
const isForImages = (name: string) => (isProgram(name) ? sourcesOf(name).isForImages : name === 'test/images');
const asked = process.argv.length > 2 ? process.argv.slice(2) : known.filter((name) => !isForImages(name));
if (!asked.every((name) => known.includes(name)))
  throw new Error(`name some of these, or nothing: ${known.join(', ')}`);
const missing = asked.filter(isProgram).filter(isMissing);

const fromApt = missing.map(sourcesOf).flatMap(({ debian }) => (mayUseApt && debian ? [debian] : []));
const fromConda = missing
  .map(sourcesOf)
  .flatMap(({ debian, conda }) => (hasConda && conda && !(mayUseApt && debian) ? [conda] : []));
const folders = asked.filter((name) => !isProgram(name));

if (fromApt.length > 0) console.log(`To install with apt-get, for the whole system: ${fromApt.join(', ')}`);
if (fromConda.length > 0) console.log(`To install from conda-forge, below node_modules: ${fromConda.join(', ')}`);
if (folders.length > 0) console.log(`To install with npm, if they are missing: the packages of ${folders.join(', ')}`);

if (fromApt.length > 0) await installWithApt(fromApt);
for (const conda of fromConda) await installWithConda(conda);
if (!(await run(process.execPath, 'scripts/require-packages.js', ...folders))) process.exitCode = 1;

const left = missing.filter(isMissing);
if (left.length > 0) {
  console.error(['The tests need these programs, which are not installed:', ...left.map(remedyFor)].join('\n'));
  process.exitCode = 1;
}
