/** Opens whole replicas for tests, embedded in a folder or on a real Redis. */

import { randomBytes } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Logger } from '../../common/logger.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { UpdateOperation, WriteStrategy } from '../../replica/crdt/writes.ts';
import type { Random } from '../../replica/environment/random.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { inProcessGossip } from '../../replica/gossip/in-process.ts';
import { openDataFolder } from '../../replica/lmdb/folder.ts';
import { type FormatRange, readableFormats } from '../../replica/log/formats.ts';
import type { ReplicaTiming } from '../../replica/options.ts';
import type { ImpliedValues } from '../../replica/query/implied-values.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { IndexOption } from '../../replica/query/indexes/index-shape.ts';
import { openRedisSite } from '../../replica/redis/site.ts';
import type { Replica } from '../../replica/replica.ts';
import { openReplica } from '../../replica/running/running-replica.ts';
import { turns } from '../../replica/store/machine.ts';
import { memoryTables } from '../../replica/table/memory.ts';
import { jsonFromValue, objectFromJson } from '../../replica/values/json.ts';

export const timers: Timers = {
  now: () => Date.now(),
  after: (milliseconds, call) => {
    const timer = setTimeout(call, milliseconds);
    timer.unref();
    return { [Symbol.dispose]: () => clearTimeout(timer) };
  },
};

export const quiet: Logger = { info: () => {}, warn: () => {}, error: () => {} };

const random = (bytes: number) => randomBytes(bytes);

/** Enough for all documents of a test. */
export const recentDocumentBytes = 10_000_000;

export interface OpenReplica extends AsyncDisposable {
  readonly replica: Replica;
  close(): Promise<void>;
}

/** @param parent where to create it */
export async function temporaryFolder(parent = tmpdir()): Promise<{ readonly path: string } & AsyncDisposable> {
  const path = await mkdtemp(join(parent, 'tideline-test-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}

/** Creates two folders that are deleted when the result is disposed. */
export async function twoFolders() {
  const a = await temporaryFolder();
  const b = await temporaryFolder();
  return {
    a: a.path,
    b: b.path,
    async [Symbol.asyncDispose]() {
      await a[Symbol.asyncDispose]();
      await b[Symbol.asyncDispose]();
    },
  };
}

/** Its clock and its chance, where a test needs them to be its own. */
export interface Given {
  readonly implied?: ImpliedValues;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

export async function openEmbedded(
  path: string,
  name = 'a',
  indexes: readonly IndexOption[] = [],
  given: Partial<Given> = {},
): Promise<OpenReplica> {
  const folder = await openDataFolder({ turns, path, kind: 'EMBEDDED', namespace: 'tideline' });
  if (!folder.log) throw new Error('an embedded folder has a log');
  const { log, journal } = folder;
  const replica = openReplica({
    name,
    log,
    snapshots: undefined,
    gossip: inProcessGossip(),
    journal,
    tables: folder.tables,
    recentDocumentBytes,
    timers,
    random,
    logger: quiet,
    ...given,
    indexes,
  });
  return await readyOrClosed(disposable(replica, () => folder.close()));
}

export interface OnRedis {
  readonly url: string;
  readonly name: string;
  /** The data folder; undefined for a replica without a disk, which takes any Redis for durable. */
  readonly path: string | undefined;
  /** Whether to return before the replica is ready. */
  readonly early?: boolean;
  readonly timing?: Partial<ReplicaTiming>;
  /** P83. The formats that its version reads. */
  readonly reads?: FormatRange;
  /** Its clock. */
  readonly now?: () => number;
}

export async function openOnRedis({
  url,
  name,
  path,
  early,
  timing: more,
  reads = readableFormats,
  now = timers.now,
}: OnRedis): Promise<OpenReplica> {
  const folder =
    path === undefined ? undefined : await openDataFolder({ turns, path, kind: 'REPLICA', namespace: 'test' });
  const site = openRedisSite({ url, namespace: 'test', logger: quiet, isDurable: path === undefined });
  const timing = { heartbeatMilliseconds: 100, retryMilliseconds: [50, 200], ...more } as const;
  const { log, snapshots, gossip } = site;
  const journal = folder?.journal;
  const replica = openReplica({
    name,
    log,
    snapshots,
    gossip,
    journal,
    tables: folder?.tables ?? memoryTables,
    recentDocumentBytes,
    timers: { ...timers, now },
    random,
    logger: quiet,
    timing,
    reads,
  });
  const opened = disposable(replica, async () => {
    await site.close();
    await folder?.close();
  });
  return early ? opened : await readyOrClosed(opened);
}

/** Closes a replica that cannot start. */
async function readyOrClosed(opened: OpenReplica): Promise<OpenReplica> {
  await opened.replica.ready.catch(async (error: unknown) => {
    await opened.close();
    throw error;
  });
  return opened;
}

function disposable(replica: Replica, closeAdapters: () => Promise<void>): OpenReplica {
  let closing: Promise<void> | undefined;
  const close = () => {
    closing ??= replica.close().then(closeAdapters);
    return closing;
  };
  return { replica, close, [Symbol.asyncDispose]: close };
}

const noCounters = () => false;

export async function upsert(
  { replica }: Pick<OpenReplica, 'replica'>,
  collection: string,
  document: { readonly _id: string; readonly [key: string]: unknown },
  strategy: WriteStrategy = 'MERGE',
): Promise<string> {
  const { _id, ...fields } = document;
  const value = objectFromJson(fields, 'document');
  const transaction = replica.begin();
  try {
    transaction.request((writer) => writer.upsert(collection, _id, value, strategy, noCounters));
    return (await replica.commit(transaction)).token;
  } finally {
    transaction.close();
  }
}

export async function update(
  { replica }: OpenReplica,
  collection: string,
  id: string,
  ...operations: readonly UpdateOperation[]
): Promise<string> {
  const transaction = replica.begin();
  try {
    transaction.request((writer) => writer.update(collection, id, operations, noCounters));
    return (await replica.commit(transaction)).token;
  } finally {
    transaction.close();
  }
}

/** A document as JSON, without `_id`; undefined if the replica does not show it. */
export function read({ replica }: OpenReplica, collection: string, id: string): unknown {
  using view = replica.read();
  return shownValueOf(view, collection, id);
}

export function shownValueOf(reader: DocumentReader, collection: string, id: string): unknown {
  const document = reader.get(collection, id);
  return document && JSON.parse(JSON.stringify(jsonFromValue(documentValue(document.state))));
}

/** All documents of a collection by id. */
export function readAll({ replica }: OpenReplica, collection: string): Record<string, unknown> {
  using view = replica.read();
  const ids = [...view.all(collection)].map(({ id }) => id).sort();
  return Object.fromEntries(ids.map((id) => [id, shownValueOf(view, collection, id)]));
}
