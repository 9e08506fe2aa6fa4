/** The reference of commands and settings, from the help of the command `tideline`. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { root } from './pages.ts';

/** @returns what the built command prints */
export const runTideline = (args: readonly string[], settings: Readonly<Record<string, string>> = {}): string =>
  execFileSync(process.execPath, [join(root, 'dist/cli/main.js'), ...args], {
    encoding: 'utf8',
    env: settings,
  }).trimEnd();

const sectionOf = (title: string, help: string): string => `## ${title}\n\n\`\`\`text\n${help}\n\`\`\`\n`;

export function commandsPage(): string {
  const overview = runTideline(['--help']);
  const table = overview.split('\n\n').find((part) => part.startsWith('Commands:')) ?? '';
  const names = table.match(/(?<=^ {2})(?!help\b)[a-z-]+/gm) ?? [];
  return [
    '# Commands and settings\n',
    'This page is the help of each command. [`tideline serve`](#tideline-serve) lists all settings.\n',
    sectionOf('tideline', overview),
    ...names.map((name) => sectionOf(`tideline ${name}`, runTideline([name, '--help']))),
  ].join('\n');
}
