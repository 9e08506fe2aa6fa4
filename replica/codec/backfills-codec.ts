/** The backfills of a transaction. They are a field of its frame. */
import { documentLimits } from '../../common/limits/documents.ts';
import type { Backfill } from '../crdt/backfill.ts';
import type { DocumentOperations, WireOperation } from '../crdt/delta.ts';
import { isWithin, type Path } from '../values/keypath.ts';
import { memoryOf } from '../values/memory-costs.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { readKeys } from './operation-codec.ts';
import { readOrigin, readValue, writeValue } from './value-codec.ts';

/** Each operation has one of these, as its index. */
const tags = ['none', 'same', 'fill', 'rewrite', 'copy', 'move', 'add'] as const;

export function writeBackfills(writer: ByteWriter, documents: readonly DocumentOperations[]): void {
  for (const { operations } of documents) {
    let last: Backfill | undefined;
    for (const { backfill } of operations) {
      if (backfill === undefined) writer.byte(tags.indexOf('none'));
      else if (backfill === last) writer.byte(tags.indexOf('same'));
      else writeBackfill(writer, backfill);
      last = backfill ?? last;
    }
  }
}

function writeBackfill(writer: ByteWriter, backfill: Backfill): void {
  writer.byte(tags.indexOf(backfill.kind));
  writer.varint(backfill.path.length);
  if (backfill.kind === 'fill') return;
  const { origin, number, path } = backfill.source;
  writer.string(origin);
  writer.varint(number);
  if (backfill.kind === 'rewrite') {
    writeValue(writer, backfill.former);
    return;
  }
  writer.varint(path.length);
  for (const key of path) writer.string(key);
}

/** @returns the documents, whose operations have their backfills @throws {MalformedBytesError} */
export function readBackfills(reader: ByteReader, documents: readonly DocumentOperations[]): DocumentOperations[] {
  return documents.map((touched) => {
    let last: Backfill | undefined;
    const completed = (operation: WireOperation): WireOperation => {
      const backfill = readBackfill(reader, operation.path, last);
      if (backfill === undefined) return operation;
      const { kind, path, observed, original } = operation;
      if (kind === 'increment' || observed || original || backfill.path.length === 0 || !isWithin(path, backfill.path))
        throw reader.malformed('an operation does not fit its backfill');
      last = backfill;
      return { backfill, ...operation };
    };
    return { ...touched, operations: touched.operations.map(completed) };
  });
}

function readBackfill(reader: ByteReader, written: Path, last: Backfill | undefined): Backfill | undefined {
  const kind = tags[reader.byte()];
  if (kind === 'none') return undefined;
  if (kind === 'same' && last) return last;
  if (kind === 'same' || kind === undefined) throw reader.malformed('a backfill is of no known kind');
  reader.spend(memoryOf.operation);
  const path = written.slice(0, reader.varint());
  if (kind === 'fill') return { kind, path };
  const origin = readOrigin(reader, reader.string());
  const number = reader.varint();
  if (kind !== 'rewrite') return { kind, path, source: { origin, number, path: readKeys(reader, reader.count(1)) } };
  return { kind, path, source: { origin, number, path }, former: readValue(reader, documentLimits.documentDepth) };
}
