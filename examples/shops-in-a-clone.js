/** `npm run example:shops`: builds what is stale, and runs the example of linked sites. */
import { ensureBuiltOrExit, refreshConsole } from '../scripts/build.js';

await ensureBuiltOrExit();
refreshConsole();
await import('./shops/start.js');
