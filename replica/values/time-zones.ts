/**
 * The clocks of IANA time zones. `Intl` knows them, but takes microseconds for an answer. So it is asked about whole
 * days, and the answers are kept: no zone changes its clocks twice within 24 hours.
 */
import { queryLimits } from '../../common/limits/queries.ts';

export const dayMilliseconds = 86_400_000;
const weekMilliseconds = 7 * dayMilliseconds;

/** The offsets of a zone during one day of UTC. */
interface Day {
  readonly before: number;
  /** The first instant that has the offset `after`. */
  readonly change: number;
  readonly after: number;
}

/** By their names in lower case, of which there are some 600. */
const zones = new Map<string, TimeZone>();
let keptDays = 0;

/** Undefined if there is no such zone. Abbreviations such as IST and BST stand for several, so they do not count. */
export function timeZoneNamed(name: string): TimeZone | undefined {
  if (!/^(?:utc|gmt|\w+(?:\/[\w+-]+)+)$/i.test(name)) return undefined;
  const key = name.toLowerCase();
  try {
    if (!zones.has(key)) zones.set(key, new TimeZone(name));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
  }
  return zones.get(key);
}

/** Instants are milliseconds since 1970. The time on a clock is the instant at which a clock in UTC shows it. */
export class TimeZone {
  readonly #clock: Intl.DateTimeFormat;
  readonly #days = new Map<number, Day>();

  /** @throws {RangeError} there is no such zone */
  constructor(timeZone: string) {
    const time = { hour: '2-digit', minute: '2-digit', second: '2-digit', hour12: false } as const;
    this.#clock = new Intl.DateTimeFormat('en-US', { timeZone, weekday: 'short', ...time });
  }

  /** How far the clocks are ahead of UTC, in milliseconds. */
  offsetAt(instant: number): number {
    const { before, change, after } = this.#dayOf(instant);
    return instant < change ? before : after;
  }

  /** The first instant at which the clocks show a time, or skip it. */
  firstInstantAt(onClock: number): number {
    const [before, after] = [this.offsetAt(onClock - dayMilliseconds), this.offsetAt(onClock + dayMilliseconds)];
    for (const offset of [before, after]) if (this.offsetAt(onClock - offset) === offset) return onClock - offset;
    return firstWhere(onClock - after, onClock - before, (instant) => this.offsetAt(instant) === after);
  }

  #dayOf(instant: number): Day {
    const number = Math.floor(instant / dayMilliseconds);
    const known = this.#days.get(number);
    if (known !== undefined) return known;
    const [start, end] = [number * dayMilliseconds, (number + 1) * dayMilliseconds];
    const before = this.#days.get(number - 1)?.after ?? this.#readOffset(start);
    const after = this.#days.get(number + 1)?.before ?? this.#readOffset(end);
    const change = before === after ? end : firstWhere(start, end, (one) => this.#readOffset(one) === after);
    keptDays = (keptDays + 1) % queryLimits.timeZoneDays;
    if (keptDays === 0) for (const zone of zones.values()) zone.#days.clear();
    const day = { before, change, after };
    this.#days.set(number, day);
    return day;
  }

  /** Reads the weekday and the time, which all engines spell alike, and which depend on no calendar or era. */
  #readOffset(instant: number): number {
    const [, weekday = '', hours, minutes, seconds] =
      /^(\w+)\D+(\d+):(\d+):(\d+)/.exec(this.#clock.format(instant)) ?? [];
    const time = ((Number(hours) % 24) * 3600 + Number(minutes) * 60 + Number(seconds)) * 1000;
    const ahead = weekdaysFrom1970.indexOf(weekday) * dayMilliseconds + time - instant;
    return ahead - Math.round(ahead / weekMilliseconds) * weekMilliseconds;
  }
}

const weekdaysFrom1970 = ['Thu', 'Fri', 'Sat', 'Sun', 'Mon', 'Tue', 'Wed'];

/** The first whole second after `start` at which something holds that holds at `end`. */
function firstWhere(start: number, end: number, holds: (instant: number) => boolean): number {
  if (end - start <= 1000) return end;
  const middle = start + Math.floor((end - start) / 2000) * 1000;
  return holds(middle) ? firstWhere(start, middle, holds) : firstWhere(middle, end, holds);
}
