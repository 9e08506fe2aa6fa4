/** Translates typed filters and orders (`PersonFilter`, `PersonOrder`) into those of the generic API. */

import type { ReadFrom } from '../../access/rule-filter.ts';
import { BadUserInputError } from '../../common/errors.ts';
import { invariant } from '../../common/invariant.ts';
import { queryLimits } from '../../common/limits/queries.ts';
import { testsByType } from '../../definitions/comparisons.ts';
import type {
  CollectionDefinition,
  FieldDefinition,
  ReferenceDefinition,
  ReverseReference,
} from '../../definitions/definitions.ts';
import { comparedPath, ignoringCase, queriedPath, requestedComparison } from '../../definitions/field-comparison.ts';
import { documentKeyNamed, keyNamed } from '../../definitions/names.ts';
import { idsIn } from '../../definitions/reference-paths.ts';
import { fieldAt, fieldBelow, hasItems } from '../../definitions/values.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import { fieldReader, idPath, isIdPath, storedPath } from '../../replica/query/filters/fields.ts';
import type { Comparison, Filter } from '../../replica/query/filters/filter.ts';
import type { OrderField } from '../../replica/query/filters/order.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { valueFromJson } from '../../replica/values/json.ts';
import { formatKeypath, type Path, parseKeypath } from '../../replica/values/keypath.ts';
import type { Value } from '../../replica/values/value.ts';
import { onlyComplete } from '../complete.ts';
import { inAnySpelling } from '../defined-comparisons.ts';
import { type HasDocument, idNamedBy } from '../document-names.ts';
import { allOf, checkOrderLength, FilterBudget, filled, present } from '../filters.ts';
import { decodeGlobalId } from '../global-ids.ts';
import type { SharedDefinitions } from '../shared-context.ts';
import { isLeftOut, plainConditions } from './given-filters.ts';

/** An input object that GraphQL has validated against its type. */
export type TypedInput = Readonly<Record<string, unknown>>;

export const isTypedInput = (value: unknown): value is TypedInput =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

type Fields = Readonly<Record<string, FieldDefinition>>;

/** What a filter needs to follow references: the version that it is about. */
export interface Sight {
  readonly definitions: SharedDefinitions;
  readonly reader: { matching(collection: string, filter: Filter | undefined): Iterable<readonly StoredDocument[]> };
  /** Set unless the filter is a device's scope, which may be older than the definitions. */
  readonly refusesUndefined?: boolean;
  /** Learns which documents the filter is read from. */
  readonly followed?: (source: ReadFrom) => void;
  /** Learns from which condition on a top-level field a part of the filter is made. */
  readonly translated?: ((filter: Filter, condition: TypedInput) => void) | undefined;
  /**
   * Gives a filter in place of the ids that would be read behind a reference.
   * @param target what must hold for the document at the keypath; undefined for a reverse field
   */
  readonly join?: (path: Path, target?: ReadFrom) => Filter;
}

/** For the filter of a request, or of an app's own code. */
export const sightOf = ({ definitions, reader, translated }: Sight): Sight => ({
  definitions,
  reader,
  translated,
  refusesUndefined: true,
});

interface Place {
  readonly argument: string;
  readonly path: Path;
  readonly depth: number;
  readonly budget: FilterBudget;
  /** How many references lead here. */
  readonly references: number;
  readonly sight: Sight;
}

/** Undefined if all documents match. It pauses only while it reads documents. @throws {BadUserInputError} */
export function* typedFilter(
  definition: CollectionDefinition,
  input: TypedInput | null | undefined,
  sight: Sight,
): Steps<Filter | undefined> {
  if (input === null || input === undefined) return undefined;
  const place = { argument: 'where', path: [], depth: 1, budget: new FilterBudget(), references: 0, sight };
  return yield* documentFilter(definition, input, place);
}

/** Undefined for an empty filter. */
function* documentFilter(definition: CollectionDefinition, input: TypedInput, place: Place): Steps<Filter | undefined> {
  place.budget.spend(place.depth, place.argument);
  const { and, or, not, ...conditions } = input;
  const plain = plainConditions(definition.fields, conditions, place.argument);
  const filters = yield* fieldsFilter(definition, definition.fields, plain, place);
  const all = and === undefined ? [] : yield* memberFilters(definition, 'and', and, place);
  if (all.length > 0) filters.push({ kind: 'and', filters: all });
  if (or !== undefined) {
    const alternatives = yield* memberFilters(definition, 'or', or, place);
    filters.push({ kind: 'or', filters: filled(alternatives, `${place.argument}.or`) });
  }
  if (not !== undefined)
    filters.push({ kind: 'not', filter: yield* memberFilter(definition, not, within(place, 'not')) });
  return allOf(filters);
}

function* memberFilters(
  definition: CollectionDefinition,
  kind: 'and' | 'or',
  list: unknown,
  place: Place,
): Steps<Filter[]> {
  const argument = `${place.argument}.${kind}`;
  const filters: Filter[] = [];
  for (const [index, member] of filled(listOf(list, argument), argument).entries()) {
    if (kind === 'and' ? isLeftOut(member) : member === undefined) continue;
    filters.push(yield* memberFilter(definition, member, within(place, `${kind}.${index}`)));
  }
  return filters;
}

function* memberFilter(definition: CollectionDefinition, member: unknown, place: Place): Steps<Filter> {
  return filled(yield* documentFilter(definition, inputOf(member, place.argument), place), place.argument);
}

const within = (place: Place, member: string): Place => ({
  ...place,
  argument: `${place.argument}.${member}`,
  depth: place.depth + 1,
});

function* fieldsFilter(
  definition: CollectionDefinition,
  fields: Fields,
  input: TypedInput,
  place: Place,
): Steps<Filter[]> {
  const filters: Filter[] = [];
  for (const [name, member] of Object.entries(input)) {
    const argument = `${place.argument}.${name}`;
    const key = place.path.length === 0 ? documentKeyNamed(fields, name) : keyNamed(fields, name);
    const path = [...place.path, key];
    const ofField = fieldFilter(definition, fields, name, inputOf(member, argument), { ...place, argument, path });
    const parts = filled(yield* ofField, argument);
    if (place.path.length === 0)
      for (const part of parts) place.sight.translated?.(part, { [key === '_id' ? key : name]: member });
    filters.push(...parts);
  }
  return filters;
}

function* fieldFilter(
  definition: CollectionDefinition,
  fields: Fields,
  name: string,
  conditions: TypedInput,
  place: Place,
): Steps<Filter[]> {
  if (isIdPath(place.path)) return yield* idFilter(definition.name, conditions, place);
  const field = fieldAt(fields, keyNamed(fields, name));
  if (field?.kind === 'map') return yield* fieldsFilter(definition, field.fields, conditions, place);
  if (field?.kind === 'reference') return yield* referenceFilter(field, conditions, place);
  const reverse = definition.referencedBy?.find((other) => other.name === name);
  if (field === undefined && reverse !== undefined) return yield* reverseFilter(reverse, conditions, place);
  if (field === undefined && place.sight.refusesUndefined) throw undefinedField(place.argument, fields);
  if (field?.kind === 'mapOf') return memberComparisons(field.of, conditions, place);
  return comparisons(hasItems(field) ? field.of : field, conditions, {
    ...place,
    path: queriedPath(place.path, field),
  });
}

/** A misspelt field would match nothing, and so switch a resolver's check off. */
const undefinedField = (argument: string, fields: Fields): BadUserInputError =>
  new BadUserInputError(argument, `is not defined: use one of ${Object.keys(fields).join(', ')}`);

/** @param field the field, the items of a list or a set, or the reference whose id is compared */
const comparisons = (field: FieldDefinition | undefined, { mode, ...conditions }: TypedInput, place: Place): Filter[] =>
  Object.entries(conditions).map(([kind, operand]) => {
    const argument = `${place.argument}.${kind}`;
    place.budget.spend(1, argument);
    const filter = comparison(kind, place.path, operand, argument);
    if (filter.kind === 'exists') return { ...filter, path: comparedPath(filter.path, field) };
    if (mode === 'INSENSITIVE') return ignoringCase(filter);
    if (field?.kind === 'reference') return inAnySpelling(filter, field, hasInSight(place.sight));
    return requestedComparison(filter, field);
  });

const hasInSight =
  ({ reader }: Sight): HasDocument =>
  (collection, value) =>
    [...reader.matching(collection, { kind: 'eq', path: ['_id'], value })].some(({ length }) => length > 0);

/** Compares `_id` with `_id`s or global ids. */
function* idFilter(collection: string, conditions: TypedInput, place: Place): Steps<Filter[]> {
  const filters = comparisons(undefined, conditions, place);
  const values = Object.values(conditions)
    .flat()
    .filter(
      (operand): operand is string => typeof operand === 'string' && decodeGlobalId(operand)?.collection === collection,
    );
  if (values.length === 0) return filters;
  // One search finds the documents that have such a text as their `_id`.
  const taken = new Set<string>();
  for (const documents of place.sight.reader.matching(collection, { kind: 'in', path: idPath, values })) {
    for (const { id } of documents) taken.add(id);
    yield;
  }
  const named = (value: Value) =>
    typeof value === 'string' ? idNamedBy(collection, value, (_, id) => taken.has(id)) : value;
  return filters.map((filter) => {
    if (filter.kind === 'in') return { ...filter, values: filter.values.map(named) };
    return filter.kind === 'eq' || filter.kind === 'ne' ? { ...filter, value: named(filter.value) } : filter;
  });
}

/** What holds for the value at one key of a map with any keys. */
function memberComparisons(member: FieldDefinition, { key, ...conditions }: TypedInput, place: Place): Filter[] {
  const keys = parseKeypath(formatKeypath([String(key)]), `${place.argument}.key`);
  return comparisons(member, conditions, { ...place, path: [...place.path, ...keys] });
}

/** Compares the id. What `is` asks of the other document becomes a filter of the ids that the reference may have. */
function* referenceFilter(field: ReferenceDefinition, { is, ...ofId }: TypedInput, place: Place): Steps<Filter[]> {
  const { to } = field;
  const { path } = place;
  const stray = Object.keys(ofId).find((kind) => kind !== 'mode' && !testsByType.String.some((test) => test === kind));
  if (stray !== undefined)
    throw new BadUserInputError(`${place.argument}.${stray}`, 'is not a condition: compare the id, or use is');
  const filters: Filter[] = [];
  const { join } = place.sight;
  if (is !== undefined && join) filters.push(join(path, yield* sourceBehind(to, is, within(place, 'is'))));
  else if (is !== undefined) {
    const values = yield* matchesBehind(to, is, within(place, 'is'), ({ id }) => id);
    filters.push({ kind: 'in', path, values });
  }
  return [...filters, ...comparisons(field, ofId, place)];
}

/** What holds for the documents that refer to this one, as a filter of ids. */
function* reverseFilter({ collection, path }: ReverseReference, conditions: TypedInput, place: Place): Steps<Filter[]> {
  checkKinds(conditions, ['some', 'none'], place.argument);
  const read = fieldReader(path);
  const filters: Filter[] = [];
  for (const [kind, condition] of Object.entries(conditions)) {
    const ids = yield* matchesBehind(collection, condition, within(place, kind), (match) => idsIn(path, read(match)));
    const values = [...new Set(ids.flat())];
    const some: Filter = place.sight.join?.(['_id']) ?? { kind: 'in', path: ['_id'], values };
    filters.push(kind === 'none' ? { kind: 'not', filter: some } : some);
  }
  return filters;
}

/** GraphQL validates the filters of its arguments, but not those that a resolver writes. */
function checkKinds(conditions: TypedInput, kinds: readonly string[], argument: string): void {
  const stray = Object.keys(conditions).find((kind) => conditions[kind] !== undefined && !kinds.includes(kind));
  if (stray === undefined) return;
  throw new BadUserInputError(`${argument}.${stray}`, `is not a condition: use ${kinds.join(' or ')}`);
}

function* sourceBehind(collection: string, condition: unknown, place: Place): Steps<ReadFrom> {
  const { sight, argument } = place;
  const references = place.references + 1;
  if (references > queryLimits.referenceDepth)
    throw new BadUserInputError(argument, `a filter may follow ${queryLimits.referenceDepth} references in a row`);
  const definition = sight.definitions.get(collection);
  invariant(definition !== undefined, 'references lead to defined collections');
  const filter = yield* documentFilter(definition, inputOf(condition, argument), { ...place, path: [], references });
  return { collection, filter: onlyComplete(definition, filter) };
}

/**
 * The documents behind a reference for which a condition holds. An empty condition holds for all.
 * @param keep gives what the caller needs of each: the whole documents might not fit into memory
 */
function* matchesBehind<Kept>(
  collection: string,
  condition: unknown,
  place: Place,
  keep: (match: StoredDocument) => Kept,
): Steps<readonly Kept[]> {
  const { sight, argument } = place;
  const { filter } = yield* sourceBehind(collection, condition, place);
  sight.followed?.({ collection, filter });
  const found: Kept[] = [];
  for (const documents of sight.reader.matching(collection, filter)) {
    found.push(...documents.map(keep));
    if (found.length > queryLimits.pageSize) {
      const problem = `holds for more than ${queryLimits.pageSize} documents of ${collection}: add conditions`;
      throw new BadUserInputError(argument, problem);
    }
    yield;
  }
  return found;
}

type Exists = Extract<Filter, { readonly kind: 'exists' }>;

function comparison(kind: string, path: Path, operand: unknown, argument: string): Comparison | Exists {
  switch (kind) {
    case 'eq':
    case 'ne':
    case 'gt':
    case 'gte':
    case 'lt':
    case 'lte':
      return { kind, path, value: valueFromJson(operand, argument) };
    case 'contains':
      return { kind, path, value: valueFromJson(present(operand, argument), argument) };
    case 'in':
      return {
        kind,
        path,
        values: listOf(operand, argument).map((item, index) => valueFromJson(item, `${argument}.${index}`)),
      };
    case 'startsWith':
      if (typeof operand === 'string') return { kind, path, value: operand };
      break;
    case 'exists':
      if (typeof operand === 'boolean') return { kind, path, value: operand };
      break;
  }
  present(operand, argument);
  throw new BadUserInputError(argument, 'is not a condition');
}

const listOf = (value: unknown, argument: string): readonly unknown[] => {
  if (Array.isArray(value)) return value;
  present(value, argument);
  throw new BadUserInputError(argument, 'must be a list');
};

const inputOf = (value: unknown, argument: string): TypedInput => {
  if (isTypedInput(value)) return value;
  present(value, argument);
  throw new BadUserInputError(argument, 'must be a condition, such as { eq: … }');
};

/** @throws {BadUserInputError} */
export function typedOrder(
  { fields }: CollectionDefinition,
  inputs: readonly TypedInput[] | null | undefined,
  { refusesUndefined }: Pick<Sight, 'refusesUndefined'> = {},
): readonly OrderField[] {
  // GraphQL makes a list of a single value, but a resolver's own argument comes as it was written.
  if (inputs != null && !Array.isArray(inputs))
    throw new BadUserInputError('orderBy', "must be a list, such as [{ createdAt: 'DESC' }]");
  checkOrderLength(inputs?.length ?? 0);
  return (inputs ?? []).map((input, index) => {
    const order = orderField(fields, input, `orderBy.${index}`);
    const path = storedPath(order.path);
    if (refusesUndefined && !isIdPath(path) && fieldBelow({ kind: 'map', fields }, path) === undefined)
      throw undefinedField(`orderBy.${index}.${formatKeypath(path)}`, fields);
    return order;
  });
}

/** Each input has one member: a direction, or the order of a nested map. */
function orderField(fields: Fields, input: TypedInput, argument: string): OrderField {
  const path: string[] = [];
  let field: FieldDefinition | undefined = { kind: 'map', fields };
  let member: unknown = input;
  while (isTypedInput(member)) {
    const entry = Object.entries(member).find(([, order]) => order !== undefined);
    if (entry === undefined) break;
    const within: Fields = field?.kind === 'map' ? field.fields : {};
    const key = (path.length === 0 ? documentKeyNamed : keyNamed)(within, entry[0]);
    path.push(key);
    field = fieldAt(within, key);
    member = entry[1];
  }
  if (member !== 'ASC' && member !== 'DESC') throw new BadUserInputError(argument, 'must be ASC or DESC');
  return {
    path: comparedPath(path, field),
    direction: member,
    isMissingNull: true,
    ...(field?.kind === 'counter' && { isMissingZero: true }),
  };
}
