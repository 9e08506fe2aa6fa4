/**
 * The command `tideline` as the present sources have it: builds them if necessary. `npx tideline` runs the last build.
 */
import { ensureBuiltOrExit, refreshConsole } from './build.js';

await ensureBuiltOrExit();
refreshConsole();
await import('../dist/cli/main.js');
