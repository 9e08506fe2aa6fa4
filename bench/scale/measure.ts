/** Measures a store of documents of one size: import, start, reads, pages and mutations. */
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Compiled } from '../children.ts';
import { collection } from '../crdt/workload.ts';
import { median } from '../results.ts';
import { Child } from '../site/child.ts';
import type { Sending } from '../users.ts';
import { scatteredIds, writeFileOf } from './documents.ts';

export type Subject = 'tideline' | 'sqlite';

/** NaN: not measured. */
export interface Scale {
  /** Imported documents per second, among the first million and among the last. */
  readonly importFirst: number;
  readonly importLast: number;
  /** Bytes written to the disk during the import, for each byte of JSON. */
  readonly amplification: number;
  /** Seconds from the beginning of the start until the process serves. */
  readonly start: number;
  /** Documents per second that are read by `_id`, each for the first time since the start. */
  readonly reads: number;
  /** Processor time of the server, in microseconds. */
  readonly page: number;
  readonly mutation: number;
  /** The longest delay of the event loop while mutations and checkpoints are written, in milliseconds. */
  readonly longestHold: number;
  /** Used by V8 at the end, in megabytes. */
  readonly heap: number;
}

const documentsPerFile = 1_000_000;
const readDocuments = 100_000;
const operations = 1_000;
const warmUpRounds = 5;
const rounds = 10;
/** The part of all documents that mutations write to. */
const workingSet = 0.01;
const megabyte = 1e6;

const pageQuery = `query ($price: JSON!, $first: Int!) {
  documents(collection: "${collection}", where: { path: "price", gte: $price }, orderBy: [{ path: "price" }], first: $first) {
    nodes { value }
  }
}`;
const mutation = `mutation ($id: ID!, $price: JSON!) {
  update(collection: "${collection}", id: $id, operations: [{ set: { path: "price", value: $price } }]) { __typename }
}`;

const definitions = join(import.meta.dirname, 'collections.ts');

/** Starts the process of a store on a folder. */
export const openStore = (compiled: Compiled, subject: Subject, folder: string): Child =>
  new Child(compiled.start(`bench/scale/${subject}`, [folder, definitions]));

export async function measureScale(compiled: Compiled, subject: Subject, documents: number): Promise<Scale> {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-bench-'));
  const open = () => openStore(compiled, subject, folder);
  try {
    const imported = await measureImport(compiled, subject, open(), documents, join(folder, 'documents.ndjson'));
    await using server = open();
    await using users = new Child(compiled.start('bench/users', []));
    const start = await server.askNumber('start');
    const ids = scatteredIds(readDocuments, documents);
    const reads = ids.length / (await server.askNumber('read', ids));
    await untilIdle(server);
    const time = (query: string, variablesOf: (index: number) => object) =>
      medianTime(server, users, query, variablesOf);
    const page = await time(pageQuery, (index) => ({ price: 5_000 + ((index * 7) % 20_000), first: 20 }));
    const isOurs = subject === 'tideline';
    if (isOurs) await server.ask('watchDelay');
    const written = scatteredIds(Math.max(1, documents * workingSet), documents);
    const writeOf = (index: number) => ({ id: written[index % written.length], price: 5_000 + (index % 20_000) });
    return {
      ...imported,
      start,
      reads,
      page,
      mutation: isOurs ? await time(mutation, writeOf) : Number.NaN,
      longestHold: isOurs ? await server.askNumber('longestDelay') : Number.NaN,
      heap: (await server.askNumber('heap')) / megabyte,
    };
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

/** Waits for the end of work in the background, such as the comparison of checksums after a start, or a checkpoint. */
export async function untilIdle(server: Child): Promise<void> {
  const milliseconds = 500;
  for (let share = 1; share > 0.1;) {
    const before = await server.askNumber('cpu');
    await sleep(milliseconds);
    share = ((await server.askNumber('cpu')) - before) / (1_000 * milliseconds);
  }
}

export async function measureImport(
  compiled: Compiled,
  subject: Subject,
  opened: Child,
  documents: number,
  path: string,
): Promise<Pick<Scale, 'importFirst' | 'importLast' | 'amplification'>> {
  await using server = opened;
  const port = await server.askNumber('port');
  await using importer =
    subject === 'tideline' ? new Child(compiled.start('bench/scale/importer', [`${port}`])) : undefined;
  const rates: number[] = [];
  let jsonBytes = 0;
  const before = writtenBytes(server);
  for (let from = 0; from < documents; from += documentsPerFile) {
    const to = Math.min(documents, from + documentsPerFile);
    jsonBytes += await writeFileOf(path, from, to);
    const begun = performance.now();
    await (importer ?? server).ask('import', path);
    rates.push((to - from) / ((performance.now() - begun) / 1_000));
  }
  // The last checkpoint belongs to it.
  await server.ask('close');
  return {
    importFirst: rates[0] ?? Number.NaN,
    importLast: rates.at(-1) ?? Number.NaN,
    amplification: (writtenBytes(server) - before) / jsonBytes,
  };
}

async function medianTime(
  server: Child,
  users: Child,
  query: string,
  variablesOf: (index: number) => object,
): Promise<number> {
  const port = await server.askNumber('port');
  const times: number[] = [];
  for (let round = 0; round < warmUpRounds + rounds; round += 1) {
    const variables = Array.from({ length: operations }, (_, index) => variablesOf(round * operations + index));
    const before = await server.askNumber('cpu');
    await users.ask('send', { port, headers: [], query, variables, events: 0 } satisfies Sending);
    if (round >= warmUpRounds) times.push(((await server.askNumber('cpu')) - before) / operations);
  }
  return median(times);
}

/** What a process has written to disks so far; NaN without Linux' /proc. */
function writtenBytes({ processId }: Child): number {
  try {
    return Number(/^write_bytes: (\d+)$/m.exec(readFileSync(`/proc/${processId}/io`, 'utf8'))?.[1]);
  } catch {
    return Number.NaN;
  }
}
