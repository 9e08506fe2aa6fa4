/**
 * Installs the packages of folders with their own package.json, unless they match the lock file:
 * `node scripts/require-packages.js test/clients bench`. With `--types`, it compiles no native addon, which takes
 * minutes.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const root = fileURLToPath(new URL('..', import.meta.url));

/** An npm that runs this script passes its own flags on, such as those of `npm install --global --omit=dev`. */
const install = 'npm ci --prefix . --no-audit --no-fund --include=dev --global=false --dry-run=false';

/** Windows allows junctions to folders without special rights; other systems ignore the type. */
function link(place, target) {
  const path = join(root, place);
  if (existsSync(path)) return;
  rmSync(path, { force: true });
  symlinkSync(target, path, 'junction');
}

/** A user's copy of an app installs the package from its tarball. Here, the package is the repository. */
function linkPackage(app) {
  const command = `${app}/node_modules/.bin/tideline`;
  link(`${app}/node_modules/tideline`, '../../..');
  if (process.platform !== 'win32') link(command, '../tideline/dist/cli/main.js');
  else writeFileSync(join(root, `${command}.cmd`), '@node "%~dp0..\\tideline\\dist\\cli\\main.js" %*\r\n');
}

/** Tests and type checks of the examples and the adapters use the libraries of test/clients. */
function linkLibraries() {
  for (const folder of ['examples', 'clients']) link(`${folder}/node_modules`, '../test/clients/node_modules');
}

const afterInstall = {
  'test/clients': linkLibraries,
  'examples/inspections': linkPackage,
  'examples/tracker': linkPackage,
};

const { values, positionals } = parseArgs({ options: { types: { type: 'boolean' } }, allowPositionals: true });
const command = values.types ? `${install} --ignore-scripts` : install;

for (const folder of positionals) {
  const path = join(root, folder);
  const lock = readFileSync(join(path, 'package-lock.json'), 'utf8');
  // Written last: an installation that was cut short has none.
  const installed = join(path, 'node_modules/.installed-package-lock.json');
  const wanted = values.types ? join(path, 'node_modules/.types-package-lock.json') : installed;
  if (![installed, wanted].some((copy) => existsSync(copy) && readFileSync(copy, 'utf8') === lock)) {
    console.error(`${folder} has packages of its own, which are missing or outdated: installing them with npm ci`);
    const { status } = spawnSync(command, { cwd: path, shell: true, stdio: ['ignore', process.stderr, 'inherit'] });
    if (status !== 0) process.exit(status ?? 1);
    writeFileSync(wanted, lock);
  }
  afterInstall[folder]?.(folder);
}
