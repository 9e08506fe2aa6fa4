/**
 * Checks the files of `node --env-file`. Node skips what it cannot read without a word, and leaves no
 * trace of some of it. `parseEnv` alone would lose the first variable behind a byte order mark, and a lost key leaves
 * the server open.
 */
import { readFileSync, statSync } from 'node:fs';
import { parseArgs, parseEnv } from 'node:util';
import { ConfigurationError } from '../../common/errors.ts';
import { decodeEnvFile, envLinesIn, faultOf, linesInEffect } from './env-lines.ts';
import { endLines } from './near-misses.ts';

const files = { type: 'string', multiple: true } as const;

/** @param nodeArguments usually process.execArgv @throws {ConfigurationError} Node has lost or changed a variable */
export function checkSettingsFiles(nodeArguments: readonly string[]): void {
  const options = { 'env-file': files, 'env-file-if-exists': files };
  const { values } = parseArgs({ args: [...nodeArguments], options, strict: false });
  const faults = [...(values['env-file'] ?? []), ...(values['env-file-if-exists'] ?? [])]
    .map(String)
    // A pipe can be read only once.
    .filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile())
    .flatMap((path) => lostVariables(readFileSync(path), path));
  if (faults.length > 0) throw new ConfigurationError(faults);
}

function lostVariables(bytes: Buffer, path: string): readonly string[] {
  const text = bytes.toString();
  const read = new Map(Object.entries(parseEnv(text)));
  // UTF-16 has a zero byte beside each character of ASCII.
  const lines = envLinesIn(decodeEnvFile(bytes).replaceAll('\0', ''));
  return linesInEffect(lines, {}).flatMap((line) => {
    if (line.problem !== undefined || read.get(line.name) === line.value) return faultOf(line, path);
    return [`${line.name}: Node does not read line ${line.number} of ${path}: ${remedyFor(text)}`];
  });
}

function remedyFor(text: string): string {
  if (text.includes('\0')) return 'save the file as UTF-8, not as UTF-16';
  if (text.startsWith('\uFEFF')) return 'save the file without a byte order mark';
  if (/\r(?!\n)/.test(text)) return endLines;
  return 'write it as NAME=value, and close all quotes before it';
}
