/**
 * The table of settings. From it follow the type `Configuration`, the checks, the near misses, `tideline serve --help`,
 * the options of `createTideline`, and the table in docs/guide/configuration.md. After a change, run
 * `npx vitest run test/server/config/table.test.ts --update`, which writes the last two.
 */
import type { Wording } from '../../common/errors.ts';
import { accessLimits } from '../../common/limits/access.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { backupLimits } from '../../common/limits/backups.ts';
import { httpLimits } from '../../common/limits/http.ts';
import { passLimits } from '../../common/limits/passes.ts';
import { rateLimits } from '../../common/limits/rates.ts';
import { parseClaimPath } from '../../definitions/claims.ts';
import { parseRedisUrl } from '../../replica/redis/connection/address.ts';
import { parseBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { Origins } from '../http/origins.ts';
import { parseRequiredClaims } from '../identity/required-claims.ts';
import { checkedSharedSecret, isAdminSecret, secretRemedy } from '../identity/settings.ts';
import { parseHubToken, parseHubUrl } from '../sites/hub-settings.ts';
import { cronPattern, folderOrBucket } from './backups.ts';
import {
  anyPath,
  anyText,
  existingFile,
  existingFiles,
  existingFolder,
  type Kind,
  listOfNames,
  listType,
  oneOf,
  parsedBy,
  pathOrNone,
  peerOrBackups,
  type Surroundings,
  textThat,
  trueOrFalse,
  webAddress,
  wholeNumber,
} from './kinds.ts';

export interface Setting {
  /** The option of `createTideline` has this name in camel case. */
  readonly variable: string;
  readonly kind: Kind<unknown>;
  /** The text that stands for an unset variable. Without it, the value is undefined. */
  readonly default?: string | ((surroundings: Surroundings) => string);
  /** The default in words, where its text says too little. */
  readonly defaultInWords?: string;
  readonly help: Wording;
  /** The page of the guide that says more. */
  readonly see?: string;
  /** The names that other products have for it, in letters and digits alone: see near-misses.ts. */
  readonly otherNames?: RegExp;
}

export type Settings = Readonly<Record<string, Setting>>;

const nameCharacters = '1 to 64 letters, digits, dots, underscores and hyphens';
const bucketAddress = parsedBy((text, { environment }) => parseBucketAddress(text, environment));
const shortName = textThat((text) => /^[A-Za-z0-9._-]{1,64}$/.test(text), `give ${nameCharacters}`);
const someBytes = wholeNumber(1, Number.MAX_SAFE_INTEGER, 'give a whole number of bytes above 0');
const inGibibytes = (bytes: number) => `${bytes / 2 ** 30} GiB`;
const logLevels = ['fatal', 'error', 'warn', 'info', 'debug', 'trace', 'silent'] as const;

/** Only a server process has these. An application listens by itself, and gives its collections as an object. */
export const processSettings = {
  port: {
    variable: 'PORT',
    kind: wholeNumber(0, 65_535, 'give a port from 0 (any that is free) to 65535'),
    default: '4000',
    help: 'The port to listen on; 0 for any free port.',
  },
  host: {
    variable: 'HOST',
    kind: textThat((text) => /^[A-Za-z0-9.:_-]+$/.test(text), 'give a host name or an address to listen on'),
    default: '127.0.0.1',
    help: 'The address to listen on; `0.0.0.0` for all.',
    see: 'deploy.md',
  },
  definitionsFile: {
    variable: 'COLLECTIONS',
    kind: existingFile('a file of collection definitions'),
    defaultInWords: '`./collections.ts`, if it exists',
    help: 'The file of collection definitions, in TypeScript or JavaScript. It needs no build.',
    see: 'collections.md',
  },
  certificate: {
    variable: 'TLS_CERT_FILE',
    kind: existingFile('a certificate in PEM form'),
    help: 'The certificate with its chain, in PEM form. With it, the server speaks TLS.',
    see: 'proxies.md',
  },
  key: {
    variable: 'TLS_KEY_FILE',
    kind: existingFile('its private key in PEM form'),
    help: 'The private key of that certificate.',
  },
} satisfies Settings;

const { mostBackupsKept } = backupLimits;
const leastMilliseconds = rateLimits.leastClientMillisecondsPerMinute;

/** A process reads these as variables, and `createTideline` as options. */
export const commonSettings = {
  idleSeconds: {
    variable: 'IDLE_TIMEOUT_SECONDS',
    kind: wholeNumber(1, 86_400, 'give a number of seconds from 1 to 86400'),
    default: String(httpLimits.idleConnectionMilliseconds / 1_000),
    help: 'The server closes an HTTP connection that is idle for so long. Give it more time than your proxy has.',
    see: 'proxies.md',
  },
  pageFolder: {
    variable: 'PUBLIC_DIR',
    kind: existingFolder('the folder of the built page, and build the page first'),
    help: 'A folder with the built page, which the server serves at `/`.',
    see: 'one-server.md#serve-the-page',
  },
  dataFolder: {
    variable: 'DATA_DIR',
    kind: pathOrNone,
    default: './data',
    help: (name) =>
      `The data folder, which one process uses alone. Empty for no disk, which needs \`${name('REDIS_URL')}\`.`,
    see: 'storage.md',
  },
  bucket: {
    variable: 'BLOB_STORE',
    kind: bucketAddress,
    help: 'A bucket that keeps the bytes of attachments in place of the data folder: `s3://bucket/prefix`.',
    see: 'storage.md',
  },
  redirectsToBucket: {
    variable: 'BLOB_REDIRECT',
    kind: trueOrFalse,
    default: 'false',
    help: 'Whether clients download attachments from the bucket itself, by a redirect to a presigned URL.',
  },
  redisUrl: {
    variable: 'REDIS_URL',
    kind: parsedBy((text) => parseRedisUrl(text) && text),
    help: 'The Redis that holds the log of a site of several replicas: `redis://host:6379`. Without it, the data folder holds the log.',
    see: 'redis.md',
  },
  redisIsDurable: {
    variable: 'REDIS_IS_DURABLE',
    kind: trueOrFalse,
    help: '`true` says that Redis loses no answered write, even in a crash or a failover, so that a replica need not flush it too.',
    see: 'redis.md#durability',
  },
  snapshotBucket: {
    variable: 'SNAPSHOT_STORE',
    kind: bucketAddress,
    help: 'A bucket that keeps the snapshots of the site in place of Redis: `s3://bucket/prefix`.',
    see: 'snapshots.md',
  },
  formerSnapshotBucket: {
    variable: 'FORMER_SNAPSHOT_STORE',
    kind: bucketAddress,
    help: 'The bucket that the snapshots move out of, into Redis or into another bucket.',
    see: 'snapshots.md',
  },
  seedFrom: {
    variable: 'SEED_FROM',
    kind: peerOrBackups,
    help: 'Where a new replica copies its tables from: the URL of a running replica, or a folder or bucket of backups.',
    see: 'scaling.md',
  },
  backupTo: {
    variable: 'BACKUP_TO',
    kind: folderOrBucket,
    help: 'A folder or `s3://bucket/prefix` to which the server writes backups, with attachments.',
    see: 'backup.md',
  },
  backupSchedule: {
    variable: 'BACKUP_SCHEDULE',
    kind: cronPattern,
    default: '0 3 * * *',
    help: 'When the server makes a backup: a cron pattern, in UTC.',
  },
  backupKeep: {
    variable: 'BACKUP_KEEP',
    kind: wholeNumber(1, mostBackupsKept, `give a number of backups from 1 to ${mostBackupsKept}`),
    default: String(backupLimits.backupsKept),
    help: 'How many of its newest backups the server keeps. It deletes only those that it has made itself.',
  },
  namespace: {
    variable: 'NAMESPACE',
    kind: shortName,
    default: 'tideline',
    help: `The prefix of all keys and channels, so that several sites can share one Redis: ${nameCharacters}.`,
  },
  replicaName: {
    variable: 'REPLICA_ID',
    kind: shortName,
    default: ({ hostName }) => hostName.replace(/[^A-Za-z0-9._-]/g, '-').slice(0, 64) || 'replica',
    defaultInWords: "the host's name",
    help: `A readable name for this replica: ${nameCharacters}.`,
  },
  hubUrl: {
    variable: 'HUB_URL',
    kind: parsedBy(parseHubUrl),
    help: (name) =>
      `Makes this site a spoke of the hub at this address: \`https://hub.example.org\`. It needs \`${name('HUB_TOKEN')}\`.`,
    see: 'hub-and-spokes.md#start-a-spoke',
  },
  hubToken: {
    variable: 'HUB_TOKEN',
    kind: parsedBy(parseHubToken),
    help: 'The token of this spoke, which `tideline token --spoke` makes at the hub.',
  },
  hubProxy: {
    variable: 'HUB_PROXY',
    kind: webAddress('give the address of a forward proxy, such as http://user:password@proxy.example.org:3128'),
    help: 'A forward proxy through which a spoke reaches its hub: `http://user:password@proxy.example.org:3128`.',
    see: 'hub-and-spokes.md#the-connection',
  },
  adopts: {
    variable: 'HUB_ADOPT',
    kind: trueOrFalse,
    default: 'false',
    help: 'Whether a spoke sends its hub the documents that it had before their collection was shared. `--adopt` sets it.',
    see: 'hub-and-spokes.md#adopt-existing-documents',
  },
  trustedDocumentFiles: {
    variable: 'TRUSTED_DOCUMENTS',
    kind: existingFiles,
    default: '',
    help: 'A list of JSON files: manifests of the documents that clients may send by their ids.',
    see: 'deploy.md',
  },
  trustedDocumentsOnly: {
    variable: 'TRUSTED_DOCUMENTS_ONLY',
    kind: trueOrFalse,
    default: 'false',
    help: 'Whether the server refuses all documents but the trusted ones.',
  },
  trustedCollections: {
    variable: 'TRUSTED_COLLECTIONS',
    kind: listOfNames,
    default: '',
    help: 'A list of the collections that the adapters may read and write if the server runs only trusted documents.',
    see: 'deploy.md',
  },
  introspection: {
    variable: 'INTROSPECTION',
    kind: oneOf(['everyone', 'admin'], 'give everyone or admin'),
    defaultInWords: '`admin` if other machines can reach a server with keys or an admin secret, otherwise `everyone`',
    help: 'Who may read the schema and open GraphiQL: `everyone` or `admin`.',
  },
  compression: {
    variable: 'COMPRESSION',
    kind: oneOf(['auto', 'http', 'all', 'off'], 'give auto, http, all or off'),
    default: 'auto',
    help: '`http` compresses large responses, `all` also the messages of WebSockets, and `off` neither. `auto` is `http`, except where a proxy may use `fetch`.',
    see: 'proxies.md',
  },
  corsOrigins: {
    variable: 'CORS_ORIGINS',
    kind: parsedBy((text) => Origins.parse(text), listType),
    default: '',
    help: 'A list of other origins whose web pages may call this server: `https://app.example.org`, `http://localhost:*` (any port), `capacitor://localhost`.',
  },
  publicUrl: {
    variable: 'PUBLIC_URL',
    kind: webAddress(
      'give the address that clients use, such as https://api.example.org or https://example.org/api',
      ({ search, hash, username, password }) => `${search}${hash}${username}${password}` === '',
    ),
    help: 'The address that clients use, as behind a reverse proxy: `https://api.example.org`, or with the path below which Tideline is mounted: `https://example.org/api`.',
  },
  trustedHops: {
    variable: 'TRUST_PROXY',
    kind: wholeNumber(0, 10, 'give the number of proxies in front of this server, 0 to 10'),
    default: '0',
    help: 'How many proxies stand in front. The server trusts `X-Forwarded-Host`, `-Proto` and `-For` of that many.',
    see: 'proxies.md#the-clients-address',
  },
  clientAddressHeader: {
    variable: 'CLIENT_ADDRESS_HEADER',
    kind: textThat(
      (text) => /^[A-Za-z0-9-]{1,64}$/.test(text) && !/^forwarded$/i.test(text),
      'give the name of a header that holds only an address, such as CF-Connecting-IP',
    ),
    help: "A header in which your host names the client's address, such as `CF-Connecting-IP`. It counts before `X-Forwarded-For`.",
    see: 'proxies.md#the-clients-address',
  },
  maximumUploadBytes: {
    variable: 'MAX_UPLOAD_BYTES',
    kind: someBytes,
    default: String(attachmentLimits.uploadBytes),
    defaultInWords: inGibibytes(attachmentLimits.uploadBytes),
    help: 'The size of the largest file, in bytes.',
  },
  clientCostPerMinute: {
    variable: 'CLIENT_COST_PER_MINUTE',
    kind: wholeNumber(1, Number.MAX_SAFE_INTEGER, 'give a whole number above 0'),
    defaultInWords: `\`${rateLimits.clientCostPerMinute}\``,
    help: 'What the operations of one client may cost in a minute.',
    see: 'rate-limits.md',
  },
  clientMillisecondsPerMinute: {
    variable: 'CLIENT_MILLISECONDS_PER_MINUTE',
    kind: wholeNumber(leastMilliseconds, Number.MAX_SAFE_INTEGER, `give a whole number from ${leastMilliseconds} on`),
    defaultInWords: `\`${rateLimits.clientMillisecondsPerMinute}\`, or a tenth of \`CLIENT_COST_PER_MINUTE\` if that is set`,
    help: 'How much processor time the operations of one client may take at a replica in a minute.',
    see: 'rate-limits.md',
  },
  clientUploadBytesPerDay: {
    variable: 'CLIENT_UPLOAD_BYTES_PER_DAY',
    kind: someBytes,
    default: String(rateLimits.clientUploadBytesPerDay),
    defaultInWords: inGibibytes(rateLimits.clientUploadBytesPerDay),
    help: 'How many bytes one client may upload in a day.',
  },
  sharedSecret: {
    variable: 'JWT_SECRET',
    kind: parsedBy(checkedSharedSecret),
    help: `The secret that signs tokens with HS256, HS384 or HS512: at least ${accessLimits.secretBytes} characters.`,
    see: 'tokens.md',
    otherNames: /^JWT(?:SECRET(?:KEY|FILE|PATH)|(?:SIGNING)?KEY|SIGNINGSECRET)$/,
  },
  keysFile: {
    variable: 'JWT_JWKS_FILE',
    kind: existingFile('a JWKS'),
    help: 'In place of a secret: a file with the public keys (JWKS) of the issuer of the tokens.',
    otherNames: /^(?:(?:JWT)?JWKS(?:FILE|PATH)|JWTPUB(?:LIC)?KEY(?:FILE|PATH)?)$/,
  },
  keysUrl: {
    variable: 'JWT_JWKS_URL',
    kind: webAddress('give the https: address of a JWKS, such as https://example.org/jwks.json'),
    help: (name) =>
      `In place of a secret or a file: the address of the issuer's JWKS. It needs \`${name('JWT_ISSUER')}\`.`,
    otherNames: /^(?:JWKSUR[IL]|JWTJWKS)$/,
  },
  issuer: {
    variable: 'JWT_ISSUER',
    kind: anyText,
    defaultInWords: 'any',
    help: 'The `iss` that tokens must have.',
    otherNames: /^JWT(?:ISS|ISSUERUR[IL])$/,
  },
  audience: {
    variable: 'JWT_AUDIENCE',
    kind: anyText,
    help: 'The `aud` that tokens must have, alone or among others. Unset, a token that has an `aud` is refused.',
    otherNames: /^JWTAUD$/,
  },
  requiredClaims: {
    variable: 'JWT_REQUIRED_CLAIMS',
    kind: parsedBy(parseRequiredClaims, 'Readonly<Record<string, unknown>> | string'),
    default: '{}',
    help: 'An object of claims, and the values that every token must have in them: `{"is_anonymous":false}`.',
    see: 'tokens.md',
    otherNames: /^JWTCLAIMS(?:REQUIRED)?$/,
  },
  subjectClaim: {
    variable: 'JWT_SUBJECT_CLAIM',
    kind: parsedBy(parseClaimPath),
    defaultInWords: '`sub`, as a text',
    help: "The claim with the user's id, as a keypath: `user.id`. Every token must have it. An integer becomes a text.",
    see: 'tokens.md#keep-existing-tokens',
  },
  isBearerOptional: {
    variable: 'JWT_BEARER_OPTIONAL',
    kind: trueOrFalse,
    default: 'false',
    help: 'Also accepts a token without `Bearer`, and under other names in `connectionParams`.',
    see: 'tokens.md#keep-existing-tokens',
  },
  rolesClaim: {
    variable: 'JWT_ROLES_CLAIM',
    kind: parsedBy(parseClaimPath),
    default: 'roles',
    help: 'The claim with the roles, as a keypath: `realm_access.roles`. A URL counts as one name.',
  },
  clockToleranceSeconds: {
    variable: 'JWT_CLOCK_TOLERANCE',
    kind: wholeNumber(0, 300, 'give a number of seconds from 0 to 300'),
    default: '5',
    help: 'The seconds by which the clocks of the server and of the issuer may differ.',
  },
  adminSecret: {
    variable: 'ADMIN_SECRET',
    kind: textThat(isAdminSecret, `${secretRemedy}, and no spaces`),
    help: `The secret of operators, who may do everything: at least ${accessLimits.secretBytes} characters.`,
    otherNames: /^ADMINSECRET(?:KEY|FILE|PATH)$/,
  },
  spokeSecret: {
    variable: 'SPOKE_SECRET',
    kind: parsedBy(checkedSharedSecret),
    defaultInWords: '`JWT_SECRET`',
    help: `The secret with which a hub signs the tokens of its spokes: at least ${accessLimits.secretBytes} characters. No spoke needs it.`,
    see: 'hub-and-spokes.md#tokens-of-spokes',
  },
  offlinePassHours: {
    variable: 'OFFLINE_PASS_HOURS',
    kind: wholeNumber(
      1,
      passLimits.mostHours,
      `give a number of hours from 1 to ${passLimits.mostHours}, or leave it unset for no passes`,
    ),
    help: 'At a hub: signed-in devices get a pass, which its spokes accept for this long. Unset, there are no passes.',
    see: 'without-internet.md#keep-users-signed-in',
  },
  access: {
    variable: 'ACCESS',
    kind: oneOf(['open'], 'give open, or unset it'),
    help: '`open` lets everybody read and write everything. A server that other machines can reach needs this, keys, or an admin secret.',
    see: 'access.md',
  },
  logLevel: {
    variable: 'LOG_LEVEL',
    kind: oneOf(logLevels, `give one of ${logLevels.join(', ')}`),
    default: 'info',
    help: `The lowest level that is logged: ${logLevels.map((level) => `\`${level}\``).join(', ')}.`,
  },
  slowOperationMilliseconds: {
    variable: 'SLOW_OPERATION_MILLISECONDS',
    kind: wholeNumber(0, 3_600_000, 'give a number of milliseconds from 0 to 3600000'),
    default: '200',
    help: 'The log names an operation whose queries take this long.',
    see: 'indexes.md',
  },
  maxCutOffSeconds: {
    variable: 'MAX_CUT_OFF_SECONDS',
    kind: wholeNumber(1, 31_536_000, 'give a number of seconds from 1 to 31536000, or leave it unset for no limit'),
    help: 'After this long without Redis or its hub, the server is not ready and refuses users. Unset, there is no limit.',
    see: 'redis.md',
  },
  shutdownDelaySeconds: {
    variable: 'SHUTDOWN_DELAY_SECONDS',
    kind: wholeNumber(0, 3_600, 'give a number of seconds from 0 to 3600'),
    default: '0',
    help: 'Before it shuts down, the server is not ready but serves for this long, and moves its clients to other replicas.',
    see: 'scaling.md',
  },
  auditFile: {
    variable: 'AUDIT_LOG',
    kind: anyPath,
    help: 'A file for the audit log; `/dev/stdout` for standard output.',
    see: 'monitoring.md',
  },
} satisfies Settings;

export const allSettings: readonly Setting[] = Object.values({ ...processSettings, ...commonSettings });

export const variableNames: readonly string[] = allSettings.map(({ variable }) => variable);

/** The default of a setting for readers, in Markdown; undefined if it has none. */
export const shownDefault = ({ default: text, defaultInWords }: Setting): string | undefined =>
  defaultInWords ?? (text ? `\`${text}\`` : undefined);
