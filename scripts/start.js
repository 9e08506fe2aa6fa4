/**
 * `npm start`: runs the server in this very process, after building it if necessary. npm sends signals to the shell
 * that runs the command, and a shell does not forward them: so the command uses `exec`, which replaces the shell.
 * Windows' shell has no `exec`, and runs the command after `||` instead.
 */
import { ensureBuiltOrExit, refreshConsole } from './build.js';

await ensureBuiltOrExit();
refreshConsole();
// In development mode graphql-js checks each value for a second copy of its module.
process.env.NODE_ENV ??= 'production';
await import('../dist/server/main.js');
