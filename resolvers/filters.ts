/** Checks `Filter` and `Order` of the generic API. */

import { BadUserInputError } from '../common/errors.ts';
import { queryLimits } from '../common/limits/queries.ts';
import { conflictsPathOf } from '../definitions/conflicts.ts';
import type { FieldDefinition } from '../definitions/definitions.ts';
import {
  collationOf,
  comparedPath,
  ignoringCase,
  innermostKind,
  queriedPath,
} from '../definitions/field-comparison.ts';
import { formOf, takesDigitsIn } from '../definitions/kinds.ts';
import { storedKeypath, withStoredKeys } from '../definitions/renames.ts';
import { fieldBelow, rootOf } from '../definitions/values.ts';
import { isIdPath } from '../replica/query/filters/fields.ts';
import type { Comparison, Filter } from '../replica/query/filters/filter.ts';
import { isStoredPath } from '../replica/query/filters/merge-paths.ts';
import type { OrderField } from '../replica/query/filters/order.ts';
import { valueFromJson } from '../replica/values/json.ts';
import type { Path } from '../replica/values/keypath.ts';
import { parseKeypath } from '../replica/values/keypath.ts';
import { checkAdmin } from './admin-only.ts';
import type { Context } from './context.ts';
import { definedComparison, operandField } from './defined-comparisons.ts';
import { type HasDocument, hasIn } from './document-names.ts';

export type QueryMode = 'DEFAULT' | 'INSENSITIVE';

export interface FilterInput {
  readonly path?: string | null | undefined;
  readonly eq?: unknown;
  readonly ne?: unknown;
  readonly gt?: unknown;
  readonly gte?: unknown;
  readonly lt?: unknown;
  readonly lte?: unknown;
  readonly in?: readonly unknown[] | null | undefined;
  readonly exists?: boolean | null | undefined;
  readonly isStored?: boolean | null | undefined;
  readonly contains?: unknown;
  readonly startsWith?: string | null | undefined;
  readonly mode?: QueryMode | null | undefined;
  readonly hasConflicts?: boolean | null | undefined;
  readonly and?: readonly FilterInput[] | null | undefined;
  readonly or?: readonly FilterInput[] | null | undefined;
  readonly not?: FilterInput | null | undefined;
}

export interface OrderInput {
  readonly path: string;
  readonly direction?: 'ASC' | 'DESC' | null | undefined;
}

/** Counts the conditions of a filter, and enforces the limits. */
export class FilterBudget {
  #nodes = 0;

  /** @throws {BadUserInputError} */
  spend(depth: number, argument: string): void {
    this.#nodes += 1;
    if (this.#nodes > queryLimits.filterNodes) {
      throw new BadUserInputError(argument, `a filter may have at most ${queryLimits.filterNodes} conditions`);
    }
    if (depth > queryLimits.filterDepth) {
      throw new BadUserInputError(argument, `a filter may be at most ${queryLimits.filterDepth} levels deep`);
    }
  }
}

/** @throws {BadUserInputError} for null where it has no meaning: ignoring it would silently widen the filter */
export function present<Member>(member: Member, argument: string): NonNullable<Member> {
  if (member === null || member === undefined) {
    throw new BadUserInputError(argument, `${member} is not a filter: leave it out`);
  }
  return member;
}

/** Requires all filters; a single one is returned as it is, and undefined for none. */
export function allOf(filters: readonly Filter[]): Filter | undefined {
  const [only, ...rest] = filters;
  if (only === undefined) return undefined;
  return rest.length === 0 ? only : { kind: 'and', filters };
}

/**
 * Refuses an empty part of a filter. GraphQL omits a member of an input object if its variable is not provided; reading
 * such a part as "everything", or as "nothing", would silently change the meaning of the filter.
 * @throws {BadUserInputError}
 */
export function filled<Part extends Filter | readonly unknown[]>(part: Part | undefined, argument: string): Part {
  if (part === undefined || (isList(part) && part.length === 0)) {
    const problem = 'is empty (is a variable missing?): add a condition, or leave it out';
    throw new BadUserInputError(argument, problem);
  }
  return part;
}

const isList = (part: Filter | readonly unknown[]): part is readonly unknown[] => Array.isArray(part);

const conditions = [
  'eq',
  'ne',
  'gt',
  'gte',
  'lt',
  'lte',
  'contains',
  'in',
  'startsWith',
  'exists',
  'isStored',
] as const;

/** What the keypaths and the values of a query of one collection mean. */
export interface Scope {
  /** The stored keypath that a text names. @throws {BadUserInputError} */
  readonly pathOf: (text: string, argument: string) => Path;
  /** Undefined where nothing is defined. */
  readonly fieldAt: (path: Path) => FieldDefinition | undefined;
  /** Like `fieldAt`, for orders and ranges. */
  readonly orderedAt: (path: Path) => FieldDefinition | undefined;
  readonly has: HasDocument;
  /** Where `hasConflicts` reads. */
  readonly conflictsPath: Path;
  /** @throws {ForbiddenError} unless the admin asks */
  checkAdmin(argument: string): void;
}

export function scopeOf(
  collection: string,
  { definitions, reader, ignoresCollations }: Pick<Context, 'definitions' | 'reader' | 'ignoresCollations'>,
): Scope {
  const definition = definitions.get(collection);
  const root = rootOf(definition);
  const fieldAt: Scope['fieldAt'] = (path) => (root && isIdPath(path) ? { kind: 'id' } : fieldBelow(root, path));
  return {
    pathOf: (text, argument) => storedKeypath(root, parseKeypath(text, argument)),
    fieldAt,
    orderedAt: ignoresCollations
      ? (path) => (collationOf(fieldAt(path)) ? { kind: 'string' } : fieldAt(path))
      : fieldAt,
    has: hasIn(reader),
    conflictsPath: conflictsPathOf(definition),
    checkAdmin: (argument) => checkAdmin({ reader }, argument),
  };
}

/** The keypath by which an order or a group reads a field. @throws {BadUserInputError} */
export function checkComparedPath(text: string, argument: string, { pathOf, orderedAt }: Scope): Path {
  const path = pathOf(text, argument);
  return comparedPath(path, orderedAt(path));
}

interface Place {
  readonly argument: string;
  readonly depth: number;
  readonly isNegated: boolean;
  readonly budget: FilterBudget;
  readonly scope: Scope;
}

/** Undefined if all documents match. @throws {BadUserInputError} */
export function checkFilter(input: FilterInput | null | undefined, argument: string, scope: Scope): Filter | undefined {
  if (input === null || input === undefined) return undefined;
  return filterOf(input, { argument, depth: 1, isNegated: false, budget: new FilterBudget(), scope });
}

/**
 * A mutation of many documents selects a whole collection only if `all` says so.
 * @param filter that of `where`; undefined if it has no conditions @throws {BadUserInputError} unless `all` agrees
 */
export function checkSelection(filter: Filter | undefined, all: boolean | null | undefined): Filter | undefined {
  if (filter === undefined && all !== true) {
    const problem = 'is empty (is a variable missing?): add a condition, or set all: true';
    throw new BadUserInputError('where', problem);
  }
  if (filter !== undefined && all === true) {
    throw new BadUserInputError('all', 'where has conditions as well: leave out one of the two');
  }
  return filter;
}

/** Undefined for an empty filter. */
function filterOf(input: FilterInput, whole: Place): Filter | undefined {
  const { argument, depth, budget } = whole;
  const { conflictsPath } = whole.scope;
  budget.spend(depth, argument);
  const filters = conditionsOf(input, whole);
  if (input.hasConflicts !== undefined)
    filters.push({ kind: 'eq', path: conflictsPath, value: present(input.hasConflicts, `${argument}.hasConflicts`) });
  const memberOf = (member: FilterInput, place: string, isNegated = whole.isNegated): Filter =>
    filled(filterOf(member, { ...whole, argument: place, depth: depth + 1, isNegated }), place);
  for (const kind of ['and', 'or'] as const) {
    if (input[kind] === undefined) continue;
    const place = `${argument}.${kind}`;
    const members = filled(present(input[kind], place), place);
    filters.push({ kind, filters: members.map((member, index) => memberOf(member, `${place}.${index}`)) });
  }
  if (input.not !== undefined) {
    const place = `${argument}.not`;
    filters.push({ kind: 'not', filter: memberOf(present(input.not, place), place, !whole.isNegated) });
  }
  return allOf(filters);
}

function conditionsOf(input: FilterInput, { argument, isNegated, budget, scope }: Place): Filter[] {
  const given = conditions.filter((kind) => input[kind] !== undefined);
  if (input.path === undefined) {
    if (given.length > 0) throw new BadUserInputError(`${argument}.path`, 'a comparison needs a path');
    if (input.mode === 'INSENSITIVE')
      throw new BadUserInputError(
        `${argument}.mode`,
        'applies only to the comparisons beside it: put it next to a path',
      );
    return [];
  }
  const path = scope.pathOf(present(input.path, `${argument}.path`), `${argument}.path`);
  if (given.length === 0) {
    throw new BadUserInputError(`${argument}.path`, 'a path needs a comparison beside it, such as eq or exists');
  }
  return given.map((kind) => {
    const field = ['gt', 'gte', 'lt', 'lte'].includes(kind) ? scope.orderedAt(path) : scope.fieldAt(path);
    const place = `${argument}.${kind}`;
    budget.spend(1, place);
    if (kind === 'exists') return { kind, path: comparedPath(path, field), value: present(input.exists, place) };
    if (kind === 'isStored') return isStoredFilter(path, present(input.isStored, place), place, scope);
    const comparison = comparisonOf(kind, queriedPath(path, field), input, place, field);
    // Numbers and times that are stored as texts have no case.
    if (input.mode === 'INSENSITIVE' && formOf(innermostKind(field)) === undefined) return ignoringCase(comparison);
    return definedComparison(comparison, field, { argument: place, isNegated, has: scope.has });
  });
}

/** Only for the admin, because the test reads the stored document, in which no rule hides a field. */
function isStoredFilter(path: Path, value: boolean, argument: string, scope: Scope): Filter {
  scope.checkAdmin(argument);
  return isIdPath(path) ? { kind: 'exists', path, value } : { kind: 'eq', path: isStoredPath(path), value };
}

function comparisonOf(
  kind: Comparison['kind'],
  path: Path,
  input: FilterInput,
  argument: string,
  field: FieldDefinition | undefined,
): Comparison {
  const takesDigits = takesDigitsIn(operandField(kind, field));
  const operand = (json: unknown, place: string) =>
    valueFromJson(withStoredKeys(field, { after: json }, place).after, place, takesDigits);
  if (kind === 'startsWith') return { kind, path, value: present(input.startsWith, argument) };
  if (kind !== 'in') return { kind, path, value: operand(input[kind], argument) };
  const values = present(input.in, argument).map((item, index) => operand(item, `${argument}.${index}`));
  return { kind, path, values };
}

/** @throws {BadUserInputError} */
export function checkOrder(inputs: readonly OrderInput[] | null | undefined, scope: Scope): readonly OrderField[] {
  checkOrderLength(inputs?.length ?? 0);
  return (inputs ?? []).map(({ path, direction }, index) => ({
    path: checkComparedPath(path, `orderBy.${index}.path`, scope),
    direction: direction ?? 'ASC',
  }));
}

/** @throws {BadUserInputError} */
export function checkOrderLength(length: number): void {
  if (length > queryLimits.orderFields) {
    throw new BadUserInputError('orderBy', `an order may have at most ${queryLimits.orderFields} fields`);
  }
}
