/** Two data folders with a record of every kind, written through the adapters: golden.json has them as bytes. */

import { encodeDocument } from '../../../replica/codec/document-codec.ts';
import { type Head, noOthers } from '../../../replica/crdt/version.ts';
import { type DataFolder, type FolderKind, openDataFolder } from '../../../replica/lmdb/folder.ts';
import { markAtStart } from '../../../replica/log/entry.ts';
import type { CleanMark, Eviction, JournaledTransaction, KnownHistory } from '../../../replica/log/journal.ts';
import type { RemovedDocument } from '../../../replica/log/log.ts';
import { encodeRun } from '../../../replica/log/run.ts';
import { turns } from '../../../replica/store/machine.ts';
import type { TableChange, TableEnd } from '../../../replica/table/table.ts';
import { encodeDelta } from '../encoders.ts';
import type { RawRecord } from '../lmdb/folders.ts';
import { type FolderName, golden } from './golden.ts';
import { batchIn, deltas, entryIn, firstState, log, manifest } from './values.ts';

/** Those of the replicas in test/replica/replicas.ts. */
export const namespaces = { EMBEDDED: 'tideline', REPLICA: 'test' } as const;
const [first, later] = deltas;
/** Made after the first, by a writer that had seen nothing else. */
const second = { ...later, context: { ...later.context, others: noOthers } };
const entry = entryIn(1);

export const start: Head = { log, position: 0, mark: markAtStart(log) };
/** The head after the first delta. */
export const head: Head = { log, position: 1, mark: entry.mark };

export const removed: RemovedDocument = { collection: 'cars', id: 'bmw', position: 1, time: first.time };
export const secret = '5'.repeat(32);
export const cleanMark: CleanMark = { origin: first.origin, number: 1, secret };

export const evictions: readonly Eviction[] = [
  { collection: 'cars', id: 'audi', lastWriter: { origin: first.origin, number: 1 } },
];

/** The second delta, which the log does not have yet. */
export const journaled: readonly JournaledTransaction[] = [
  {
    origin: second.origin,
    number: second.number,
    numberBefore: second.context.numberBefore,
    bytes: Buffer.from(encodeDelta(second)),
    context: head,
  },
];

export const known: KnownHistory = {
  bases: [{ mark: start.mark, origins: new Map([[first.origin, 0]]) }],
  entries: [
    {
      first: entry.first,
      last: entry.last,
      before: entry.before,
      mark: entry.mark,
      origin: entry.origin,
      firstNumber: entry.firstNumber,
      lastNumber: entry.lastNumber,
    },
  ],
};

export const tableEnd: TableEnd = {
  head,
  closedLogs: manifest.closedLogs,
  skipped: manifest.generation.skipped ?? [],
  keptFrom: 0,
};

export const origins = new Map([[first.origin, 1]]);

const tableChange: TableChange = {
  documents: [
    { collection: 'cars', id: 'vw', state: encodeDocument(firstState), removed: undefined },
    { collection: 'cars', id: 'audi', state: encodeDocument(firstState), removed: undefined },
    { collection: 'cars', id: 'bmw', state: undefined, removed },
  ],
  origins,
  runs: [{ last: entry.last, bytes: encodeRun([entry]) }],
  whole: tableEnd,
};

async function writeEmbedded({ log: stored, tables }: DataFolder): Promise<void> {
  await stored?.create(log, 0, 2);
  await stored?.append(batchIn(1), start, secret);
  await tables.begin().write({ ...tableChange, runs: [] });
}

async function writeReplica({ journal, tables }: DataFolder): Promise<void> {
  await tables.begin().write(tableChange);
  // Half of a second table, beside the whole one.
  await tables.begin().write({ ...tableChange, whole: undefined });
  await journal.add(journaled, known);
}

/** Creates the folder, and closes it. */
export async function writeFolder(path: string, kind: FolderKind): Promise<void> {
  const folder = await openDataFolder({ turns, path, kind, namespace: namespaces[kind] });
  await (kind === 'EMBEDDED' ? writeEmbedded(folder) : writeReplica(folder));
  await folder.journal.saveEvictions(evictions, []);
  await folder.journal.leaveCleanMark(cleanMark);
  await folder.close();
}

/** The records of golden.json. */
export const goldenRecords = (name: FolderName): readonly RawRecord[] =>
  Object.entries(golden.folders[name]).map(([place, value]) => {
    const [table = '', key = ''] = place.split(' ');
    return { table, key: Buffer.from(key, 'hex'), value: Buffer.from(value, 'hex') };
  });
