/**
 * A data folder. One process holds it at a time. Its namespace never changes, and its kind only when an embedded site
 * moves into Redis, or in a restored copy.
 */

import { randomBytes } from 'node:crypto';
import { access, constants, mkdir, open, realpath, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ConfigurationError, FolderInUseError, UnknownFormatError } from '../../common/errors.ts';
import { checkLocalDisk } from '../../common/files/local-disk.ts';
import { makePrivate, privateFolder } from '../../common/files/private.ts';
import { logLimits } from '../../common/limits/log.ts';
import { gateFile } from '../../common/lmdb/gate.ts';
import type { Head } from '../crdt/version.ts';
import type { Turns } from '../environment/turns.ts';
import { readableFormats } from '../log/formats.ts';
import type { Journal, KeptFormat } from '../log/journal.ts';
import type { EmbeddedSite, Log } from '../log/log.ts';
import { entriesFollowing } from '../log/run.ts';
import type { CopiedFolder } from './copied-folder.ts';
import { identityOfFile } from './file-identity.ts';
import { flushNames } from './flush-names.ts';
import { holdFolder } from './holder.ts';
import { LmdbJournal } from './journal.ts';
import { LmdbLog, logHeadIn } from './log.ts';
import { removeRewriting } from './rewrite.ts';
import { Store, storeFile } from './store.ts';
import type { Table } from './table.ts';
import { checkpointIn, LmdbTables } from './tables.ts';
import { TooLateFile, tooLateName } from './too-late.ts';
import { upgradeFormat1 } from './upgrades/folder-format-1.ts';
import { dropOldIndexes } from './upgrades/index-pages.ts';

/**
 * For each kind of folder, the first format that this version reads, and that of a new folder. Each site format above 2
 * adds one to the latter, so that a release which cannot read the contents refuses the folder.
 */
const formats = {
  EMBEDDED: { first: 1, usual: 2 },
  REPLICA: { first: 1, usual: 1 },
} as const;
const usualSiteFormat = 2;
const folderFormat = (kind: FolderKind, siteFormat: number): number =>
  formats[kind].usual + Math.max(0, siteFormat - usualSiteFormat);
const lockFiles = [`${storeFile}-lock`, gateFile, `${gateFile}-lock`];
const identityKey = Buffer.from('folder');
const detachedKey = Buffer.from('detached');

export type FolderKind = 'EMBEDDED' | 'REPLICA';

export interface DataFolderOptions {
  readonly path: string;
  /**
   * EMBEDDED: holds a site. REPLICA: holds what a replica of a Redis site keeps; an embedded site opened as REPLICA
   * moves into Redis.
   */
  readonly kind: FolderKind;
  readonly namespace: string;
  readonly turns: Turns;
  readonly embeddedLogBytes?: number;
  readonly journalBytes?: number;
}

export interface DataFolder extends CopiedFolder {
  /** The folder's path with links resolved. */
  readonly path: string;
  /** The site's log if the folder is EMBEDDED. */
  readonly log: Log | undefined;
  readonly journal: Journal;
  readonly tables: LmdbTables;
  /**
   * The embedded site in the folder, until it has moved into the Redis for which the folder was opened. Undefined if
   * there is none.
   */
  readonly embedded: EmbeddedSite | undefined;
  /** Waits for pending writes, and releases the folder for the next process. Idempotent. */
  close(): Promise<void>;
}

/**
 * Opens a data folder, and creates it if necessary.
 * @throws {FolderInUseError} @throws {ConfigurationError} @throws {UnknownFormatError}
 * @throws {MalformedBytesError} the folder's record of itself is damaged
 */
export async function openDataFolder(options: DataFolderOptions): Promise<DataFolder> {
  const path = await makeFolder(options.path);
  await checkLocalDisk(path);
  await checkPermissions(path);
  // The folder itself may have other uses, so only the store's own files change.
  for (const name of [storeFile, ...lockFiles, tooLateName]) makePrivate(join(path, name));
  const store = openStore(path);
  try {
    await flushNames(path, dirname(path));
    const meta = store.table('meta');
    const hold = await holdFolder(path, store, meta, randomBytes(4).toString('hex'));
    try {
      if (store.isReplaced) throw new FolderInUseError(path, 'a process that has just stopped');
      await removeRewriting(path);
      const identity = identify(path, store, meta, options);
      const { kind: found, format } = identity;
      const record = new FolderRecord(store, meta, identity);
      const tables = new LmdbTables(store, meta, options.kind === 'REPLICA', options.turns);
      const log =
        found === 'EMBEDDED'
          ? new LmdbLog(store, meta, options.embeddedLogBytes ?? logLimits.embeddedLogBytes, tables, record)
          : undefined;
      if (log !== undefined && format === 1) await upgradeFormat1(store, log, tables, () => record.write());
      await dropOldIndexes(store, meta);
      const moves = log !== undefined && options.kind === 'REPLICA';
      const journalBytes = options.journalBytes ?? logLimits.journalBytes;
      const fileIdentity = () => identityOfFile(join(path, storeFile));
      const journal = new LmdbJournal(store, meta, new TooLateFile(path), journalBytes, fileIdentity, record);
      let closing: Promise<void> | undefined;
      const close = async () => {
        await store.inTurn(() => hold.release());
        await store.close();
      };
      return {
        path,
        log: moves ? undefined : log,
        journal,
        tables,
        embedded: moves ? { log, isDetached: meta.doesExist(detachedKey), moved: () => move(record, log) } : undefined,
        head: async () => headIn(meta, options.kind),
        copyTo: (target) => store.copyTo(target),
        close() {
          closing ??= close();
          return closing;
        },
      };
    } catch (error) {
      await hold.release();
      throw error;
    }
  } catch (error) {
    await store.close();
    throw error;
  }
}

async function makeFolder(path: string): Promise<string> {
  try {
    await makeFolders(path);
    return await realpath(path);
  } catch (error) {
    throw new ConfigurationError([
      (name) => `${name('DATA_DIR')}: ${path} cannot be created (${reasonOf(error)}): set another`,
    ]);
  }
}

/**
 * Runs before the store is opened, whose error would not name the cause.
 * @throws {ConfigurationError} names the owner of the folder
 */
async function checkPermissions(folder: string): Promise<void> {
  const { R_OK, W_OK, X_OK } = constants;
  const store = join(folder, storeFile);
  const locks = lockFiles.map((name) => join(folder, name));
  const attempts: readonly (readonly [string, () => Promise<void>])[] = [
    [folder, () => access(folder, R_OK | W_OK | X_OK)],
    [store, async () => await (await open(store, 'r+')).close()],
    // Opening and closing a lock file would release the locks that this process may hold on it.
    ...locks.map((lock) => [lock, () => access(lock, R_OK | W_OK)] as const),
  ];
  for (const [path, attempt] of attempts) {
    try {
      await attempt();
    } catch (error) {
      const code = error instanceof Error && 'code' in error ? error.code : undefined;
      if (code === 'EROFS') {
        throw new ConfigurationError([
          (name) => `${name('DATA_DIR')}: ${path} is on a file system that is read-only: set another folder`,
        ]);
      }
      if (code !== 'EACCES' && code !== 'EPERM') continue;
      const refusal = await refusalOf(folder, path);
      throw new ConfigurationError([(name) => `${name('DATA_DIR')}: ${refusal}`]);
    }
  }
}

async function refusalOf(folder: string, path: string): Promise<string> {
  const user = process.geteuid?.();
  const owner = await stat(path).then(
    ({ uid }) => uid,
    () => undefined,
  );
  const refused = `this process, of user ${user}, may not read and write ${path}`;
  if (owner === user) return `${refused}, although it is the owner: allow it (chmod -R u+rwX ${folder})`;
  const whose = owner === undefined ? '' : `, which belongs to user ${owner}`;
  const remedy = owner === undefined ? '' : `start as user ${owner}, `;
  return `${refused}${whose}: ${remedy}give the folder to this one (chown -R ${user} ${folder}), or set another`;
}

/**
 * Creates one folder at a time: Node's recursive mkdir never returns if a parent exists but cannot have subfolders (as
 * /proc).
 */
async function makeFolders(path: string): Promise<void> {
  if (await isFolder(path)) return;
  const parent = dirname(path);
  if (parent !== path) await makeFolders(parent);
  await mkdir(path, privateFolder).catch(async (error: unknown) => {
    if (!(await isFolder(path))) throw error;
  });
}

const isFolder = async (path: string): Promise<boolean> =>
  await stat(path).then(
    (found) => found.isDirectory(),
    () => false,
  );

function openStore(path: string): Store {
  try {
    return new Store(path, { isShared: true });
  } catch (error) {
    throw unopenable(path, error);
  }
}

const unopenable = (path: string, error: unknown): ConfigurationError =>
  new ConfigurationError([
    (name) =>
      `${name('DATA_DIR')}: the store in ${path} cannot be opened (${reasonOf(error)}): restore it from a backup, or set another`,
  ]);

const identityOf = (kind: FolderKind, namespace: string, siteFormat = usualSiteFormat): Buffer =>
  Buffer.from(JSON.stringify({ format: folderFormat(kind, siteFormat), kind, namespace }));

/** The folder's record of itself. Its format says that of the site, so an earlier version refuses the whole folder. */
export class FolderRecord implements KeptFormat {
  readonly #store: Store;
  readonly #meta: Table;
  readonly #namespace: string;
  #kind: FolderKind;
  siteFormat: number;

  constructor(store: Store, meta: Table, { format, kind, namespace }: Identity) {
    this.#store = store;
    this.#meta = meta;
    this.#namespace = namespace;
    this.#kind = kind;
    this.siteFormat = usualSiteFormat + Math.max(0, format - formats[kind].usual);
  }

  async keepSiteFormat(format: number): Promise<void> {
    if (format > this.siteFormat) await this.write({ siteFormat: format });
  }

  write(change: { readonly kind?: FolderKind; readonly siteFormat?: number } = {}): Promise<void> {
    return this.#store.inTurn(async () => {
      const { kind = this.#kind, siteFormat = this.siteFormat } = change;
      await this.#store.commit([[this.#meta, identityKey, identityOf(kind, this.#namespace, siteFormat)]]);
      [this.#kind, this.siteFormat] = [kind, siteFormat];
    });
  }
}

/**
 * Turns the folder of an embedded site into a replica's. Its checkpoint has the whole site by now, so its log is
 * deleted.
 */
async function move(record: FolderRecord, log: LmdbLog): Promise<void> {
  await record.write({ kind: 'REPLICA' });
  await log.clear();
}

/**
 * Makes an embedded site of a replica's store, whose log begins at its checkpoint, with the entries after that.
 * @param store a copy that no process uses
 */
export async function detach(path: string, store: Store, turns: Turns): Promise<void> {
  const meta = store.table('meta');
  const record = new FolderRecord(store, meta, identityIn(path, meta));
  const tables = new LmdbTables(store, meta, true, turns);
  const loaded = await tables.load();
  if (loaded === undefined) throw new ConfigurationError([`the store in ${path} has no site`]);
  const { head, origins, runs } = loaded;
  const log = new LmdbLog(store, meta, logLimits.embeddedLogBytes, tables, record);
  await log.beginAt(head, origins, entriesFollowing(head, runs));
  await tables.dropEntries();
  await store.commit([[meta, detachedKey, Buffer.from(loaded.head.log)]]);
  await record.write({ kind: 'EMBEDDED' });
}

/** How far a store has its site's log. @throws {MalformedBytesError} */
export const headIn = (meta: Table, kind: FolderKind): Head | undefined =>
  kind === 'EMBEDDED' ? logHeadIn(meta) : checkpointIn(meta)?.head;

interface Identity {
  readonly format: number;
  readonly kind: FolderKind;
  readonly namespace: string;
}

/** Checks the folder's record of itself, or creates it in a new folder. */
function identify(path: string, store: Store, meta: Table, { kind, namespace }: DataFolderOptions): Identity {
  const found = store.exclusively(() => {
    const current = meta.get(identityKey);
    if (current === undefined) meta.database.putSync(identityKey, identityOf(kind, namespace));
    return current;
  });
  if (found === undefined) return { format: formats[kind].usual, kind, namespace };
  const identity = parseIdentity(path, found);
  if (identity.kind === 'REPLICA' && kind === 'EMBEDDED') {
    throw new ConfigurationError([
      (name) =>
        `${name('DATA_DIR')}: ${path} belongs to a replica of a Redis, and no ${name('REDIS_URL')} is set: set it, or set another ${name('DATA_DIR')}`,
    ]);
  }
  if (identity.namespace !== namespace) {
    throw new ConfigurationError([
      (name) =>
        `${name('NAMESPACE')}: ${path} belongs to namespace ${identity.namespace}, not ${namespace}: set that, or another ${name('DATA_DIR')}`,
    ]);
  }
  return identity;
}

/** The record of a folder that another process may hold. @throws {ConfigurationError} @throws {UnknownFormatError} */
export const identityIn = (path: string, meta: Table): Identity =>
  parseIdentity(path, meta.get(identityKey) ?? Buffer.alloc(0));

function parseIdentity(path: string, bytes: Buffer): Identity {
  let value: unknown;
  try {
    value = JSON.parse(bytes.toString());
  } catch {
    value = undefined;
  }
  if (typeof value === 'object' && value !== null && 'format' in value && typeof value.format === 'number') {
    const kind = 'kind' in value && (value.kind === 'EMBEDDED' || value.kind === 'REPLICA') ? value.kind : undefined;
    const namespace = 'namespace' in value && typeof value.namespace === 'string' ? value.namespace : undefined;
    const [from, to] = [formats[kind ?? 'REPLICA'].first, folderFormat(kind ?? 'REPLICA', readableFormats[1])];
    // Another format may have other fields; only the format number is fixed.
    if (value.format < from || value.format > to) throw new UnknownFormatError(`the data folder ${path}`, value.format);
    if (kind !== undefined && namespace !== undefined) return { format: value.format, kind, namespace };
  }
  throw new ConfigurationError([
    (name) =>
      `${name('DATA_DIR')}: the folder's own record in ${path} is damaged: restore the folder from a backup, or set another`,
  ]);
}

const reasonOf = (error: unknown): string => (error instanceof Error ? error.message : String(error));
