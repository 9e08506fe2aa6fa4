/**
 * Entries and their stamps: what a transaction wrote at a node, and when a later one drops it (M2). An entry is live
 * until a transaction that had seen it drops it. Source: observed-remove sets, Shapiro et al., INRIA RR-7506 (2011),
 * without tombstones: a log is applied in order, so nothing older than a removal can still arrive.
 */
import type { Dot, LogId, Origin, Position, Time, Writer } from './version.ts';

/**
 * Splits a time: the high part changes every 35 minutes and is kept in the shared source; the low part is a small
 * integer.
 */
const timeRange = 2 ** 31;

/** The size of the cache of sources, a power of two. Each slot holds the last source that hashed to it. */
const placesForSources = 1024;

/** What the entries of a backdated write record about it (M30). */
export interface Authorship {
  /**
   * A hash of the client that wrote the entry, if it has named itself. In an entry that an undo restored, a text that
   * identifies the original (H24).
   */
  readonly client: string | undefined;
  /** Whether the entry's time comes from the client. */
  readonly isEarlier: boolean;
}

const ordinary: Authorship = { client: undefined, isEarlier: false };

/** The parts that many stamps share, as one object. Equal sources may be different objects. */
class Source implements Authorship {
  static readonly #met: (Source | undefined)[] = Array.from({ length: placesForSources });

  readonly log: LogId | undefined;
  readonly origin: Origin;
  readonly isDefault: boolean;
  readonly timeAbove: number;
  readonly client: string | undefined;
  readonly isEarlier: boolean;

  private constructor(log: LogId | undefined, origin: Origin, isDefault: boolean, timeAbove: number, by: Authorship) {
    this.log = log;
    this.origin = origin;
    this.isDefault = isDefault;
    this.timeAbove = timeAbove;
    this.client = by.client;
    this.isEarlier = by.isEarlier;
  }

  static of(log: LogId | undefined, origin: Origin, isDefault: boolean, timeAbove: number, by: Authorship): Source {
    const letters = origin.charCodeAt(origin.length - 1) * 31 + origin.charCodeAt(origin.length - 2);
    const digits = by.client === undefined ? 0 : by.client.charCodeAt(14) * 31 + by.client.charCodeAt(15);
    const author = digits * 4 + (by.isEarlier ? 2 : 0);
    const place = (timeAbove * 7 + letters + author + (log === undefined ? 0 : 1)) & (placesForSources - 1);
    const known = Source.#met[place];
    if (known?.isOf(log, origin, isDefault, timeAbove, by)) return known;
    const made = new Source(log, origin, isDefault, timeAbove, by);
    Source.#met[place] = made;
    return made;
  }

  isOf(log: LogId | undefined, origin: Origin, isDefault: boolean, timeAbove: number, by: Authorship): boolean {
    if (this.client !== by.client || this.isEarlier !== by.isEarlier) return false;
    return this.timeAbove === timeAbove && this.isDefault === isDefault && this.origin === origin && this.log === log;
  }
}

/**
 * The dot and time of an entry. M15. Default data has time 0.
 * The usual registers, maps and counters extend Stamp, so each is a single object in memory.
 */
export class Stamp implements Dot, Authorship {
  readonly source: Source;
  readonly position: Position;
  readonly number: number;
  readonly timeBelow: number;

  constructor(source: Source, position: Position, number: number, timeBelow: number) {
    this.source = source;
    this.position = position;
    this.number = number;
    this.timeBelow = timeBelow;
  }

  get log(): LogId | undefined {
    return this.source.log;
  }

  get origin(): Origin {
    return this.source.origin;
  }

  get time(): Time {
    return this.source.timeAbove * timeRange + this.timeBelow;
  }

  get isDefault(): boolean {
    return this.source.isDefault;
  }

  get client(): string | undefined {
    return this.source.client;
  }

  get isEarlier(): boolean {
    return this.source.isEarlier;
  }

  /** A plain stamp, without the register, map or counter that this object may also be. */
  alone(): Stamp {
    return new Stamp(this.source, this.position, this.number, this.timeBelow);
  }
}

export function makeStamp(
  log: LogId | undefined,
  position: Position,
  origin: Origin,
  number: number,
  time: Time,
  isDefault: boolean,
  by = ordinary,
): Stamp {
  const timeAbove = isDefault ? 0 : Math.floor(time / timeRange);
  const timeBelow = isDefault ? 0 : time - timeAbove * timeRange;
  return new Stamp(Source.of(log, origin, isDefault, timeAbove, by), position, number, timeBelow);
}

/** Sorts latest first: by time, then origin, then number. Two entries of one part never compare equal. */
export function compareStamps(a: Stamp, b: Stamp): number {
  const { source } = a;
  if (source.timeAbove !== b.source.timeAbove) return b.source.timeAbove - source.timeAbove;
  if (a.timeBelow !== b.timeBelow) return b.timeBelow - a.timeBelow;
  if (source.origin !== b.source.origin) return source.origin < b.source.origin ? 1 : -1;
  return b.number - a.number;
}

const placeOf = ({ log, position }: Stamp): number => (log === undefined ? Number.MAX_SAFE_INTEGER : position);

/** Sorts in the order of the log, with the stamps that are in no log last. */
export const byArrival = (a: Stamp, b: Stamp): number => placeOf(a) - placeOf(b) || a.number - b.number;

/** Whether both name the same writer and time. Positions in a log are not compared. */
export function sameStamp(a: Stamp, b: Stamp): boolean {
  return (
    a.number === b.number && a.time === b.time && a.source.origin === b.source.origin && a.isDefault === b.isDefault
  );
}

/** Whether both name the same writer, time and position. */
export function equalStamps(a: Stamp, b: Stamp): boolean {
  if (a.number !== b.number || a.position !== b.position || a.timeBelow !== b.timeBelow) return false;
  const { log, origin, isDefault, timeAbove } = b.source;
  return a.source === b.source || a.source.isOf(log, origin, isDefault, timeAbove, b.source);
}

/** Whether both belong to one transaction at one position. A time from a client never stands for that of a touch. */
export const isSameWriter = (a: Stamp, b: Stamp): boolean =>
  a.number === b.number &&
  a.position === b.position &&
  a.origin === b.origin &&
  a.log === b.log &&
  a.isEarlier === b.isEarlier;

/** A stamped value, one in a list of siblings sorted latest first. */
export interface Entry<Content> {
  readonly stamp: Stamp;
  readonly value: Content;
}

/** M2. Keeps only the stamps that the writer had not seen. */
export function dropStamps(stamps: readonly Stamp[], writer: Writer): readonly Stamp[] {
  return stamps.some((stamp) => writer.covers(stamp)) ? stamps.filter((stamp) => !writer.covers(stamp)) : stamps;
}

/** M2. Keeps only the entries that the writer had not seen. */
export function dropEntries<Content>(entries: readonly Entry<Content>[], writer: Writer): readonly Entry<Content>[] {
  return entries.some(({ stamp }) => writer.covers(stamp))
    ? entries.filter(({ stamp }) => !writer.covers(stamp))
    : entries;
}

/** Keeps only the stamps that the writer had not seen, and adds its own. */
export function replaceStamps(stamps: readonly Stamp[], writer: Writer, own: Stamp): readonly Stamp[] {
  const kept = dropStamps(stamps, writer);
  return kept.length === 0 ? [own] : [...kept, own].sort(compareStamps);
}

/** Keeps only the entries that the writer had not seen, and adds its own. */
export function replaceEntries<Content>(
  entries: readonly Entry<Content>[],
  writer: Writer,
  own: Entry<Content>,
): readonly Entry<Content>[] {
  const kept = dropEntries(entries, writer);
  return kept.length === 0 ? [own] : [...kept, own].sort((a, b) => compareStamps(a.stamp, b.stamp));
}
