/** Makes the secrets that an app needs in development, and stores them so that sessions survive a restart. */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { makePrivate, privateFile } from '../../common/files/private.ts';
import { envFilesIn, findServerFile, localEnvFile } from '../../server/config/app-files.ts';
import { withEnvFiles } from '../../server/config/env-files.ts';
import { decodeEnvFile } from '../../server/config/env-lines.ts';
import type { Environment } from '../../server/config/kinds.ts';
import { newSecret } from '../production/secret.ts';
import { textOf } from './imported-files.ts';
import { say } from './say.ts';

/** Stands above a secret that must go when the app no longer needs it. */
const temporaryMark = '# tideline dev removes the next line once the server has no sign-in.\n';

/**
 * @param mark a comment for the line above the secret
 * @returns the environment as it is if it has the secret, or if this folder is no place to store one
 */
export function withSecret(environment: Environment, name: string, mark = ''): Environment {
  const path = resolve(localEnvFile);
  if (environment[name] || !isPlaceForSecrets(path)) return environment;
  // An empty variable of the real environment would win over the file at each start.
  if (process.env[name] !== undefined) return environment;
  // The caller may have read the environment while an editor had emptied a file to save it.
  const stored = withEnvFiles(process.env, process.cwd())[name];
  if (stored) return { ...environment, [name]: stored };
  const secret = newSecret();
  convertToUtf8(path);
  const endsWithinLine = /[^\n]$/.test(textOf(path));
  makePrivate(path);
  appendFileSync(path, `${endsWithinLine ? '\n' : ''}${mark}${name}=${secret}\n`, privateFile);
  say(`${localEnvFile} has a new ${name} for development: keep that file out of version control`);
  return { ...environment, [name]: secret };
}

/** A line in UTF-8 would be unreadable at the end of a file in UTF-16, whose bytes include zeros. */
function convertToUtf8(path: string): void {
  if (textOf(path).includes('\0')) writeFileSync(path, decodeEnvFile(readFileSync(path)));
}

/** Without tideline.config.ts, the folder may be another program's, whose version control would take the file. */
const isPlaceForSecrets = (path: string): boolean =>
  findServerFile({}, process.cwd()) !== undefined && envFilesIn(process.env, process.cwd()).includes(path);

export const withAdminSecret = (environment: Environment): Environment =>
  withSecret(environment, 'ADMIN_SECRET', temporaryMark);

/**
 * An admin secret closes a server to visitors. So the one that `withAdminSecret` has stored must not outlast the app's
 * sign-in, or whoever has tried a key would be left with an app that refuses everything.
 * @returns whether it has removed that secret
 */
export function removeOwnAdminSecret(): boolean {
  const path = resolve(localEnvFile);
  const text = textOf(path);
  const others = text.replace(new RegExp(`${temporaryMark.trim()}\\r?\\nADMIN_SECRET=.*\\r?\\n?`), '');
  if (others === text) return false;
  writeFileSync(path, others);
  say(`the server has no sign-in, so its ADMIN_SECRET is removed from ${localEnvFile}`);
  return true;
}

export const dependsOnBetterAuth = (): boolean => /"better-auth"\s*:/.test(textOf('package.json'));
