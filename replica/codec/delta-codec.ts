/**
 * Encodes and decodes deltas. A single delta is encoded in full. Deltas that are appended together share a table of
 * strings, and leave out everything that their log entry says. See docs/internals/formats.md, "Deltas".
 */
import type { Delta } from '../crdt/delta.ts';
import { type Context, type LogId, noOthers, type Origin, type Position, type Time } from '../crdt/version.ts';
import type { Steps } from '../environment/turns.ts';
import { ByteReader, checkFormat } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { checkOrdinary, hasFields, noFields, readFields, writeFields } from './frame-fields.ts';
import { readIdempotency, writeIdempotency } from './idempotency-codec.ts';
import { transactionRoomBytes } from './memory-room.ts';
import { readDocuments, writeDocument } from './operation-codec.ts';
import { sharedName } from './shared-names.ts';
import { StringTable } from './strings.ts';
import { readOrigin } from './value-codec.ts';

const format = 2;
/** Like 2, but a delta may have an idempotency key and an author. */
const keyedFormat = 3;
/** Like 3, but a delta may have conditions and a subject, may have been made earlier, and may be of a spoke. */
export const fieldsFormat = 4;
export type BatchFormat = typeof format | typeof keyedFormat | typeof fieldsFormat;

/** The flags of a frame: each marks a part that differs from the usual case. */
const flags = {
  gap: 1,
  position: 2,
  log: 4,
  origins: 8,
  documents: 32,
  idempotency: 64,
  author: 128,
} as const;
/** Those of format 2. */
const allFlags = 47;
/** No version has written it. */
const unusedFlag = 16;
const authorBytes = 8;

/**
 * Deltas that are appended together. `shared`, followed by consecutive frames of one origin, is the body of an entry.
 */
export class EncodedBatch {
  /** `shared` and all frames: the body of the entry, if all deltas are of one origin. */
  readonly body: Uint8Array;
  readonly #framesStart: number;
  /** The index at which each frame begins. */
  readonly #starts: readonly number[];

  constructor(body: Uint8Array, framesStart: number, starts: readonly number[]) {
    this.body = body;
    this.#framesStart = framesStart;
    this.#starts = starts;
  }

  get shared(): Uint8Array {
    return this.body.subarray(0, this.#framesStart);
  }

  /** One frame for each delta. */
  get frames(): readonly Uint8Array[] {
    const frames = this.body.subarray(this.#framesStart);
    return this.#starts.map((start, index) => frames.subarray(start, this.#starts[index + 1]));
  }
}

/** The facts that a log entry states about the deltas in it. */
export interface EntryFacts {
  readonly log: LogId;
  readonly origin: Origin;
  readonly firstNumber: number;
  readonly lastNumber: number;
  /** The number of deltas in the entry. */
  readonly count: number;
}

/** The lowest time and position of the batch: the others are written as differences from them. */
interface Base {
  readonly time: Time;
  readonly position: Position;
}

interface ReadBase extends Base {
  readonly format: BatchFormat;
}

/** The lowest format that can hold all deltas. */
function formatFor(deltas: readonly Delta[], lowest: BatchFormat = format): BatchFormat {
  if (lowest === fieldsFormat || deltas.some(hasFields)) return fieldsFormat;
  return deltas.some(isKeyed) ? keyedFormat : lowest;
}

const isKeyed = ({ idempotency, author }: Delta): boolean => idempotency !== undefined || author !== undefined;

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
function formatOf(bytes: Uint8Array, what: string): BatchFormat {
  const first = bytes[0];
  if (first === keyedFormat || first === fieldsFormat) return first;
  checkFormat(bytes, what, format);
  return format;
}

/**
 * Each run of deltas of one origin may become an entry with its own copy of the table. If there are more runs, there is
 * no table.
 */
const runsWithTable = 8;

class Output {
  readonly strings = new StringTable('SECOND_USE');
  readonly frames = new ByteWriter(this.strings);
  readonly whole = new ByteWriter(this.strings);
}

/** The output of the last encoding, for the next one. Encodings overlap while a large one pauses. */
let spare: Output | undefined;

function takeOutput(): Output {
  const output = spare ?? new Output();
  spare = undefined;
  return output;
}

/** A large delta is appended alone, and then has the same frame and table as when it was encoded in full. */
const partsOfLarge = new WeakMap<Delta, { readonly shared: Uint8Array; readonly frame: Uint8Array }>();
const largeFrameBytes = 16 * 1024;

/**
 * @param log the log to which the deltas are appended
 * @param batchFormat the lowest format; the deltas may need a later one. Logs get `fieldsFormat`. The lower ones let
 *   tests make the entries of older releases, which must stay readable.
 */
export function* encodeBatch(
  log: LogId,
  deltas: readonly Delta[],
  batchFormat: BatchFormat = format,
): Steps<EncodedBatch> {
  const firstByte = formatFor(deltas, batchFormat);
  const [only] = deltas;
  const parts = deltas.length === 1 && only?.context.log === log ? partsOfLarge.get(only) : undefined;
  if (parts !== undefined) {
    const body = new Uint8Array(parts.shared.length + parts.frame.length);
    body.set(parts.shared);
    body.set(parts.frame, parts.shared.length);
    body[0] = firstByte;
    return new EncodedBatch(body, parts.shared.length, [0]);
  }
  const output = takeOutput();
  const { strings, frames, whole } = output;
  strings.clear(runsOf(deltas) > runsWithTable);
  const base = baseOf(deltas);
  frames.clear();
  const starts: number[] = [];
  for (const delta of deltas) {
    starts.push(frames.length);
    yield* writeFrame(frames, delta, log, base);
  }
  writeShared(output, base, firstByte);
  const framesStart = whole.length;
  whole.copyOf(frames);
  spare = output;
  return new EncodedBatch(whole.take(), framesStart, starts);
}

/**
 * Decodes the deltas of an entry.
 * @param body `shared`, then the frames of all deltas
 * @throws {MalformedBytesError} the body does not decode, or contradicts the entry @throws {UnknownFormatError}
 */
export function decodeBatch(entry: EntryFacts, body: Uint8Array): readonly Delta[] {
  const reader = new ByteReader(body, 'the body of a log entry', 1, 'SECOND_USE');
  const base = readShared(reader, formatOf(body, 'the body of a log entry'));
  const first = readFrame(reader, entry, base, entry.firstNumber, 0);
  // An array literal has no spare room.
  const deltas = [first];
  let last = first.number;
  for (let left = entry.count - 1; left > 0; left--) {
    const delta = readFrame(reader, entry, base, undefined, last);
    last = delta.number;
    deltas.push(delta);
  }
  if (!reader.isAtEnd) throw reader.malformed('it has bytes after its end');
  if (last !== entry.lastNumber) throw reader.malformed(`it ends with ${last}, not with ${entry.lastNumber}`);
  return deltas;
}

/** Encodes one delta in full. */
export function* encodeDelta(delta: Delta): Steps<Uint8Array> {
  const { origin, number, context, time } = delta;
  const output = takeOutput();
  const { strings, frames, whole } = output;
  const base = { time, position: context.position };
  strings.clear();
  frames.clear();
  yield* writeFrame(frames, delta, context.log, base);
  writeShared(output, base, formatFor([delta]));
  const sharedBytes = whole.length;
  whole.text(origin);
  whole.varint(number);
  whole.text(context.log);
  whole.copyOf(frames);
  const frameBytes = frames.length;
  spare = output;
  const bytes = whole.take();
  if (frameBytes >= largeFrameBytes)
    partsOfLarge.set(delta, { shared: bytes.subarray(0, sharedBytes), frame: bytes.subarray(-frameBytes) });
  return bytes;
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function decodeDelta(bytes: Uint8Array): Delta {
  const reader = new ByteReader(bytes, 'a delta', 1, 'SECOND_USE');
  const base = readShared(reader, formatOf(bytes, 'a delta'));
  const origin = readOrigin(reader, reader.text());
  const number = reader.varint();
  const log = sharedName(reader.text());
  const delta = readFrame(reader, { log, origin }, base, number, 0);
  if (!reader.isAtEnd) throw reader.malformed('it has bytes after its end');
  return delta;
}

function runsOf(deltas: readonly Delta[]): number {
  let runs = 0;
  let last: Origin | undefined;
  for (const { origin } of deltas) {
    if (origin !== last) runs += 1;
    last = origin;
  }
  return runs;
}

function baseOf(deltas: readonly Delta[]): Base {
  let time = Number.MAX_SAFE_INTEGER;
  let position = Number.MAX_SAFE_INTEGER;
  for (const delta of deltas) {
    if (delta.time < time) time = delta.time;
    if (delta.context.position < position) position = delta.context.position;
  }
  return { time, position };
}

function writeShared({ strings, whole }: Output, { time, position }: Base, batchFormat: BatchFormat): void {
  const { table } = strings;
  whole.clear();
  whole.byte(batchFormat);
  whole.varint(time);
  whole.varint(position);
  whole.varint(table.length);
  for (const text of table) whole.text(text);
  whole.varint(0);
}

function readShared(reader: ByteReader, batchFormat: BatchFormat): ReadBase {
  const time = reader.varint();
  const position = reader.varint();
  reader.table();
  reader.fields();
  return { time, position, format: batchFormat };
}

/** Yields between documents. */
function* writeFrame(frames: ByteWriter, delta: Delta, log: LogId, base: Base): Steps<void> {
  const { number, context, time, operations, idempotency, author } = delta;
  const gap = number - context.numberBefore;
  const hasOthers = context.others.size > 0;
  const begun = frames.beginSized();
  frames.byte(
    (gap === 1 ? 0 : flags.gap) +
      (context.position === base.position ? 0 : flags.position) +
      (context.log === log ? 0 : flags.log) +
      (hasOthers ? flags.origins : 0) +
      (operations.length === 1 ? 0 : flags.documents) +
      (idempotency === undefined ? 0 : flags.idempotency) +
      (author === undefined ? 0 : flags.author),
  );
  frames.varint(time - base.time);
  if (gap !== 1) frames.varint(gap);
  if (context.position !== base.position) frames.varint(context.position - base.position);
  if (context.log !== log) frames.string(context.log);
  if (hasOthers) writeOthers(frames, context.others);
  if (operations.length !== 1) frames.varint(operations.length);
  for (const touched of operations) {
    if (touched !== operations[0]) yield;
    writeDocument(frames, touched, delta.origin);
  }
  if (idempotency !== undefined) writeIdempotency(frames, idempotency);
  if (author !== undefined) frames.hex(author);
  writeFields(frames, delta);
  frames.endSized(begun);
}

function writeOthers(frames: ByteWriter, others: Context['others']): void {
  frames.varint(others.size);
  for (const [origin, number] of [...others].sort(([a], [b]) => (a < b ? -1 : 1))) {
    frames.string(origin);
    frames.varint(number);
  }
}

/**
 * @param known the delta's number, if it is known
 * @param before otherwise the number of the delta before it
 */
function readFrame(
  reader: ByteReader,
  { log, origin }: Pick<EntryFacts, 'log' | 'origin'>,
  base: ReadBase,
  known: number | undefined,
  before: number,
): Delta {
  const outer = reader.enter(reader.count(1));
  reader.allow(transactionRoomBytes);
  const has = reader.byte();
  if (has & unusedFlag || (base.format === format && has > allFlags))
    throw reader.malformed(`a delta has the unknown flags ${has}`);
  const time = sum(reader, base.time, reader.varint());
  const gap = has & flags.gap ? reader.varint() : 1;
  const number = known ?? sum(reader, before, gap);
  if (gap === 0 || gap > number) throw reader.malformed('a number is not above the one before it');
  const position = has & flags.position ? sum(reader, base.position, reader.varint()) : base.position;
  const contextLog = has & flags.log ? sharedName(reader.string()) : log;
  const others = has & flags.origins ? readOthers(reader, origin) : noOthers;
  const operations = readDocuments(reader, has & flags.documents ? reader.count(3) : 1, origin);
  const idempotency = has & flags.idempotency ? readIdempotency(reader) : undefined;
  const author = has & flags.author ? reader.hex(authorBytes) : undefined;
  const fields = base.format === fieldsFormat ? readFields(reader, time, operations) : noFields;
  const { conditions, subject, earlier, observed, refresh, undoes, asAdmin } = fields;
  if (earlier === undefined) checkOrdinary(reader, operations);
  reader.leave(outer);
  return {
    origin,
    number,
    context: { log: contextLog, position, numberBefore: number - gap, others },
    time,
    operations: fields.operations ?? operations,
    idempotency,
    author,
    subject,
    conditions,
    earlier,
    observed,
    refresh,
    undoes,
    asAdmin,
  };
}

function readOthers(reader: ByteReader, own: Origin): Context['others'] {
  const origins = new Map<Origin, number>();
  let last = '';
  for (let left = reader.count(2); left > 0; left--) {
    const origin = readOrigin(reader, reader.string());
    if (origin <= last || origin === own) throw reader.malformed('origins are out of order');
    last = origin;
    origins.set(origin, reader.varint());
  }
  return origins;
}

function sum(reader: ByteReader, base: number, more: number): number {
  const whole = base + more;
  if (whole > Number.MAX_SAFE_INTEGER) throw reader.malformed('an integer is too large');
  return whole;
}
