/** Reads the options of `createTideline`: the settings in camel case, so `redisUrl` is REDIS_URL. */
import { hostname } from 'node:os';
import { closest, distance } from 'fastest-levenshtein';
import { asVariable, type SettingName } from '../../common/errors.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import type { BlobStore } from '../../uploads/blobs/blob-store.ts';
import { stringifyClaims } from '../identity/claims-json.ts';
import { type Configuration, readCommonSettings } from './configuration.ts';
import type { ServerDefinition } from './define-server.ts';
import type { Environment } from './kinds.ts';
import type { SettingOptions } from './option-types.ts';
import { commonSettings } from './settings.ts';

interface Options extends Omit<SettingOptions, 'blobStore'>, ServerDefinition {
  readonly env?: Environment | undefined;
  readonly blobStore?: string | BlobStore | undefined;
}

/** A URL counts as its text. */
const isStore = (value: Options['blobStore']): value is BlobStore =>
  typeof value === 'object' && value !== null && !(value instanceof URL);

export const asOption: SettingName = (variable, value) => {
  const option = variable.toLowerCase().replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());
  return value === undefined ? option : `${option}: '${value}'`;
};

const variableOf = (option: string): string => option.replace(/[A-Z]/g, '_$&').toUpperCase();

/** Errors name a setting as the application gives it: as an option, or else as a variable of `env`. */
export function settingNames({ env, ...options }: Options): SettingName {
  if (env === undefined) return asOption;
  const given = Object.entries(options).flatMap(([name, value]) => (value === undefined ? [] : [variableOf(name)]));
  return (variable, value) => (given.includes(variable) ? asOption : asVariable)(variable, value);
}

/** @throws {ConfigurationError} lists every fault, one per line */
export function readOptions(
  { authenticate, routes, env, ...options }: Options,
  folder: string,
  exists: (path: string) => boolean,
): Configuration {
  const blobStore = isStore(options.blobStore) ? options.blobStore : undefined;
  const given = Object.entries(options).filter(([, value]) => value !== undefined && value !== blobStore);
  const environment = Object.fromEntries([
    ...variablesOfAws(),
    ...Object.entries(env ?? {}),
    // An object in `blobStore` wins over the variable too.
    ...(blobStore ? [['BLOB_STORE', '']] : []),
    ...given.map(([name, value]) => [variableOf(name), textOf(value, name)]),
  ]);
  const name = settingNames({ env, ...options });
  const source = { environment, hostName: hostname(), folder, exists, name, authenticate, routes, blobStore };
  // The application decides where it listens, so everybody may be able to reach it.
  return readCommonSettings(source, { isOnLoopback: false, hasTls: false });
}

/** A fault for each option that does not exist: a misspelt one could leave a server without its key or its Redis. */
export function unknownOptions(options: object): readonly string[] {
  const known = [
    'authenticate',
    'routes',
    'env',
    ...Object.values(commonSettings).map(({ variable }) => asOption(variable)),
  ];
  return Object.entries(options).flatMap(([name, value]) => {
    if (value === undefined || known.includes(name)) return [];
    const nearest = closest(name, known);
    const remedy = distance(name, nearest) <= 2 ? `did you mean ${nearest}?` : 'remove it';
    return [`the option ${JSON.stringify(name)} does not exist: ${remedy}`];
  });
}

/** The text of the variable: lists with commas, objects as JSON. */
function textOf(value: unknown, name: string): string {
  const isClaims = name === 'jwtRequiredClaims' && typeof value !== 'string';
  return isClaims ? stringifyClaims(objectFromJson(value, name)) : String(value);
}

/** Those that say where a bucket is. Its client reads them by itself, as it does the keys. */
const variablesOfAws = () => Object.entries(process.env).filter(([name]) => name.startsWith('AWS_'));
