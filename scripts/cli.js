/**
 * The command `tideline` as the present sources have it: builds them if necessary. `npx tideline` runs the last build.
 */
import { ensureBuiltOrExit } from './build.js';

ensureBuiltOrExit();
await import('../dist/cli/main.js');
