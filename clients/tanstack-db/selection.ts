/** What a query of TanStack DB asks for, as arguments of the server's live query `documents`. */
import type { IR, LoadSubsetOptions } from '@tanstack/db';
import type { Filter } from '../connection/filter.ts';

export interface Selection {
  readonly where?: Filter | undefined;
  readonly orderBy?: readonly { readonly path: string; readonly direction: 'ASC' | 'DESC' }[];
  readonly first?: number;
}

export interface Order {
  readonly path: string;
  /** Those of the path. */
  readonly keys: readonly string[];
  readonly direction: 'ASC' | 'DESC';
}

interface Subset {
  readonly where: Filter | undefined;
  /** If the first rows of each part are enough. The first part has all rows with a value. */
  readonly top?: { readonly count: number; readonly order: Order; readonly parts: readonly (Filter | undefined)[] };
}

/** The largest `first` that the server takes. */
export const longestPage = 10_000;

/**
 * The subset contains the query's documents and perhaps more: TanStack DB filters and sorts them again.
 * @param always holds for all documents of the collection
 */
export function subsetOf({ where, orderBy, limit, offset = 0 }: LoadSubsetOptions, always?: Filter): Subset {
  const asked = where && filterOf(where);
  const filter = allOf(always, asked);
  const [leading] = orderBy ?? [];
  const isExact = where === undefined || isTranslated(where);
  if (limit === undefined || leading?.expression.type !== 'ref' || !isExact) return { where: filter };
  const { direction, nulls, stringSort } = leading.compareOptions;
  if (stringSort !== 'lexical' || offset + limit > longestPage) return { where: filter };
  const path = keypathOf(leading.expression.path);
  const order: Order = { path, keys: leading.expression.path, direction: direction === 'asc' ? 'ASC' : 'DESC' };
  // The server has documents without a value first in a rising order, and last in a falling one.
  const parts = (direction === 'asc') === (nulls === 'first') ? [undefined] : [{ not: emptyAt(path) }, emptyAt(path)];
  return { where: filter, top: { count: offset + limit, order, parts: parts.map((part) => allOf(filter, part)) } };
}

export const emptyAt = (path: string): Filter => ({
  or: [
    { path, exists: false },
    { path, eq: null },
  ],
});

/** All of them must hold. */
export function conditionsOf(filter: Filter | undefined): Filter[] {
  if (filter === undefined) return [];
  return filter.and && Object.keys(filter).length === 1 ? filter.and.flatMap(conditionsOf) : [filter];
}

export const allOf = (one: Filter | undefined, other: Filter | undefined): Filter | undefined =>
  one && other ? { and: [one, other] } : (one ?? other);

const comparisons: ReadonlySet<string> = new Set(['eq', 'gt', 'gte', 'lt', 'lte', 'in']);

/** @returns a filter that matches at least what the expression does; undefined if none is known to exclude anything */
function filterOf(expression: IR.BasicExpression): Filter | undefined {
  if (expression.type !== 'func') return undefined;
  const { name, args } = expression;
  if (name === 'and' || name === 'or') {
    const filters = args.map(filterOf).filter((filter) => filter !== undefined);
    const isKnown = name === 'and' ? filters.length > 0 : filters.length === args.length;
    return isKnown ? { [name]: filters } : undefined;
  }
  const [field, value] = args;
  if (field?.type !== 'ref') return undefined;
  const path = keypathOf(field.path);
  if (name === 'isNull') return { path, eq: null };
  if (name === 'isUndefined') return { path, exists: false };
  if (!comparisons.has(name) || value?.type !== 'val') return undefined;
  const values: readonly unknown[] = name === 'in' && Array.isArray(value.value) ? value.value : [value.value];
  if (name !== 'eq' && name !== 'in' && !isOrderedAlike(value.value)) return undefined;
  return values.every(isScalar) ? { path, [name]: value.value } : undefined;
}

const isTranslated = (expression: IR.BasicExpression): boolean =>
  expression.type === 'func' && /^(and|or)$/.test(expression.name)
    ? expression.args.every(isTranslated)
    : filterOf(expression) !== undefined;

const isScalar = (value: unknown) => typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value);

/** JavaScript orders texts by UTF-16 units, the server by code points. They differ only from U+D800 on. */
export const isOrderedAlike = (value: unknown) => typeof value !== 'string' || !/[\ud800-\uffff]/.test(value);

const keypathOf = (path: readonly string[]): string =>
  path
    .map((key, index) => (/^[^.[\]"]+$/.test(key) ? `${index > 0 ? '.' : ''}${key}` : `[${JSON.stringify(key)}]`))
    .join('');
