/**
 * The options of `createTideline`. Each but the first and the last is a variable of the server in camel case: `redisUrl` is
 * REDIS_URL. So both are described by one table (docs/guide/operations.md), and checked by one function.
 */
import { hostname } from 'node:os';
import { ConfigurationError, TidelineError } from '../../common/errors.ts';
import type { Logger } from '../../common/logger.ts';
import type { CollectionSources } from '../../definitions/language.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { stringifyClaims } from '../identity/claims-json.ts';
import { type Configuration, type LogLevel, readConfiguration, variableNames } from './configuration.ts';

export interface TidelineOptions extends VariableOptions {
  /** What `defineCollections` returns. */
  readonly collections: CollectionSources;
  /** Receives the log, as pino's loggers do; without it, the log goes to standard error. */
  readonly logger?: Logger | undefined;
}

interface VariableOptions {
  /** The folder for data: `./data` by default. Empty for no disk, with `redisUrl`. */
  readonly dataDir?: string | undefined;
  /** Joins the replicas of this Redis: `redis://host:6379`. */
  readonly redisUrl?: string | undefined;
  /** Separates sites that share a Redis. */
  readonly namespace?: string | undefined;
  /** The name of this replica; by default, the name of this machine. */
  readonly replicaId?: string | undefined;
  /** A bucket for the bytes of attachments: `s3://bucket/prefix`. */
  readonly blobStore?: string | undefined;
  /** Whether clients download attachments from that bucket itself, by a redirect. */
  readonly blobRedirect?: boolean | undefined;
  /** Files of the documents that clients may send by their ids. */
  readonly trustedDocuments?: readonly string[] | undefined;
  /** Whether all other documents are refused. */
  readonly trustedDocumentsOnly?: boolean | undefined;
  /** Who may read the schema and open GraphiQL. */
  readonly introspection?: 'everyone' | 'admin' | undefined;
  /** Other origins whose pages may read and write: `https://app.example.org`, `http://localhost:*`. */
  readonly corsOrigins?: readonly string[] | undefined;
  /** The address at which clients reach Tideline, with the path below which it is mounted: `https://example.org/api`. */
  readonly publicUrl?: string | undefined;
  /** How many proxies in front are trusted to name the client. */
  readonly trustProxy?: number | undefined;
  readonly maxUploadBytes?: number | undefined;
  readonly clientCostPerMinute?: number | undefined;
  readonly clientUploadBytesPerDay?: number | undefined;
  /** One of three sources of the keys that verify tokens: a secret, a file, or a URL. */
  readonly jwtSecret?: string | undefined;
  readonly jwtJwksFile?: string | undefined;
  readonly jwtJwksUrl?: string | undefined;
  readonly jwtIssuer?: string | undefined;
  readonly jwtAudience?: string | undefined;
  /** The values that the claims of every token must have: `{ is_anonymous: false }`. Or this object as JSON. */
  readonly jwtRequiredClaims?: Readonly<Record<string, unknown>> | string | undefined;
  readonly jwtRolesClaim?: string | undefined;
  /** In seconds. */
  readonly jwtClockTolerance?: number | undefined;
  /** The bearer of this secret may do everything. */
  readonly adminSecret?: string | undefined;
  /** `open` lets everybody read and write everything. Without it, keys or `adminSecret` are needed. */
  readonly access?: 'open' | undefined;
  /** By default `info`. */
  readonly logLevel?: LogLevel | undefined;
  /** The file of the audit log. */
  readonly auditLog?: string | undefined;
}

/** @throws {ConfigurationError} lists every fault, one per line */
export function readOptions(
  options: VariableOptions,
  folder: string,
  exists: (path: string) => boolean,
): Configuration {
  const given = Object.entries(options).filter(([, value]) => value !== undefined);
  const variables = Object.fromEntries([
    ...variablesOfAws(),
    ...given.map(([name, value]) => [variableOf(name), textOf(value, name)]),
  ]);
  // The application decides where it listens, so everybody may reach it. It gives the collections, so their file is not read.
  return readConfiguration({ ...variables, HOST: '0.0.0.0', COLLECTIONS: folder }, hostname(), folder, exists);
}

/** The text of the variable: lists with commas, objects as JSON. */
function textOf(value: unknown, name: string): string {
  const isClaims = name === 'jwtRequiredClaims' && typeof value !== 'string';
  return isClaims ? stringifyClaims(objectFromJson(value, name)) : String(value);
}

/** Those that say where a bucket is. Its client reads them by itself, as it does the keys. */
const variablesOfAws = () => Object.entries(process.env).filter(([name]) => name.startsWith('AWS_'));

/** An error of the server with the names of options in place of those of variables. */
export function withOptionNames(error: unknown): unknown {
  if (error instanceof ConfigurationError) return new ConfigurationError(error.faults.map(inOptions));
  if (error instanceof TidelineError) error.message = inOptions(error.message);
  return error;
}

const variableOf = (option: string): string => option.replace(/[A-Z]/g, '_$&').toUpperCase();

const optionOf = (variable: string): string =>
  variable.toLowerCase().replace(/_(.)/g, (_, letter: string) => letter.toUpperCase());

/** `set ACCESS=open` becomes `set access: 'open'`. */
const inOptions = (text: string): string =>
  text.replace(/\b([A-Z_]+)(?:=(\w+))?/g, (whole, variable: string, value: string | undefined) => {
    if (!variableNames.includes(variable)) return whole;
    return value === undefined ? optionOf(variable) : `${optionOf(variable)}: '${value}'`;
  });
