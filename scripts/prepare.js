/**
 * Builds the package when another project installs it from Git or from a folder: npm then runs `prepare`, but not
 * `prepack`. npm also runs `prepare` for commands in the clone itself, such as `npm ci`, which need no build.
 */
import { spawnSync } from 'node:child_process';
import { realpathSync } from 'node:fs';

const root = realpathSync(new URL('..', import.meta.url));
const project = process.env.npm_config_local_prefix;
const isOwnCommand = project !== undefined && realpathSync(project) === root;
if (!isOwnCommand) {
  process.exitCode = spawnSync('npm run prepack', { cwd: root, shell: true, stdio: 'inherit' }).status ?? 1;
}
