/** Encodes the parts of a prefix as its table stores them. */
import { turnLimits } from '../../common/limits/turns.ts';
import { encodeDocument } from '../codec/document-codec.ts';
import { encodeIndexRecord } from '../codec/index-codec.ts';
import { bytesOf } from '../log/entry.ts';
import type { LogEntry } from '../log/log.ts';
import { encodeRun } from '../log/run.ts';
import type { ChangedRecord } from '../state/indexes/index-records.ts';
import type { KeptRecord } from '../state/prefix/prefix-documents.ts';
import type { TableDocument, TableIndexRecord, TableRun } from '../table/table.ts';

export const tableDocument = ({ collection, id, state, removed }: KeptRecord): TableDocument => ({
  collection,
  id,
  state: state && encodeDocument(state),
  removed,
});

export const tableIndexRecord = ([number, record]: ChangedRecord): TableIndexRecord => ({
  number,
  bytes: record && encodeIndexRecord(record),
});

/** Encoded as they are asked for: each is as much as a step may take. */
export function* runsOf(entries: readonly LogEntry[]): Generator<TableRun> {
  let run: [LogEntry, ...LogEntry[]] | undefined;
  let bytes = 0;
  for (const entry of entries) {
    if (run === undefined) run = [entry];
    else run.push(entry);
    bytes += bytesOf(entry);
    if (bytes < turnLimits.entryBytesPerTurn && entry !== entries[entries.length - 1]) continue;
    yield { last: entry.last, bytes: encodeRun(run) };
    [run, bytes] = [undefined, 0];
  }
}
