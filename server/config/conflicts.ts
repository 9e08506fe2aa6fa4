/** The faults that concern several settings together, each with its remedy. */
import { isAbsolute, relative, resolve, sep } from 'node:path';
import { type BlobStore, blobStoreMethods } from '../../uploads/blobs/blob-store.ts';
import { isSignedWith, ownSecretRemedy } from '../identity/spoke-tokens.ts';
import { privateFilesIn } from '../page/private-files.ts';
import type { HubToken } from '../sites/hub-settings.ts';
import { overlapsWithBackups, type Places, realPathOf } from './backups.ts';
import { functionFaults } from './define-server.ts';
import { isSet, type Source } from './source.ts';

export const keyVariables = ['JWT_SECRET', 'JWT_JWKS_FILE', 'JWT_JWKS_URL'];
/** Each refuses some tokens. */
export const tokenChecks = ['JWT_ISSUER', 'JWT_AUDIENCE', 'JWT_REQUIRED_CLAIMS'];
/** Cookies do not need these. */
const onlyForTokens = [...tokenChecks, 'JWT_SUBJECT_CLAIM', 'JWT_BEARER_OPTIONAL'];
const tokenVariables = [...onlyForTokens, 'JWT_ROLES_CLAIM', 'JWT_CLOCK_TOLERANCE'];

interface AllSwitches extends Places {
  readonly trustedDocumentsOnly: boolean;
  readonly trustedDocumentFiles: readonly string[];
  readonly trustedCollections: readonly string[];
  readonly redirectsToBucket: boolean;
  readonly namespace: string;
  readonly hubUrl: string | undefined;
  readonly hubToken: HubToken | undefined;
  readonly sharedSecret: string | undefined;
  readonly spokeSecret: string | undefined;
  readonly adopts: boolean;
  readonly pageFolder: string | undefined;
  readonly dataFolder: string | undefined;
  readonly auditFile: string | undefined;
}

/** A setting that cannot be read is absent. */
type Switches = Partial<AllSwitches>;

export function* tlsConflicts(source: Source): Generator<string> {
  const hasKey = isSet(source, 'TLS_KEY_FILE');
  if (hasKey === isSet(source, 'TLS_CERT_FILE')) return;
  const [given, missing] = hasKey ? ['TLS_KEY_FILE', 'TLS_CERT_FILE'] : ['TLS_CERT_FILE', 'TLS_KEY_FILE'];
  yield `${missing}: is needed with ${given}: set both for TLS, or none`;
}

/** @param isExposed whether other machines can reach the server */
export function* conflicts(source: Source, values: Switches, isExposed: boolean): Generator<string> {
  const { name } = source;
  if (source.environment.DATA_DIR?.trim() === '' && !isSet(source, 'REDIS_URL')) {
    yield `${name('DATA_DIR')}: is empty, so nothing would be stored: name a folder, or set ${name('REDIS_URL')} as well`;
  }
  if (values.trustedDocumentsOnly && values.trustedDocumentFiles?.length === 0 && !values.trustedCollections?.length) {
    yield `${name('TRUSTED_DOCUMENTS_ONLY')}: no document would be accepted: name collections in ${name('TRUSTED_COLLECTIONS')}, or a manifest in ${name('TRUSTED_DOCUMENTS')}`;
  }
  if (source.blobStore) yield* blobStoreConflicts(source.blobStore, values);
  else if (values.redirectsToBucket && !isSet(source, 'BLOB_STORE')) {
    yield `${name('BLOB_REDIRECT')}: there is no bucket to send clients to: name one in ${name('BLOB_STORE')}`;
  }
  yield* snapshotConflicts(source, values);
  if (values.pageFolder !== undefined) yield* pageConflicts(source, values.pageFolder, values);
  yield* backupConflicts(source, values);
  yield* hubConflicts(source, values);
  yield* spokeSecretConflicts(source, values);
  yield* functionFaults(source);
  yield* identityConflicts(source, isExposed);
}

function* snapshotConflicts(source: Source, values: Switches): Generator<string> {
  const { name } = source;
  for (const store of ['SNAPSHOT_STORE', 'FORMER_SNAPSHOT_STORE'].filter((variable) => isSet(source, variable))) {
    if (!isSet(source, 'REDIS_URL')) {
      yield `${name(store)}: only a site in Redis has snapshots: set ${name('REDIS_URL')} as well, or copy an embedded site to a bucket with npx tideline backup`;
    }
    if (values.namespace === '.' || values.namespace === '..') {
      yield `${name('NAMESPACE')}: names a folder in the bucket of ${name(store)}, so it needs more than dots`;
    }
  }
  if (isSet(source, 'SEED_FROM') && (!isSet(source, 'REDIS_URL') || source.environment.DATA_DIR?.trim() === '')) {
    yield `${name('SEED_FROM')}: is for a replica with ${name('REDIS_URL')} and ${name('DATA_DIR')}: set both, or restore an embedded site with npx tideline restore`;
  }
}

/** Whether a path is the folder, or lies below it, once symbolic links are followed. */
function isInside(path: string, folder: string): boolean {
  const way = relative(realPathOf(folder), realPathOf(path));
  return way.split(sep)[0] !== '..' && !isAbsolute(way);
}

/** Everybody may read the page's folder, so nothing private may be in it. */
function* pageConflicts(
  { name, folder, environment }: Source,
  pageFolder: string,
  values: Switches,
): Generator<string> {
  const pathOf = (text: string | undefined) => (text?.trim() ? resolve(folder, text.trim()) : undefined);
  const privatePaths = {
    "the app's own folder": folder,
    'the definitions': resolve(folder, environment.COLLECTIONS ?? ''),
    'the env file': pathOf(environment.TIDELINE_DOTENV),
    [name('TLS_KEY_FILE')]: pathOf(environment.TLS_KEY_FILE),
    [name('DATA_DIR')]: values.dataFolder,
    [name('AUDIT_LOG')]: values.auditFile,
    [name('BACKUP_TO')]: values.backupTo?.kind === 'folder' ? values.backupTo.path : undefined,
  };
  const exposed = Object.entries(privatePaths).find(([, path]) => path !== undefined && isInside(path, pageFolder));
  const faultOf = (held: string, remedy: string) =>
    `${name('PUBLIC_DIR')}: holds ${held}, which everybody could then read: ${remedy}`;
  if (exposed !== undefined) yield faultOf(exposed[0], 'name the folder of the built page alone, such as dist');
  else
    for (const file of privateFilesIn(pageFolder))
      yield faultOf(file, 'move it out, also from the sources of the page');
}

function* blobStoreConflicts(store: BlobStore, values: Switches): Generator<string> {
  const missing = blobStoreMethods.filter((method) => typeof store[method] !== 'function');
  if (missing.length > 0) {
    const remedy = store instanceof Promise ? 'await it first' : 'give it each method of docs/guide/blob-stores.md';
    yield `blobStore: the object lacks ${missing.map((method) => `${method}()`).join(', ')}: ${remedy}`;
  }
  if (values.redirectsToBucket && typeof store.signedUrl !== 'function') {
    yield 'blobStore: the object lacks signedUrl(): add it, or turn blobRedirect off';
  }
}

const risksOfOverlap = {
  DATA_DIR: 'a backup must outlast the data folder',
  BLOB_STORE: "each would delete the other's files",
  SNAPSHOT_STORE: "each would delete the other's files",
} as const;

function* backupConflicts(source: Source, values: Switches): Generator<string> {
  const { name } = source;
  if (!isSet(source, 'BACKUP_TO')) {
    for (const variable of ['BACKUP_SCHEDULE', 'BACKUP_KEEP'].filter((one) => isSet(source, one)))
      yield `${name(variable)}: no backup would be made: name a folder or s3://bucket/prefix in ${name('BACKUP_TO')}`;
    return;
  }
  if (values.dataFolder === undefined) {
    yield `${name('BACKUP_TO')}: a backup is a copy of the data folder: set it only at replicas that have a ${name('DATA_DIR')}`;
  }
  for (const variable of overlapsWithBackups(values)) {
    yield `${name('BACKUP_TO')}: overlaps with ${name(variable)}, and ${risksOfOverlap[variable]}: name a place beside it`;
  }
}

function* hubConflicts(source: Source, values: Switches): Generator<string> {
  const { name } = source;
  const hasUrl = isSet(source, 'HUB_URL');
  if (hasUrl !== isSet(source, 'HUB_TOKEN')) {
    const [given, missing] = hasUrl ? ['HUB_URL', 'HUB_TOKEN'] : ['HUB_TOKEN', 'HUB_URL'];
    yield `${name(missing)}: is needed with ${name(given)}: set both for a spoke, or none`;
  } else if (values.adopts && !hasUrl) {
    yield `${name('HUB_ADOPT')}: there is no hub to send documents to: set ${name('HUB_URL')} and ${name('HUB_TOKEN')}`;
  } else if ('hubUrl' in values && isSet(source, 'HUB_PROXY') && !values.hubUrl?.startsWith('https:')) {
    yield `${name('HUB_PROXY')}: carries only TLS: give a ${name('HUB_URL')} with https://, or unset it`;
  }
}

/** S22. With the secret that signs its token, a spoke could make any other spoke's token, and get its documents. */
function* spokeSecretConflicts({ name }: Source, { hubToken, sharedSecret, spokeSecret }: Switches): Generator<string> {
  const token = hubToken?.authorization.replace('Bearer ', '');
  const signs = (secret: string | undefined) => token && secret && isSignedWith(token, secret);
  const fault = (variable: string, remedy: string) =>
    `${name('HUB_TOKEN')}: is signed with the ${name(variable)} of this spoke, which could so make a token for any spoke: ${remedy}`;
  if (signs(sharedSecret)) yield fault('JWT_SECRET', ownSecretRemedy);
  if (signs(spokeSecret)) yield fault('SPOKE_SECRET', `unset ${name('SPOKE_SECRET')} here, as only the hub needs it`);
}

function* identityConflicts(source: Source, isExposed: boolean): Generator<string> {
  const { name } = source;
  const has = (variable: string) => isSet(source, variable);
  const anyKey = keyVariables.map((variable) => name(variable)).join(', ');
  const [key, ...otherKeys] = keyVariables.filter(has);
  const { authenticate } = source;
  if (key === undefined) {
    for (const variable of (authenticate ? onlyForTokens : tokenVariables).filter(has)) {
      yield `${name(variable)}: has no effect without a key that verifies tokens: set one of ${anyKey}`;
    }
  } else {
    for (const other of otherKeys) {
      yield `${name(other)}: ${name(key)} is set as well, but keys can have only one source: unset one`;
    }
  }
  if (has('JWT_JWKS_URL') && !has('JWT_ISSUER')) {
    yield `${name('JWT_ISSUER')}: is needed with ${name('JWT_JWKS_URL')}, as some services sign the tokens of all their customers with the same keys: give the \`iss\` of your tokens`;
  }
  const secret = has('ADMIN_SECRET') ? 'ADMIN_SECRET' : (key ?? (authenticate && 'AUTHENTICATE'));
  if (has('ACCESS') && secret !== undefined) {
    yield `${name('ACCESS')}: lets everybody do everything, so it cannot be combined with ${name(secret)}: unset one`;
  }
  if (isExposed && !has('ACCESS') && secret === undefined) {
    yield `${name('ACCESS')}: other machines can reach this server, and everybody could read and write everything: set one of ${anyKey} or ${name('ADMIN_SECRET')}; or ${name('ACCESS', 'open')} if you mean it (docs/guide/tokens.md)`;
  }
}
