/**
 * Copies the store of a data folder, also while a process uses it, and reads such a copy without starting a replica.
 */
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { ConfigurationError, MalformedBytesError } from '../../common/errors.ts';
import { logLimits } from '../../common/limits/log.ts';
import { turnLimits } from '../../common/limits/turns.ts';
import { decodeDelta } from '../codec/delta-codec.ts';
import { decodeDocument } from '../codec/document-codec.ts';
import type { Delta } from '../crdt/delta.ts';
import { documentValue } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Head, LogId } from '../crdt/version.ts';
import type { Steps, Turns } from '../environment/turns.ts';
import { deltasOf } from '../log/entry.ts';
import { entriesFollowing } from '../log/run.ts';
import type { DocumentTable, LoadedTable, StoredState } from '../table/table.ts';
import type { Value } from '../values/value.ts';
import { detach, type FolderKind, FolderRecord, headIn, identityIn } from './folder.ts';
import { LmdbJournal } from './journal.ts';
import { LmdbLog } from './log.ts';
import { Store, storeFile } from './store.ts';
import { checkpointIn, LmdbTables } from './tables.ts';
import { TooLateFile } from './too-late.ts';

export interface FolderSummary {
  readonly kind: FolderKind;
  readonly namespace: string;
  /** The folder has its site's log up to here. Undefined before a new replica's first checkpoint. */
  readonly head: Head | undefined;
}

/** @throws {ConfigurationError} it is no data folder @throws {UnknownFormatError} @throws {MalformedBytesError} */
export function summaryOf(folder: string): Promise<FolderSummary> {
  return withStore(folder, { readOnly: true }, async (store) => {
    const meta = store.table('meta');
    const { kind, namespace } = identityIn(folder, meta);
    return { kind, namespace, head: headIn(meta, kind) };
  });
}

/** @param target an existing folder without a store @throws {ConfigurationError} it is no data folder */
export function copyStore(folder: string, target: string): Promise<void> {
  return withStore(folder, { readOnly: true }, (store) => store.copyTo(target));
}

/** The logs that a folder's log continues, as after a healing or a move into Redis. @throws as `summaryOf` does */
export function formerLogsOf(folder: string): Promise<readonly LogId[]> {
  return withStore(folder, { readOnly: true }, async (store) => {
    const closedLogs = checkpointIn(store.table('meta'))?.closedLogs ?? [];
    return closedLogs.map(({ log }) => log);
  });
}

/** Makes an embedded site of the copy of a replica's store. */
export function detachCopy(folder: string, turns: Turns): Promise<void> {
  return withStore(folder, { readOnly: false }, (store) => detach(folder, store, turns));
}

/** A field that has the same value in all writes of a document, so that nothing needs merging. */
export interface WantedField {
  readonly collection: string;
  readonly field: string;
  /** Takes the values. */
  readonly valuesById: Map<string, Value>;
}

export interface CopyContents extends FolderSummary {
  /** A line for each collection that has a damaged document. */
  readonly damage: readonly string[];
  /** The names of the collections that have documents or writes in the copy. */
  readonly collections: ReadonlySet<string>;
}

/**
 * Checks and decodes all documents of a copy, and reads some fields as a replica would show them:
 * from the table, the rest of the log, and the journal. It shares the event loop, as a server reads its own backups.
 */
export async function readCopy(
  folder: string,
  wanted: readonly WantedField[],
  turns: Turns,
  signal: AbortSignal,
): Promise<CopyContents> {
  const summary = await summaryOf(folder);
  const damage: string[] = [];
  const noteDamage = (error: unknown) => {
    if (!(error instanceof MalformedBytesError)) throw error;
    damage.push(error.message);
  };
  const collections = new Set<string>();
  await withStore(folder, { readOnly: false }, async (store) => {
    const tables = new LmdbTables(store, store.table('meta'), summary.kind === 'REPLICA', turns);
    const loaded = await tables.load();
    for (const name of loaded?.table.collections() ?? []) {
      collections.add(name);
      if (loaded) await turns.inBackground(decodeAll(loaded.table, name, wanted, signal)).catch(noteDamage);
    }
    for await (const delta of deltasBeyond(folder, store, tables, loaded)) {
      for (const { collection } of delta.operations) collections.add(collection);
      for (const one of wanted) follow(one, delta);
      await turns.pause('background');
      signal.throwIfAborted();
    }
  });
  await rm(join(folder, `${storeFile}-lock`), { force: true });
  return { ...summary, damage, collections };
}

/** @throws {MalformedBytesError} */
function* decodeAll(
  table: DocumentTable,
  collection: string,
  wanted: readonly WantedField[],
  signal: AbortSignal,
): Steps<void> {
  const fields = wanted.filter((field) => field.collection === collection);
  for (const [id, state] of statesIn(table, collection)) {
    const document = decodeDocument(state);
    for (const field of fields) take(field, id, document);
    yield;
    signal.throwIfAborted();
  }
}

function* statesIn(table: DocumentTable, collection: string): Generator<StoredState> {
  for (let after: string | undefined = ''; after !== undefined;) {
    const states = table.states(collection, after, logLimits.readBytes);
    yield* states;
    after = states.at(-1)?.[0];
  }
}

/** The transactions that the table lacks, oldest first. */
async function* deltasBeyond(
  folder: string,
  store: Store,
  tables: LmdbTables,
  loaded: LoadedTable | undefined,
): AsyncGenerator<Delta> {
  for (const entry of loaded ? entriesFollowing(loaded.head, loaded.runs) : []) yield* deltasOf(entry);
  const meta = store.table('meta');
  const record = new FolderRecord(store, meta, identityIn(folder, meta));
  const log = new LmdbLog(store, meta, logLimits.embeddedLogBytes, tables, record);
  const head = await log.head();
  for (let { position } = tables; head !== undefined && position < head.position;) {
    const entries = await log.read(head.log, position, turnLimits.keysPerTurn);
    for (const entry of entries) yield* deltasOf(entry);
    position = entries.at(-1)?.last ?? head.position;
  }
  const journal = new LmdbJournal(store, meta, new TooLateFile(folder), logLimits.journalBytes, async () => '', record);
  for (const { bytes } of await journal.load()) yield decodeDelta(bytes);
}

function take({ field, valuesById }: WantedField, id: string, document: DocumentState): void {
  const value = documentValue(document)[field];
  if (value !== undefined) valuesById.set(id, value);
}

function follow(wanted: WantedField, delta: Delta): void {
  const { field, valuesById } = wanted;
  for (const [index, { collection, id, operations }] of delta.operations.entries()) {
    if (collection !== wanted.collection) continue;
    const listed = delta.refresh?.listed[index];
    if (typeof listed === 'object') take(wanted, id, listed);
    for (const operation of operations) {
      if (operation.kind === 'remove' && operation.path.length === 0) valuesById.delete(id);
      if (operation.kind === 'assign' && operation.path[0] === field) valuesById.set(id, operation.value);
    }
  }
}

async function withStore<Result>(
  folder: string,
  access: { readonly readOnly: boolean },
  use: (store: Store) => Promise<Result>,
): Promise<Result> {
  let store: Store;
  try {
    // LMDB would create the folder.
    if (!existsSync(join(folder, storeFile))) throw new Error(`it has no ${storeFile}`);
    store = new Store(folder, access);
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new ConfigurationError([
      `DATA_DIR: ${folder} cannot be read as a data folder (${reason}): set that of the server`,
    ]);
  }
  try {
    if (!store.isReplaced) return await use(store);
  } finally {
    await store.close();
  }
  return withStore(folder, access, use);
}
