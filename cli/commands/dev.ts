/**
 * `tideline dev`: runs the server, and restarts it whenever its definitions file or a file imported by it changes. In
 * the repository of the server it also does so when the server's own source changes. Prints how the schema changed. If
 * the definitions file is invalid, the running server stays as it is.
 */
import { type ChildProcess, execFile, type StdioOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, type FSWatcher, watch } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { Command } from 'commander';
import { definitionsFileIn } from '../../server/config/configuration.ts';
import type { Saved } from '../../server/http/proposed-collections.ts';
import { devFlag } from '../../server/process/dev-channel.ts';
import { onEndingSignal } from '../../server/process/signals.ts';
import { filesOf } from '../check/imported-files.ts';
import { schemaChanges } from '../check/schema-changes.ts';
import { isRecord, messageOf } from '../client/server.ts';
import { saveProposal } from '../infer/saving.ts';
import { type AdoptOptions, adoptOption, applyAdopt } from '../site/adopt-option.ts';

/** Debounces changes: editors write a file in several steps, and saving all touches many. */
const settleMilliseconds = 100;
const schemaBytes = 64 * 1024 * 1024;

const run = promisify(execFile);
/** The file may be created later. */
const definitionsFile = definitionsFileIn(process.env, process.cwd()) ?? resolve('collections.ts');
const repository = dirname(createRequire(import.meta.url).resolve('tideline/package.json'));
const compiled = (file: string) => join(repository, 'dist', file);
const builder = join(repository, 'scripts/build.js');
/** The package has no sources. */
const sourceFolders = existsSync(builder)
  ? ['common', 'server', 'schema', 'resolvers', 'uploads', 'access', 'definitions', 'replica'].map((name) =>
      join(repository, name),
    )
  : [];

let server: ChildProcess | undefined;
/** The SDL; undefined until there are valid definitions. */
let schema: string | undefined;
let watchers: readonly FSWatcher[] = [];
/** The changes since the last start of the server. */
const changed = new Set<'definitions' | 'source'>();
let wake = () => {};
let isEnding = false;

const say = (text: string) => console.error(`dev: ${text}`);

function note(part: 'definitions' | 'source'): void {
  changed.add(part);
  wake();
}

function startServer(): void {
  // No other replica takes over, so a delay would only slow each restart.
  const env = { ...process.env, SHUTDOWN_DELAY_SECONDS: '0' };
  const stdio: StdioOptions = ['inherit', 'inherit', 'inherit', 'ipc'];
  const child = spawn(process.execPath, [compiled('server/main.js'), devFlag], { stdio, env });
  server = child;
  child.on('message', async (message) => {
    // The user's code may send messages too. The server may have ended when the answer is ready.
    if (isRecord(message) && 'proposal' in message) child.send(await saved(message.proposal), () => {});
  });
  child.once('exit', (code) => {
    if (server !== child) return;
    server = undefined;
    if (isEnding) process.exit(code ?? 1);
    say(`the server ended with exit code ${code}: it restarts after the next change`);
  });
}

/** The change of the file restarts the server, like every other change. */
async function saved(proposal: unknown): Promise<Saved> {
  try {
    const change = await saveProposal(proposal, definitionsFile, schema, readSchema);
    if (!change.isPreview) say(`the console has added a collection to ${definitionsFile}`);
    return change;
  } catch (error) {
    return { problem: messageOf(error) };
  }
}

async function stopServer(): Promise<void> {
  const child = server;
  if (child === undefined) return;
  server = undefined;
  child.kill('SIGTERM');
  await once(child, 'exit');
}

/** @param file another than the definitions file @returns the SDL, or the message if there is none */
async function readSchema(file?: string): Promise<{ readonly sdl: string } | { readonly problem: string }> {
  try {
    const args = [compiled('cli/main.js'), 'print-schema'];
    const env = { ...process.env, ...(file && { COLLECTIONS: file }) };
    return { sdl: (await run(process.execPath, args, { maxBuffer: schemaBytes, env })).stdout };
  } catch (error) {
    return { problem: outputOf(error) };
  }
}

const outputOf = (error: unknown): string =>
  error instanceof Error && 'stderr' in error && error.stderr !== '' ? String(error.stderr).trim() : String(error);

function watchFiles(): void {
  for (const watcher of watchers) watcher.close();
  const files = filesOf(definitionsFile);
  const folders = new Set(files.map((file) => dirname(file)));
  // Watch the folder, not the file: many editors replace the file instead of writing to it.
  const ofDefinitions = [...folders].map((path) =>
    watch(path, (_event, name) => {
      if (name !== null && files.includes(join(path, name))) note('definitions');
    }),
  );
  const ofSource = sourceFolders.map((path) => watch(path, { recursive: true }, () => note('source')));
  watchers = [...ofDefinitions, ...ofSource];
}

async function startAnew(isSourceChanged: boolean): Promise<void> {
  if (isSourceChanged) {
    try {
      await run(process.execPath, [builder]);
    } catch (error) {
      return say(`${outputOf(error)}\ndev: the server keeps running unchanged`);
    }
  }
  const found = await readSchema();
  if ('problem' in found) return say(`${found.problem}\ndev: the server keeps running unchanged until the next change`);
  const changes = schema === undefined ? [] : schemaChanges(schema, found.sdl);
  schema = found.sdl;
  say(changes.length === 0 ? 'the schema has not changed' : `the schema changed\n${changes.join('\n')}`);
  await stopServer();
  if (!isEnding) startServer();
}

export const command = new Command('dev')
  .description(
    'Starts the server, and starts it again whenever its definitions change. Prints what changed in the schema.',
  )
  .addOption(adoptOption())
  .action(async (options: AdoptOptions) => {
    applyAdopt(options);
    // Definitions may ask for this, as those of the sample do.
    process.env.TIDELINE_DEV = 'true';
    onEndingSignal(() => {
      isEnding = true;
      if (server === undefined) process.exit(0);
      // On a terminal the server has got the signal already, and counts this one as the same.
      server.kill('SIGTERM');
    });

    watchFiles();
    const first = await readSchema();
    if ('problem' in first) say(`${first.problem}\ndev: the server starts once this is corrected`);
    else {
      schema = first.sdl;
      startServer();
    }
    for (;;) {
      if (changed.size === 0) {
        await new Promise<void>((resolve) => {
          wake = resolve;
        });
      }
      await new Promise((resolve) => setTimeout(resolve, settleMilliseconds));
      const isSourceChanged = changed.has('source');
      changed.clear();
      watchFiles();
      await startAnew(isSourceChanged);
    }
  });
