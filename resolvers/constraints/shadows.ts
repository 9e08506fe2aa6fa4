/**
 * A spoke has a shadow of each document whose unique values it decides, but which is outside its scope. The shadow has
 * a hash of the key's values, and the number of a sequence, so the spoke does not assign them again.
 */

import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { indexFieldsOf, type UniqueKey, uniqueKeysOf } from '../../definitions/unique-keys.ts';
import type { IndexDefinition } from '../../replica/query/indexes/index-shape.ts';
import { shadowsOf } from '../../replica/values/collections.ts';
import { dividingFields, idOfKey } from './deciders.ts';
import { idOfValues, type KeyValues } from './key-values.ts';

/** The key as the shadows have it. Its fields keep the names that errors show. */
export const shadowKeyOf = memoized((key: UniqueKey): UniqueKey => {
  const name = dividingFields(key)
    .map((field) => field.name)
    .join(' and ');
  const numbers = key.fields.slice(dividingFields(key).length);
  return {
    collection: shadowsOf(key.collection),
    fields: [
      { name, field: { kind: 'string' }, form: undefined, path: [`hash${idOfKey(key)}`] },
      ...numbers.map((field) => ({ ...field, path: [`number${idOfKey(key)}`] })),
    ],
    isSequence: key.isSequence,
  };
});

/** @param values of a sequence: with or without the number */
export function shadowValues(key: UniqueKey, values: KeyValues): KeyValues {
  const { length } = dividingFields(key);
  return [idOfValues(key, values.slice(0, length)), ...values.slice(length)];
}

export const indexesOfShadows = (collections: readonly CollectionDefinition[]): readonly IndexDefinition[] =>
  collections
    .flatMap(uniqueKeysOf)
    .map((key) => shadowKeyOf(key))
    .map((key) => ({ collection: key.collection, fields: indexFieldsOf(key) }));
