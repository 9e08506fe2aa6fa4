/**
 * What the cells of a column show about its numbers. `38,40` is a number only with a decimal comma, but it may be two
 * sizes, and a wrong mark scales `1.250` by 1,000. So a cell that shows a mark does not always prove it.
 */
import type { DecimalMark } from '../../client/notation.ts';
import type { NumberReadings } from '../spelled-numbers.ts';

/** No list of integers and no version looks like `1.234,5`, `3,05` or `2,50 €`. */
const unmistakable = /\d[.,\s'’]\d{3}(?:(?<!,\d{3}),|(?<!\.\d{3})\.)\d|[.,]0\d|\p{Sc}/u;

/** The items of a list have about the same length, unlike the parts of `1234,5` or `52,5163`, and few begin with 0. */
const likelyNumber = /^-?(?:0?[.,]|\d{3}[.,]\d$|\d{4,}[.,]\d\d?$|\d\d?[.,]\d{4})/;

/** Whether a cell is like the sizes `38,40` or `8,10`. A column of fractions soon has a cell that is not. */
function isPair(text: string): boolean {
  const [, first, second] = /^(\d+),(?!(?:5|95|99)$)(\d+)$/.exec(text) ?? [];
  return Number(first) <= Number(second) && Number(second) <= 2 * Number(first);
}

/** Halves, quarters and the ends of prices. */
const commonFraction = /,(?:5|25|49|50|75|9[059])$/;

export class Marks {
  readonly shown = new Set<DecimalMark>();
  readonly proven = new Set<DecimalMark>();
  /** Whether a cell such as 1.234, which shows no mark, has a point. */
  hasPoint = false;
  /** Whether the value of any cell depends on the mark. */
  matter = false;
  /** Whether all such cells are like `104,110`, which may be thousands or a list. */
  #mayBeLists = true;
  #firstMarked: string | undefined;
  /** Whether a cell is like `1,200`. A format that keeps this zero in a fraction would write 776 as `776,000`. */
  #hasRoundCount = false;
  /** Of the cells that show a comma: how many there are, are like pairs, and end in a common fraction. */
  readonly #commas = { all: 0, pairs: 0, common: 0 };
  /** Whether cells are like `776`, and whether any is like `1500` or `1 500`, which has no comma between thousands. */
  #hasSmallCount = false;
  #hasOtherThousands = false;
  readonly #usual: readonly DecimalMark[];
  readonly #isDefined: boolean;

  /** @param usual the marks that go with the separator @param isDefined whether the cells must be numbers */
  constructor(usual: readonly DecimalMark[], isDefined: boolean) {
    this.#usual = usual;
    this.#isDefined = isDefined;
  }

  see(text: string, { point, comma }: NumberReadings): void {
    if (point === comma) {
      this.#hasSmallCount ||= /^-?\d{2,3}$/.test(point ?? '');
      this.#hasOtherThousands ||= /\d{4}/.test(point ?? '');
      return;
    }
    this.matter = true;
    this.#firstMarked ??= text;
    this.#mayBeLists &&= /^[1-9]\d\d(?:,[1-9]\d\d)+$/.test(text);
    if (point !== undefined && comma !== undefined) {
      this.hasPoint ||= text.includes('.');
      this.#hasRoundCount ||= point.endsWith('0');
      return;
    }
    const mark = point === undefined ? 'comma' : 'point';
    this.shown.add(mark);
    if (mark === 'comma') {
      this.#commas.all += 1;
      if (isPair(text)) this.#commas.pairs += 1;
      else if (commonFraction.test(text)) this.#commas.common += 1;
    }
    if (!this.proven.has(mark) && this.#proves(text, mark)) this.proven.add(mark);
  }

  /** A cell like `104,110`, if all cells with a mark are like it. */
  get possibleList(): string | undefined {
    return this.#mayBeLists ? this.#firstMarked : undefined;
  }

  /** Whether the cells are like `"6,710"` and `776`, between commas. */
  get areCounts(): boolean {
    const isPointUsual = this.#usual.includes('point') && !this.#usual.includes('comma');
    const fitCounts = this.#hasSmallCount && this.#hasRoundCount && !this.#hasOtherThousands;
    return isPointUsual && fitCounts && !this.hasPoint && this.shown.size === 0;
  }

  /** Whether each cell that shows a decimal comma is like the sizes `38,40`. */
  get hasOnlyPairs(): boolean {
    return this.#commas.pairs === this.#commas.all;
  }

  #proves(text: string, mark: DecimalMark): boolean {
    if (unmistakable.test(text)) return true;
    const isUnusual = this.#usual.length > 0 && !this.#usual.includes(mark);
    if (mark === 'point' && !isUnusual) return true;
    if (mark === 'comma' && isUnusual) return false;
    if (this.#isDefined || likelyNumber.test(text)) return true;
    return mark === 'comma' && !isPair(text) && (this.#usual.includes(mark) || commonFraction.test(text));
  }

  /** Whether cells show a decimal comma that neither the separator nor any column backs. */
  hasWeakComma(provenInFile: ReadonlySet<DecimalMark>): boolean {
    if (!this.shown.has('comma') || this.proven.has('comma')) return false;
    if (provenInFile.has('point')) return true;
    if (provenInFile.has('comma') || this.#usual.includes('comma')) return false;
    const { all, common } = this.#commas;
    return this.#usual.includes('point') ? common < 2 || common * 2 <= all : this.hasOnlyPairs;
  }
}

export const namesVersions = (name: string): boolean =>
  /(?:^|[^a-z])(?:version|release)s?$/i.test(name) || /[a-z]Version$/.test(name);

/** Tells versions and section numbers from fractions: as a number, `1.10` would be `1.1`. */
export class Versions {
  /** The cells like `1.1` and `1.10`, of which there are 1,300. Undefined once a cell is like `1.05` or `4.99`. */
  #cells: Set<string> | undefined = new Set();
  #withZero: string | undefined;

  see(text: string): void {
    if (/^\d+\.\d*0$/.test(text)) this.#withZero ??= text;
    if (/^[1-9]?\d\.(?:[1-9]|[1-4]0)$/.test(text)) this.#cells?.add(text);
    else if (!/^\d+(?:\.[1-4]?\d)?$/.test(text)) this.#cells = undefined;
  }

  /** @param name of the column @returns a cell whose last zero counts */
  example(name: string): string | undefined {
    if (namesVersions(name)) return this.#withZero;
    const cells = this.#cells ?? new Set();
    const hasNeighbour = (cell: string) =>
      cells.has(cell.slice(0, -1)) || (cell.endsWith('.10') && cells.has(`${cell.slice(0, -2)}9`));
    return [...cells].find(hasNeighbour);
  }
}
