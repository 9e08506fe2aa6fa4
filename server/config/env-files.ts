/** Reads the env files of an app, which give the variables that the real environment lacks. */
import { readFileSync, statSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import { ConfigurationError } from '../../common/errors.ts';
import { envFilesIn } from './app-files.ts';
import type { Environment } from './kinds.ts';
import { lostSettings } from './settings-file.ts';

/** @throws {ConfigurationError} a named file is missing, or a line with a setting cannot be read */
export function withEnvFiles(environment: Environment, folder: string): Environment {
  const files = envFilesIn(environment, folder).filter(isFile);
  const named = environment.TIDELINE_DOTENV;
  if (named && files.length === 0) {
    throw new ConfigurationError([`--dotenv: there is no file ${resolve(folder, named)}: name an existing env file`]);
  }
  return Object.assign({}, ...files.map(variablesOf), environment);
}

/** Adds the variables to `process.env`, where the app's own code reads them too. @throws {ConfigurationError} */
export function loadEnvFiles(): void {
  for (const [name, value] of Object.entries(withEnvFiles(process.env, process.cwd()))) process.env[name] ??= value;
}

/** Python's virtual environments are often folders called `.env`. */
const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() ?? false;

function variablesOf(path: string): object {
  const bytes = bytesOf(path);
  const faults = lostSettings(bytes, basename(path));
  if (faults.length > 0) throw new ConfigurationError(faults);
  return parseEnv(bytes.toString());
}

function bytesOf(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    const remedy = 'let this user read it, or name another env file with --dotenv';
    throw new ConfigurationError([`${path} cannot be read (${String(error)}): ${remedy}`]);
  }
}
