/** The comparisons that filters and rules have for each kind of field. */
import type { FieldDefinition } from './definitions.ts';
import type { Comparison } from './rules.ts';

type Test = Comparison['kind'];

const equality = ['eq', 'ne', 'in', 'exists'] as const;
const ordered = ['eq', 'ne', 'gt', 'gte', 'lt', 'lte', 'in', 'exists'] as const;

/** The comparisons in the filter of each GraphQL type, which has the name of the type: `StringFilter`. */
export const testsByType = {
  String: [...ordered, 'startsWith', 'contains'],
  Int: ordered,
  Int64: ordered,
  UInt64: ordered,
  Float: ordered,
  Decimal: ordered,
  Boolean: ['eq', 'ne', 'exists'],
  ID: equality,
  Date: ordered,
  DateTime: ordered,
} as const satisfies Readonly<Record<string, readonly Test[]>>;

export type ComparedType = keyof typeof testsByType;

/** The GraphQL type of the values of each kind of field that can be compared; enumerations have types of their own. */
export const typesByKind = {
  string: 'String',
  id: 'ID',
  int: 'Int',
  int64: 'Int64',
  uint64: 'UInt64',
  float: 'Float',
  decimal: 'Decimal',
  counter: 'Float',
  boolean: 'Boolean',
  date: 'Date',
  dateTime: 'DateTime',
} as const satisfies Partial<Record<FieldDefinition['kind'], ComparedType>>;

export const isComparedKind = (kind: FieldDefinition['kind']): kind is keyof typeof typesByKind =>
  Object.hasOwn(typesByKind, kind);

export const testsOfEnumerations: readonly Test[] = equality;
const testsOfLists: readonly Test[] = ['contains', 'exists'];

/** Undefined if the field has no typed filter. */
export function testsOf(field: FieldDefinition): readonly Test[] | undefined {
  if (field.kind === 'enumeration') return testsOfEnumerations;
  if (field.kind === 'setOf') return testsOfLists;
  if (field.kind === 'list')
    return field.of.kind === 'list' || testsOf(field.of) === undefined ? undefined : testsOfLists;
  return isComparedKind(field.kind) ? testsByType[typesByKind[field.kind]] : undefined;
}
