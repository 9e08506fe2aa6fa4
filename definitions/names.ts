/** The GraphQL names that are generated from a collection's definition. */

import { isWellFormed } from '../replica/values/value.ts';
import type { CollectionDefinition, EnumerationDefinition, FieldDefinition, FieldDefinitions } from './definitions.ts';
import { hasItems, referenceIn } from './values.ts';

export const capitalised = (name: string): string => name.charAt(0).toUpperCase() + name.slice(1);

/** `BuiltInOrder` for `Order`, `builtInChanges` for `changes`. */
export function otherName(prefix: 'builtIn' | 'derived', name: string): string {
  return `${name === capitalised(name) ? capitalised(prefix) : prefix}${capitalised(name)}`;
}

/** `person` for `Person`: the field that reads one document. */
export const singularField = (type: string): string => type.charAt(0).toLowerCase() + type.slice(1);

/**
 * The singular field is also an argument of the upsert, next to `strategy`, and a field of the live document, next to
 * these.
 */
export const reservedSingulars = new Set(['strategy', 'initial', 'merged', 'token']);

/** `and`, `or`, `not` are members of filters; the enum of field names cannot contain `true`, `false`, `null`. */
export const reservedFields = new Set(['_id', 'id', 'document', 'and', 'or', 'not', 'true', 'false', 'null']);

/** `LivePeople`: the type of a subscription to the collection. */
export const liveCollectionType = ({ plural }: Pick<CollectionDefinition, 'plural'>): string =>
  `Live${capitalised(plural)}`;

/** `projectId`: the field that shows the id of the reference `project`. */
export const idField = (reference: string): string => `${reference}Id`;

/** `watchersIds`: the field that shows the ids of the set of references `watchers`. */
export const idsField = (set: string): string => `${set}Ids`;

/** `roomId` for the reference `room`, `watchersIds` for the set of references `watchers`, and never for others. */
export type IdName<Name, Field> = Field extends { readonly kind: 'reference' }
  ? `${Name & string}Id`
  : Field extends { readonly kind: 'setOf'; readonly of: { readonly kind: 'reference' } }
    ? `${Name & string}Ids`
    : never;

/** A name of a field in the API, and what clients should use instead. */
interface ShownName {
  readonly name: string;
  readonly deprecated: string | undefined;
}

/** What the deprecation of a former name says: the present name, and whether documents store the former one. */
export function renameIn(deprecated = ''): { readonly to: string; readonly isStored: boolean } | undefined {
  const [, again, to] = /^Renamed( again)?: use (\w+)\.$/.exec(deprecated) ?? [];
  return to === undefined ? undefined : { to, isStored: again === undefined };
}

/** The names of a field in the API. A renamed one also has its former names, so clients need not change at once. */
export const shownNames = (
  key: string,
  { renamed, interimNames = [], hidesKey, deprecated }: FieldDefinition,
): readonly ShownName[] =>
  renamed === undefined
    ? [{ name: key, deprecated }]
    : [
        { name: renamed, deprecated },
        ...interimNames.map((name) => ({ name, deprecated: `Renamed again: use ${renamed}.` })),
        ...(hidesKey ? [] : [{ name: key, deprecated: `Renamed: use ${renamed}.` }]),
      ];

type Named = Pick<FieldDefinition, 'renamed' | 'interimNames' | 'hidesKey'>;

/** The first name that a field had in the API. The types of a map are called after it, so no rename changes them. */
export const firstName = (key: string, { renamed = key, interimNames = [], hidesKey }: Named): string =>
  hidesKey ? (interimNames[0] ?? renamed) : key;

/** Whether a field can be stored under a key. Those that begin with NUL stand for computed keypaths. */
export const isFieldKey = (key: string): boolean => key !== '__proto__' && !key.startsWith('\0') && isWellFormed(key);

/** The names of a field other than its key, the present one first. */
export const laterNames = ({ renamed, interimNames = [] }: Named): readonly string[] =>
  renamed === undefined ? [] : [renamed, ...interimNames];

/** The key under which documents store the field that the API shows by a name; the name itself if there is none. */
export const storedKey = (fields: Readonly<Record<string, Named>>, name: string): string =>
  Object.hasOwn(fields, name)
    ? name
    : (Object.keys(fields).find((key) => fields[key]?.renamed === name || fields[key]?.interimNames?.includes(name)) ??
      name);

/** The key of the reference whose id a field shows; undefined if there is none. */
export const referenceShownBy = (fields: FieldDefinitions, name: string): string | undefined =>
  Object.keys(fields).find((key) => {
    const field = fields[key];
    return field?.kind === 'reference' && shownNames(key, field).some((shown) => idField(shown.name) === name);
  });

/** The second name of a reference, or of a set of references, that the API shows by a name. Others have none. */
export const idNameOf = (name: string, field: FieldDefinition): string | undefined =>
  referenceIn(field) && (hasItems(field) ? idsField : idField)(name);

/** All second names of a field, the present one first. */
export const idNames = (key: string, field: FieldDefinition): readonly string[] =>
  shownNames(key, field).flatMap(({ name }) => idNameOf(name, field) ?? []);

/** Like `storedKey`, but `roomId` names the reference `room` too. */
export function keyNamed(fields: FieldDefinitions, name: string): string {
  const key = storedKey(fields, name);
  if (Object.hasOwn(fields, key)) return key;
  return Object.entries(fields).find(([other, field]) => idNames(other, field).includes(name))?.[0] ?? name;
}

/** Like `keyNamed`, among the fields of a whole document, whose `id` is its `_id`. */
export const documentKeyNamed = (fields: FieldDefinitions, name: string): string =>
  name === 'id' && !Object.hasOwn(fields, name) ? '_id' : keyNamed(fields, name);

export type Root = 'query' | 'mutation' | 'subscription';

/**
 * The names that are derived from a collection's own, and yield to those of other definitions: a release may add to
 * them.
 * @param free returns the name to be used; it gets the root types of a root field
 */
export function derivedNames(
  { type, plural }: Pick<CollectionDefinition, 'plural' | 'type'>,
  free: (name: string, ...roots: readonly Root[]) => string,
) {
  const many = capitalised(plural);
  return {
    conflict: free(`${type}Conflict`),
    referenceFilter: free(`${type}ReferenceFilter`),
    referencesFilter: free(`${type}ReferencesFilter`),
    manyPayload: free(`${many}Payload`),
    create: free(`create${type}`, 'mutation'),
    createInput: free(`${type}CreateInput`),
    upsertMany: free(`upsert${many}`, 'mutation'),
    updateMany: free(`update${many}`, 'mutation'),
    removeMany: free(`remove${many}`, 'mutation'),
    aggregateField: free(`${plural}Aggregate`, 'query', 'subscription'),
    aggregate: free(`${many}Aggregate`),
    liveAggregate: free(`Live${many}Aggregate`),
    group: free(`${many}AggregateGroup`),
    groupKey: free(`${many}AggregateKey`),
    groupField: free(`${type}GroupField`),
  } as const;
}

export type DerivedNames = ReturnType<typeof derivedNames>;

/** `PersonAddress`: the type of a map in `Person`. */
export const nestedType = (type: string, field: string): string => `${type}${capitalised(field)}`;

/**
 * Each of a collection's own type names, with the field that it comes from (`address.city`; empty for the collection
 * itself).
 */
export function* typeNames(
  definition: Pick<CollectionDefinition, 'type' | 'plural' | 'fields'>,
): Generator<readonly [string, string]> {
  const { type, fields } = definition;
  for (const suffix of ['', 'Edge', 'Connection', 'Filter', 'Order', 'Input', 'Increment', 'Field', 'Payload']) {
    yield [`${type}${suffix}`, ''];
  }
  for (const suffix of ['', 'Insertion', 'Update']) yield [`Live${type}${suffix}`, ''];
  yield [liveCollectionType(definition), ''];
  yield* nestedTypeNames(type, fields, []);
}

function* nestedTypeNames(
  type: string,
  fields: FieldDefinitions,
  path: readonly string[],
): Generator<readonly [string, string]> {
  for (const [name, field] of Object.entries(fields)) {
    const nested = innermost(field);
    if (nested.kind !== 'map') continue;
    const nestedName = nestedType(type, firstName(name, field));
    const nestedPath = [...path, name];
    const suffixes = field.kind === 'map' ? ['', 'Input', 'Filter', 'Order', 'Increment'] : ['', 'Input'];
    for (const suffix of suffixes) yield [`${nestedName}${suffix}`, nestedPath.join('.')];
    yield* nestedTypeNames(nestedName, nested.fields, nestedPath);
  }
}

/** Each field, or item of a list, that is an enumeration. Within a mapOf it has no GraphQL type. */
export function* enumerationsIn(
  fields: FieldDefinitions,
  above: readonly string[] = [],
): Generator<readonly [EnumerationDefinition, string]> {
  for (const [name, field] of Object.entries(fields)) {
    const path = [...above, name];
    const item = innermost(field);
    if (item.kind === 'enumeration') yield [item, path.join('.')];
    if (item.kind === 'map') yield* enumerationsIn(item.fields, path);
  }
}

/** The field, or the items of a list or a set. */
const innermost = (field: FieldDefinition): FieldDefinition => (hasItems(field) ? innermost(field.of) : field);

/** The types that an enumeration adds to the schema. */
export const enumerationTypes = ({ name }: Pick<EnumerationDefinition, 'name'>): readonly string[] => [
  name,
  filterType(name),
  listFilterType(name),
  mapFilterType(name),
];

/** A collection's own root fields, each with the root types that have it. */
export const rootFields = ({
  plural,
  type,
}: Pick<CollectionDefinition, 'plural' | 'type'>): readonly (readonly [string, ...Root[]])[] => [
  [plural, 'query', 'subscription'],
  [singularField(type), 'query', 'subscription'],
  [`upsert${type}`, 'mutation'],
  [`update${type}`, 'mutation'],
  [`remove${type}`, 'mutation'],
];

/** `StringFilter`, `IdFilter`: the filter of fields of a GraphQL type. */
export function filterType(type: string): string {
  return `${type === 'ID' ? 'Id' : type}Filter`;
}

export function listFilterType(type: string): string {
  return filterType(type).replace(/Filter$/, 'ListFilter');
}

/** `StringMapFilter`: the filter of a map with any keys, and values of this type. */
export function mapFilterType(type: string): string {
  return filterType(type).replace(/Filter$/, 'MapFilter');
}

/** The types of GraphQL itself, which no definition can take. */
export const specifiedTypes: readonly string[] = ['String', 'Int', 'Float', 'Boolean', 'ID'];
