/**
 * Installs the packages of folders with their own package.json, unless they match the lock file:
 * `node scripts/require-packages.js test/clients bench`.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));

/** An npm that runs this script passes its own flags on, such as those of `npm install --global --omit=dev`. */
const install = 'npm ci --prefix . --no-audit --no-fund --include=dev --global=false --dry-run=false';

/** A user's copy of an app installs the package from its tarball. Here, the package is the repository. */
const packageIn = (app) => ({
  [`${app}/node_modules/tideline`]: '../../..',
  [`${app}/node_modules/.bin/tideline`]: '../tideline/dist/cli/main.js',
});

/** The links that a folder's packages come with, and their targets. */
const links = {
  // The examples and the adapters for clients use the libraries that the tests of clients use.
  'test/clients': {
    'examples/node_modules': '../test/clients/node_modules',
    'clients/node_modules': '../test/clients/node_modules',
  },
  'examples/inspections': packageIn('examples/inspections'),
  'examples/tracker': packageIn('examples/tracker'),
};

for (const folder of process.argv.slice(2)) {
  const path = join(root, folder);
  const lock = readFileSync(join(path, 'package-lock.json'), 'utf8');
  // Written last: an installation that was cut short has none.
  const installed = join(path, 'node_modules/.installed-package-lock.json');
  if (!existsSync(installed) || readFileSync(installed, 'utf8') !== lock) {
    console.error(`${folder} has packages of its own, which are missing or outdated: installing them with npm ci`);
    const { status } = spawnSync(install, { cwd: path, shell: true, stdio: ['ignore', process.stderr, 'inherit'] });
    if (status !== 0) process.exit(status ?? 1);
    writeFileSync(installed, lock);
  }
  for (const [place, target] of Object.entries(links[folder] ?? {})) {
    const link = join(root, place);
    if (existsSync(link)) continue;
    rmSync(link, { force: true });
    // Windows allows junctions without special rights; other systems ignore the type.
    symlinkSync(target, link, 'junction');
  }
}
