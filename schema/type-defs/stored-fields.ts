/** Finds what a field without a resolver shows, in an SDL's type that has the name of a collection's type. */
import {
  type GraphQLField,
  type GraphQLOutputType,
  type GraphQLSchema,
  getNamedType,
  getNullableType,
  isAbstractType,
  isEnumType,
  isLeafType,
  isListType,
  isScalarType,
  isSpecifiedScalarType,
} from 'graphql';
import { invariant } from '../../common/invariant.ts';
import { similarName } from '../../definitions/check-conditions.ts';
import type { CollectionDefinition, Definitions, FieldDefinition, ValueSource } from '../../definitions/definitions.ts';
import { idField, idsField, shownNames } from '../../definitions/names.ts';
import type { Rule } from '../../definitions/rules.ts';
import { hasItems, referenceIn } from '../../definitions/values.ts';
import { storedPath } from '../../replica/query/filters/fields.ts';
import type { Relation } from '../../resolvers/manifest.ts';
import { isBorrowed } from '../own-schema.ts';

export type StoredField =
  | { readonly kind: 'property'; readonly property: string }
  | { readonly kind: 'relation'; readonly relation: Relation }
  | { readonly kind: 'fault'; readonly problem: string };

interface Scope {
  readonly sdl: GraphQLSchema;
  readonly definitions: Definitions;
  readonly definition: CollectionDefinition;
}

type Field = GraphQLField<unknown, unknown>;

const fault = (problem: string): StoredField => ({ kind: 'fault', problem });

export function storedField(field: Field, scope: Scope): StoredField {
  const found = lookUp(field, scope);
  if (found.kind === 'fault' || field.args.length === 0) return found;
  return fault('has arguments, which a stored value would ignore: give it a resolver');
}

function lookUp(field: Field, scope: Scope): StoredField {
  const { name: collection, fields, referencedBy = [] } = scope.definition;
  if (field.name === 'id') return idOf(field);
  for (const [key, stored] of Object.entries(fields)) {
    const property = stored.renamed ?? key;
    const names = shownNames(key, stored).map(({ name }) => name);
    if (names.includes(field.name)) return shownValueOf(field, property, stored, scope);
    const ids = referenceIn(stored) ? names.map(stored.kind === 'setOf' ? idsField : idField) : [];
    if (ids.includes(field.name)) return shownValueOf(field, property, stored, scope);
  }
  const reverse = referencedBy.find(({ name }) => name === field.name);
  if (reverse) return reverseOf(field, reverse.collection, storedPath(reverse.path), scope);
  const names = Object.entries(fields).map(([key, { renamed }]) => renamed ?? key);
  const similar = similarName(field.name, names);
  const guess = similar === undefined ? '' : ` (it has ${similar})`;
  return fault(`has no resolver and no stored value: add it to resolvers, or to the collection ${collection}${guess}`);
}

function idOf({ type }: Field): StoredField {
  if (!['Int', 'Float'].includes(getNamedType(type).name)) return { kind: 'property', property: '_id' };
  const remedy =
    'store number: sequence({ reserve: 20, read: anyone }), and add the resolver id: ({ number }) => number';
  return fault(`is a number, and would show _id, which is a text: ${remedy}`);
}

const isList = (type: GraphQLOutputType): boolean => isListType(getNullableType(type));

const mismatch = ({ type }: Field, stored: string): StoredField =>
  fault(`is ${type}, but its stored value is ${stored}: give it a resolver, or change the collection`);

function shownValueOf(field: Field, property: string, stored: FieldDefinition, scope: Scope): StoredField {
  const target = referenceIn(stored)?.to;
  if (target === undefined || isLeafType(getNamedType(field.type)))
    return fits(field.type, stored) ? { kind: 'property', property } : mismatch(field, kindOf(stored));
  if (!canShow(field, target, scope) || isList(field.type) !== hasItems(stored))
    return mismatch(field, `${kindOf(stored)} to ${target}`);
  return { kind: 'relation', relation: { kind: 'reference', collection: target, field: property } };
}

function reverseOf(field: Field, collection: string, path: readonly string[], scope: Scope): StoredField {
  const [key = '', ...below] = path;
  const target = scope.definitions.get(collection);
  const stored = target?.fields[key];
  invariant(target !== undefined && stored !== undefined, 'a reference stands in a defined collection');
  if (below.length > 0) return fault('is the reverse of a reference inside a map: give it a resolver');
  if (!canShow(field, collection, scope)) return mismatch(field, `a list of ${collection}`);
  const name = stored.renamed ?? key;
  const filter = hasItems(stored)
    ? ({ field: name, test: 'contains' } as const)
    : ({ field: idField(name), test: 'eq' } as const);
  const order = creationOrder(target);
  return { kind: 'relation', relation: { kind: 'reverse', collection, ...filter, isList: isList(field.type), order } };
}

/**
 * Apps expect rows in the order of their creation, which random ids do not give. The rows of one mutation have the same
 * time, so a sequence breaks ties. A user may not sort by a field that a rule hides.
 */
function creationOrder({ fields, fieldRules = [] }: CollectionDefinition): readonly string[] {
  const admitsAll = ({ grantee, where }: Rule) => grantee.to === 'anyone' && where === undefined;
  const hidden = fieldRules.filter(({ read }) => read && !read.some(admitsAll)).map(({ path }) => path[0]);
  const readable = Object.entries(fields).filter(([key]) => !hidden.includes(key));
  return (['now', 'sequence'] as const).flatMap((source) => {
    const [key, field] = readable.find(([, one]) => sourceAtCreation(one) === source) ?? [];
    return field?.renamed ?? key ?? [];
  });
}

function sourceAtCreation(field: FieldDefinition): ValueSource['kind'] | undefined {
  const serverValue = 'serverValue' in field ? field.serverValue : undefined;
  return serverValue?.on === 'create' ? serverValue.source.kind : undefined;
}

/** An abstract type may show any documents, as its `__resolveType` chooses their type. */
function canShow(field: Field, collection: string, { definitions }: Scope): boolean {
  const named = getNamedType(field.type);
  return isAbstractType(named) || named.name === definitions.get(collection)?.type;
}

function kindOf(stored: FieldDefinition): string {
  if (stored.kind === 'enumeration') return `one of ${stored.values.join(', ')}`;
  return hasItems(stored) ? `${stored.kind}(${kindOf(stored.of)})` : stored.kind;
}

const numberKinds: readonly string[] = ['int', 'float', 'counter', 'int64', 'uint64', 'decimal'];

/** Whether GraphQL can serialize the stored values as this type. A custom scalar or a JSON value fits anything. */
function fits(type: GraphQLOutputType, stored: FieldDefinition): boolean {
  const nullable = getNullableType(type);
  if (stored.kind === 'json' || (isScalarType(nullable) && !isSpecifiedScalarType(nullable))) return true;
  if (isListType(nullable)) return hasItems(stored) && fits(nullable.ofType, stored.of);
  if (hasItems(stored)) return false;

  if (stored.kind === 'attachment' && isBorrowed(nullable) && !isLeafType(nullable)) return true;
  if (stored.kind === 'map' || stored.kind === 'mapOf') return !isLeafType(nullable);
  if (isEnumType(nullable)) {
    const values = nullable.getValues().map(({ value }) => value);
    return stored.kind !== 'enumeration' || stored.values.every((value) => values.includes(value));
  }
  if (!isLeafType(nullable)) return false;
  if (nullable.name === 'Boolean') return stored.kind === 'boolean';
  return ['Int', 'Float'].includes(nullable.name) ? numberKinds.includes(stored.kind) : true;
}
