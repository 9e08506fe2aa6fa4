/**
 * Finds out whether the texts of a field spell dates or amounts, which an import converts once the field is defined.
 * If a flag or a few cells are in the way, the field stays text, and the user hears why.
 */
import { dayFrom, instantFrom, lacksZone } from '../../replica/values/times.ts';
import {
  type DateOrder,
  type DecimalMark,
  Doubt,
  dateOrders,
  decimalMarks,
  type Notation,
  quoted,
  shown,
} from '../client/notation.ts';
import { guessed, isNull } from '../formats/csv/csv-cells.ts';
import { isPlainNumber, numberReadings, percentChoices, withoutPercent } from '../formats/spelled-numbers.ts';
import { dayIn, instantIn, timeReadings } from '../formats/spelled-times.ts';

export type SpelledKind = 'date' | 'dateTime' | 'decimal' | 'float';

interface Example {
  /** Such as `line 7`. */
  readonly place: string;
  readonly text: string;
}

/** A `date` field also reads `1.2.10` and `20260325`, but these are more often versions and codes. */
const likelyDates = [
  /^\d{4}[-.]\d\d[-.]\d\d/,
  /^[12]\d{3}[-/]/,
  /^\d\d?\/\d\d?\//,
  /^\d\d?[-.] ?\d\d?[-.] ?\d{4}/,
  /^\d\d[-.]\d\d[-.]\d\d/,
  /[a-z]{3}/i,
];
const dateOrCode = /^\d\d[-.]\d\d[-.]\d\d$/;

/** A field is ordinary text once its other texts outnumber its dates or numbers by so many. */
const leadOfOthers = 20;

export class Spellings {
  readonly #notation: Notation;
  readonly #isCell: boolean;
  /** What the first text that spells anything spells. */
  #subject: 'date' | 'number' | 'percentage' | undefined;
  #spelled = 0;
  #others = 0;
  #firstOther: Example | undefined;
  /** The notations that read all texts so far. */
  #orders: readonly DateOrder[];
  #marks: readonly DecimalMark[];
  #currency: string | undefined;
  /** Whether a cell is like `(12.50)`. Integers in brackets alone may be footnotes. */
  #hasDebts = false;
  #hasTimes = false;
  /** The first date that has no zone, and the first whose year may be any of its numbers. */
  #local: Example | undefined;
  #shortYear: Example | undefined;
  readonly #obstaclesByTopic = new Map<string, string>();
  readonly #lossesByTopic = new Map<string, string>();

  /** @param isCell whether the texts are cells of a table. In JSON, a number in quotes is meant as text. */
  constructor(notation: Notation, isCell: boolean) {
    this.#notation = { ...notation, warn: undefined };
    this.#isCell = isCell;
    this.#orders = notation.dates === undefined ? dateOrders : [notation.dates];
    this.#marks = notation.decimal === undefined ? decimalMarks : [notation.decimal];
  }

  /** Undefined if the field stays text. */
  get kind(): SpelledKind | undefined {
    if (this.#others > 0 || this.obstacles.length > 0) return undefined;
    if (this.#subject === 'date') return this.#hasTimes ? 'dateTime' : 'date';
    if (this.#subject === 'percentage') return 'float';
    return this.#currency !== undefined || this.#hasDebts ? 'decimal' : undefined;
  }

  /** Why the field stays text, although most of its texts spell values. */
  get obstacles(): readonly string[] {
    if (this.#others > this.#spelled) return [];
    if (this.#firstOther !== undefined) return [this.#misfitOf(this.#firstOther)];
    const obstacles = [...this.#obstaclesByTopic.values()];
    if (this.#shortYear !== undefined && (this.#orders.includes('ymd') || dateOrCode.test(this.#shortYear.text))) {
      const { place, text } = this.#shortYear;
      const flags = this.#orders.map((order) => `--dates ${order}`).join(' or ');
      if (flags !== '') obstacles.push(`${place}: ${shown(text)} has no full year: give ${flags} if it is a date`);
    }
    if (this.#local !== undefined && this.#hasTimes && !this.#isCell) {
      const instant = instantIn(this.#local.text, { ...this.#notation, dates: this.#orders[0] });
      if (instant instanceof Doubt) obstacles.push(`${this.#local.place}: ${instant.message}`);
    }
    return obstacles;
  }

  /** What the kind does not keep of the texts. */
  get losses(): readonly string[] {
    return [...this.#lossesByTopic.values()];
  }

  see(written: string, place: string): void {
    if (this.#others > this.#spelled + leadOfOthers) return;
    const example = { place, text: written.trim() };
    if (this.#isCell && isNull(written, guessed.number, this.#notation)) this.#lose('null', example, 'is read as null');
    else if (this.#seeDate(example) || this.#seeNumber(example)) this.#spelled += 1;
    else {
      this.#others += 1;
      this.#firstOther ??= example;
    }
  }

  /** Keeps the field text. Only the first message on a topic counts. */
  block(topic: string, message: string): void {
    if (!this.#obstaclesByTopic.has(topic)) this.#obstaclesByTopic.set(topic, message);
  }

  #blockAt(topic: string, { place, text }: Example, problem: string): void {
    this.block(topic, `${place}: ${shown(text)} ${problem}`);
  }

  #lose(topic: string, { place, text }: Example, loss: string): void {
    if (!this.#lossesByTopic.has(topic)) this.#lossesByTopic.set(topic, `${place}: ${shown(text)} ${loss}`);
  }

  #misfitOf({ place, text }: Example): string {
    const problem = `${place}: ${shown(text)} is no ${this.#subject}`;
    const mayBeMissing = this.#isCell && /^(?:[^\d,]{1,20}|#[^,]{1,20}|0000-00-00[ :0]*)$/.test(text);
    return mayBeMissing ? `${problem}: give --null ${quoted(text)} if it stands for a missing value` : problem;
  }

  /** @returns whether the text is a date, like those before it */
  #seeDate(example: Example): boolean {
    const { place, text } = example;
    if ((this.#subject ?? 'date') !== 'date' || !likelyDates.some((form) => form.test(text))) return false;
    const readings = timeReadings(text);
    const iso = readings.dmy ?? readings.mdy ?? readings.ymd;
    if (iso === undefined) return false;
    const hasZone = instantFrom(iso) !== undefined;
    const isDay = !hasZone && dayFrom(iso) !== undefined;
    if (!hasZone && !isDay && !lacksZone(iso)) return false;
    this.#subject = 'date';
    this.#hasTimes ||= !isDay;
    if (!hasZone) this.#local ??= example;
    this.#orders = this.#orders.filter((order) => readings[order] !== undefined);
    const { dates } = this.#notation;
    if (this.#orders.length === 0)
      this.#blockAt('order', example, `has another order than ${dates ? `--dates ${dates}` : 'the dates before it'}`);
    if (dates === undefined && /^\d\d[-./]\d\d?[-./]\d\d?\b/.test(text)) this.#shortYear ??= example;
    if (/:\d\d[.,]\d{3}0*[1-9]/.test(iso)) this.#lose('fraction', example, 'is cut to milliseconds');
    if (hasZone && !/(?:Z|UTC|[+-]00(?::?00)?)$/i.test(iso)) this.#lose('offset', example, 'is converted to UTC');
    // An import reads each value of JSON by itself, while the other cells of a table may settle the order.
    const day = this.#isCell ? undefined : dayIn(text, this.#notation);
    if (day instanceof Doubt) this.block(day.flag, `${place}: ${day.message}`);
    return true;
  }

  /** @returns whether the text is a number or a percentage, like those before it */
  #seeNumber(example: Example): boolean {
    const digits = withoutPercent(example.text);
    const subject = digits === example.text ? 'number' : 'percentage';
    if (!this.#isCell || (this.#subject ?? subject) !== subject) return false;
    const readings = numberReadings(digits);
    if (readings.point === undefined && readings.comma === undefined) return false;
    const [currency] = /\p{Sc}/u.exec(digits) ?? [];
    const hasUnit = currency !== undefined || subject === 'percentage';
    const unsigned = digits.replace(/^\(|[)-]$/g, '');
    this.#hasDebts ||= unsigned !== digits && /[.,]/.test(digits);
    // A code such as 01067 shows that the column is meant as text.
    if (!hasUnit && !isPlainNumber(unsigned, readings)) this.#others = Number.POSITIVE_INFINITY;
    this.#subject = subject;
    this.#marks = this.#marks.filter((mark) => readings[mark] !== undefined);
    const { decimal, percent } = this.#notation;
    if (this.#marks.length === 0) {
      const other = decimal ? `--decimal ${decimal}` : 'the numbers before it';
      this.#blockAt('mark', example, `has another decimal mark than ${other}`);
    }
    if (subject === 'percentage' && percent === undefined)
      this.#blockAt('--percent', example, `is a percentage: ${percentChoices}`);
    if (currency === undefined) return true;
    this.#currency ??= currency;
    this.#lose('currency', example, 'is stored without its currency');
    if (currency !== this.#currency) this.#blockAt('currency', example, `has another currency than ${this.#currency}`);
    return true;
  }
}
