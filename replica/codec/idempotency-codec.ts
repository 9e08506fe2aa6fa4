/** Idempotency keys as bytes. See docs/internals/formats.md, "Idempotency keys". */
import type { DocumentName, Idempotency, RecordedResult } from '../crdt/delta.ts';
import type { Origin, Time } from '../crdt/version.ts';
import { ByteReader, checkFormat } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { readOrigin } from './value-codec.ts';

export const keyBytes = 16;
const fingerprintBytes = 4;
const kinds = ['DOCUMENT', 'DOCUMENTS', 'IDS'] as const;

/** A transaction that counts for its key. */
export interface KeyedTransaction extends Idempotency {
  readonly origin: Origin;
  readonly number: number;
}

/** A block of keys as it is stored. */
export interface StoredKeyBlock {
  /** Rises by one from block to block. */
  readonly number: number;
  readonly bytes: Uint8Array;
}

export const keyBlockFormat = 1;
/** A block begins with its format, and the newest time among its transactions: eight bytes. */
export const keyBlockHeaderBytes = 9;

/** Writes the part of a frame with a transaction's key. */
export function writeIdempotency(writer: ByteWriter, idempotency: Idempotency): void {
  writer.hex(idempotency.key);
  writer.hex(idempotency.fingerprint);
  writeResults(writer, idempotency.results, (id) => writer.string(id));
}

export function readIdempotency(reader: ByteReader): Idempotency {
  const key = reader.hex(keyBytes);
  const fingerprint = reader.hex(fingerprintBytes);
  return { key, fingerprint, results: readResults(reader, () => reader.string()) };
}

/** Writes a transaction into a block. Its ids get no places in the table of strings, as they rarely repeat. */
export function writeKeyed(writer: ByteWriter, keyed: KeyedTransaction): void {
  writer.hex(keyed.key);
  writer.hex(keyed.fingerprint);
  writer.string(keyed.origin);
  writer.varint(keyed.number);
  writeResults(writer, keyed.results, (id) => writer.text(id));
}

function readKeyed(reader: ByteReader): KeyedTransaction {
  const key = reader.hex(keyBytes);
  const fingerprint = reader.hex(fingerprintBytes);
  const origin = readOrigin(reader, reader.string());
  const number = reader.varint();
  return { key, fingerprint, origin, number, results: readResults(reader, () => reader.text()) };
}

export interface KeyBlock {
  readonly time: Time;
  /** The transactions, and the index at which each begins. */
  readonly transactions: readonly (readonly [at: number, KeyedTransaction])[];
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeKeyBlock(bytes: Uint8Array): KeyBlock {
  checkFormat(bytes, 'a block of idempotency keys', keyBlockFormat);
  const reader = new ByteReader(bytes, 'a block of idempotency keys', 1, 'FIRST_USE');
  const time = reader.float();
  if (!Number.isSafeInteger(time) || time < 0) throw reader.malformed('its time is not a time');
  const transactions: (readonly [number, KeyedTransaction])[] = [];
  while (!reader.isAtEnd) transactions.push([reader.at, readKeyed(reader)]);
  return { time, transactions };
}

function writeResults(
  writer: ByteWriter,
  results: readonly RecordedResult[] | undefined,
  writeId: (id: string) => void,
): void {
  writer.varint(results === undefined ? 0 : results.length + 1);
  for (const result of results ?? []) {
    const named = result.kind === 'IDS' ? result.ids : result.documents;
    writer.varint(named.length * kinds.length + kinds.indexOf(result.kind));
    for (const one of named) {
      if (typeof one !== 'string') writer.string(one.collection);
      writeId(typeof one === 'string' ? one : one.id);
    }
  }
}

function readResults(reader: ByteReader, readId: () => string): readonly RecordedResult[] | undefined {
  const count = reader.count(0);
  if (count === 0) return undefined;
  const results: RecordedResult[] = [];
  for (let left = count - 1; left > 0; left--) results.push(readResult(reader, readId));
  return results;
}

function readResult(reader: ByteReader, readId: () => string): RecordedResult {
  const head = reader.varint();
  const kind = kinds[head % kinds.length] ?? 'IDS';
  const count = Math.floor(head / kinds.length);
  if (kind === 'DOCUMENT' && count !== 1) throw reader.malformed('a result has other than one document');
  if (kind === 'IDS') {
    const ids: string[] = [];
    for (let left = count; left > 0; left--) ids.push(readId());
    return { kind, ids };
  }
  const documents: DocumentName[] = [];
  for (let left = count; left > 0; left--) documents.push({ collection: reader.string(), id: readId() });
  return { kind, documents };
}
