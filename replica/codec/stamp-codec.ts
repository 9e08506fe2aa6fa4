/**
 * Encodes and decodes stamps. The first time, a stamp is written in full, as a difference from the one before. After
 * that, it is written as a reference: the number of stamps that are new since. See docs/internals/formats.md,
 * "Documents".
 */

import { type Authorship, equalStamps, isSameWriter, makeStamp, type Stamp } from '../crdt/stamp.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { sharedName } from './shared-names.ts';
import type { SkippingReader } from './skipping-reader.ts';
import { readOrigin } from './value-codec.ts';

const flags = {
  isDefault: 1,
  inLog: 2,
  sameOrigin: 4,
  sameLog: 8,
  lowerPosition: 16,
  lowerNumber: 32,
  lowerTime: 64,
  authorship: 128,
} as const;

/** The flags of the byte `authorship`, which the stamps of a backdated write have (M30). */
const authorshipFlags = { isEarlier: 1, client: 2 } as const;
const allAuthorshipFlags = 3;
const clientDigits = 16;

/** From this number of stamps on, an index is faster than a search. */
const indexedStamps = 16;
/** The most stamps with the same number to compare. A stamp that is not found is written in full again. */
const lookedAt = 8;

/** The stamp before, against which the next one is encoded as a difference. */
interface Before {
  log: string | undefined;
  position: number;
  origin: string | undefined;
  number: number;
  time: number;
}

const nothingBefore = (): Before => ({ log: undefined, position: 0, origin: undefined, number: 0, time: 0 });

/** Stamps in the order in which they were first written. */
export class StampWriter {
  #stamps: Stamp[] = [];
  /**
   * The index of the last stamp with each number; and for each stamp, the index of the previous one with its number, or
   * -1.
   */
  #lastByNumber: Map<number, number> | undefined;
  #sameNumberBefore: number[] = [];
  #before = nothingBefore();
  /** Whether a cell with void amounts was written, which the format number must say. */
  hasVoided = false;
  /** Likewise, for a stamp of a transaction that was made earlier. */
  hasAuthorship = false;
  readonly #hasPlaces: boolean;

  /** @param hasPlaces false writes each stamp as one that is in no log */
  constructor({ hasPlaces = true } = {}) {
    this.#hasPlaces = hasPlaces;
  }

  clear(): void {
    this.hasAuthorship = false;
    this.hasVoided = false;
    this.#stamps = [];
    this.#lastByNumber = undefined;
    this.#sameNumberBefore = [];
    this.#before = nothingBefore();
  }

  /**
   * Returns 0 for a stamp that was not written yet; otherwise how many stamps ago it was first written, counting from
   * 1.
   */
  referenceTo(stamp: Stamp): number {
    const stamps = this.#stamps;
    const count = stamps.length;
    if (stamps[count - 1] === stamp) return 1;
    if (this.#lastByNumber === undefined) {
      for (let index = count - 1; index >= 0; index--) {
        const other = stamps[index];
        if (other === stamp || (other && equalStamps(other, stamp))) return count - index;
      }
      return 0;
    }
    let index = this.#lastByNumber.get(stamp.number) ?? -1;
    for (let left = lookedAt; left > 0 && index >= 0; left--) {
      const other = stamps[index];
      if (other && equalStamps(other, stamp)) return count - index;
      index = this.#sameNumberBefore[index] ?? -1;
    }
    return 0;
  }

  write(writer: ByteWriter, stamp: Stamp): void {
    const reference = this.referenceTo(stamp);
    writer.varint(reference);
    if (reference === 0) this.writeNew(writer, stamp);
  }

  /** Writes a new stamp, after the reference 0. */
  writeNew(writer: ByteWriter, stamp: Stamp): void {
    this.#remember(stamp);
    const { log, position, origin, number, time, isDefault, client, isEarlier } = stamp;
    const authorship =
      (isEarlier ? authorshipFlags.isEarlier : 0) + (client === undefined ? 0 : authorshipFlags.client);
    const before = this.#before;
    const sameOrigin = origin === before.origin;
    const sameLog = log === before.log;
    const inLog = log !== undefined && this.#hasPlaces;
    writer.byte(
      (isDefault ? flags.isDefault : 0) +
        (inLog ? flags.inLog : 0) +
        (sameOrigin ? flags.sameOrigin : 0) +
        (inLog && sameLog ? flags.sameLog : 0) +
        (inLog && position < before.position ? flags.lowerPosition : 0) +
        (number < before.number ? flags.lowerNumber : 0) +
        (!isDefault && time < before.time ? flags.lowerTime : 0) +
        (authorship === 0 ? 0 : flags.authorship),
    );
    if (authorship !== 0) {
      this.hasAuthorship = true;
      writer.byte(authorship);
      if (client !== undefined) writer.string(client);
    }
    if (inLog) {
      if (!sameLog) writer.string(log);
      writer.varint(Math.abs(position - before.position));
      before.log = log;
      before.position = position;
    }
    if (!sameOrigin) writer.string(origin);
    writer.varint(Math.abs(number - before.number));
    before.origin = origin;
    before.number = number;
    if (isDefault) return;
    writer.varint(Math.abs(time - before.time));
    before.time = time;
  }

  /** Writes a document's last writer, usually as a reference to a recent stamp of the same writer. */
  writeLastWriter(writer: ByteWriter, lastWriter: Stamp): void {
    const stamps = this.#stamps;
    for (let distance = 1; distance <= indexedStamps && distance <= stamps.length; distance++) {
      const stamp = stamps[stamps.length - distance];
      if (stamp === undefined || !isSameWriter(stamp, lastWriter)) continue;
      writer.varint(distance);
      return;
    }
    writer.varint(0);
    this.writeNew(writer, lastWriter);
  }

  #remember(stamp: Stamp): void {
    const index = this.#stamps.push(stamp) - 1;
    if (this.#lastByNumber === undefined) {
      if (index < indexedStamps) return;
      this.#lastByNumber = new Map();
      for (const [at, { number }] of this.#stamps.entries()) this.#enter(this.#lastByNumber, at, number);
    } else this.#enter(this.#lastByNumber, index, stamp.number);
  }

  #enter(lastByNumber: Map<number, number>, index: number, number: number): void {
    this.#sameNumberBefore[index] = lastByNumber.get(number) ?? -1;
    lastByNumber.set(number, index);
  }
}

export class StampReader {
  readonly #stamps: Stamp[] = [];
  readonly #before = nothingBefore();
  /** False in format 2 of documents and format 1 of chunks, in which a last writer without a stamp has no position. */
  readonly #hasPlaces: boolean;
  /** Whether cells may have void amounts in this format. */
  readonly mayBeVoided: boolean;
  readonly #mayHaveAuthorship: boolean;

  constructor(hasPlaces: boolean, mayBeVoided: boolean, mayHaveAuthorship: boolean) {
    this.#mayHaveAuthorship = mayHaveAuthorship;
    this.#hasPlaces = hasPlaces;
    this.mayBeVoided = mayBeVoided;
  }

  /** The last new stamp. */
  get last(): Stamp | undefined {
    return this.#stamps.at(-1);
  }

  read(reader: ByteReader): Stamp {
    return this.of(reader, reader.varint());
  }

  /** @param reference the reference, which was read before */
  of(reader: ByteReader, reference: number): Stamp {
    const stamp = reference === 0 ? this.#readNew(reader) : this.#stamps[this.#stamps.length - reference];
    if (stamp === undefined) throw reader.malformed('a stamp refers to one that does not exist');
    return stamp;
  }

  readLastWriter(reader: ByteReader): Stamp {
    const reference = reader.varint();
    if (reference > 0 || this.#hasPlaces) return this.of(reader, reference);
    return makeStamp(undefined, 0, readOrigin(reader, reader.string()), reader.varint(), 0, true);
  }

  #readNew(reader: ByteReader): Stamp {
    const has = reader.byte();
    if (has & flags.authorship && !this.#mayHaveAuthorship)
      throw reader.malformed(`a stamp has the unknown flags ${has}`);
    const by = has & flags.authorship ? readAuthorship(reader) : undefined;
    const before = this.#before;
    const isDefault = (has & flags.isDefault) !== 0;
    const inLog = (has & flags.inLog) !== 0;
    if (inLog) {
      before.log = has & flags.sameLog ? before.log : sharedName(reader.string());
      before.position = readDifferent(reader, before.position, has & flags.lowerPosition);
    }
    const origin = has & flags.sameOrigin ? before.origin : readOrigin(reader, reader.string());
    if (origin === undefined || (inLog && before.log === undefined)) throw reader.malformed('no stamp is before this');
    before.origin = origin;
    before.number = readDifferent(reader, before.number, has & flags.lowerNumber);
    if (!isDefault) before.time = readDifferent(reader, before.time, has & flags.lowerTime);
    const { number, time } = before;
    const stamp = makeStamp(
      inLog ? before.log : undefined,
      inLog ? before.position : 0,
      origin,
      number,
      time,
      isDefault,
      by,
    );
    this.#stamps.push(stamp);
    return stamp;
  }
}

function readAuthorship(reader: ByteReader): Authorship {
  const has = reader.byte();
  if (has === 0 || has > allAuthorshipFlags) throw reader.malformed(`a stamp has the unknown authorship ${has}`);
  const client = has & authorshipFlags.client ? reader.string() : undefined;
  if (client !== undefined && client.length !== clientDigits) throw reader.malformed('a client is no hash');
  return { client, isEarlier: (has & authorshipFlags.isEarlier) !== 0 };
}

/** Passes a stamp without making it. @param reference the reference, which was read before */
export function skipStamp(reader: SkippingReader, reference: number): void {
  if (reference > 0) return;
  const has = reader.byte();
  if (has & flags.authorship && reader.byte() & authorshipFlags.client) reader.skipString();
  if (has & flags.inLog) {
    if (!(has & flags.sameLog)) reader.skipString();
    reader.skipVarint();
  }
  if (!(has & flags.sameOrigin)) reader.skipString();
  reader.skipVarint();
  if (!(has & flags.isDefault)) reader.skipVarint();
}

function readDifferent(reader: ByteReader, before: number, isLower: number): number {
  const difference = reader.varint();
  const value = isLower === 0 ? before + difference : before - difference;
  if (value < 0 || value > Number.MAX_SAFE_INTEGER) throw reader.malformed('an integer is out of its range');
  return value;
}
