/** A workbook stores a day, a time of day and a duration alike: as a count of days, without a time zone. */
import type { Sheet } from './sheet.ts';

/** @returns `2026-02-28`, `2026-02-28T13:05:00` or `13:05:00` */
export type TimeWriter = (date: Date, column: number) => string;

const hourMilliseconds = 3_600_000;
const dayMilliseconds = 24 * hourMilliseconds;
/** A column with only smaller counts has durations, not times in the first year of the calendar. */
const longestDuration = 365 * dayMilliseconds;
/** Excel counts a February 29, 1900, so the library is a day early before it. */
const lastOfFebruary1900 = Date.UTC(1900, 1, 28);

/** A fraction of a day is not exact, and the library rounds it down: 13:05 may come as 13:04:59.999. */
const millisecondsOf = (date: Date): number => date.getTime() + (date.getUTCMilliseconds() === 999 ? 1 : 0);

/** All cells of a column get one form, so that a time at midnight stays a time. */
export function timeWriterOf({ rows, is1904 }: Sheet): TimeWriter {
  const zero = is1904 ? Date.UTC(1904, 0, 1) : Date.UTC(1899, 11, 30);
  const [withDay, withTime] = [new Set<number>(), new Set<number>()];
  for (const row of rows) {
    for (const [column, cell] of row.entries()) {
      if (!(cell instanceof Date)) continue;
      const count = millisecondsOf(cell) - zero;
      if (count < 0 || count > longestDuration) withDay.add(column);
      if (count === 0 || count % dayMilliseconds !== 0) withTime.add(column);
    }
  }
  return (date, column) => {
    const time = millisecondsOf(date);
    if (Number.isNaN(time)) return String(date);
    const iso = new Date(time > zero && time < lastOfFebruary1900 ? time + dayMilliseconds : time).toISOString();
    const [day = '', clock = ''] = iso.replace(/(?:\.000)?Z$/, '').split('T');
    if (!withTime.has(column)) return day;
    if (withDay.has(column)) return `${day}T${clock}`;
    return `${String(Math.floor((time - zero) / hourMilliseconds)).padStart(2, '0')}${clock.slice(2)}`;
  };
}
