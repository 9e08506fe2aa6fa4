/** Finds the kind for a field that holds values: scalars, enums, embedded objects, and lists of these. */
import { inferLimits } from '../../../common/limits/commands.ts';
import { nestedType } from '../../../definitions/names.ts';
import { fieldNameIn, type Namespace } from './namespace.ts';
import type { PlannedCollection, PlannedField, PlannedFields, Report, ScalarKind, Shape } from './plan.ts';
import { fieldsOf, type Schema, type SchemaField, type SchemaType } from './schema.ts';

/** The scalars of GraphQL, AppSync, Hasura and the package graphql-scalars. */
const kindsOfScalars: readonly (readonly [RegExp, ScalarKind])[] = [
  [/^(?:ID|UUID|GUID|CUID|ObjectID)$/i, 'id'],
  // AppSync's URLs may have any scheme, which `url` would refuse.
  [/^(?:String|NonEmptyString|PhoneNumber|HTML|URI|(?:Local)?Time|AWS(?:Time|URL|Phone|IPAddress))$/i, 'string'],
  [/^(?:(?:Non)?(?:Positive|Negative)|Unsigned)?Int$/i, 'int'],
  // Clients get an `int64` as a string, and seconds since 1970 outgrow an `int`.
  [/^(?:(?:(?:Non)?(?:Positive|Negative))?Float|AWSTimestamp|SafeInt)$/i, 'float'],
  [/^(?:BigInt|Long|Int64)$/i, 'int64'],
  [/^(?:(?:Big)?Decimal|Numeric)$/i, 'decimal'],
  [/^Boolean$/, 'boolean'],
  [/^(?:(?:AWS|ISO8601|GraphQL)?DateTime(?:ISO)?|timestamptz|Instant|Date)$/i, 'dateTime'],
  [/^(?:AWS|Local|ISO8601)Date$/, 'date'],
  [/^(?:AWS)?Email(?:Address)?$/i, 'email'],
  [/^URL$/i, 'url'],
  [/^(?:AWS)?JSON(?:Object|B)?$/i, 'json'],
];

export interface Context {
  readonly schema: Schema;
  readonly collections: ReadonlyMap<SchemaType, PlannedCollection>;
  readonly names: Namespace;
  readonly report: Report;
}

/** Where a value is stored. */
interface Place {
  /** The name that the type of a map would get there. */
  readonly stem: string;
  /** The types around it, the collection's first. */
  readonly owners: readonly SchemaType[];
  readonly isInList: boolean;
  /** The fields that the collection's maps may still get: embedded types can multiply. */
  readonly room: { left: number };
}

export const placeIn = (owner: SchemaType, { type }: PlannedCollection): Place => ({
  stem: type,
  owners: [owner],
  isInList: false,
  room: { left: inferLimits.fields },
});

/** @param name of the field in the proposal @param above the place of the object that has the field */
export function shapeOf(field: SchemaField, name: string, above: Place, context: Context): Shape {
  if (field.lists > inferLimits.schemaDepth) return { kind: 'json' };
  const place = { ...above, stem: nestedType(above.stem, name), isInList: above.isInList || field.lists > 0 };
  let shape = itemOf(field, place, context);
  for (let lists = 0; lists < field.lists; lists += 1) shape = { kind: 'list', of: shape };
  return shape;
}

function itemOf(field: SchemaField, place: Place, context: Context): Shape {
  const type = context.schema.types.get(field.type);
  const subject = `${place.owners.at(-1)?.name}.${field.name}`;
  const hint = (text: string) => context.report.hints.add(field.node, `${subject} ${text}`);
  if (type === undefined || type.kind === 'scalar') return scalarOf(field.type, hint);
  if (type.kind === 'enum') {
    if (type.values.size === 0) return { kind: 'string' };
    return { kind: 'enumeration', name: context.names.enumeration(type.name), values: [...type.values] };
  }
  if (context.collections.has(type)) {
    context.report.resolvers.add(subject);
    hint(`stores ids of ${type.name}, because it is inside an embedded object.`);
    return { kind: 'id' };
  }
  if (fitsMap(type, place) && context.names.takeMap(place.stem)) return mapOf(type, place, context);
  hint(`is stored as json(), which checks nothing: a map cannot hold ${type.name} here.`);
  return { kind: 'json' };
}

function scalarOf(scalar: string, hint: (text: string) => void): Shape {
  const kind = kindsOfScalars.find(([pattern]) => pattern.test(scalar))?.[1];
  if (kind === undefined) hint(`is stored as json(), because ${scalar} is unknown: choose its kind.`);
  if (/^Date$/i.test(scalar)) hint('is stored as dateTime(). If it has no time, use date().');
  return { kind: kind ?? 'json' };
}

function fitsMap(type: SchemaType, { owners, room }: Place): boolean {
  if (type.kind !== 'object' || owners.includes(type)) return false;
  if (owners.length > inferLimits.schemaDepth || type.fields.size > room.left) return false;
  return fieldsOf(type).some(({ parameters }) => parameters.length === 0);
}

function mapOf(type: SchemaType, above: Place, context: Context): Shape {
  const place = { ...above, owners: [...above.owners, type] };
  const fields: PlannedFields = new Map();
  place.room.left -= type.fields.size;
  for (const field of fieldsOf(type)) {
    const name = fieldNameIn(type, field.name, false);
    if (field.parameters.length > 0 || name !== field.name) context.report.resolvers.add(`${type.name}.${field.name}`);
    if (field.parameters.length > 0) continue;
    const shape = shapeOf(field, name, place, context);
    fields.set(name, { shape, required: field.isNonNull && !place.isInList });
  }
  return { kind: 'map', fields };
}

export const timestamp = (kind: 'creation' | 'write'): PlannedField => ({
  shape: { kind: 'dateTime' },
  setBy: { kind },
});
