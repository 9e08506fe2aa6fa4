/**
 * Finds an app's files: its definitions, its tideline.config.ts and its env files. Every command runs this at its
 * start, so it imports nothing of the server.
 */
import { existsSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import type { Environment } from './kinds.ts';

/**
 * @returns the absolute path of the definitions file; undefined if none is named, and the default one does not exist
 */
export function definitionsFileIn(
  environment: Environment,
  folder: string,
  exists: (path: string) => boolean = existsSync,
): string | undefined {
  const named = environment.COLLECTIONS?.trim() ?? '';
  if (named !== '') return resolve(folder, named);
  const path = resolve(folder, 'collections.ts');
  return exists(path) ? path : undefined;
}

export const serverFileName = 'tideline.config.ts';

/** The folder of the definitions, or `folder` if there are none. */
function appFolderIn(environment: Environment, folder: string): string {
  const definitionsFile = definitionsFileIn(environment, folder);
  return definitionsFile === undefined ? folder : dirname(definitionsFile);
}

/** @returns undefined if the app has none */
export function findServerFile(environment: Environment, folder: string): string | undefined {
  const path = join(appFolderIn(environment, folder), serverFileName);
  return path !== definitionsFileIn(environment, folder) && existsSync(path) ? path : undefined;
}

/** Holds the secrets of one machine, and stays out of version control. */
export const localEnvFile = '.env.local';

/**
 * The usual files lie beside the definitions or in `folder`. Both count, because a key in an unread file would leave
 * the server open.
 * @returns absolute paths, of which a later file wins
 */
export function envFilesIn(environment: Environment, folder: string): readonly string[] {
  const named = environment.TIDELINE_DOTENV;
  if (named) return [resolve(folder, named)];
  const folders = new Set([appFolderIn(environment, folder), folder].map((one) => resolve(one)));
  return [...folders].flatMap((one) => [join(one, '.env'), join(one, localEnvFile)]);
}
