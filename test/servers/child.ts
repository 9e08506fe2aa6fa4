/** Child processes for tests. Each ends when its handle is disposed, and at the latest with this process. */
import { type ChildProcess, type SpawnOptions, spawn } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { delimiter, resolve as resolvePath } from 'node:path';
import { guardedEnvironment } from './failure-guard.ts';

const running = new Set<ChildProcess>();

process.on('exit', () => {
  for (const child of running) child.kill('SIGKILL');
});

/** Lets the system kill the child however this process ends, if `setpriv` exists. The child keeps its process id. */
const withParent = onPath('setpriv') === undefined ? [] : ['setpriv', '--pdeathsig', 'KILL', '--'];

/** The path of the file that a command runs: a name on PATH, or a path. */
export function onPath(command: string): string | undefined {
  const folders = command.includes('/') ? ['.'] : (process.env.PATH ?? '').split(delimiter);
  for (const path of folders.map((folder) => resolvePath(folder, command))) {
    try {
      accessSync(path, constants.X_OK);
      return path;
    } catch {
      // Look in the next folder.
    }
  }
  return undefined;
}

export interface Child extends AsyncDisposable {
  readonly process: ChildProcess;
  /**
   * Resolves once the child has printed this text on its standard output. Rejects with its last output
   * if it ends before.
   */
  said(text: string): Promise<void>;
  /** The end of its standard output and error. */
  readonly lastWords: string;
  /** Sends a signal and waits for the end. Idempotent. */
  end(signal: NodeJS.Signals): Promise<void>;
}

export function startChild(command: string, args: readonly string[], options: SpawnOptions = {}): Child {
  const [file = command, ...rest] = [...withParent, command, ...args];
  const child = spawn(file, rest, {
    ...options,
    env: guardedEnvironment(options.env),
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  running.add(child);
  let output = '';
  const heard = new Set<() => void>();
  const hear = (chunk: Buffer | string) => {
    output = `${output}${chunk}`.slice(-20_000);
    for (const look of heard) look();
  };
  child.stdout?.on('data', hear);
  child.stderr?.on('data', hear);
  const ended = new Promise<void>((resolve) => {
    child.once('error', (error) => {
      hear(String(error));
      resolve();
    });
    child.once('close', () => resolve());
  }).finally(() => running.delete(child));

  const said = (text: string) =>
    new Promise<void>((resolve, reject) => {
      const look = () => {
        if (!output.includes(text)) return;
        heard.delete(look);
        resolve();
      };
      heard.add(look);
      void ended.then(() => reject(new Error(`${command} ended: ${output}`)));
      look();
    });
  const end = async (signal: NodeJS.Signals) => {
    if (running.has(child)) {
      child.kill(signal);
      // A stopped process takes no signal but these two. Windows stops no process, and lacks SIGCONT.
      if (signal !== 'SIGKILL' && process.platform !== 'win32') child.kill('SIGCONT');
    }
    await ended;
  };
  return {
    process: child,
    said,
    end,
    get lastWords() {
      return output;
    },
    [Symbol.asyncDispose]: () => end('SIGKILL'),
  };
}

/** The flag of Node for a program that imports `tideline` or Better Auth by name. */
export const fromSource = `--import=${new URL('from-source.ts', import.meta.url)}`;

/** Runs a file of the tests as a process of its own. */
export function startTypeScript(file: string, args: readonly string[], options: SpawnOptions = {}): Child {
  return startChild(process.execPath, [file, ...args], options);
}
