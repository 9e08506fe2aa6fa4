/** Reads and validates the environment variables. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { z } from 'zod';
import { ConfigurationError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { parseClaimPath } from '../../definitions/claims.ts';
import { parseRedisUrl } from '../../replica/redis/connection/address.ts';
import { type BucketAddress, parseBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import type { CertificateFiles } from '../http/certificate.ts';
import { isLoopback } from '../http/origin-policy.ts';
import { Origins } from '../http/origins.ts';
import { parseRequiredClaims } from '../identity/required-claims.ts';
import {
  checkedSharedSecret,
  type IdentitySettings,
  identityFaults,
  isAdminSecret,
  type KeySource,
  parseKeysUrl,
  secretRemedy,
} from '../identity/settings.ts';
import { nearMisses } from './near-misses.ts';

export interface Configuration {
  /** 0 for any free port. */
  readonly port: number;
  readonly host: string;
  /** An absolute path; undefined for no disk. */
  readonly dataFolder: string | undefined;
  /** The bucket for the bytes of attachments; undefined if they are in the data folder. */
  readonly bucket: BucketAddress | undefined;
  /** Whether clients download attachments from the bucket itself. */
  readonly redirectsToBucket: boolean;
  readonly redisUrl: string | undefined;
  readonly namespace: string;
  readonly replicaName: string;
  /** An absolute path; undefined if no collection is defined. */
  readonly definitionsFile: string | undefined;
  /** The manifests of trusted documents: absolute paths. */
  readonly trustedDocumentFiles: readonly string[];
  /** Whether all other documents are refused. */
  readonly trustedDocumentsOnly: boolean;
  /** Whether everybody may read the schema and open GraphiQL; otherwise the admin alone. */
  readonly isSchemaPublic: boolean;
  readonly corsOrigins: Origins;
  /** The public address of this server; undefined if clients use the one that it listens on. */
  readonly publicUrl: URL | undefined;
  /** How many proxies in front are trusted to report the name that a client used. */
  readonly trustedHops: number;
  /** Undefined if the server speaks plain HTTP. */
  readonly certificateFiles: CertificateFiles | undefined;
  readonly maximumUploadBytes: number;
  /** What the operations of one client may cost, by server/operation/operation-cost.ts. */
  readonly clientCostPerMinute: number;
  readonly clientUploadBytesPerDay: number;
  readonly identity: IdentitySettings;
  readonly logLevel: LogLevel;
  /** An absolute path; undefined for no audit log. */
  readonly auditFile: string | undefined;
}

const defaultDefinitionsFile = './collections.ts';

const logLevels = ['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'] as const;
export type LogLevel = (typeof logLevels)[number];

const namePattern = /^[A-Za-z0-9._-]{1,64}$/;

/** The default name: this machine's, with invalid characters replaced. */
const nameOfHost = (host: string) => host.replace(/[^A-Za-z0-9._-]/g, '-').slice(0, 64) || 'replica';

const wholeNumber = (minimum: number, maximum: number, problem: string) =>
  z
    .string()
    .trim()
    .regex(/^\d{1,15}$/, problem)
    .transform(Number)
    .refine((value) => value >= minimum && value <= maximum, problem);

/** One of these words, in any letter case. */
const oneOf = <const Words extends readonly string[]>(words: Words, problem: string) =>
  z.string().toLowerCase().pipe(z.enum(words, problem));

/** A type with a parser whose errors are messages for the operator. */
const parsed = <Output>(parse: (text: string) => Output) =>
  z.string().transform((text, context) => {
    try {
      return parse(text);
    } catch (error) {
      context.addIssue({ code: 'custom', message: error instanceof Error ? error.message : String(error) });
      return z.NEVER;
    }
  });

/** @throws {RangeError} */
function parsePublicUrl(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (
    url === undefined ||
    !/^https?:$/.test(url.protocol) ||
    `${url.search}${url.hash}${url.username}${url.password}` !== ''
  ) {
    throw new RangeError(
      'give the address that clients use, such as https://api.example.org or https://example.org/api',
    );
  }
  return url;
}

/** An empty variable counts as unset, except DATA_DIR, where it means no disk. */
const orDefault = <Output>(type: z.ZodType<Output, string>, value: string) =>
  z
    .string()
    .optional()
    .transform((text) => (text === undefined || text.trim() === '' ? value : text.trim()))
    .pipe(type);

/** An empty variable counts as unset. */
const optional = <Output>(type: z.ZodType<Output, string>) =>
  z
    .string()
    .optional()
    .transform((text) => (text === undefined || text.trim() === '' ? undefined : text.trim()))
    .pipe(type.optional());

/** @throws {Error} names what is wrong with the URL */
function checkedRedisUrl(text: string): string {
  parseRedisUrl(text);
  return text;
}

/** Files that exist, separated by commas. @returns their absolute paths */
const filesIn = (folder: string, exists: (path: string) => boolean) =>
  z
    .string()
    .transform((text) => text.split(',').flatMap((name) => (name.trim() === '' ? [] : [resolve(folder, name.trim())])))
    .superRefine((files, context) => {
      for (const file of files) {
        if (!exists(file)) context.addIssue({ code: 'custom', message: `the file ${file} does not exist` });
      }
    });

/** A file that exists. @returns its absolute path */
const fileIn = (folder: string, exists: (path: string) => boolean, kind: string) =>
  z
    .string()
    .transform((text) => resolve(folder, text))
    .refine(exists, { error: ({ input }) => `the file ${String(input)} does not exist: name ${kind}` });

function environmentType(
  environment: Readonly<Record<string, string | undefined>>,
  hostName: string,
  folder: string,
  exists: (path: string) => boolean,
) {
  const offByDefault = orDefault(z.stringbool('give true or false'), 'false');
  return z.object({
    PORT: orDefault(wholeNumber(0, 65_535, 'give a port from 0 (any that is free) to 65535'), '4000'),
    HOST: orDefault(z.string().regex(/^[A-Za-z0-9.:_-]+$/, 'give a host name or an address to listen on'), '127.0.0.1'),
    DATA_DIR: z.string().trim().default('./data'),
    BLOB_STORE: optional(parsed((text) => parseBucketAddress(text, environment))),
    BLOB_REDIRECT: offByDefault,
    REDIS_URL: optional(parsed(checkedRedisUrl)),
    NAMESPACE: orDefault(
      z.string().regex(namePattern, 'give 1 to 64 letters, digits, dots, underscores and hyphens'),
      'tideline',
    ),
    REPLICA_ID: orDefault(
      z.string().regex(namePattern, 'give 1 to 64 letters, digits, dots, underscores and hyphens'),
      nameOfHost(hostName),
    ),
    COLLECTIONS: optional(fileIn(folder, exists, 'a file of collection definitions')),
    TRUSTED_DOCUMENTS: orDefault(filesIn(folder, exists), ','),
    TRUSTED_DOCUMENTS_ONLY: offByDefault,
    INTROSPECTION: optional(oneOf(['everyone', 'admin'], 'give everyone or admin')),
    CORS_ORIGINS: orDefault(parsed(Origins.parse), ','),
    PUBLIC_URL: optional(parsed(parsePublicUrl)),
    TRUST_PROXY: orDefault(wholeNumber(0, 10, 'give the number of proxies in front of this server, 0 to 10'), '0'),
    TLS_CERT_FILE: optional(fileIn(folder, exists, 'a certificate in PEM form')),
    TLS_KEY_FILE: optional(fileIn(folder, exists, 'its private key in PEM form')),
    MAX_UPLOAD_BYTES: orDefault(
      wholeNumber(1, Number.MAX_SAFE_INTEGER, 'give a whole number of bytes above 0'),
      String(limits.uploadBytes),
    ),
    CLIENT_COST_PER_MINUTE: orDefault(
      wholeNumber(1, Number.MAX_SAFE_INTEGER, 'give a whole number above 0'),
      String(limits.clientCostPerMinute),
    ),
    CLIENT_UPLOAD_BYTES_PER_DAY: orDefault(
      wholeNumber(1, Number.MAX_SAFE_INTEGER, 'give a whole number of bytes above 0'),
      String(limits.clientUploadBytesPerDay),
    ),
    JWT_SECRET: optional(parsed(checkedSharedSecret)),
    JWT_JWKS_FILE: optional(fileIn(folder, exists, 'a JWKS')),
    JWT_JWKS_URL: optional(parsed(parseKeysUrl)),
    JWT_ISSUER: optional(z.string()),
    JWT_AUDIENCE: optional(z.string()),
    JWT_REQUIRED_CLAIMS: orDefault(parsed(parseRequiredClaims), '{}'),
    JWT_ROLES_CLAIM: orDefault(parsed(parseClaimPath), 'roles'),
    JWT_CLOCK_TOLERANCE: orDefault(wholeNumber(0, 300, 'give a number of seconds from 0 to 300'), '5'),
    ADMIN_SECRET: optional(z.string().refine(isAdminSecret, `${secretRemedy}, and no spaces`)),
    ACCESS: optional(oneOf(['open'], 'give open, or unset it')),
    LOG_LEVEL: orDefault(oneOf(logLevels, `give one of ${logLevels.join(', ')}`), 'info'),
    AUDIT_LOG: optional(z.string().transform((text) => resolve(folder, text))),
  });
}

/** The names of all variables. */
export const variableNames: readonly string[] = Object.keys(environmentType({}, '', '', () => true).shape);

/** @returns the absolute path of the definitions file; undefined if none is named, and the default one does not exist */
export function definitionsFileIn(
  environment: Readonly<Record<string, string | undefined>>,
  folder: string,
  exists: (path: string) => boolean = existsSync,
): string | undefined {
  const named = environment.COLLECTIONS?.trim() ?? '';
  if (named !== '') return resolve(folder, named);
  const path = resolve(folder, defaultDefinitionsFile);
  return exists(path) ? path : undefined;
}

/**
 * @param environment usually process.env
 * @param hostName this machine's name, the default for the replica's name
 * @param folder the base of relative paths
 * @param exists whether a file exists; by default every file counts as existing
 * @throws {ConfigurationError} lists every fault, one per line
 */
export function readConfiguration(
  environment: Readonly<Record<string, string | undefined>>,
  hostName: string,
  folder: string,
  exists: (path: string) => boolean = () => true,
): Configuration {
  const { data, error } = environmentType(environment, hostName, folder, exists).safeParse(environment);
  const faults = (error?.issues ?? []).map(({ path, message }) => `${String(path[0])}: ${message}`);
  const { DATA_DIR: givenFolder, REDIS_URL: givenUrl = '' } = environment;
  if (givenFolder?.trim() === '' && givenUrl.trim() === '') {
    faults.push('DATA_DIR: is empty, so nothing would be stored: name a folder, or set REDIS_URL as well');
  }
  if (data?.TRUSTED_DOCUMENTS_ONLY && data.TRUSTED_DOCUMENTS.length === 0) {
    faults.push('TRUSTED_DOCUMENTS_ONLY: no document would be accepted: name a manifest in TRUSTED_DOCUMENTS');
  }
  if (data?.BLOB_REDIRECT && data.BLOB_STORE === undefined) {
    faults.push('BLOB_REDIRECT: there is no bucket to send clients to: name one in BLOB_STORE');
  }
  const [certificate, key] = [data?.TLS_CERT_FILE, data?.TLS_KEY_FILE];
  if (data !== undefined && (certificate === undefined) !== (key === undefined)) {
    const [given, missing] = key === undefined ? ['TLS_CERT_FILE', 'TLS_KEY_FILE'] : ['TLS_KEY_FILE', 'TLS_CERT_FILE'];
    faults.push(`${missing}: is needed with ${given}: set both for TLS, or none`);
  }
  const { HOST: givenHost = '', PUBLIC_URL: givenAddress = '' } = environment;
  const isExposed = !isLoopback(givenHost.trim() || '127.0.0.1') || givenAddress.trim() !== '';
  faults.push(...nearMisses(environment, variableNames), ...identityFaults(environment, isExposed));
  if (data === undefined || faults.length > 0) throw new ConfigurationError(faults);
  return {
    port: data.PORT,
    host: data.HOST,
    dataFolder: data.DATA_DIR === '' ? undefined : resolve(folder, data.DATA_DIR),
    bucket: data.BLOB_STORE,
    redirectsToBucket: data.BLOB_REDIRECT,
    redisUrl: data.REDIS_URL,
    namespace: data.NAMESPACE,
    replicaName: data.REPLICA_ID,
    definitionsFile: definitionsFileIn(environment, folder, exists),
    trustedDocumentFiles: data.TRUSTED_DOCUMENTS,
    trustedDocumentsOnly: data.TRUSTED_DOCUMENTS_ONLY,
    isSchemaPublic:
      data.INTROSPECTION === undefined ? !isExposed || data.ACCESS === 'open' : data.INTROSPECTION === 'everyone',
    corsOrigins: data.CORS_ORIGINS,
    publicUrl: data.PUBLIC_URL,
    trustedHops: data.TRUST_PROXY,
    certificateFiles: certificate === undefined || key === undefined ? undefined : { certificate, key },
    maximumUploadBytes: data.MAX_UPLOAD_BYTES,
    clientCostPerMinute: data.CLIENT_COST_PER_MINUTE,
    clientUploadBytesPerDay: data.CLIENT_UPLOAD_BYTES_PER_DAY,
    identity: {
      keys: keySourceOf(data),
      issuer: data.JWT_ISSUER,
      audience: data.JWT_AUDIENCE,
      requiredClaims: data.JWT_REQUIRED_CLAIMS,
      rolesClaim: data.JWT_ROLES_CLAIM,
      clockToleranceSeconds: data.JWT_CLOCK_TOLERANCE,
      adminSecret: data.ADMIN_SECRET,
    },
    logLevel: data.LOG_LEVEL,
    auditFile: data.AUDIT_LOG,
  };
}

function keySourceOf({
  JWT_SECRET: secret,
  JWT_JWKS_FILE: path,
  JWT_JWKS_URL: url,
}: z.output<ReturnType<typeof environmentType>>): KeySource | undefined {
  if (secret !== undefined) return { kind: 'SECRET', secret };
  if (path !== undefined) return { kind: 'FILE', path };
  return url === undefined ? undefined : { kind: 'URL', url };
}
