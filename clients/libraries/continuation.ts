/**
 * How an app gets from one page of a list to the next. No library says so, but the app's request does: a variable
 * that has changed is an offset, a page number, or a value of the page before, such as a cursor or the last row's key.
 */
import { jsonOf, type Part, type Path, partsOf, valueAt, withValueAt } from './data.ts';
import type { Request, Variables } from './page.ts';
import { isRows, sizeName } from './sizes.ts';
import { syntaxOfRequest } from './syntax.ts';

/** A page as a continuation reads it. */
interface Loaded {
  readonly variables: Variables;
  readonly data: unknown;
}

interface Rule {
  readonly variable: Path;
  /** A path begins at the object that holds the rows. */
  readonly from: Path | 'offset' | 'page';
}

const isScalar = (value: unknown) => typeof value === 'string' || typeof value === 'number';

/** An app may send a number as text, or a time as a number. */
function converted(value: unknown, like: unknown): unknown {
  if (!isScalar(value)) return undefined;
  if (typeof like === 'string') return String(value);
  return Number.isNaN(Number(value)) ? Date.parse(String(value)) : Number(value);
}

export class Continuation {
  /** The path of the object that holds the rows, such as a connection. */
  readonly #holder: Path;
  readonly #rowsKey: string;
  readonly #rules: readonly Rule[];
  /** Such as `hasNextPage`: the booleans beside the rows that were true in a page that the app continued. */
  readonly #flags: readonly Path[];

  constructor(data: unknown, list: Path, rules: readonly Rule[]) {
    this.#holder = list.slice(0, -1);
    this.#rowsKey = String(list.at(-1));
    this.#rules = rules;
    const beside = partsOf(valueAt(data, this.#holder), 'skip lists');
    this.#flags = beside.filter(({ value }) => value === true).map(({ path }) => path);
  }

  /** Whether the variables go on from this page by the same rules. */
  leadsTo(variables: Variables, page: Loaded): boolean {
    return jsonOf(this.after(page, variables)) === jsonOf(variables);
  }

  /** The variables of the page after this page. Undefined behind an empty page. */
  after(page: Loaded, template: Variables): Variables | undefined {
    const { length } = this.rowsIn(page.data);
    if (length === 0) return undefined;
    let variables = template;
    for (const { variable, from } of this.#rules) {
      const own = valueAt(page.variables, variable);
      let value: unknown;
      if (from === 'offset') value = Number(own ?? 0) + length;
      else if (from === 'page') value = Number(own) + 1;
      else value = converted(this.#read(page.data, from), valueAt(template, variable));
      if (value === undefined) return undefined;
      variables = withValueAt(variables, variable, value);
    }
    return variables;
  }

  rowsIn(data: unknown): readonly unknown[] {
    const rows = this.#read(data, [this.#rowsKey]);
    return Array.isArray(rows) ? rows : [];
  }

  isEnd(data: unknown): boolean {
    return this.rowsIn(data).length === 0 || this.#flags.some((flag) => this.#read(data, flag) === false);
  }

  /** A page with only some of its rows. @param former a page that ended at the same row, and so has its cursor */
  cut<Data>(data: Data, start: number, end: number, former: unknown): Data {
    const holder = this.#holderIn(data);
    const { length } = this.rowsIn(data);
    let cut = data;
    for (const key of new Set([this.#rowsKey, 'edges', 'nodes'])) {
      const rows = this.#read(data, [key]);
      if (isRows(rows) && rows.length === length) cut = withValueAt(cut, [...holder, key], rows.slice(start, end));
    }
    for (const flag of this.#flags) cut = withValueAt(cut, [...holder, ...flag], true);
    for (const { from } of this.#rules) {
      const isBesideRows = typeof from !== 'string' && from[0] !== this.#rowsKey;
      if (isBesideRows) cut = withValueAt(cut, [...holder, ...from], this.#read(former, from));
    }
    return cut;
  }

  withRows<Data>(data: Data, rows: readonly unknown[]): Data {
    return withValueAt(data, [...this.#holderIn(data), this.#rowsKey], rows);
  }

  #read(data: unknown, path: Path): unknown {
    return valueAt(data, [...this.#holderIn(data), ...path]);
  }

  /** Later pages may come from another document, which reaches the list by another way. */
  #holderIn(data: unknown): Path {
    if (valueAt(data, [...this.#holder, this.#rowsKey]) !== undefined) return this.#holder;
    const holders = partsOf(data, 'skip lists').filter(({ value }) => Array.isArray(valueAt(value, [this.#rowsKey])));
    return (holders.find(({ path }) => path.at(-1) === this.#holder.at(-1)) ?? holders[0])?.path ?? this.#holder;
  }
}

/** What the document calls a variable's value, the innermost name last: `n` and `lt` for `n: { lt: $last }`. */
function namesOf([variable, ...inner]: Path, request: Request): string[] {
  const outer = syntaxOfRequest(request).namesByVariable.get(String(variable)) ?? [];
  return [...outer, ...inner].filter((name) => typeof name === 'string');
}

const cursorName = /cursor$/i;

/** The values from which a next page can begin: those of the last row, of the first row, and beside the rows. */
function boundariesOf(data: unknown, list: Path): Part[] {
  const key = String(list.at(-1));
  const ofRow = (at: number) =>
    partsOf(valueAt(data, [...list, at]), 'skip lists').map(({ path, value }) => ({ path: [key, at, ...path], value }));
  return [...ofRow(-1), ...ofRow(0), ...partsOf(valueAt(data, list.slice(0, -1)), 'skip lists')];
}

/** Several values may equal a variable by chance. The highest rank is the likeliest source. */
function rankOf(path: Path, names: readonly string[]): number {
  const key = String(path.at(-1));
  if (key === 'endCursor') return 6;
  if (key === 'startCursor') return 5;
  if (cursorName.test(key)) return 4;
  return names.includes(key) ? 3 : 2;
}

type Ranked = Rule & { readonly rank: number };

function ruleFor({ path: variable, value }: Part, request: Request, page: Loaded, list: Part): Ranked | undefined {
  const names = namesOf(variable, request);
  const name = names.at(-1) ?? '';
  if (sizeName.test(name)) return undefined;
  const own = valueAt(page.variables, variable);
  const isOffset = isRows(list.value) && value === Number(own ?? 0) + list.value.length;
  if (/offset|skip/i.test(name)) return isOffset ? { variable, from: 'offset', rank: 3 } : undefined;
  if (/^page/i.test(name) && value === Number(own) + 1) return { variable, from: 'page', rank: 3 };
  const [best] = boundariesOf(page.data, list.path)
    .filter((boundary) => converted(boundary.value, value) === value)
    .map(({ path }) => ({ variable, from: path, rank: rankOf(path, names) }))
    .sort((one, other) => other.rank - one.rank);
  return best ?? (isOffset ? { variable, from: 'offset', rank: 1 } : undefined);
}

/**
 * Undefined if the request does not continue the page.
 * @param needsCursor if the library does not say that the request is a page: any query may have a row's id as variable
 */
export function continuationOf(page: Loaded, request: Request, needsCursor = false): Continuation | undefined {
  const changed = partsOf(request.variables).filter(
    ({ path, value }) => isScalar(value) && value !== valueAt(page.variables, path),
  );
  let best: { readonly list: Path; readonly rules: readonly Rule[]; readonly rank: number } | undefined;
  for (const list of partsOf(page.data).filter(({ value }) => isRows(value))) {
    const found = changed.flatMap((variable) => ruleFor(variable, request, page, list) ?? []);
    const cursors = found.filter(({ from }) => cursorName.test(String(from.at(-1))));
    const rules = needsCursor || cursors.length > 0 ? cursors : found;
    const rank = Math.max(0, ...rules.map(({ rank }) => rank));
    // Of two lists beside one cursor, the inner list is the nearer.
    const isNearer = rank === best?.rank && cursors.length > 0 && list.path.length > best.list.length;
    if (rank > (best?.rank ?? 0) || isNearer) best = { list: list.path, rules, rank };
  }
  return best && new Continuation(page.data, best.list, best.rules);
}
