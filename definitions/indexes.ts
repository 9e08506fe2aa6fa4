/** The indexes that definitions declare, and those that unique keys, references and rules need. */

import { isDeepStrictEqual } from 'node:util';
import { DefinitionError } from '../common/errors.ts';
import { indexLimits } from '../common/limits/indexes.ts';
import type { IndexField } from '../replica/query/indexes/index-fields.ts';
import type { IndexDefinition } from '../replica/query/indexes/index-shape.ts';
import { reported, suggestion } from './check-conditions.ts';
import type { CollectionDefinition, FieldDefinition, FieldDefinitions } from './definitions.ts';
import { expiringPaths, instantPath } from './expiry.ts';
import { collationOf, comparedPath } from './field-comparison.ts';
import { keyNamed } from './names.ts';
import { indexOfReference } from './reference-paths.ts';
import { withIndexesOfRules } from './rule-reach.ts';
import { indexFieldsOf, uniqueKeysOf } from './unique-keys.ts';
import { type DefinedField, definedFields, fieldAt, fieldBelow, hasItems } from './values.ts';

type Index = readonly IndexField[];

/** The indexes of fields with `index: true`, then those of the option `indexes`. Leaves out faulty ones. */
export function checkIndexes(source: unknown, fields: FieldDefinitions, fault: (problem: string) => void): Index[] {
  const indexes: Index[] = definedFields({ fields })
    .filter(({ field }) => 'index' in field && field.index)
    .map((defined) => [indexField(defined)]);
  if (source === undefined) return indexes;
  if (!Array.isArray(source) || !source.every(isNames)) {
    fault("its indexes must be a list of lists of fields, such as [['project', 'createdAt']]");
    return indexes;
  }
  if (source.length > indexLimits.indexesOfCollection)
    fault(
      `it has ${source.length} indexes, and may have ${indexLimits.indexesOfCollection}: remove those that it needs least`,
    );
  for (const names of source) {
    reported(`index ${spelled(names)}`, fault, () => {
      const index = checkIndex(names, fields);
      if (indexes.some((other) => textOf(other) === textOf(index)))
        throw new DefinitionError('the collection has this index already: remove one of the two');
      indexes.push(index);
    });
  }
  return indexes;
}

export const isNames = (names: unknown): names is readonly string[] =>
  Array.isArray(names) && names.every((name) => typeof name === 'string');

/** An index as a definitions file has it. */
export const spelled = (names: readonly string[]): string => `[${names.map((name) => `'${name}'`).join(', ')}]`;

const textOf = (fields: Index): string => JSON.stringify(fields);

/** @throws {DefinitionError} */
function checkIndex(names: readonly string[], fields: FieldDefinitions): Index {
  if (names.length === 0) throw new DefinitionError('it needs at least one field');
  if (names.length > indexLimits.indexFields)
    throw new DefinitionError(`it may have at most ${indexLimits.indexFields} fields: leave out the last ones`);
  const id = names.find((name) => name === '_id' || name === 'id');
  if (id !== undefined) throw new DefinitionError(`every index ends with _id by itself: remove ${id}`);
  const index = names.map((name) => indexField(fieldNamed(name, fields)));
  const texts = index.map((field) => textOf([field]));
  const twice = names.find((_, place) => texts.indexOf(texts[place] ?? '') < place);
  if (twice !== undefined) throw new DefinitionError(`it has ${twice} twice: remove one`);
  const several = names.filter((_, place) => index[place]?.kind !== 'value');
  if (several.length > 1)
    throw new DefinitionError(`it may have only one list, set or mapOf: give ${several.join(' and ')} an index each`);
  return index;
}

/** @param name with dots for a field inside a map @throws {DefinitionError} */
export function fieldNamed(name: string, fields: FieldDefinitions): DefinedField {
  const path: string[] = [];
  let field: FieldDefinition = { kind: 'map', fields };
  for (const part of name.split('.')) {
    if (field.kind !== 'map')
      throw new DefinitionError(`${name} is not a field: only the fields of a map have names of their own`);
    const key = keyNamed(field.fields, part);
    const found = fieldAt(field.fields, key);
    if (found === undefined)
      throw new DefinitionError(`there is no field ${name}: ${suggestion(part, namesOf(field.fields))}`);
    path.push(key);
    field = found;
  }
  if (field.kind === 'map')
    throw new DefinitionError(`${name} is a map: name its fields, such as ${name}.${namesOf(field.fields)[0]}`);
  return { path, field };
}

const namesOf = (fields: FieldDefinitions): readonly string[] =>
  Object.entries(fields).map(([key, { renamed }]) => renamed ?? key);

/** What an index has of a defined field. */
export function indexField({ path, field }: DefinedField): IndexField {
  if (hasItems(field)) return { kind: 'members', path: comparedPath(path, field) };
  if (field.kind === 'mapOf') return { kind: 'keys', path };
  const { icu, cldr } = process.versions;
  return { kind: 'value', path: comparedPath(path, field), ...(collationOf(field) && { collator: `${icu} ${cldr}` }) };
}

/** The declared indexes, and those that unique keys, references and rules need and no declared one serves. */
export function indexesOf(collections: readonly CollectionDefinition[]): readonly IndexDefinition[] {
  const declared = collections.flatMap(({ name, indexes }) => indexes.map((fields) => ({ collection: name, fields })));
  // A key that ignores case, or has a collated text, compares otherwise than queries do: then each needs an index.
  const ofKeys = collections.flatMap(uniqueKeysOf).flatMap((key) => [
    { collection: key.collection, fields: indexFieldsOf(key) },
    { collection: key.collection, fields: key.fields.map(indexField) },
  ]);
  const ofReferences = collections
    .flatMap(({ referencedBy = [], dependents = [] }) => [...referencedBy, ...dependents])
    .map(({ collection, path }): IndexDefinition => ({ collection, fields: [indexOfReference(path)] }));
  const indexes: IndexDefinition[] = [...declared];
  for (const needed of withIndexesOfRules(collections, [...declared, ...ofKeys, ...ofReferences]))
    if (!indexes.some((index) => serves(index, needed))) indexes.push(needed);
  return indexes;
}

/** An index lacks the documents with an empty list or map, so it serves only those who ask for that field. */
export const serves = ({ collection, fields }: IndexDefinition, needed: IndexDefinition): boolean =>
  collection === needed.collection &&
  textOf(fields.slice(0, needed.fields.length)) === textOf(needed.fields) &&
  fields.slice(needed.fields.length).every(({ kind }) => kind === 'value');

/** A float may still be stored as the counter that it once was. */
export function withCountsMarked(
  collections: readonly CollectionDefinition[],
  indexes: readonly IndexDefinition[],
): readonly IndexDefinition[] {
  return indexes.map((index) => {
    const { fields = {} } = collections.find(({ name }) => name === index.collection) ?? {};
    const kinds = index.fields.map(({ path }) => fieldBelow({ kind: 'map', fields }, path)?.kind);
    return kinds.includes('counter') || kinds.includes('float') ? { ...index, hasCounts: true } : index;
  });
}

/** A compound index cannot serve: the removal reads in the order of the instant and the id. */
export function withIndexesOfExpiry(
  collections: readonly CollectionDefinition[],
  others: readonly IndexDefinition[],
): readonly IndexDefinition[] {
  const needed = collections.flatMap((definition) =>
    expiringPaths(definition).map(
      (path): IndexDefinition => ({
        collection: definition.name,
        fields: [{ kind: 'value', path: instantPath(path) }],
      }),
    ),
  );
  return [...others, ...needed.filter((index) => !others.some((other) => isDeepStrictEqual(other, index)))];
}
