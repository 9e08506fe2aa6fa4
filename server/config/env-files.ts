/** Reads the env files of an app, which give the variables that the real environment lacks. */
import { readFileSync, statSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import { envFilesIn } from './app-files.ts';
import { decodeEnvFile, envLinesIn, faultOf, linesInEffect } from './env-lines.ts';
import type { Environment } from './kinds.ts';

interface EnvFiles {
  readonly variables: Environment;
  /** One for each line that would not give its variable the value that it shows. */
  readonly faults: readonly string[];
}

/** @throws {ConfigurationError} a named file is missing, or a file cannot be read */
export function readEnvFiles(environment: Environment, folder: string): EnvFiles {
  const paths = envFilesIn(environment, folder).filter(isFile);
  const named = environment.TIDELINE_DOTENV;
  if (named && paths.length === 0) {
    throw new ConfigurationError([`--dotenv: there is no file ${resolve(folder, named)}: name an existing env file`]);
  }
  let variables: Environment = {};
  const faults: string[] = [];
  for (const path of paths.toReversed()) {
    const file = readEnvFile(path, { ...variables, ...environment });
    variables = { ...file.variables, ...variables };
    faults.unshift(...file.faults);
  }
  return { variables, faults };
}

/** @throws {ConfigurationError} lists every fault of the files */
export function withEnvFiles(environment: Environment, folder: string): Environment {
  const { variables, faults } = readEnvFiles(environment, folder);
  if (faults.length > 0) throw new ConfigurationError(faults);
  return { ...variables, ...environment };
}

/** Adds the variables to `process.env`, where the app's own code reads them too. @throws {ConfigurationError} */
export const loadEnvFiles = (): void => addToProcess(withEnvFiles(process.env, process.cwd()));

/** Like `loadEnvFiles`, for a command that lists the faults of lines itself. @throws {ConfigurationError} */
export const loadEnvFilesAnyway = (): void => addToProcess(readEnvFiles(process.env, process.cwd()).variables);

function addToProcess(variables: Environment): void {
  for (const [name, value] of Object.entries(variables)) process.env[name] ??= value;
}

/** Python's virtual environments are often folders called `.env`. */
const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;

/** @throws {ConfigurationError} the file cannot be read */
export function textOfEnvFile(path: string): { readonly text: string } | { readonly fault: string } {
  const text = decodeEnvFile(bytesOf(path));
  return text.includes('\0') ? { fault: `${basename(path)}: save the file as UTF-8` } : { text };
}

function readEnvFile(path: string, environment: Environment): EnvFiles {
  const read = textOfEnvFile(path);
  if ('fault' in read) return { variables: {}, faults: [read.fault] };
  const lines = linesInEffect(envLinesIn(read.text), environment);
  return {
    variables: Object.fromEntries(lines.flatMap(({ name, value }) => (value === undefined ? [] : [[name, value]]))),
    faults: lines.flatMap((line) => faultOf(line, basename(path))),
  };
}

function bytesOf(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    const remedy = 'let this user read it, or name another env file with --dotenv';
    throw new ConfigurationError([`${path} cannot be read (${String(error)}): ${remedy}`]);
  }
}
