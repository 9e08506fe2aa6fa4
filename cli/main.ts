#!/usr/bin/env node
/** The command `tideline`. It loads only the subcommand that runs: a server needs many packages, and `--help` none. */
import { existsSync } from 'node:fs';
import { Command } from 'commander';
import { allowSlowHandshakesInProcess } from '../common/http/handshakes.ts';
import { envFilesIn } from '../server/config/app-files.ts';
import { release } from '../server/inspection/release.ts';
import { messageOf } from './client/server.ts';
import { dotenvHelp, takeDotenvOption } from './dotenv-option.ts';

interface Loaded {
  readonly command: Command;
}

/** In the order of the help. */
const commands: Readonly<Record<string, readonly [summary: string, load: () => Promise<Loaded>]>> = {
  serve: ['start a server for this folder; this is the default', () => import('./commands/serve.ts')],
  dev: ['run the server and the page, and renew the API at each save', () => import('./commands/dev.ts')],
  watch: ['show a collection as a table that follows every change', () => import('./commands/watch.ts')],
  import: ['upsert the documents of a file', () => import('./commands/import.ts')],
  infer: ['propose a definition for a file, or for stored documents', () => import('./commands/infer.ts')],
  export: ['write collections to files', () => import('./commands/export.ts')],
  update: ['update or remove any number of documents', () => import('./commands/update.ts')],
  undo: ['take back a transaction, or all since a time', () => import('./commands/undo.ts')],
  migrate: ['bring stored documents up to date with migrate', () => import('./commands/migrate.ts')],
  erase: ['remove a document and its dependents for good', () => import('./commands/erase.ts')],
  sinks: ['show and steer the delivery of events', () => import('./commands/sinks.ts')],
  refused: ['list, apply or dismiss the writes that a hub has refused', () => import('./commands/refused.ts')],
  backup: ['copy a site with its attachments while it runs', () => import('./commands/backup.ts')],
  restore: ['restore a backup', () => import('./commands/restore.ts')],
  recover: ['rebuild a lost site from the bucket of its snapshots', () => import('./commands/recover.ts')],
  check: ['check settings and definitions before a deploy', () => import('./commands/check.ts')],
  'test-access': ['check your rules against a table of who may do what', () => import('./commands/test-access.ts')],
  'print-schema': ['print the GraphQL schema', () => import('./commands/print-schema.ts')],
  token: ['print a token for development', () => import('./commands/token.ts')],
  secret: ['print a new random secret', () => import('./commands/secret.ts')],
  env: ['write the settings for production, with fresh secrets', () => import('./commands/env.ts')],
  doctor: ['look for faults, and say what to do about them', () => import('./commands/doctor.ts')],
};

const program = new Command('tideline')
  .description('A GraphQL backend that makes web apps live and offline.')
  .version(release, '-v, --version', 'print the version')
  .option(...dotenvHelp)
  .helpOption('-h, --help', 'print this help, or that of a command')
  .addHelpText(
    'after',
    `
Without a command, tideline serves the folder in which it is started: the collections that collections.ts
defines, if there is one, with the data in ./data. Settings such as PORT and REDIS_URL are environment variables.
Beside a tideline.config.ts, they may be in .env or .env.local.

  npx tideline dev                                   serve, and restart at each change
  npx tideline import notes notes.ndjson             fill a collection
  npx tideline watch notes                           see it change

\`tideline serve --help\` lists all settings. The manual begins at node_modules/tideline/docs/README.md.`,
  );

allowSlowHandshakesInProcess();
const given = await readArguments();
const chosen = given[0] === 'help' ? given[1] : given[0];
for (const [name, [summary, load]] of Object.entries(commands)) {
  program.addCommand((name === chosen ? (await load()).command : new Command(name)).summary(summary));
}
// The reader of a pipe, such as `head`, may have enough. A server goes on without its standard output.
if (chosen !== 'serve') process.stdout.on('error', () => process.exit());
// The timers of a replica do not keep a process alive, so a command that waits for one would end without a word.
const alive = setInterval(() => {}, 60_000);
try {
  await program.parseAsync(given, { from: 'user' });
} catch (error) {
  process.exitCode = 1;
  console.error(messageOf(error));
} finally {
  clearInterval(alive);
}
// These commands run tideline.config.ts, which may leave a timer or a connection open.
if (chosen === 'check' || chosen === 'doctor')
  process.stderr.write('', () => process.stdout.write('', () => process.exit()));

/** Also loads the env files, before a command reads its defaults from the environment. */
async function readArguments(): Promise<readonly string[]> {
  try {
    const [name = 'serve', ...rest] = takeDotenvOption(process.argv.slice(2));
    // `dev` reads the files itself, again at each change.
    if (name !== 'dev' && Object.hasOwn(commands, name)) await loadAnyEnvFiles(name);
    return [name, ...rest];
  } catch (error) {
    console.error(messageOf(error));
    process.exit(1);
  }
}

/** The check of an env file needs the table of settings, which imports parts of the server. */
async function loadAnyEnvFiles(command: string): Promise<void> {
  if (!process.env.TIDELINE_DOTENV && !envFilesIn(process.env, process.cwd()).some(existsSync)) return;
  const { loadEnvFiles, loadEnvFilesAnyway } = await import('../server/config/env-files.ts');
  if (command === 'check') loadEnvFilesAnyway();
  else loadEnvFiles();
}
