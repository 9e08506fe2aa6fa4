/** Prefixes for tests, with documents in memory. */

import { encodeDocument } from '../../replica/codec/document-codec.ts';
import { encodeIndexRecord } from '../../replica/codec/index-codec.ts';
import type { Head, Origin } from '../../replica/crdt/version.ts';
import { atOnce } from '../../replica/environment/turns.ts';
import type { DocumentRecord } from '../../replica/log/log.ts';
import type { ClosedLog } from '../../replica/log/snapshots.ts';
import { Prefix } from '../../replica/state/prefix/prefix.ts';
import { type DocumentsOptions, PrefixDocuments } from '../../replica/state/prefix/prefix-documents.ts';
import { memoryTables } from '../../replica/table/memory.ts';
import type { TableChange } from '../../replica/table/table.ts';

export const inMemory = { tables: memoryTables, recentDocumentBytes: 1_000_000 } as const;

export interface PrefixContents extends Partial<DocumentsOptions> {
  readonly records?: Iterable<DocumentRecord>;
  readonly origins?: ReadonlyMap<Origin, number>;
  readonly closedLogs?: readonly ClosedLog[];
}

/** Gives the table all that changed. `settle` has to follow. @returns the write */
export function giveAll(documents: PrefixDocuments): TableChange {
  const records = documents.give();
  const indexRecords = documents.indexes.store.give();
  return {
    documents: records.map((record) => ({
      ...record,
      state: record.state && encodeDocument(record.state),
    })),
    indexRecords: indexRecords.map(([number, record]) => ({ number, bytes: record && encodeIndexRecord(record) })),
    ...{ origins: new Map(), runs: [], whole: undefined },
  };
}

/** The table took what it was given, or did not. */
export function settle(documents: PrefixDocuments, isWritten: boolean): void {
  if (isWritten) {
    documents.indexes.store.written();
    atOnce(documents.written());
  } else for (const part of [documents, documents.indexes.store]) part.notWritten();
}

/** Writes all that changed to a table in memory, which shows it at once. */
export function writeAll(documents: PrefixDocuments): void {
  void documents.table.write(giveAll(documents));
  settle(documents, true);
}

export function prefixAt(
  head: Head,
  { records = [], origins = new Map(), closedLogs = [], ...options }: PrefixContents = {},
  tables = memoryTables,
): Prefix {
  const documents = new PrefixDocuments(tables.begin(), { ...inMemory, pageEntries: 3, ...options });
  const prefix = new Prefix(head, closedLogs, documents, origins);
  for (const record of records) prefix.take(record);
  return prefix;
}
