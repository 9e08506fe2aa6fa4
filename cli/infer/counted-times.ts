/**
 * Finds numbers that may be dates: a spreadsheet saves its count of days if a cell has no format, and programs count
 * from 1970. Salaries have the same size, so the field's name must speak of time too, and the field stays a number.
 */
import { dayMilliseconds } from '../../replica/values/time-zones.ts';

interface Count {
  readonly least: number;
  readonly most: number;
  /** The count on 1 January 1970. */
  readonly atEpoch: number;
  readonly unitMilliseconds: number;
  readonly remedy: string;
}

const formatting = 'format the column as dates, and save it again';
const defining = 'make the field a dateTime, and give --epoch';

/** Days from 1927, and seconds or milliseconds from 1973, all until the 2090s. */
const counts: readonly Count[] = [
  { least: 1e4, most: 7e4, atEpoch: 25_569, unitMilliseconds: dayMilliseconds, remedy: formatting },
  { least: 1e8, most: 4e9, atEpoch: 0, unitMilliseconds: 1_000, remedy: `${defining} seconds` },
  { least: 1e11, most: 4e12, atEpoch: 0, unitMilliseconds: 1, remedy: `${defining} milliseconds` },
];

const wordOfTime =
  /\b(?:date|time|day|month|birth|dob\b|due\b|start|end\b|created|updated|modified|fecha)|datum| (?:at|on)$/i;

export class CountedTimes {
  /** The counts that fit all numbers so far. */
  #counts = counts;
  #first: { readonly number: number; readonly place: string } | undefined;

  see(number: number, place: string): void {
    this.#first ??= { number, place };
    this.#counts = this.#counts.filter(({ least, most }) => number >= least && number <= most);
  }

  /** @returns undefined if the field is unlikely to hold dates */
  warningFor(name: string): string | undefined {
    const [count] = this.#counts;
    const words = name.replace(/_|(?<=[a-z])(?=[A-Z])/g, ' ');
    if (count === undefined || this.#first === undefined || !wordOfTime.test(words)) return undefined;
    const { number, place } = this.#first;
    const day = new Date((number - count.atEpoch) * count.unitMilliseconds).toISOString().slice(0, 10);
    return `${name}: ${place}: ${number} may be ${day}, but stays a number: if it is a date, ${count.remedy}`;
  }
}
