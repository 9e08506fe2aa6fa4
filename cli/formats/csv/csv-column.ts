/** Looks at all cells of a column before any is read: a later one may show what an earlier one means. */

import { printable } from '../../../common/printable.ts';
import { JsonProblem } from '../../client/exact-json.ts';
import type { Field } from '../../client/fields.ts';
import { type DateOrder, type DecimalMark, Doubt, type Notation, quoted, shown } from '../../client/notation.ts';
import type { FileColumn, Question, Reading } from '../../client/reading.ts';
import { isPlainNumber, numberReadings, withoutPercent } from '../spelled-numbers.ts';
import { timeReadings, trialFirstYear } from '../spelled-times.ts';
import { isNumeric, isText, isTime, takesEmptyText } from '../spelled-values.ts';
import { guessed, isNull, isTruthValue, jsonOfCell, valueOfCell, valueOfNumber } from './csv-cells.ts';
import type { Heading } from './csv-header.ts';
import { nameInFlag, type OpenKind, storedKindAt } from './csv-kinds.ts';
import { Marks, namesVersions, Versions } from './csv-numbers.ts';
import type { CellKind } from './csv-rows.ts';

/** The notations that some cell of the file can only be in. */
export interface Evidence {
  readonly shownMarks: ReadonlySet<DecimalMark>;
  readonly provenMarks: ReadonlySet<DecimalMark>;
  /** Whether any column shows a decimal comma, even a column that stays text. */
  readonly hasComma: boolean;
  readonly orders: ReadonlySet<DateOrder>;
  /** Of the dates with dots, which begin with the day whatever the order of those with slashes is. */
  readonly dottedOrders: ReadonlySet<DateOrder>;
}

interface Example {
  readonly line: number;
  readonly cell: string;
}

/** A cell that is a number, but may be something else. */
interface Lookalike {
  readonly cell: string;
  readonly other: 'a list' | 'a version';
  /** The flag that makes it a number. */
  readonly flag: string;
  /** Whether that is likely even in a field that holds numbers, as single sizes and the version 1.9 are numbers. */
  readonly isLikely: boolean;
}

interface ColumnOptions {
  /** Whether its values become ids, which only integers can be as numbers. */
  readonly isId: boolean;
  /** Whether the user says that it holds text. */
  readonly holdsText: boolean;
  /** Whether the user says that it holds numbers or booleans. */
  readonly holdsValues: boolean;
  /** Whether a doubtful kind stops the import with a question, instead of a guess with a warning. */
  readonly asksForKind: boolean;
  readonly usualMarks: readonly DecimalMark[];
}

export class Column {
  readonly heading: Heading;
  readonly orders = new Set<DateOrder>();
  hasOnlyDottedDates = true;
  readonly #marks: Marks;
  readonly #versions = new Versions();
  readonly #given: Reading;
  readonly #options: ColumnOptions;
  /** For each flag, the first cell that needs it unless other cells settle it. */
  readonly #doubtful = new Map<string, Example>();
  #hasOnlyNumbers: boolean;
  #hasOnlyTruthValues: boolean;
  #hasValues = false;
  /** Whether each cell is like `7.0`: pandas writes integers so in a column that has an empty cell. */
  #hasOnlyFloatIds: boolean;
  /** The first cell like `n/a`, and the first one that shows a decimal comma. */
  #missing: Example | undefined;
  #withComma: Example | undefined;
  /** The first cell that is no number, if numbers came before it. */
  #odd: Example | undefined;
  #notation: Notation;

  constructor(heading: Heading, given: Reading, options: ColumnOptions) {
    this.heading = heading;
    this.#given = given;
    this.#notation = { ...given, warn: undefined };
    this.#options = options;
    this.#marks = new Marks(options.usualMarks, heading.field !== undefined);
    this.#hasOnlyNumbers = !options.holdsText;
    this.#hasOnlyTruthValues = !options.holdsText;
    this.#hasOnlyFloatIds = heading.field?.kind === 'reference' && !options.holdsText;
  }

  /** The definition, or else what all cells so far are. */
  get field(): Field {
    if (this.heading.field !== undefined) return this.heading.field;
    if (this.#hasOnlyNumbers) return guessed.number;
    return this.#hasOnlyTruthValues ? guessed.boolean : guessed.text;
  }

  get marks(): Marks | undefined {
    return this.field === guessed.text ? undefined : this.#marks;
  }

  get showsComma(): boolean {
    return this.#marks.shown.has('comma');
  }

  get description(): FileColumn {
    return { ...this.heading, holdsText: this.#options.holdsText };
  }

  /** How the cells are read, in words; undefined if the definition leaves no choice. */
  get choice(): string | undefined {
    const { decimal, dates } = this.#notation;
    if (this.marks?.matter) {
      const marks = decimal ?? [...this.#marks.shown].join(' or ');
      return marks === '' ? 'integers with a mark between thousands' : `numbers with a decimal ${marks}`;
    }
    if (this.orders.size > 0 || this.#doubtful.has('--dates'))
      return `dates in the order ${dates ?? [...this.orders].join(' or ')}`;
    if (this.heading.field !== undefined || this.heading.isJson) return undefined;
    if (this.field !== guessed.text) return `${this.field.kind}s`;
    return this.#odd === undefined ? 'text' : `text, as line ${this.#odd.line} has ${shown(this.#odd.cell)}`;
  }

  /** @param cell is not blank @throws {Error} the cell contradicts `--values` */
  see(cell: string, line: number, kind: CellKind | undefined): void {
    const { field, isJson } = this.heading;
    if (isJson || kind === 'uncalculated' || kind === 'error' || isNull(cell, field, this.#given)) return;
    const text = cell.trim();
    this.#hasOnlyFloatIds &&= /^\d+\.0$/.test(cell);
    if (field?.kind === 'reference' && text !== cell)
      this.#warn('spaces', line, `the spaces of ${shown(cell)} are part of the id`);
    if (isText(this.field) && !this.#hasOnlyFloatIds) return;
    if (field === undefined) this.#seeUndefined(text, line, kind);
    else if (isNumeric(field) && kind !== 'number') this.#seeAmount(field, text);
    else if (isTime(field)) this.#seeTime(text);
    const doubt = this.#doubtIn(cell, this.#notation, kind);
    if (doubt !== undefined && !this.#doubtful.has(doubt.flag)) this.#doubtful.set(doubt.flag, { line, cell });
  }

  #seeAmount({ kind }: Field, text: string): void {
    const digits = this.#given.percent === undefined ? text : withoutPercent(text);
    const readings = numberReadings(digits);
    // A fraction in a column of integers is a fault, and shows nothing.
    const isFault = kind.includes('int') && Object.values(readings).every((each) => !Number.isInteger(Number(each)));
    if (!isFault) this.#marks.see(digits, readings);
  }

  #seeTime(text: string): void {
    this.hasOnlyDottedDates &&= /^\d+\./.test(text);
    const { dmy, mdy } = timeReadings(text);
    if ((dmy === undefined) !== (mdy === undefined)) this.orders.add(dmy === undefined ? 'mdy' : 'dmy');
  }

  #seeUndefined(cell: string, line: number, kind: CellKind | undefined): void {
    if (!this.#options.isId && isNull(cell, guessed.number, this.#given)) {
      if (this.#options.holdsValues || this.#given.null?.includes(cell)) this.#hasValues = true;
      else this.#missing ??= { line, cell };
      return;
    }
    this.#hasOnlyTruthValues &&= kind === undefined && isTruthValue(cell);
    if (this.#hasOnlyNumbers && kind !== 'number') {
      this.#hasOnlyNumbers = kind === undefined && this.#seeNumber(cell, line);
      if (!this.#hasOnlyNumbers && this.#hasValues) this.#odd = { line, cell };
    }
    this.#hasValues = true;
    if (this.#options.holdsValues && this.field === guessed.text) {
      const problem = `${shown(cell)} makes the column text: correct the cell, or take the column out of --values`;
      throw new Error(`line ${line}: ${printable(this.heading.name)}: ${problem}`);
    }
  }

  #warn(topic: string, line: number, problem: string): void {
    this.#given.warn?.(topic, `line ${line}: ${this.heading.name}: ${problem}`);
  }

  /** @returns whether the column can still hold numbers */
  #seeNumber(cell: string, line: number): boolean {
    const readings = numberReadings(cell);
    const { point, comma } = readings;
    const { decimal } = this.#given;
    this.#marks.see(cell, readings);
    this.#versions.see(cell);
    if (point === undefined) this.#withComma ??= { line, cell };
    const fits = (decimal === undefined || readings[decimal] !== undefined) && (!this.#options.isId || point === comma);
    return fits && this.#marks.shown.size < 2 && isPlainNumber(cell, readings);
  }

  /**
   * Decides on the kind of a column without a definition. If its cells allow two kinds, the stored values decide.
   * Otherwise cells that may be something else than numbers stay text, unless the user is asked.
   * @returns what the user must decide
   */
  async settleKind(provenMarks: ReadonlySet<DecimalMark>): Promise<OpenKind | undefined> {
    const { name, path, field } = this.heading;
    if (field !== undefined || this.field === guessed.text || this.#options.holdsValues) return undefined;
    const lookalike = this.#lookalike(provenMarks);
    const open = this.#openKind(lookalike);
    const stored = open && (await storedKindAt(this.#given.stored, path));
    if (stored === 'values' && lookalike?.isLikely) return open;
    if (stored === undefined && open && this.#options.asksForKind && !this.#isSurelyText(lookalike)) return open;
    if (stored === 'text' || !this.#hasValues) this.#keepText();
    else if (stored === undefined && lookalike !== undefined) {
      const { cell, other, flag } = lookalike;
      const problem = `${name}: ${shown(cell)} may be ${other}, so the column stays text`;
      this.#given.warn?.(`kind of ${name}`, `${problem}: give ${flag} if it holds numbers`);
      this.#keepText();
    } else if (this.#missing !== undefined) {
      const { line, cell } = this.#missing;
      const problem = `${shown(cell)} among ${this.field.kind}s is read as null`;
      this.#warn('missing', line, `${problem}: to keep such cells, name their columns with --text`);
    }
    return undefined;
  }

  #flag(name: '--text' | '--values'): string {
    return `${name} ${quoted(nameInFlag(this.heading.name))}`;
  }

  #keepText(): void {
    this.#hasOnlyNumbers = false;
    this.#hasOnlyTruthValues = false;
  }

  #lookalike(provenMarks: ReadonlySet<DecimalMark>): Lookalike | undefined {
    if (!this.#hasOnlyNumbers) return undefined;
    const triples = this.#given.decimal === 'comma' ? undefined : this.#marks.possibleList;
    if (triples !== undefined) return { cell: triples, other: 'a list', flag: this.#flag('--values'), isLikely: false };
    if (this.#given.decimal !== undefined) return undefined;
    if (this.#withComma !== undefined && this.#marks.hasWeakComma(provenMarks))
      return {
        cell: this.#withComma.cell,
        other: 'a list',
        flag: '--decimal comma',
        isLikely: this.#marks.hasOnlyPairs,
      };
    const cell = this.#versions.example(this.heading.name);
    return cell === undefined ? undefined : { cell, other: 'a version', flag: '--decimal point', isLikely: true };
  }

  /** Undefined if the cells allow only one kind. */
  #openKind(lookalike: Lookalike | undefined): OpenKind | undefined {
    const example = lookalike ?? this.#missing;
    if (example === undefined || !this.#hasValues) return undefined;
    return { name: this.heading.name, cell: example.cell };
  }

  /** Whether a second sign speaks for text: a cell like `n/a`, or the name of a column of versions. */
  #isSurelyText(lookalike: Lookalike | undefined): boolean {
    if (lookalike === undefined) return false;
    return this.#missing !== undefined || (lookalike.other === 'a version' && namesVersions(this.heading.name));
  }

  #markBy({ shownMarks, provenMarks, hasComma }: Evidence): DecimalMark | undefined {
    const own = this.marks;
    if (own === undefined || (own.hasWeakComma(provenMarks) && !this.#options.holdsValues)) return undefined;
    if (own.shown.size > 0) return only(own.shown);
    if (this.#doubtful.has('--decimal') && own.areCounts && !hasComma && provenMarks.size === 0) return 'point';
    const [usual = 'point'] = this.#options.usualMarks;
    const isPointLikely = own.hasPoint && (this.#options.usualMarks.includes('point') || shownMarks.has('point'));
    const proven = shownMarks.size === 1 ? only(provenMarks) : undefined;
    const borrowed = isPointLikely && !shownMarks.has('comma') ? 'point' : proven;
    // A wrong mark scales a number by 1,000, so other columns decide only on the mark that the separator backs.
    return borrowed === usual || !this.#doubtful.has('--decimal') ? borrowed : undefined;
  }

  /**
   * Decides on the notation: by the flags, else by its own cells, else by those of the whole file.
   * @returns what remains open
   */
  settle(file: Evidence): readonly Question[] {
    const otherOrders = this.hasOnlyDottedDates ? file.dottedOrders : file.orders;
    const dates = this.#given.dates ?? only(this.orders.size > 0 ? this.orders : otherOrders);
    const decimal = this.#given.decimal ?? this.#markBy(file);
    this.#notation = { ...this.#given, decimal, dates };
    const quiet = { ...this.#notation, warn: undefined };
    // Behind the order of a date, its century and its zone may be open too.
    const ordered = { ...quiet, dates: dates ?? 'dmy' };
    const notations = [quiet, ordered, { ...ordered, firstYear: quiet.firstYear ?? trialFirstYear }];
    return [...this.#doubtful.values()].flatMap(({ line, cell }) =>
      notations.flatMap((notation) => {
        const doubt = this.#doubtIn(cell, notation);
        return doubt === undefined ? [] : [{ line, column: this.heading, doubt }];
      }),
    );
  }

  /** Whether a blank cell is a value. */
  takesBlank(kind: CellKind | undefined): boolean {
    if (this.#given.empty === 'skip') return false;
    return kind === 'text' && !this.heading.isJson && !this.#options.isId && takesEmptyText(this.heading.field);
  }

  /** @returns a Doubt if the cell has several meanings; undefined if it has none @throws {JsonProblem} */
  read(cell: string, kind: CellKind | undefined, notation = this.#notation): unknown {
    const { field, isJson } = this.heading;
    if (kind === 'uncalculated')
      return this.#withoutResult('has no saved result', 'save the file in a spreadsheet first');
    if (kind === 'error') return this.#failed(cell);
    if (isNull(cell, isJson ? field : this.field, notation)) return null;
    if (kind === 'number') return valueOfNumber(this.field, cell, notation);
    if (this.#hasOnlyFloatIds && !isJson) return this.#floatId(cell);
    if (kind === 'text' && !isJson && isText(this.field)) return cell;
    return isJson ? jsonOfCell(field, cell, notation) : valueOfCell(this.field, cell, notation);
  }

  #floatId(cell: string): string | Doubt {
    const id = cell.slice(0, -'.0'.length);
    if (this.#options.holdsValues) return id;
    const choices = `the id ${id} (${this.#flag('--values')}) or ${cell} (${this.#flag('--text')})`;
    return new Doubt('--values', `${shown(cell)} may be ${choices}: say which`);
  }

  /** `#N/A` is how a spreadsheet marks a missing value. Any other error hides a value. @throws {JsonProblem} */
  #failed(error: string): null {
    if (isNull(error, guessed.number, this.#given)) return null;
    return this.#withoutResult(`gives ${shown(error)}`, `correct it, give --null ${quoted(error)} for a missing value`);
  }

  /** @returns a placeholder if the column is left out @throws {JsonProblem} */
  #withoutResult(problem: string, remedy: string): null {
    const [key = ''] = this.heading.path;
    if (this.#given.omit?.includes(key)) return null;
    throw new JsonProblem(`its formula ${problem}: ${remedy}, or give --omit ${quoted(key)}`);
  }

  #doubtIn(cell: string, notation: Notation, kind?: CellKind): Doubt | undefined {
    try {
      const value = this.read(cell, kind, notation);
      return value instanceof Doubt ? value : undefined;
    } catch (error) {
      if (error instanceof JsonProblem) return undefined;
      throw error;
    }
  }
}

function only<Choice>([choice, other]: ReadonlySet<Choice>): Choice | undefined {
  return other === undefined ? choice : undefined;
}
