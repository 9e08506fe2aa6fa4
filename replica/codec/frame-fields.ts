/** The fields at the end of a delta's frame, from format 4 on. See docs/internals/formats.md, "Deltas". */
import { hasBackfills } from '../crdt/backfill.ts';
import { isCounterCondition } from '../crdt/counter-conditions.ts';
import type { Condition, Delta, DocumentOperations } from '../crdt/delta.ts';
import { isQueryCondition } from '../crdt/query-conditions.ts';
import type { Earlier, Time } from '../crdt/version.ts';
import { readBackfills, writeBackfills } from './backfills-codec.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { readCounterConditions, writeCounterConditions } from './counter-conditions-codec.ts';
import { readField, writeField } from './optional-fields.ts';
import { hasOriginals, readOriginals, writeOriginals } from './originals-codec.ts';
import { readQueryConditions, writeQueryConditions } from './query-conditions-codec.ts';
import { sharedName } from './shared-names.ts';
import { readNumbers, readRefresh, writeNumbers, writeRefresh } from './sites-codec.ts';
import { readOrigin } from './value-codec.ts';

export type FrameFields = Pick<
  Delta,
  'conditions' | 'subject' | 'earlier' | 'observed' | 'refresh' | 'undoes' | 'asAdmin'
> & { readonly operations?: Delta['operations'] | undefined };

const tags = {
  conditions: 1,
  subject: 2,
  earlier: 3,
  observed: 4,
  refresh: 5,
  undoes: 8,
  asAdmin: 9,
  originals: 10,
  backfills: 11,
  counterConditions: 12,
  queryConditions: 13,
} as const;
const clientBytes = 8;
const transactionBytes = 16;

export const noFields: FrameFields = {};

/** `undoes` comes only with `earlier`, and `asAdmin` only with `subject`. */
export const hasFields = ({ conditions, subject, earlier, observed, refresh, operations }: Delta): boolean =>
  (conditions ?? subject ?? earlier ?? observed ?? refresh) !== undefined || operations.some(hasBackfills);

export function writeFields(frames: ByteWriter, delta: Delta): void {
  const { conditions, subject, earlier, observed, refresh, undoes, asAdmin, time } = delta;
  if (conditions !== undefined) writeField(frames, tags.conditions, () => writeConditions(frames, conditions));
  if (subject !== undefined) writeField(frames, tags.subject, () => frames.string(subject));
  if (earlier !== undefined) writeField(frames, tags.earlier, () => writeEarlier(frames, earlier, time));
  if (observed !== undefined) writeField(frames, tags.observed, () => writeNumbers(frames, observed));
  if (refresh !== undefined) writeField(frames, tags.refresh, () => writeRefresh(frames, refresh));
  if (undoes !== undefined) writeField(frames, tags.undoes, () => frames.hex(undoes));
  if (asAdmin) writeField(frames, tags.asAdmin, () => {});
  if (earlier !== undefined && delta.operations.some(hasOriginals))
    writeField(frames, tags.originals, () => writeOriginals(frames, delta.operations));
  if (delta.operations.some(hasBackfills))
    writeField(frames, tags.backfills, () => writeBackfills(frames, delta.operations));
  const ofCounters = conditions?.filter(isCounterCondition);
  if (ofCounters?.length) writeField(frames, tags.counterConditions, () => writeCounterConditions(frames, ofCounters));
  const ofQueries = conditions?.filter(isQueryCondition);
  if (ofQueries?.length) writeField(frames, tags.queryConditions, () => writeQueryConditions(frames, ofQueries));
}

/** @param time that of the transaction @param documents those that it names @throws {MalformedBytesError} */
export function readFields(reader: ByteReader, time: Time, documents: Delta['operations']): FrameFields {
  const unchanged = readField(reader, tags.conditions, () => reader.list(3, () => readCondition(reader)));
  const subject = readField(reader, tags.subject, () => reader.string());
  const earlier = readField(reader, tags.earlier, () => readEarlier(reader, time));
  const observed = readField(reader, tags.observed, () => readNumbers(reader));
  const refresh = readField(reader, tags.refresh, () => readRefresh(reader, documents.length));
  const undoes = readField(reader, tags.undoes, () => reader.hex(transactionBytes));
  const asAdmin = readField(reader, tags.asAdmin, () => true as const);
  const restoring = earlier ? readField(reader, tags.originals, () => readOriginals(reader, documents)) : undefined;
  const operations =
    readField(reader, tags.backfills, () => readBackfills(reader, restoring ?? documents)) ?? restoring;
  const ofCounters = readField(reader, tags.counterConditions, () => readCounterConditions(reader));
  const ofQueries = readField(reader, tags.queryConditions, () => readQueryConditions(reader));
  const further = ofCounters ?? ofQueries;
  const conditions = further ? [...(unchanged ?? []), ...(ofCounters ?? []), ...(ofQueries ?? [])] : unchanged;
  return { conditions, subject, earlier, observed, refresh, undoes, asAdmin, operations };
}

/** Call it for a transaction that was not made earlier. @throws {MalformedBytesError} */
export function checkOrdinary(reader: ByteReader, documents: readonly DocumentOperations[]): void {
  for (const { operations } of documents)
    for (const { observed } of operations)
      if (observed !== undefined) throw reader.malformed('an operation of an ordinary transaction names dots');
}

function writeEarlier(frames: ByteWriter, { time, client }: Earlier, now: Time): void {
  frames.varint(now - time);
  frames.byte(client === undefined ? 0 : 1);
  if (client !== undefined) frames.hex(client);
}

function readEarlier(reader: ByteReader, now: Time): Earlier {
  const time = now - reader.varint();
  if (time <= 0) throw reader.malformed('a transaction was made before all time');
  const clients = reader.byte();
  if (clients > 1) throw reader.malformed('a transaction has several clients');
  return { time, client: clients === 0 ? undefined : reader.hex(clientBytes) };
}

function writeConditions(frames: ByteWriter, conditions: readonly Condition[]): void {
  const unchanged = conditions.filter((condition) => 'seen' in condition);
  frames.varint(unchanged.length);
  for (const { collection, id, seen } of unchanged) {
    frames.string(collection);
    frames.string(id);
    frames.varint(seen?.entries ?? 0);
    if (seen === undefined) continue;
    frames.string(seen.origin);
    frames.varint(seen.number);
  }
}

function readCondition(reader: ByteReader): Condition {
  reader.spend(conditionBytes);
  const collection = sharedName(reader.string());
  const id = reader.string();
  const entries = reader.varint();
  if (entries === 0) return { collection, id, seen: undefined };
  return { collection, id, seen: { origin: readOrigin(reader, reader.string()), number: reader.varint(), entries } };
}

/** B1. The memory of a condition, without its texts. */
const conditionBytes = 128;
