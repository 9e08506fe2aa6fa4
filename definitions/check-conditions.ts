/** Checks the filters of rules against the fields of their collection. */

import { closest, distance } from 'fastest-levenshtein';
import { BadUserInputError, DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { queryLimits } from '../common/limits/queries.ts';
import { membersPath, withoutMembers } from '../replica/query/members.ts';
import { valueFromJson } from '../replica/values/json.ts';
import { claimAs, parseClaimPath } from './claims.ts';
import { testsByType, testsOf } from './comparisons.ts';
import type { FieldDefinition, FieldDefinitions, ReverseReference } from './definitions.ts';
import { queriedPath } from './field-comparison.ts';
import { readAs } from './kinds.ts';
import { keyNamed } from './names.ts';
import { ClaimReference, type Comparison, type Condition, type RulePath } from './rules.ts';
import { definedFields, fieldAt, hasItems, kindName, referenceIn } from './values.ts';

type Test = Comparison['kind'];

const testsOfPaths: readonly Test[] = ['eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'in', 'exists', 'contains'];

const idField: FieldDefinition = { kind: 'id' };

export type Members = Readonly<Record<string, unknown>>;

export const isClaim = (value: unknown): value is { readonly $claim: unknown } => isRecord(value) && '$claim' in value;

export function similarName(name: string, names: readonly string[]): string | undefined {
  const nearest = names.length === 0 ? undefined : closest(name, names);
  return nearest !== undefined && distance(name, nearest) <= 1 + name.length / 4 ? nearest : undefined;
}

/** The similar name, or all names if none is similar. */
export function suggestion(name: string, names: readonly string[]): string {
  const similar = similarName(name, names);
  return similar === undefined ? `choose from ${names.join(', ')}` : `did you mean ${similar}?`;
}

/** The fields that a condition may name. */
export interface Scope {
  /** Undefined for collections without a definition, whose documents only `path` can test. */
  readonly fields: FieldDefinitions | undefined;
  /** Those of the collections to which references lead, by name. */
  readonly others: ReadonlyMap<string, FieldDefinitions>;
}

/** @throws {DefinitionError} names the field */
export function checkCondition(source: unknown, scope: Scope, depth = 1): Condition {
  const { fields } = scope;
  if (depth > queryLimits.filterDepth)
    throw new DefinitionError(`a filter may be at most ${queryLimits.filterDepth} levels deep`);
  if (!isRecord(source) || isClaim(source)) {
    throw new DefinitionError('a filter must be an object, such as { owner: { eq: claim("sub") } }');
  }
  if ('$path' in source) return pathTest(source, fields);
  const conditions = Object.entries(source).flatMap(([name, member]): readonly Condition[] => {
    if (name === 'not') return [{ kind: 'not', condition: checkCondition(member, scope, depth + 1) }];
    if (name === 'and' || name === 'or') {
      if (!Array.isArray(member) || member.length === 0) throw new DefinitionError(`${name} needs a list of filters`);
      return [{ kind: name, conditions: member.map((each) => checkCondition(each, scope, depth + 1)) }];
    }
    if (name === '_id') return comparisons(member, [name], idField, testsByType.ID);
    if (fields === undefined) {
      throw new DefinitionError(`the collection has no definition: write path('${name}') in place of { ${name}: … }`);
    }
    return fieldConditions(scope, fields, name, member, []);
  });
  return allOf(conditions, 'the filter');
}

function fieldConditions(
  scope: Scope,
  fields: FieldDefinitions,
  name: string,
  source: unknown,
  above: readonly string[],
): Condition[] {
  const reverses = reverseFields(scope, fields);
  const reverse = reverses.find((one) => one.name === name);
  if (reverse !== undefined) return reverseConditions(scope, reverse, source);
  const key = keyNamed(fields, name);
  const path = [...above, key];
  const field = definedField(fields, key, path, reverses);
  if (field.kind === 'reference') return referenceConditions(scope, field.to, source, path);
  if (field.kind === 'map') {
    if (!isRecord(source)) throw new DefinitionError(`${path.join('.')} needs the conditions of its fields`);
    const within = Object.entries(source).flatMap(([inner, member]) =>
      fieldConditions(scope, field.fields, inner, member, path),
    );
    return [allOf(within, path.join('.'))];
  }
  const tests = testsOf(field);
  if (tests === undefined) {
    const keys = path.map((key) => `'${key}'`).join(', ');
    throw new DefinitionError(`${path.join('.')} is ${kindName(field)} and has no typed filter: write path(${keys})`);
  }
  return comparisons(source, path, field, tests);
}

const reverseFields = ({ others }: Scope, fields: FieldDefinitions): readonly ReverseReference[] =>
  [...others].flatMap(([collection, other]) =>
    definedFields({ fields: other }).flatMap(({ path, field }) => {
      const reference = referenceIn(field);
      return reference?.reverse !== undefined && others.get(reference.to) === fields
        ? { name: reference.reverse, collection, path: queriedPath(path, field) }
        : [];
    }),
  );

/** `{ some: … }` and `{ none: … }` of a reverse field. As in a filter, an empty condition holds for all documents. */
function reverseConditions(scope: Scope, { name, collection, path }: ReverseReference, source: unknown): Condition[] {
  const remedy = `{ ${name}: { some: … } } or { ${name}: { none: … } }`;
  if (!isRecord(source) || isClaim(source) || Object.keys(source).length === 0)
    throw new DefinitionError(`${name} lists the documents that refer to this one: write ${remedy}`);
  return Object.entries(source).map(([test, member]) => {
    if (test !== 'some' && test !== 'none') throw new DefinitionError(`${name}.${test} is no test: write ${remedy}`);
    const condition: Condition =
      isRecord(member) && Object.keys(member).length === 0
        ? { kind: 'and', conditions: [] }
        : checkCondition(member, { ...scope, fields: scope.others.get(collection) });
    const some: Condition = { kind: 'some', name, reference: path, collection, condition };
    return test === 'some' ? some : { kind: 'not', condition: some };
  });
}

/** The comparisons of a reference's id, and `{ is: … }`. */
function referenceConditions(scope: Scope, to: string, source: unknown, path: readonly string[]): Condition[] {
  const place = path.join('.');
  if (!isRecord(source) || isClaim(source)) {
    throw new DefinitionError(`${place} needs a condition, such as { ${place}: { eq: … } } or { ${place}: { is: … } }`);
  }
  const { is, ...tests } = source;
  const stray = Object.keys(tests).find((test) => !testsByType.ID.some((known) => known === test));
  if (stray !== undefined) {
    const remedy = `write { ${place}: { is: … } } to test the other document, or { ${place}Id: { eq: … } } to test its id`;
    throw new DefinitionError(`${place}.${stray}: a reference has only is, ${testsByType.ID.join(', ')}: ${remedy}`);
  }
  const conditions = Object.keys(tests).length === 0 ? [] : comparisons(tests, path, idField, testsByType.ID);
  if (is !== undefined) {
    const condition = checkCondition(is, { ...scope, fields: scope.others.get(to) });
    conditions.push({ kind: 'is', path, collection: to, condition });
  }
  return [allOf(conditions, place)];
}

function definedField(
  fields: FieldDefinitions,
  name: string,
  path: readonly string[],
  reverses: readonly ReverseReference[] = [],
): FieldDefinition {
  const field = fieldAt(fields, name);
  if (field !== undefined) return field;
  const names = [...Object.keys(fields), ...reverses.map((reverse) => reverse.name)];
  throw new DefinitionError(`the field ${path.join('.')} is not defined: ${suggestion(name, names)}`);
}

function allOf(conditions: readonly Condition[], place: string): Condition {
  const [only, ...others] = conditions;
  if (only === undefined) throw new DefinitionError(`${place} is empty: write true if you mean all documents`);
  return others.length === 0 ? only : { kind: 'and', conditions };
}

function comparisons(
  source: unknown,
  path: RulePath,
  field: FieldDefinition | undefined,
  tests: readonly Test[],
): Condition[] {
  const name = nameOf(path);
  if (!isRecord(source) || isClaim(source)) {
    throw new DefinitionError(`${name} needs a comparison, such as { ${name}: { ${tests[0]}: … } }`);
  }
  const made = Object.entries(source).map(([test, operand]): Condition => {
    const kind = tests.find((known) => known === test);
    if (kind !== undefined) return comparison(kind, path, field, operand);
    if (field?.kind === 'setOf' && ['is', 'some', 'none'].includes(test)) {
      const remedy = `test its members with { ${name}: { contains: … } }`;
      throw new DefinitionError(`${name}.${test}: a rule does not follow a set: ${remedy}`);
    }
    if (test === 'is') throw new DefinitionError(`${name}.is: a rule follows only a field that is a reference`);
    if (test === 'some' || test === 'none') {
      const remedy = "name one in the other collection's reference(…, { reverse: … })";
      throw new DefinitionError(`${name}.${test}: only a reverse field has some and none: ${remedy}`);
    }
    throw new DefinitionError(`${name}.${test} is not a comparison: ${suggestion(test, tests)}`);
  });
  return [allOf(made, name)];
}

function comparison(kind: Test, path: RulePath, field: FieldDefinition | undefined, source: unknown): Comparison {
  const place = `${nameOf(path)}.${kind}`;
  if (kind === 'exists' && typeof source !== 'boolean') throw new DefinitionError(`${place} must be true or false`);
  if (field?.kind === 'setOf' && kind !== 'contains' && kind !== 'exists')
    throw new DefinitionError(`${place}: a set has only contains and exists`);
  // The order of a collated text depends on the version of ICU, which must not decide who has access.
  if (field?.kind === 'string' && field.collation !== undefined && ['gt', 'gte', 'lt', 'lte'].includes(kind))
    throw new DefinitionError(`${place}: replicas may order a collated text differently: use eq, in or startsWith`);
  if (kind === 'in' && !Array.isArray(source) && !isClaim(source)) {
    throw new DefinitionError(`${place} needs a list, or a claim that is one`);
  }
  const expected = kind === 'contains' && hasItems(field) ? field.of : field;
  const read = (one: unknown, as: FieldDefinition | undefined) => singleOperand(one, as, place, equalities.has(kind));
  // The items of `in` are values of the field. Another list with claims is read as a whole, once these are known.
  const operand =
    Array.isArray(source) && (kind === 'in' || source.some(isClaim))
      ? source.map((item) => read(item, kind === 'in' ? expected : undefined))
      : read(source, kind === 'exists' ? undefined : expected);
  const tested = field?.kind === 'setOf' ? membersPath(path) : path;
  return { kind, path: tested, operand, fieldKind: expected?.kind, readClaim: (claim) => claimAs(expected, claim) };
}

/** The comparisons that take null. */
const equalities: ReadonlySet<Test> = new Set(['eq', 'ne', 'in']);

/** A claim, or a value in the form in which the field stores it. @throws {DefinitionError} */
function singleOperand(source: unknown, field: FieldDefinition | undefined, place: string, mayBeNull: boolean) {
  if (source === null && !mayBeNull) throw new DefinitionError(`${place} cannot be null`);
  return asDefinition(() => {
    if (isClaim(source)) return claimOf(source);
    const value = valueFromJson(source, place);
    const read = field === undefined ? { value } : readAs(field, value);
    if ('value' in read) return read.value;
    throw new DefinitionError(`${[place, ...read.at].join('.')}: ${read.problem}`);
  });
}

/** Turns an error about an argument into one about a definition. */
export function asDefinition<Result>(check: () => Result): Result {
  try {
    return check();
  } catch (cause) {
    if (cause instanceof BadUserInputError) throw new DefinitionError(cause.message, { cause });
    throw cause;
  }
}

export function claimOf({ $claim }: { readonly $claim: unknown }): ClaimReference {
  if (typeof $claim !== 'string') throw new DefinitionError("claim needs the name of a claim, such as claim('sub')");
  return new ClaimReference(parseClaimPath($claim));
}

/** A test made by `path`. */
function pathTest({ $path, ...tests }: Members, fields: FieldDefinitions | undefined): Condition {
  const given = checkRulePath($path);
  if (Object.values(tests).some((member) => typeof member === 'function')) {
    throw new DefinitionError(`path(${nameOf(given)}) needs a test, such as .eq(true)`);
  }
  const isId = given.length === 1 && given[0] === '_id';
  const { path, field } = isId ? { path: given, field: idField } : storedPlace(given, fields);
  return allOf(comparisons(tests, path, field, isId ? testsByType.ID : testsOfPaths), nameOf(path));
}

/** @throws {DefinitionError} */
export function checkRulePath(source: unknown): RulePath {
  if (!Array.isArray(source) || source.length === 0) throw new DefinitionError('path needs at least one key');
  return source.map((key) => {
    if (isClaim(key)) return claimOf(key);
    if (typeof key === 'string' && key !== '__proto__') return key;
    throw new DefinitionError(`path(${source.map(String).join(', ')}) must have texts and claims as its keys`);
  });
}

/** A keypath with the keys under which documents store its fields, and the field there. */
interface StoredPlace {
  readonly path: RulePath;
  /** Undefined within a field that holds any JSON, and if the collection has no definition. */
  readonly field: FieldDefinition | undefined;
}

/** @throws {DefinitionError} nothing is defined there */
export function storedPlace(path: RulePath, fields: FieldDefinitions | undefined): StoredPlace {
  if (fields === undefined) return { path, field: undefined };
  const stored = [...path];
  let field: FieldDefinition = { kind: 'map', fields };
  for (const [depth, key] of path.entries()) {
    if (field.kind === 'json') return { path: stored, field: undefined };
    const above = nameOf(path.slice(0, depth));
    if (field.kind === 'map') {
      if (key instanceof ClaimReference) {
        throw new DefinitionError(`${above || 'the document'} has named fields, among which no claim can choose`);
      }
      const storedAs = keyNamed(field.fields, key);
      stored[depth] = storedAs;
      field = definedField(field.fields, storedAs, path.slice(0, depth + 1).map(String));
    } else if (field.kind === 'mapOf') field = field.of;
    else if (field.kind === 'setOf') throw new DefinitionError(`${above} is a set: test its members with contains`);
    else throw new DefinitionError(`${above} is ${kindName(field)}, which has no members`);
  }
  return { path: stored, field };
}

export const nameOf = (path: RulePath): string =>
  withoutMembers(path)
    .map((key) => (key instanceof ClaimReference ? `claim('${key.path.join('.')}')` : key))
    .join('.');

/** Turns what a check throws into a fault, so that the other checks still run and one start lists all faults. */
export function reported(subject: string, fault: (problem: string) => void, check: () => void): void {
  try {
    check();
  } catch (error) {
    if (!(error instanceof DefinitionError)) throw error;
    fault(`${subject}: ${error.message}`);
  }
}
