/** Looks at all cells of a column before any is read: a later one may show what an earlier one means. */

import { JsonProblem } from '../../client/exact-json.ts';
import type { Field } from '../../client/fields.ts';
import { type DateOrder, type DecimalMark, Doubt, type Notation, shown } from '../../client/notation.ts';
import { isPlainNumber, numberReadings } from '../spelled-numbers.ts';
import { timeReadings } from '../spelled-times.ts';
import { isNumeric, isText, isTime } from '../spelled-values.ts';
import { guessed, isNull, isTruthValue, jsonOfCell, valueOfCell } from './csv-cells.ts';
import type { Heading } from './csv-header.ts';

/** The notations that some cell can only be in. */
export interface Evidence {
  readonly marks: ReadonlySet<DecimalMark>;
  readonly orders: ReadonlySet<DateOrder>;
}

export interface Question {
  readonly line: number;
  readonly column: string;
  readonly doubt: Doubt;
}

export class Column implements Evidence {
  readonly heading: Heading;
  readonly orders = new Set<DateOrder>();
  readonly #marks = new Set<DecimalMark>();
  readonly #given: Notation;
  readonly #isId: boolean;
  /** For each flag, the first cell that needs it unless other cells settle it. */
  readonly #doubtful = new Map<string, { readonly line: number; readonly cell: string }>();
  #hasOnlyNumbers = true;
  #hasOnlyTruthValues = true;
  /** Whether a cell such as 1.234 has a point. */
  #hasPoint = false;
  /** Whether each cell is like `7.0`: pandas writes integers so in a column that has an empty cell. */
  #hasOnlyFloatIds: boolean;
  #currency: string | undefined;
  #notation: Notation;

  /** @param isId whether its values become ids, which only integers can be as numbers */
  constructor(heading: Heading, given: Notation, isId: boolean) {
    this.heading = heading;
    this.#given = given;
    this.#notation = { ...given, warn: undefined };
    this.#isId = isId;
    this.#hasOnlyFloatIds = heading.field?.kind === 'reference';
  }

  /** The definition, or else what all cells so far are. */
  get field(): Field {
    if (this.heading.field !== undefined) return this.heading.field;
    if (this.#hasOnlyNumbers && this.#marks.size < 2) return guessed.number;
    return this.#hasOnlyTruthValues ? guessed.boolean : guessed.text;
  }

  get marks(): ReadonlySet<DecimalMark> {
    return this.field === guessed.text ? new Set() : this.#marks;
  }

  /** @param cell is not blank */
  see(cell: string, line: number): void {
    const { field, isJson } = this.heading;
    if (isJson || isNull(cell, field)) return;
    const text = cell.trim();
    this.#hasOnlyFloatIds &&= /^\d+\.0$/.test(cell);
    if (field?.kind === 'reference' && text !== cell)
      this.#warn('spaces', line, `the spaces of ${shown(cell)} are part of the id`);
    if (isText(this.field)) return;
    if (field !== undefined && isNumeric(field)) this.#seeCurrency(text, line);
    if (field === undefined) this.#hasOnlyTruthValues &&= isTruthValue(text);
    if (field === undefined || isNumeric(field)) this.#seeNumber(text);
    else if (isTime(field)) {
      const { dmy, mdy } = timeReadings(text);
      if ((dmy === undefined) !== (mdy === undefined)) this.orders.add(dmy === undefined ? 'mdy' : 'dmy');
    }
    const doubt = this.#doubtIn(cell, this.#notation);
    if (doubt !== undefined && !this.#doubtful.has(doubt.flag)) this.#doubtful.set(doubt.flag, { line, cell });
  }

  #seeCurrency(text: string, line: number): void {
    const [sign = this.#currency] = /\p{Sc}/u.exec(text) ?? [];
    this.#currency ??= sign;
    if (sign !== this.#currency)
      this.#warn('currencies', line, `it has ${this.#currency} and ${sign}, but only the numbers are stored`);
  }

  #warn(topic: string, line: number, problem: string): void {
    this.#given.warn?.(topic, `line ${line}: ${this.heading.name}: ${problem}`);
  }

  #seeNumber(text: string): void {
    const readings = numberReadings(text);
    const { point, comma } = readings;
    const { decimal } = this.#given;
    const fits = (decimal === undefined || readings[decimal] !== undefined) && (!this.#isId || point === comma);
    this.#hasOnlyNumbers &&= fits && isPlainNumber(text, readings);
    if ((point === undefined) !== (comma === undefined)) this.#marks.add(point === undefined ? 'comma' : 'point');
    else this.#hasPoint ||= text.includes('.');
  }

  /**
   * Decides on the notation: by the flags, else by its own cells, else by those of the whole file.
   * @param hasCommas whether commas separate the cells: a point is then a decimal point, unless a cell shows otherwise
   * @returns what remains open
   */
  settle(file: Evidence, hasCommas: boolean): readonly Question[] {
    const usual = hasCommas && this.#hasPoint && this.marks.size === 0 ? 'point' : undefined;
    const { decimal = agreed(this.marks, file.marks) ?? usual, dates = agreed(this.orders, file.orders) } = this.#given;
    this.#notation = { ...this.#given, decimal, dates };
    const quiet = { ...this.#notation, warn: undefined };
    // Behind the order of a date, its zone may be open too.
    return [...this.#doubtful.values()].flatMap(({ line, cell }) =>
      [quiet, { ...quiet, dates: dates ?? 'dmy' }].flatMap((notation) => {
        const doubt = this.#doubtIn(cell, notation);
        return doubt === undefined ? [] : [{ line, column: this.heading.name, doubt }];
      }),
    );
  }

  /** @returns a Doubt if the cell has several meanings; undefined if it has none @throws {JsonProblem} */
  read(cell: string, notation = this.#notation): unknown {
    const { field, isJson } = this.heading;
    if (isNull(cell, field)) return null;
    if (this.#hasOnlyFloatIds && !isJson) {
      const id = cell.slice(0, -'.0'.length);
      notation.warn?.(
        'ids',
        `${this.heading.name}: ids such as ${cell} are read as ${id}; write ="${cell}" to keep one`,
      );
      return id;
    }
    return isJson ? jsonOfCell(field, cell, notation) : valueOfCell(this.field, cell, notation);
  }

  #doubtIn(cell: string, notation: Notation): Doubt | undefined {
    try {
      const value = this.read(cell, notation);
      return value instanceof Doubt ? value : undefined;
    } catch (error) {
      if (error instanceof JsonProblem) return undefined;
      throw error;
    }
  }
}

function agreed<Choice>(own: ReadonlySet<Choice>, all: ReadonlySet<Choice>): Choice | undefined {
  const [choice, other] = own.size > 0 ? own : all;
  return other === undefined ? choice : undefined;
}
