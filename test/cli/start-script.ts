/** Runs scripts and the commands of `tideline`, after building them if necessary. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { root } from '../tidy/source-files.ts';

export interface Run {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** `tideline <name> …` */
export const startCommand = (name: string, ...args: readonly string[]) =>
  startNode(join(root, 'scripts/cli.js'), name, ...args);

export function startNode(...args: readonly string[]) {
  const child = spawn(process.execPath, args, { stdio: 'pipe' });
  let [stdout, stderr] = ['', ''];
  child.stdout.on('data', (chunk) => (stdout += chunk));
  child.stderr.on('data', (chunk) => (stderr += chunk));
  const ended = once(child, 'close').then(([code]): Run => ({ code: Number(code), stdout, stderr }));
  const saidOnError = async (pattern: RegExp) => {
    while (!pattern.test(stderr)) await once(child.stderr, 'data');
  };
  return { child, ended, saidOnError };
}
