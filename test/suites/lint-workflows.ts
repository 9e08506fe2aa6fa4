/** `npm run lint:workflows` checks .github/workflows with the actionlint that `npm run setup` installs. */
import { spawnSync } from 'node:child_process';
import { program } from '../servers/programs.ts';

process.exitCode = spawnSync(program('actionlint'), { stdio: 'inherit' }).status ?? 1;
