/** Days and times as spreadsheets write them: `28.02.2026`, `2/28/26 1:05 PM`, `28-Feb-2026`. */
import { invariant } from '../../common/invariant.ts';
import { dayMilliseconds, timeZoneNamed } from '../../replica/values/time-zones.ts';
import { dayFrom, instantFrom, lacksZone } from '../../replica/values/times.ts';
import { type DateOrder, Doubt, type Notation, shown } from '../client/notation.ts';

/** What a text means in each order of its numbers, in the spelling of ISO 8601. */
export type TimeReadings = Readonly<Partial<Record<DateOrder, string | undefined>>>;

const longestText = 96;
const clock =
  /(?:T|,?\s+(?:at\s)?)(\d\d?):(\d\d)(:\d\d(?:[.,]\d+)?)?\s?(?:([ap])\.?m\.?)?\s?(?:\(?(?:(?:GMT|UTC)?([+-]\d\d?(?::?\d\d)?)|(Z|UTC|GMT))\)?)?(?:(?<=[+-]\d{4}) \([a-z ]+ time\))?$/i;
const weekday = /^(?:mon|tue|wed|thu|fri|sat|sun)[a-z]*,?\s/i;
const months = 'january february march april may june july august september october november december'.split(' ');
/** Only tells whether a text can be a date. No value is stored by it. */
export const trialFirstYear = 1950;

const isDate = (text: string): boolean => dayFrom(text) === text;

const twoDigits = (number: number | string): string => String(number).padStart(2, '0');

const fullYear = (year: string, firstYear: number): string =>
  /^\d\d$/.test(year) ? String(firstYear + ((Number(year) + 100 - (firstYear % 100)) % 100)) : year;

const inEveryOrder = (text: string | undefined): TimeReadings => ({ dmy: text, mdy: text, ymd: text });

function dayReadings(text: string, firstYear: number): TimeReadings {
  const dayOf = (year: string, month: string, day: string) => {
    const date = `${fullYear(year, firstYear)}-${twoDigits(month)}-${twoDigits(day)}`;
    return isDate(date) ? date : undefined;
  };
  const parts = /^(\d{4})(\d\d)(\d\d)$/.exec(text)?.slice(1) ?? text.replace(weekday, '').split(/[-/.,\s]+/);
  const [a = '', b = '', c = ''] = parts.map((part) => part.replace(/(?<=\d)(?:st|nd|rd|th)$/, ''));
  if (parts.length !== 3) return {};
  const named = (part: string) =>
    String(part.length < 3 ? 0 : months.findIndex((month) => month.startsWith(part.toLowerCase())) + 1);
  if (/^\D/.test(a)) return inEveryOrder(dayOf(c, named(a), b));
  const month = /^\D/.test(b) ? named(b) : b;
  if (a.length === 4) return inEveryOrder(dayOf(a, month, c));
  if (month !== b) return inEveryOrder(dayOf(c, month, a));
  return { dmy: dayOf(c, b, a), mdy: dayOf(c, a, b), ymd: dayOf(a, b, c) };
}

export function timeReadings(text: string, firstYear = trialFirstYear): TimeReadings {
  if (text.length > longestText) return {};
  if (isDate(text) || lacksZone(text) || instantFrom(text) !== undefined) return inEveryOrder(text);
  const time = clock.exec(text);
  const days = dayReadings(text.slice(0, time?.index), firstYear);
  if (time === null) return days;
  const [, hour = '', minute, seconds = '', half, offset = '', utc] = time;
  if (half !== undefined && Number(hour) > 12) return {};
  const hours = half === undefined ? hour : (Number(hour) % 12) + (half.toLowerCase() === 'p' ? 12 : 0);
  const zone = utc ? 'Z' : offset.replace(/^([+-])(?=\d(?::?\d\d)?$)/, (sign) => `${sign}0`);
  const at = (day: string | undefined) => day && `${day}T${twoDigits(hours)}:${minute}${seconds}${zone}`;
  return { dmy: at(days.dmy), mdy: at(days.mdy), ymd: at(days.ymd) };
}

function isoIn(text: string, { dates, firstYear }: Notation): string | Doubt | undefined {
  const readings = timeReadings(text, firstYear);
  const { dmy, mdy } = readings;
  // No country writes the month first with dots.
  if (dates === undefined && dmy !== undefined && mdy !== undefined && dmy !== mdy && !/^\d+\./.test(text)) {
    const choices = `${dmy.slice(0, 10)} (--dates dmy) or ${mdy.slice(0, 10)} (--dates mdy)`;
    return new Doubt('--dates', `${shown(text)} may be ${choices}: say which`);
  }
  const iso = dates === undefined ? (dmy ?? mdy) : readings[dates];
  if (iso === undefined || firstYear !== undefined || text.includes(iso.slice(0, 4))) return iso;
  const mayBeginWithYear = readings.ymd !== undefined && readings.ymd !== iso;
  const order = mayBeginWithYear ? ', and give --dates ymd if the year comes first' : '';
  const problem = `${shown(text)} may be in 19${iso.slice(2, 4)} or 20${iso.slice(2, 4)}`;
  return new Doubt('--first-year', `${problem}: name the earliest possible year, as with --first-year 1950${order}`);
}

/** AppSync's `AWSDate` and XML's dates may name a zone. The day is the same in each. */
const zoneOfDay = /(?<=^\d{4}-\d\d-\d\d)(?:Z|[+-]\d\d:\d\d(?::\d\d)?)$/;

/** Undefined if the text is no day. */
export function dayIn(text: string, notation: Notation): string | Doubt | undefined {
  const iso = isoIn(text.replace(zoneOfDay, ''), notation);
  return typeof iso === 'string' ? dayFrom(iso) : iso;
}

/** A count since 1970. Its size does not tell its unit: seconds of today are milliseconds of January 1970. */
export function countedInstant(text: string, { epoch }: Notation): string | Doubt | undefined {
  if (epoch === undefined) {
    if (!/^-?\d{9,13}(?:\.\d+)?$/.test(text)) return undefined;
    const choices = 'seconds (--epoch seconds) or milliseconds (--epoch milliseconds)';
    return new Doubt('--epoch', `${shown(text)} may count ${choices} since 1970: say which`);
  }
  if (!/^-?\d+(?:\.\d+)?$/.test(text)) return undefined;
  const date = new Date(Math.floor(Number(epoch === 'seconds' ? `${text}e3` : text)));
  return Number.isNaN(date.getTime()) ? undefined : instantFrom(date.toISOString());
}

/** AppSync allows seconds in an offset, unlike ISO 8601. */
function instantWithOffsetSeconds(text: string): string | undefined {
  const [, time = '', sign, seconds] = /^(.{10}T.*([+-])\d\d:\d\d):([0-5]\d)$/.exec(text) ?? [];
  const instant = instantFrom(time);
  return instant && instantFrom(new Date(Date.parse(instant) - Number(`${sign}${seconds}`) * 1000).toISOString());
}

/** A day alone stands for its beginning. Undefined if the text is no instant. */
export function instantIn(text: string, notation: Notation): string | Doubt | undefined {
  const instant = instantFrom(text) ?? instantWithOffsetSeconds(text) ?? countedInstant(text, notation);
  if (instant !== undefined) return instant;
  const iso = isoIn(text, notation);
  if (typeof iso !== 'string') return iso;
  const local = isDate(iso) ? `${iso}T00:00` : iso;
  if (!lacksZone(local)) return instantFrom(local);
  const { timeZone, clockChange } = notation;
  if (timeZone === undefined) {
    return new Doubt(
      '--time-zone',
      `${shown(text)} has no time zone: name it with --time-zone, such as UTC or Europe/Berlin`,
    );
  }
  if (isOffset(timeZone)) return instantFrom(`${local}${timeZone}`);
  const { earlier, later, usual } = instantsAt(local, timeZone);
  // A day has one beginning, also if the clocks change at midnight.
  if (earlier === later || isDate(iso)) return usual;
  if (clockChange !== undefined) return clockChange === 'earlier' ? earlier : later;
  const choices = `${earlier} (--clock-change earlier) or ${later} (--clock-change later)`;
  return new Doubt(
    '--clock-change',
    `the clocks of ${timeZone} skip or repeat ${shown(text)}, so it may be ${choices}: say which`,
  );
}

/**
 * The instants that a time on the clocks of a zone may mean. `usual` has the offset from before a change.
 * The console runs this too, and Safari has Temporal only from 27.3 on.
 */
function instantsAt(local: string, timeZone: string): Readonly<Record<'earlier' | 'later' | 'usual', string>> {
  const onClock = Date.parse(instantFrom(`${local}Z`) ?? '');
  const zone = timeZoneNamed(timeZone);
  invariant(zone !== undefined, 'the time zone of a notation has been checked');
  const before = zone.offsetAt(onClock - dayMilliseconds);
  const after = zone.offsetAt(onClock + dayMilliseconds);
  const fitting = before === after ? [before] : [before, after].filter((one) => zone.offsetAt(onClock - one) === one);
  const offsets = fitting.length === 0 ? [before, after] : fitting;
  const at = (offset: number) => new Date(onClock - offset).toISOString();
  const earlier = at(Math.max(...offsets));
  if (offsets.length === 1) return { earlier, later: earlier, usual: earlier };
  return { earlier, later: at(Math.min(...offsets)), usual: at(before) };
}

const isOffset = (zone: string): boolean => /^(?:Z|UTC|[+-](?:[01]\d|2[0-3])(?::?[0-5]\d)?)$/i.test(zone);

export const isTimeZone = (name: string): boolean => isOffset(name) || timeZoneNamed(name) !== undefined;
