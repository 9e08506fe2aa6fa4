/** Runs scripts and the commands of `tideline`, after building them if necessary. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import type { Command } from 'commander';
import { vi } from 'vitest';
import { messageOf } from '../../cli/client/server.ts';
import { root } from '../tidy/source-files.ts';

export interface Run {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** `tideline <name> …` */
export const startCommand = (name: string, ...args: readonly string[]) =>
  startNode(join(root, 'scripts/cli.js'), name, ...args);

/** Runs a command in this process, for tests that need no signal, pipe or environment. One at a time. */
export async function runCommand(command: Command, ...args: readonly string[]): Promise<Run> {
  let [stdout, stderr] = ['', ''];
  using _log = vi.spyOn(console, 'log').mockImplementation((line) => (stdout += `${line}\n`));
  using _error = vi.spyOn(console, 'error').mockImplementation((line) => (stderr += `${line}\n`));
  using _write = vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    stderr += text;
    return true;
  });
  // The signals of this process belong to the test runner.
  using _signals = vi.spyOn(process, 'on').mockReturnValue(process);
  try {
    await command.exitOverride().parseAsync(args, { from: 'user' });
    return { code: Number(process.exitCode ?? 0), stdout, stderr };
  } catch (error) {
    return { code: 1, stdout, stderr: `${stderr}${messageOf(error)}\n` };
  } finally {
    process.exitCode = undefined;
  }
}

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
